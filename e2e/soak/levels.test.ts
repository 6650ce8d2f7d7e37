import { expect, test } from '@jest/globals';
import { levelOf } from './levels.ts';

test.each([
  ['a plateau after a warm-up', (i: number) => Math.min(i, 40), true],
  ['a sawtooth', (i: number) => 100 + 10 * (i % 5), true],
  ['steady growth', (i: number) => 100 + i, false],
  ['a missing metric', () => NaN, false],
])('levelOf() judges %s', (_, valueAt, isLevel) => {
  const samples = Array.from({ length: 100 }, (__, i) => valueAt(i));
  expect(levelOf(samples, 1).isLevel).toBe(isLevel);
});
