import { expect, test } from '@jest/globals';
import { resolveConfig } from '../../node/config/config.ts';
import { listenersOf } from '../../node/config/listenerSecurity.ts';
import { NO_TLS, wantedTls } from '../api/security.ts';
import type { PodTls } from '../api/security.ts';
import type { WalrusCluster } from '../api/walrusCluster.ts';
import { ModelCluster } from '../plan/testing/model.ts';
import { environmentOf } from './environment.ts';
import { certificateFlags, securityVolumes } from './security.ts';

const { cluster } = new ModelCluster(3).observe();
const SECURED: WalrusCluster = {
  ...cluster,
  spec: {
    ...cluster.spec,
    security: {
      accessControl: 'Enforced',
      aclSemantics: 'Kafka',
      authentication: { required: true },
      superUsers: ['CN=ann,O=Acme'],
      tls: {
        clients: 'Optional',
        nodes: 'Disabled',
        http: 'Disabled',
        clientCaSecretName: 'company',
        certificateLifetime: '90d',
      },
    },
    listeners: {
      external: [
        {
          name: 'mtls',
          type: 'NodePort',
          port: 9094,
          security: {
            tls: 'Required',
            clientCertificates: 'Required',
            principalMappingRules: 'URI,DEFAULT',
          },
        },
        {
          name: 'mesh',
          type: 'ClusterIP',
          port: 9095,
          security: {
            tls: 'Disabled',
            authentication: { required: true, mechanisms: ['PLAIN'], allowPlaintext: true },
          },
        },
      ],
    },
  },
};

function settingsAt(tls: PodTls, secured = SECURED) {
  const variables = environmentOf(secured, tls).filter(
    ({ name }) => !/HOST|JOIN|CLUSTER_ID/.test(name),
  );
  const env = Object.fromEntries(variables.map(({ name, value }) => [name, value]));
  const { settings, errors } = resolveConfig({ argv: certificateFlags(secured, tls), env });
  expect(errors).toEqual([]);
  return settings;
}

test('a node reads the security of each listener as the spec has it', () => {
  const settings = settingsAt(wantedTls(SECURED));
  expect(settings).toMatchObject({
    superUsers: ['walrus-operator', '"CN=ann,O=Acme"'],
    tlsReservedUsers: ['walrus-operator'],
  });
  expect(listenersOf(settings)).toMatchObject([
    {
      tls: 'optional',
      mappingRules: 'CN',
      userPrefix: 'certificate:',
      login: { isRequired: true },
    },
    { certificates: 'required', mappingRules: 'URI,DEFAULT', userPrefix: '' },
    { tls: 'off', login: { mechanisms: ['PLAIN'], allowsPlaintext: true } },
  ]);
});

test('a listener that needs TLS stays closed until the pod has a certificate', () => {
  expect(listenersOf(settingsAt(NO_TLS)).map(({ name }) => name)).toEqual([null, 'mesh']);
});

test("a listener's own CA counts only there, and names only its own users", () => {
  const security = {
    tls: 'Required',
    clientCertificates: 'Required',
    clientCaSecretName: 'theirs',
  } as const;
  const own: WalrusCluster = {
    ...cluster,
    spec: {
      ...cluster.spec,
      security: {
        accessControl: 'Enforced',
        tls: {
          clients: 'Optional',
          nodes: 'Disabled',
          http: 'Disabled',
          certificateLifetime: '90d',
        },
      },
      listeners: { external: [{ name: 'partners', type: 'NodePort', port: 9094, security }] },
    },
  };
  const mountPath = '/etc/walrus/client-ca';
  expect(listenersOf(settingsAt(wantedTls(own), own))).toMatchObject([
    { certificates: 'none', clientCaFile: '' },
    { clientCaFile: `${mountPath}/partners/ca.crt`, userPrefix: 'certificate-partners:' },
  ]);
  const { volumes, mounts } = securityVolumes(own, wantedTls(own));
  const name = 'client-ca';
  expect(mounts).toContainEqual({ name, mountPath, readOnly: true });
  expect(volumes.at(-1)).toMatchObject({
    name,
    projected: {
      sources: [
        { secret: { name: 'theirs', items: [{ key: 'ca.crt', path: 'partners/ca.crt' }] } },
      ],
    },
  });
});
