import { expect, test } from '@jest/globals';
import { LeaseNeed } from './leaseNeed.ts';

test.each([
  ['quick heartbeats on a busy node', { roundTripMs: 200, graceMs: 5000, ageMs: 0 }, 0],
  ['slow heartbeats on a lossy network', { roundTripMs: 700, graceMs: 0, ageMs: 0 }, 0],
  ['slow heartbeats in a starved cluster', { roundTripMs: 700, graceMs: 5000, ageMs: 0 }, 1300],
  ['very slow heartbeats', { roundTripMs: 4000, graceMs: 5000, ageMs: 0 }, 5000],
  ['heartbeats that were slow a while ago', { roundTripMs: 700, graceMs: 5000, ageMs: 15_000 }, 0],
])('the extension for %s', (_, { roundTripMs, graceMs, ageMs }, expectedMs) => {
  const need = new LeaseNeed(800);
  need.note(roundTripMs, 1000);
  need.note(1, 1000 + ageMs);
  expect(need.extensionMs(graceMs, 1000 + ageMs)).toBe(expectedMs);
});
