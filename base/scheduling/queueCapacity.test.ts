import { expect, test } from '@jest/globals';
import { hasCapacityFor } from './queueCapacity.ts';

test.each([
  { sizeBytes: 10, usedBytes: 90, takes: true },
  { sizeBytes: 11, usedBytes: 90, takes: false },
  { sizeBytes: 1000, usedBytes: 0, takes: true },
  { sizeBytes: 1000, usedBytes: 50, takes: true },
  { sizeBytes: 1000, usedBytes: 51, takes: false },
])('a queue of 100 bytes with $usedBytes used accepts $sizeBytes: $takes', (each) => {
  expect(hasCapacityFor(each.sizeBytes, each.usedBytes, 100)).toBe(each.takes);
});
