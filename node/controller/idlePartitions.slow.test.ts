/** A partition that nobody writes to stays small, however often its leader changes (ADR 0111). */
import { expect, test } from '@jest/globals';
import { unknownCopy } from '../sim/checkers/retention.ts';
import type { SegmentRecord } from '../state/types.ts';
import { Scenario, values } from './testing/scenario.ts';
import { PASS_INTERVAL_MS } from './passTimer.ts';

/** What is left: one with the records, an empty one that is closed, and the open one. */
const SEGMENTS_MAX = 3;

/** Lets another process lead, by each of the ways in turn. */
async function changeLeader(scenario: Scenario, round: number): Promise<void> {
  const { cluster } = scenario;
  const leader = scenario.leader();
  const { segmentId } = scenario.segment();
  if (round % 3 === 0) leader.parts!.segments.closeAll();
  else if (round % 3 === 1) cluster.kill(leader);
  else cluster.crash(leader);
  await cluster.runUntil(() => scenario.segment().segmentId > segmentId, 20_000);
  if (!leader.isRunning) cluster.start(leader);
  await cluster.runUntil(() => cluster.machines.every((machine) => machine.isServing), 20_000);
}

test('empty segments are removed, and producers are still known', async () => {
  const scenario = await Scenario.start({});
  const { cluster } = scenario;
  const segments = (): SegmentRecord[] => scenario.segments(scenario.metadataLeader());
  await scenario.write(3);
  for (let round = 0; round < 6; round += 1) {
    await changeLeader(scenario, round);
    await cluster.runUntil(() => segments().length <= SEGMENTS_MAX, 10_000);
  }
  expect(scenario.segment().segmentId).toBeGreaterThan(6);
  const before = scenario.append(scenario.leader(), 2);
  await cluster.runUntil(() => before.isSettled, 5000);
  expect(before).toMatchObject({ error: null, offset: 2 });
  expect(await scenario.write(1)).toEqual([3]);
  await cluster.runUntil(() => unknownCopy(cluster) === null, 10_000);
  expect(scenario.read(scenario.leader())).toEqual(values(4));
});

test('an idle segment leaves a dead member alone, and fills it once it is back', async () => {
  const scenario = await Scenario.start({});
  const { cluster } = scenario;
  const member = scenario
    .running()
    .find((each) => each !== scenario.leader() && each !== scenario.metadataLeader())!;
  const { segmentId } = scenario.segment();
  cluster.kill(member);
  await scenario.write(3);
  await cluster.run(3000);
  const { followers } = scenario.leader().parts!.segments.leaderOf(segmentId)!;
  const deadlines = (): number[] => followers.map(({ deadlineMs }) => deadlineMs);
  const before = deadlines();
  await cluster.run(5000);
  expect(deadlines()).toEqual(before);
  cluster.start(member);
  await cluster.runUntil(() => member.parts?.host.replica(segmentId)?.tail === 3, 5000);
});

test('1,000 partitions fail over in a few passes', async () => {
  const scenario = await Scenario.startSpread(1000);
  const leader = scenario.metadataLeader();
  const { recovering, unsealedByLeader } = leader.parts!.metadata.state;
  const dead = scenario.running().find((each) => each !== leader)!;
  scenario.cluster.kill(dead);
  await scenario.cluster.runUntil(() => recovering.size > 0, 3000);
  await scenario.cluster.run(3.5 * PASS_INTERVAL_MS);
  expect(unsealedByLeader.get(dead.nodeId)?.size).toBeUndefined();
});
