/**
 * Leaderships are spread over the living nodes: when many move at once, and by and by after that.
 */
import { describe, expect, test } from '@jest/globals';
import type { NodeId } from '../../../base/units.ts';
import { WINDOW_MS } from '../../peers/health/lostTime.ts';
import { ROUND_INTERVAL_MS } from './balancer.ts';
import { RETURN_DELAY_MS } from './movePolicy.ts';
import { Scenario } from '../testing/scenario.ts';

const PARTITION_COUNT = 9;

/** How many segments that are open each of these nodes leads. */
function ledBy(scenario: Scenario, nodeIds: readonly NodeId[]): number[] {
  const { segments } = scenario.metadataLeader().parts!.metadata.state;
  const open = [...segments.values()].filter(({ state }) => state === 'OPEN');
  return nodeIds.map((id) => open.filter(({ leader }) => leader.nodeId === id).length);
}

function spreadOf(counts: readonly number[]): number {
  return Math.max(...counts) - Math.min(...counts);
}

describe('leaderships', () => {
  test('of a topic are spread when it is created', async () => {
    const scenario = await Scenario.startSpread(PARTITION_COUNT);
    expect(
      spreadOf(
        ledBy(
          scenario,
          scenario.running().map(({ nodeId }) => nodeId),
        ),
      ),
    ).toBeLessThan(2);
  });

  test('of a node that dies go to all others, though they are recovered at once', async () => {
    const scenario = await Scenario.startSpread(PARTITION_COUNT);
    const [killed, ...others] = scenario.followers();
    const victim = killed === scenario.metadataLeader() ? others[0]! : killed!;
    scenario.cluster.kill(victim);
    await scenario.cluster.run(3000);
    const counts = ledBy(
      scenario,
      scenario.running().map(({ nodeId }) => nodeId),
    );
    expect(counts.reduce((a, b) => a + b)).toBe(PARTITION_COUNT + 1);
    expect(spreadOf(counts)).toBeLessThan(2);
  });

  test('return to a node that was cut off only once it has stayed for a while', async () => {
    const scenario = await Scenario.startSpread(PARTITION_COUNT);
    const { cluster } = scenario;
    const victim = scenario.followers().find((each) => each !== scenario.metadataLeader())!;
    cluster.network.isolate(victim.address);
    await cluster.run(3000);
    cluster.network.heal();
    await cluster.run(WINDOW_MS);
    expect(scenario.metadataLeader().parts!.health.isDegraded(victim.nodeId)).toBe(false);
    expect(ledBy(scenario, [victim.nodeId])).toEqual([0]);
    await cluster.run(RETURN_DELAY_MS + PARTITION_COUNT * ROUND_INTERVAL_MS);
    const all = cluster.machines.map(({ nodeId }) => nodeId);
    expect(spreadOf(ledBy(scenario, all))).toBeLessThanOrEqual(2);
  });

  test('are even again a while after every node was killed and started in turn', async () => {
    const scenario = await Scenario.startSpread(PARTITION_COUNT);
    for (const machine of scenario.cluster.machines) {
      scenario.cluster.kill(machine);
      await scenario.cluster.run(3000);
      scenario.cluster.start(machine);
      await scenario.cluster.runUntil(() => machine.isServing, 10_000);
    }
    await scenario.cluster.run(RETURN_DELAY_MS + PARTITION_COUNT * ROUND_INTERVAL_MS);
    const all = scenario.cluster.machines.map(({ nodeId }) => nodeId);
    const counts = ledBy(scenario, all);
    expect(counts.reduce((a, b) => a + b)).toBe(PARTITION_COUNT + 1);
    expect(spreadOf(counts)).toBeLessThanOrEqual(2);
    const before = scenario.metadataLeader().parts!.metadata.state.nextSegmentId;
    await scenario.cluster.run(60_000);
    expect(scenario.metadataLeader().parts!.metadata.state.nextSegmentId).toBe(before);
  });
});
