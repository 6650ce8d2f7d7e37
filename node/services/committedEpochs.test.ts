import { expect, test } from '@jest/globals';
import { DEFAULT_OFFSET_GAP } from '../../base/cluster/offsetGap.ts';
import { offset, segmentId } from '../../base/units.ts';
import { TestCluster, close, createTopic, plan } from '../state/testing/fixture.ts';
import { committedEpochOf } from './committedEpochs.ts';

/** Epochs 1 and 2 end at 100 and 200. After a loss and its gap, epoch 3 is open. */
function afterLoss(gap: number): TestCluster {
  const endOffset = offset(200);
  return new TestCluster(3).ok(
    createTopic('t', plan(1, 1, 2, 3)),
    close(1),
    { type: 'BeginRecovery', segmentId: segmentId(2), epoch: 1 },
    close(2, {
      expected: { state: 'RECOVERING', epoch: 1 },
      endOffset,
      lossy: { from: endOffset, to: offset(200 + gap) },
    }),
  );
}

test.each([
  ['none stays none', 10, 150, -1, -1],
  ['a right one stays', 10, 100, 1, 1],
  ['a stale one crosses a rollover', 10, 101, 1, 2],
  ['one that the log never had stays', 10, 150, 9, 9],
  ['it stops at a loss whose offsets may have been reused', 10, 250, 1, 2],
  ['one from after that loss stays', 10, 250, 3, 3],
  ['0 crosses that loss', 10, 250, 0, 3],
  ['a stale one crosses the default gap', DEFAULT_OFFSET_GAP, DEFAULT_OFFSET_GAP + 250, 1, 3],
])('of committed epochs, %s', (...[, gap, rawOffset, leaderEpoch, expected]) => {
  const name = { topic: 't', partition: 0 };
  expect(committedEpochOf(afterLoss(gap).state, name, { rawOffset, leaderEpoch })).toBe(expected);
});
