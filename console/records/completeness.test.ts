import { expect, test } from '@jest/globals';
import { completeUntilMs } from './completeness.ts';

test('a list is complete up to the earliest partition that has more', () => {
  const rows = [
    { partition: 0, offset: 99, timestampMs: 10 },
    { partition: 1, offset: 4, timestampMs: 900 },
    { partition: 2, offset: 0, timestampMs: 1 },
  ];
  const ends = [500, 50, 1].map((highWatermark, partition) => ({ partition, highWatermark }));
  expect(completeUntilMs(rows, ends)).toBe(10);
});
