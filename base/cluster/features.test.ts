import { expect, test } from '@jest/globals';
import { FEATURES, FEATURE_LEVEL_MIN, supports } from './features.ts';

test('supports() is true from the level of a feature on', () => {
  const supported = [10, 11, 12].map((featureLevel) => supports({ featureLevel }, 'leaderWaits'));
  expect(supported).toEqual([false, true, true]);
});

test('no feature that every running cluster has is still asked for', () => {
  expect(Math.min(...Object.values(FEATURES))).toBeGreaterThan(FEATURE_LEVEL_MIN);
});
