import { expect, test } from '@jest/globals';
import type { WalrusClusterSpec } from '../api/walrusCluster.ts';
import { ModelCluster } from '../plan/testing/model.ts';
import { desired } from './desired.ts';
import { environmentOf } from './environment.ts';

const { cluster: PLAIN } = new ModelCluster(3).observe();
const POD = 'spec.template.spec';
const STRICT = { runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } };

function setWith(
  podTemplate: NonNullable<WalrusClusterSpec['podTemplate']>,
  hasPlatformUserIds = false,
): object {
  const defaults = { imageRepository: 'walrus', version: '1', hasPlatformUserIds };
  return desired({ ...PLAIN, spec: { ...PLAIN.spec, podTemplate } }, { defaults }).statefulSet;
}

test.each([
  [{ securityContext: {} }, false, {}],
  [{}, true, {}],
  [{ securityContext: { runAsUser: 7 } }, true, { runAsUser: 7, runAsGroup: 7, fsGroup: 7 }],
  [{ securityContext: { runAsGroup: 0, fsGroup: 8 } }, false, { runAsGroup: 0, fsGroup: 8 }],
])('%j, with ids from the platform: %s, runs as %j', (podTemplate, hasPlatformUserIds, ids) => {
  const wanted = { ...STRICT, ...ids, fsGroupChangePolicy: 'Always' };
  expect(setWith(podTemplate, hasPlatformUserIds)).toHaveProperty(`${POD}.securityContext`, wanted);
});

test('pods get further volumes', () => {
  const volume = { name: 'audit', emptyDir: {} };
  const mount = { name: 'audit', mountPath: '/audit' };
  const set = setWith({ volumes: [volume], volumeMounts: [mount] });
  expect(set).toHaveProperty(`${POD}.volumes`, [
    expect.objectContaining({ name: 'access' }),
    volume,
  ]);
  expect(set).toHaveProperty(`${POD}.containers.0.volumeMounts.2`, mount);
});

test("a variable replaces the operator's of that name", () => {
  const env = [{ name: 'AWS_EC2_METADATA_DISABLED', value: 'false' }];
  const spec = { ...PLAIN.spec, objectStore: { workloadIdentity: {} }, podTemplate: { env } };
  const variables = environmentOf({ ...PLAIN, spec });
  expect(variables.filter(({ name }) => name.startsWith('AWS_'))).toEqual(env);
});

test('autoscalers leave the hosts alone, unless the spec allows it', () => {
  const allowed = { 'karpenter.sh/do-not-disrupt': 'false' };
  const kept = { 'cluster-autoscaler.kubernetes.io/safe-to-evict': 'false' };
  const having = (annotations: object): object => ({
    spec: { template: { metadata: { annotations } } },
  });
  expect([setWith({}), setWith({ annotations: allowed })]).toMatchObject([
    having({ ...kept, 'karpenter.sh/do-not-disrupt': 'true' }),
    having({ ...kept, ...allowed }),
  ]);
});
