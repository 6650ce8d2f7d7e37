import { expect, test } from '@jest/globals';
import { completeUntilMs } from './completeness.ts';

test('a list is complete up to the earliest partition that has more', () => {
  const rows = [
    { partition: 0, offset: 99, timestampMs: 10 },
    { partition: 1, offset: 4, timestampMs: 900 },
    { partition: 2, offset: 0, timestampMs: 1 },
  ];
  const ends = (...marks: number[]) =>
    marks.map((highWatermark, partition) => ({ partition, logStartOffset: 0, highWatermark }));
  expect(completeUntilMs(rows, ends(500, 50, 1, 0))).toBe(10);
  expect(completeUntilMs(rows, ends(500, 50, 1, 7))).toBeNull();
});
