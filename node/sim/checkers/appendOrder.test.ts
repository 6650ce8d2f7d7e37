import { expect, test } from '@jest/globals';
import { checkLeaderKept } from './appendOrder.ts';

const HEALTHY = { fromMs: 200, untilMs: 5000 };
const USUAL = { leaderId: 2, askedMs: 300, atMs: 310 };

test.each([
  ['before the nodes have heard of each other', 190, 210],
  ['after a drain has begun', 4990, 5010],
])('another leader may be named %s', (_, askedMs, atMs) => {
  expect(() => checkLeaderKept([USUAL, { leaderId: 1, askedMs, atMs }], HEALTHY)).not.toThrow();
});

test.each([200, 4980])('another leader at %d ms is a violation', (askedMs) => {
  const other = { leaderId: 1, askedMs, atMs: askedMs + 10 };
  expect(() => checkLeaderKept([USUAL, other], HEALTHY)).toThrow('has named nodes 2 and 1');
});
