import { expect, test } from '@jest/globals';
import { logIndex } from '../../base/units.ts';
import { ANN } from '../testing/securedNode.ts';
import { ENDED_SESSION_COUNT_MAX, hasSessionEnded, withEndedSession } from './endedSessions.ts';
import type { StoredUser } from './types.ts';

test('a token stays revoked when its entry makes way, and later ones stay valid', () => {
  let user: StoredUser = { ...ANN, changedAt: logIndex(1), createdAt: logIndex(1) };
  const ended = Array.from({ length: 2 * ENDED_SESSION_COUNT_MAX }, (_, index) => 100 + 2 * index);
  for (const expiresAtMs of ended) {
    user = { ...user, endedSessions: withEndedSession(user, expiresAtMs) };
    expect(hasSessionEnded(user, expiresAtMs - 1)).toBe(false);
  }
  expect(user.endedSessions).toHaveLength(ENDED_SESSION_COUNT_MAX);
  expect(ended.filter((expiresAtMs) => !hasSessionEnded(user, expiresAtMs))).toEqual([]);
});
