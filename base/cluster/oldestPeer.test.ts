import { expect, test } from '@jest/globals';
import { predatesOldestPeer } from './oldestPeer.ts';

test.each([
  ['0.1.0', true],
  ['0.9.0', true],
  ['0.9.12', true],
  ['0.10.0-dev', false],
  ['0.10.0', false],
  ['0.10.1', false],
  ['1.0.0', false],
])('predatesOldestPeer(%s) is %s', (version, expected) => {
  expect(predatesOldestPeer(version)).toBe(expected);
});
