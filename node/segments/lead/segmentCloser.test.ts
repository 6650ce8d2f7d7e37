import { expect, test } from '@jest/globals';
import { Scenario } from '../../controller/testing/scenario.ts';

test.each([
  [1000, false],
  [5000, true],
])('a close whose digest takes %i ms to read needs a recovery: %s', async (readMs, isRecovered) => {
  const scenario = await Scenario.start({ maxSegmentEntries: 2 });
  await scenario.write(1);
  const leader = scenario.leader().parts!.segments.leaderOf(scenario.segment().segmentId)!;
  const freeze = leader.freeze.bind(leader);
  const read = Promise.withResolvers<null>();
  leader.freeze = async () => (await Promise.all([freeze(), read.promise]))[0];

  await scenario.write(1);
  await scenario.cluster.run(readMs);
  read.resolve(null);

  expect(await scenario.write(1)).toEqual([2]);
  expect(scenario.segments(scenario.leader())[0]!.epoch > 0).toBe(isRecovered);
});
