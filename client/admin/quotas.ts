/** Limits of users, as programs write and read them, and as requests carry them. */
import { USER_LIMITS } from '../../base/userLimits.ts';
import type { UserLimitChanges } from '../../base/userLimits.ts';
import type { ListUserLimitsResponse } from '../../protocol/client/listUserLimits.ts';
import { numberOf, numbersToSend } from './namedNumbers.ts';

/** How much of each node a user may take. */
export interface QuotaValues {
  /** What the user may send to a node in a second. */
  readonly produceBytesPerSecond?: number | 'unlimited';
  /** What the user may get from a node in a second. */
  readonly consumeBytesPerSecond?: number | 'unlimited';
  readonly requestsPerSecond?: number | 'unlimited';
  /** With each node. */
  readonly connections?: number | 'unlimited';
}

/** Changes of limits: null goes back to the limit of `*`. */
export type QuotaUpdates = {
  readonly [Name in keyof QuotaValues]: QuotaValues[Name] | null;
};

/** The limits that are set for a user, or, as `*`, for each user without a limit. */
export interface UserQuotas {
  readonly user: string;
  readonly quotas: QuotaValues;
}

/** @throws {WalrusError} INVALID_CONFIG */
export function quotasToSend(limits: QuotaUpdates): UserLimitChanges {
  return numbersToSend({ call: 'alterUserQuotas()', kinds: USER_LIMITS, mayBeNull: true }, limits);
}

export function userQuotas({ users }: ListUserLimitsResponse): UserQuotas[] {
  return users.map(({ principal, limits }) => ({
    user: principal,
    quotas: Object.fromEntries(
      Object.entries(limits).map(([name, value]) => [name, numberOf(value)]),
    ),
  }));
}
