import { expect, test } from '@jest/globals';
import { NO_TLS } from '../api/security.ts';
import type { WalrusCluster } from '../api/walrusCluster.ts';
import { ModelCluster } from '../plan/testing/model.ts';
import { storeVariables, storeVolumes } from './objectStore.ts';
import { networkPolicy } from './policies.ts';
import { statefulSet } from './statefulSet.ts';

const { cluster: PLAIN } = new ModelCluster(3).observe();

function withStore(objectStore: NonNullable<WalrusCluster['spec']['objectStore']>): WalrusCluster {
  return { ...PLAIN, spec: { ...PLAIN.spec, objectStore } };
}

test('the pods of a cluster without a store get nothing', () => {
  expect([storeVariables(PLAIN), storeVolumes(PLAIN)]).toEqual([{}, { volumes: [], mounts: [] }]);
});

test('pods start without the Secrets, and never see the private key beside the CA', () => {
  expect(storeVolumes(withStore({ secretName: 'keys', caSecretName: 'ca' })).volumes).toMatchObject(
    [
      { secret: { secretName: 'keys', optional: true } },
      { secret: { secretName: 'ca', optional: true, items: [{ key: 'ca.crt' }] } },
    ],
  );
});

test("an injected identity needs only the ServiceAccount, and excludes the host's role", () => {
  const cluster = withStore({ workloadIdentity: { serviceAccountName: 'mine' } });
  expect(storeVariables(cluster)).toEqual({
    WALRUS_OBJECT_STORE_CREDENTIALS: 'ambient',
    AWS_EC2_METADATA_DISABLED: 'true',
  });
  expect(statefulSet(cluster, 'image', NO_TLS)).toHaveProperty(
    'spec.template.spec.serviceAccountName',
    'mine',
  );
});

test('a store alone does not restrict egress', () => {
  expect(networkPolicy(withStore({ location: 's3://b' }), {})).toEqual(networkPolicy(PLAIN, {}));
});

test.each([
  [{}, 443],
  [{ endpoint: 'http://minio' }, 80],
  [{ endpoint: 'https://[fd00::1]' }, 443],
  [{ endpoint: 'https://[fd00::1]:9000/s3' }, 9000],
])('egress admits peers, DNS and the destinations: %j has port %d', (endpoint, port) => {
  const egress = [{ cidr: '192.0.2.0/24' }, { namespaceName: 'sts', port: 8443 }];
  expect(networkPolicy(withStore({ ...endpoint, egress }), {})['spec']).toMatchObject({
    policyTypes: ['Ingress', 'Egress'],
    egress: [
      { to: [{ podSelector: {} }] },
      { ports: [{ protocol: 'UDP', port: 53 }, { port: 53 }] },
      { ports: [{ port }], to: [{ ipBlock: { cidr: '192.0.2.0/24' } }] },
      {
        ports: [{ port: 8443 }],
        to: [{ namespaceSelector: { matchExpressions: [{ values: ['sts'] }] } }],
      },
    ],
  });
});
