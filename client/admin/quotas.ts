/** Quotas, as programs write and read them, and as requests carry them. */
import { USER_LIMITS } from '../../base/userLimits.ts';
import type { UserLimitChanges } from '../../base/userLimits.ts';
import type { ListUserLimitsResponse } from '../../protocol/client/listUserLimits.ts';
import { numberOf, numbersToSend } from './namedNumbers.ts';

/** A user's quotas, enforced per node. */
export interface QuotaValues {
  /** The rate at which the user may send to a node. */
  readonly produceBytesPerSecond?: number | 'unlimited';
  /** The rate at which the user may receive from a node. */
  readonly consumeBytesPerSecond?: number | 'unlimited';
  readonly requestsPerSecond?: number | 'unlimited';
  /** Per node. */
  readonly connections?: number | 'unlimited';
}

/** Quota changes. null restores the default. */
export type QuotaUpdates = {
  readonly [Name in keyof QuotaValues]: QuotaValues[Name] | null;
};

/** The quotas set for a user. The user `*` holds the defaults. */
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
