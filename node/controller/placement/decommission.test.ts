/** Nodes that leave a simulated cluster, while records are written (S6). */
import { describe, expect, test } from '@jest/globals';
import { nodeId } from '../../../base/units.ts';
import type { Machine } from '../../sim/simCluster.ts';
import { Scenario } from '../testing/scenario.ts';

async function setLeaving(scenario: Scenario, id: number, isLeaving = true): Promise<void> {
  const { metadata } = scenario.metadataLeader().parts!;
  const command = { type: 'SetLeaving', nodeId: nodeId(id), isLeaving, nowMs: 1 } as const;
  let isDone = false;
  void metadata
    .asLeader()(command)
    .then(() => (isDone = true));
  await scenario.cluster.runUntil(() => isDone, 5000);
}

const hasLeft = (machine: Machine): boolean => machine.failure?.code === 'NODE_REMOVED';

/** Every sealed segment has three copies that are as they were sealed. */
function expectWhole(scenario: Scenario): void {
  for (const segment of scenario.segments(scenario.metadataLeader())) {
    if (segment.state !== 'SEALED') continue;
    const digests = segment.ensemble.map(({ nodeId: id }) =>
      scenario.cluster.machines[id - 1]!.parts?.host.replica(segment.segmentId)?.digestAt(
        segment.endOffset!,
      ),
    );
    expect(digests).toEqual(Array(3).fill(segment.digest));
  }
}

describe('a node that is decommissioned', () => {
  test('hands everything over, whichever it is, and may come back with an empty disk', async () => {
    const scenario = await Scenario.start({ nodeCount: 4, maxSegmentEntries: 10 });
    const { cluster } = scenario;
    await scenario.write(50);
    for (const machine of cluster.machines) {
      await setLeaving(scenario, machine.nodeId);
      for (let round = 0; round < 40 && !hasLeft(machine); round += 1) {
        await scenario.write(2);
        await cluster.run(500);
      }
      expect(hasLeft(machine)).toBe(true);
      expect(scenario.metadataLeader().parts!.metadata.state.nodes.size).toBe(3);
      expectWhole(scenario);
      // On its old disk it is told the same again.
      cluster.start(machine);
      await cluster.runUntil(() => !machine.isRunning, 10_000);
      expect(hasLeft(machine)).toBe(true);
      machine.disk.wipe();
      cluster.start(machine);
      await cluster.runUntil(() => machine.isServing, 10_000);
    }
    expect(scenario.voterCount()).toBe(3);
  });

  test('leaves an idle cluster, too: its open segments are closed for it', async () => {
    const scenario = await Scenario.start({ nodeCount: 4 });
    const { cluster } = scenario;
    await scenario.write(5);
    const machine = scenario.leader();
    await setLeaving(scenario, machine.nodeId);
    await cluster.runUntil(() => hasLeft(machine), 20_000);
    expectWhole(scenario);
  });

  test('has nothing to hand over if it is stopped before it hears of its removal', async () => {
    const scenario = await Scenario.start({ nodeCount: 4 });
    const { cluster } = scenario;
    const leader = scenario.metadataLeader();
    const machine = cluster.machines.find((each) => each !== leader)!;
    const { drain } = machine.parts!;
    await setLeaving(scenario, machine.nodeId);
    await cluster.runUntil(() => !leader.parts!.metadata.state.nodes.has(machine.nodeId), 20_000);
    drain.beginStop();
    expect(drain.isHandingOver).toBe(true);
    await cluster.runUntil(() => hasLeft(machine), 20_000);
    expect(drain.isHandingOver).toBe(false);
  });

  test.each(['NODE_REMOVED', 'DISK_REFUSED'])(
    'or given up while cut off stops later with %s',
    async (code) => {
      const scenario = await Scenario.start({ nodeCount: 4 });
      const { cluster } = scenario;
      const { metadata } = scenario.metadataLeader().parts!;
      const victim = cluster.machines.findLast((each) => each !== scenario.metadataLeader())!;
      cluster.network.isolate(victim.address);
      await cluster.settled(
        metadata.propose({ type: 'MarkDiskLost', diskId: victim.parts!.self.diskId }),
      );
      if (code === 'NODE_REMOVED') await setLeaving(scenario, victim.nodeId);
      await cluster.run(10_000);
      expect(victim.isRunning).toBe(true);
      cluster.network.heal();
      await cluster.run(10_000);
      expect(victim.failure?.code).toBe(code);
    },
  );

  test('is emptied by the others while it is down, and stays when it is cancelled', async () => {
    const scenario = await Scenario.start({ nodeCount: 5, maxSegmentEntries: 10 });
    const { cluster } = scenario;
    await scenario.write(50);
    const [victim, other] = scenario.followers() as [Machine, Machine];
    cluster.kill(victim);
    await cluster.run(4000); // it may have led the metadata
    await setLeaving(scenario, victim.nodeId);
    await setLeaving(scenario, other.nodeId);
    await setLeaving(scenario, other.nodeId, false);
    const { parts } = scenario.metadataLeader();
    await cluster.runUntil(() => !parts!.metadata.state.nodes.has(victim.nodeId), 120_000);
    expectWhole(scenario);
    await cluster.run(1000); // until every member knows that it has left
    cluster.start(victim);
    await cluster.runUntil(() => hasLeft(victim), 10_000);
    expect(other.isServing).toBe(true);
    expect(parts!.metadata.state.nodes.size).toBe(4);
  });
});

test('a node that joins empty gets replicas from the others, until balancing converges', async () => {
  const scenario = await Scenario.start({ nodeCount: 5, maxSegmentEntries: 20 });
  const { cluster } = scenario;
  const joining = cluster.machines[4]!;
  await setLeaving(scenario, joining.nodeId);
  await cluster.runUntil(() => hasLeft(joining), 20_000);
  for (let round = 0; round < 15; round += 1) await scenario.write(20);
  joining.disk.wipe();
  cluster.start(joining);
  await cluster.runUntil(() => joining.isServing, 10_000);
  await cluster.run(12_000);
  const bytes = cluster.machines.map(({ parts }) => parts!.storage.usage().usedBytes);
  expect(Math.min(...bytes)).toBeGreaterThan(0.5 * Math.max(...bytes));
  const placesOf = (): unknown => scenario.segments(cluster.machines[0]!).map((s) => s.ensemble);
  const settled = placesOf();
  await cluster.run(8000);
  expect(placesOf()).toEqual(settled);
  expectWhole(scenario);
});
