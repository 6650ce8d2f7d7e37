import { expect, test } from '@jest/globals';
import { SimCluster } from '../../sim/simCluster.ts';
import type { Machine } from '../../sim/simCluster.ts';
import { cutBoth, healBoth, metadataLeader } from '../../sim/stage.ts';
import { reachLevel } from '../../sim/versionScenarios.ts';

async function started(): Promise<SimCluster> {
  const cluster = new SimCluster({ seed: 1, nodeCount: 3 });
  await cluster.startAll();
  await reachLevel(cluster);
  await cluster.run(3000);
  return cluster;
}

test('a node whose links return one by one gets no other node degraded', async () => {
  const cluster = await started();
  const [first, away, third] = cluster.machines as unknown as [Machine, Machine, Machine];
  for (const other of [first, third]) cutBoth(cluster, away, other);
  await cluster.run(25_000);
  for (const other of [first, third]) {
    healBoth(cluster, away, other);
    await cluster.run(2000);
    expect(first.parts?.health.isDegraded(third.nodeId)).toBe(false);
  }
});

function degradedIn(cluster: SimCluster): number[] {
  const { health } = metadataLeader(cluster)!.parts!;
  return cluster.machines.map(({ nodeId }) => nodeId).filter((id) => health.isDegraded(id));
}

test.each(['leader', 'follower'])(
  'a %s whose packets are 300 ms late is degraded',
  async (role) => {
    const cluster = await started();
    const leader = metadataLeader(cluster);
    const far = cluster.machines.find((each) => (each === leader) === (role === 'leader'))!;
    cluster.network.distancesMs.set(far.address, 300);
    for (const forMs of [12_000, 35_000]) {
      await cluster.run(forMs);
      expect(degradedIn(cluster)).toEqual([far.nodeId]);
    }
    cluster.network.distancesMs.clear();
    await cluster.run(35_000);
    expect(degradedIn(cluster)).toEqual([]);
  },
);

test('no node is degraded for being in a distant region', async () => {
  const cluster = await started();
  for (const [at, oneWayMs] of [5, 5, 160].entries())
    cluster.network.distancesMs.set(cluster.machines[at]!.address, oneWayMs);
  await cluster.run(20_000);
  expect(degradedIn(cluster)).toEqual([]);
});
