import { expect, test } from '@jest/globals';
import { KubeError } from '../kube/api.ts';
import type { Json, KubeApi } from '../kube/api.ts';
import { Cordons } from '../observe/cordons.ts';
import { ModelCluster } from '../plan/testing/model.ts';
import { settle } from '../plan/testing/randomRuns.ts';
import { checkReturn } from './stranding.ts';

const HOSTNAME = 'kubernetes.io/hostname';
const ZONE = 'topology.kubernetes.io/zone';

/** An API server with the host of node 2, and a volume that is tied to one of its labels. */
function apiWith(key: string, hostSpec: Json): Pick<KubeApi, 'request'> {
  const labels: Readonly<Record<string, string>> = { [HOSTNAME]: 'host-2', [ZONE]: 'a' };
  const hosts = { items: [{ metadata: { name: 'host-2', labels }, spec: hostSpec }] };
  const matchExpressions = [{ key, operator: 'In', values: [labels[key]] }];
  const spec = { nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } } };
  return {
    request: ({ path }) =>
      Promise.resolve(path.endsWith('/nodes') ? hosts : { metadata: {}, spec }),
  };
}

async function check(api: Pick<KubeApi, 'request'>): Promise<void> {
  const cluster = new ModelCluster(3);
  settle(cluster);
  const observed = cluster.observe();
  const localities = await new Cordons(api).localities(observed);
  await checkReturn(api, { ...observed, localities }, 2);
}

test('checkReturn() rejects the restart of a pod whose volume is on a cordoned host', async () => {
  await expect(check(apiWith(HOSTNAME, { unschedulable: true }))).rejects.toThrow(
    /host-2, which is cordoned.*walrus.io\/move=/,
  );
});

test.each([
  ['its host takes it back', apiWith(HOSTNAME, {})],
  ['its volume can follow it', apiWith(ZONE, { unschedulable: true })],
  ['hosts cannot be read', { request: () => Promise.reject(new KubeError(403, 'Forbidden', '')) }],
])('checkReturn() allows the restart of a pod if %s', async (_, api) => {
  await expect(check(api)).resolves.toBeUndefined();
});
