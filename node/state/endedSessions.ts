/**
 * The session tokens that a user has signed out of. A token is known by its user and its expiry.
 * Only the latest ones are listed; once the list is full, all earlier tokens count as ended too.
 */
import type { StoredUser } from './types.ts';

export const ENDED_SESSION_COUNT_MAX = 32;

/** Returns the user's list with one more token, in ascending order. */
export function withEndedSession(
  { endedSessions = [] }: StoredUser,
  expiresAtMs: number,
): number[] {
  const all = [...new Set([...endedSessions, expiresAtMs])].sort((a, b) => a - b);
  return all.slice(-ENDED_SESSION_COUNT_MAX);
}

/** Whether the user has signed out of the token with this expiry. */
export function hasSessionEnded({ endedSessions = [] }: StoredUser, expiresAtMs: number): boolean {
  const [earliest = 0] = endedSessions;
  const isFull = endedSessions.length === ENDED_SESSION_COUNT_MAX;
  return endedSessions.includes(expiresAtMs) || (isFull && expiresAtMs < earliest);
}
