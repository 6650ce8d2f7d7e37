import { expect, jest, test } from '@jest/globals';
import { between } from '../../../base/system/random.ts';
import { MESSAGE_KIND } from '../../../protocol/peer/envelope.ts';
import { EVENT_LOOP } from '../../../protocol/peer/eventLoop.ts';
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

test('a node whose heartbeats often stall is degraded, although its probes arrive', async () => {
  const cluster = await started();
  const [first, second, victim] = cluster.machines as unknown as [Machine, Machine, Machine];
  for (let count = 0; count < 4; count += 1) {
    for (const { address } of [first, second])
      cluster.network.cut(victim.address, address, [MESSAGE_KIND.PROBE]);
    await cluster.run(1600);
    cluster.network.heal();
    await cluster.run(800);
  }
  expect(degradedIn(cluster)).toEqual([victim.nodeId]);
});

test.each([1000, 2500, 6000])('a single outage of %i ms degrades no node', async (outageMs) => {
  const cluster = await started();
  cluster.network.isolate(cluster.machines[2]!.address);
  await cluster.run(outageMs);
  cluster.network.heal();
  await cluster.run(5000);
  expect(degradedIn(cluster)).toEqual([]);
});

test.each([
  ['leader', 300],
  ['follower', 300],
  ['leader', 150],
  ['follower', 150],
])('a %s whose packets are %i ms late is degraded', async (role, lateMs) => {
  const cluster = await started();
  const leader = metadataLeader(cluster);
  const far = cluster.machines.find((each) => (each === leader) === (role === 'leader'))!;
  cluster.network.distancesMs.set(far.address, lateMs);
  for (const forMs of [lateMs === 300 ? 12_000 : 14_000, 35_000]) {
    await cluster.run(forMs);
    expect(degradedIn(cluster)).toEqual([far.nodeId]);
  }
  cluster.network.distancesMs.clear();
  await cluster.run(35_000);
  expect(degradedIn(cluster)).toEqual([]);
});

/** One node is 160 ms away from the first probe on. The first node leads. */
async function stretched(distantIndex: number): Promise<SimCluster> {
  const cluster = new SimCluster({ seed: 1, nodeCount: 3 });
  await cluster.startAll();
  cluster.network.distancesMs.set(cluster.machines[distantIndex]!.address, 160);
  await reachLevel(cluster);
  return cluster;
}

test('no node is degraded for being in a distant region', async () => {
  const cluster = await stretched(2);
  await cluster.run(20_000);
  expect(degradedIn(cluster)).toEqual([]);
});

test('a distant node loses the metadata leadership, and then serves again', async () => {
  const cluster = await stretched(0);
  expect(metadataLeader(cluster)?.nodeId).toBe(1);
  await cluster.run(60_000);
  expect(metadataLeader(cluster)?.nodeId).not.toBe(1);
  expect(degradedIn(cluster)).toEqual([]);
});

test('no node is degraded when all packets become late', async () => {
  const cluster = await started();
  for (const { address } of cluster.machines) cluster.network.distancesMs.set(address, 40);
  await cluster.run(30_000);
  expect(degradedIn(cluster)).toEqual([]);
});

test.each([0, 200])('a leader that degrades itself tells all at once (+%i ms)', async (shiftMs) => {
  const cluster = await started();
  await cluster.run(shiftMs);
  const { nodeId, parts } = metadataLeader(cluster)!;
  jest.spyOn(parts!.storage, 'syncAgeMs', 'get').mockReturnValue(500);
  await cluster.runUntil(() => parts!.health.isDegraded(nodeId), 10_000);
  await cluster.run(20);
  expect(cluster.machines.filter((each) => each.parts!.health.isDegraded(nodeId))).toHaveLength(3);
});

test('beside saturated nodes, one is degraded only once it loses half of its time', async () => {
  const cluster = await started();
  const load = { utilization: 1, cpuShare: 1, hotPartition: null, saturation: 'Core' } as const;
  for (const { parts } of cluster.machines) parts!.rpc.handle(EVENT_LOOP, () => load);
  cluster.network.jam(cluster.machines[2]!.address);
  await cluster.run(9000);
  expect(degradedIn(cluster)).toEqual([]);
  expect(metadataLeader(cluster)!.parts!.bounds.recent).toEqual(['WithheldDegradations']);
  await cluster.run(3000);
  expect(degradedIn(cluster)).toEqual([3]);
});

test('the busiest node of an overloaded host is degraded neither in a burst nor after it', async () => {
  const cluster = await started();
  const leader = metadataLeader(cluster);
  for (let second = 0; second < 50; second += 1) {
    for (const machine of second < 25 ? cluster.machines : []) {
      machine.process!.pause();
      cluster.scheduler.schedule(machine === leader ? 750 : 220, () => machine.process!.resume());
    }
    await cluster.run(between(cluster.random, 1000, 1170));
    expect(degradedIn(cluster)).toEqual([]);
  }
  expect(leader!.parts!.bounds.recent).toEqual(['WithheldDegradations']);
});

test('a verdict is sent although time passes during a sample', async () => {
  const cluster = await started();
  const { clock, parts } = metadataLeader(cluster)!;
  let passedMs = 0;
  clock!.monotonicMs = () => cluster.scheduler.nowMs + passedMs;
  jest.spyOn(parts!.storage, 'syncAgeMs', 'get').mockImplementation(() => {
    passedMs += 2;
    return 0;
  });
  cluster.network.jam(cluster.machines[2]!.address);
  await cluster.run(6000);
  expect(cluster.machines[1]!.parts!.health.isDegraded(3)).toBe(true);
});
