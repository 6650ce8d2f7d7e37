import { expect, test } from '@jest/globals';
import { FEATURES, FEATURE_LEVEL_MAX, supports } from './features.ts';

test('supports() is true from the level of a feature on', () => {
  const supported = [3, 4, 5].map((featureLevel) => supports({ featureLevel }, 'queues'));
  expect(supported).toEqual([false, true, true]);
});

test('no feature joins or leaves a released level', () => {
  const levels: readonly number[] = Object.values(FEATURES);
  const counts = [2, 3, 4, 5, 6, 7, 8, 9].map(
    (level) => levels.filter((each) => each === level).length,
  );
  expect(counts).toEqual([9, 8, 15, 9, 9, 2, 4, 7]);
  expect(levels).toEqual(levels.toSorted((a, b) => a - b));
  expect(levels.at(-1)).toBe(FEATURE_LEVEL_MAX);
});
