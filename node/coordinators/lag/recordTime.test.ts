import { expect, test } from '@jest/globals';
import { appendedAtMs } from './recordTime.ts';

const OPEN = { openedAtMs: 1_000_000, sealedAtMs: null };
const SEALED = { openedAtMs: 1_000_000, sealedAtMs: 2_000_000 };
const NOW = 5_000_000;

test.each([
  ['a clock that is right', 1_500_000, OPEN, 1_500_000],
  ['an import of old records', 7, OPEN, 1_000_000],
  ['no time at all', -1, OPEN, null],
  ['a clock that is a little ahead', NOW + 1000, OPEN, NOW + 1000],
  ['a clock from the future', NOW + 10 ** 12, OPEN, null],
  ['a clock from the future, in a sealed segment', NOW + 10 ** 12, SEALED, 2_000_000],
  ['an old record in a sealed segment', 1_200_000, SEALED, 1_200_000],
])('appendedAtMs() of %s', (_what, timestampMs, segment, expected) => {
  expect(appendedAtMs(timestampMs, segment, NOW)).toBe(expected);
});
