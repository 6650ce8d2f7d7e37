import { expect, test } from '@jest/globals';
import { SimCluster } from '../sim/simCluster.ts';

test('a node joins although each response arrives after its retry', async () => {
  const cluster = new SimCluster({ seed: 1, nodeCount: 3 });
  const far = cluster.machines.at(-1)!;
  cluster.network.distancesMs.set(far.address, 320);
  await cluster.startAll(30_000);
  expect(far.parts?.admission.isAdmitted).toBe(true);
});
