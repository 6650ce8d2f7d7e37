import { expect, test } from '@jest/globals';
import { segmentId } from '../../../base/units.ts';
import { CLOSING_COUNT_MAX, COUNTED_MS_MAX, CloseQueue } from './closeQueue.ts';

test('a close waits until another one has ended or is stuck', () => {
  let nowMs = 0;
  const queue = new CloseQueue({ monotonicMs: () => nowMs });
  const begun: number[] = [];
  const last = CLOSING_COUNT_MAX + 3;
  for (let id = 1; id <= last; id += 1) queue.add(segmentId(id), () => begun.push(id));
  expect(begun.splice(0)).toHaveLength(CLOSING_COUNT_MAX);
  queue.ended(segmentId(last - 1));
  queue.ended(segmentId(1));
  expect(begun.splice(0)).toEqual([last - 2]);
  nowMs = COUNTED_MS_MAX;
  queue.advance();
  expect(begun).toEqual([last]);
});
