/** How limits of users are shown. Pure. */
import { ANY } from '../../base/access.ts';
import { USER_LIMITS, USER_LIMIT_NAMES } from '../../base/userLimits.ts';
import type { UserLimitName } from '../../base/userLimits.ts';
import type { LimitedUser, UserLimitValues } from '../../client/index.ts';
import { showNumber } from '../parsing/numberFlags.ts';

/** Rows of a table: user, limit, value, source. */
export function limitRows(users: readonly LimitedUser[]): string[][] {
  return users.flatMap(({ user, limits }) =>
    USER_LIMIT_NAMES.filter((name) => limits[name] !== undefined).map((name) =>
      rowOf(user, name, { own: limits, usual: {} }),
    ),
  );
}

/** The same for one user, with what holds where nothing is set for it. */
export function limitRowsOf(user: string, users: readonly LimitedUser[]): string[][] {
  const limitsOf = (name: string): UserLimitValues =>
    users.find((each) => each.user === name)?.limits ?? {};
  const limits = { own: limitsOf(user), usual: limitsOf(ANY) };
  return USER_LIMIT_NAMES.map((name) => rowOf(user, name, limits));
}

function rowOf(
  user: string,
  name: UserLimitName,
  { own, usual }: { readonly own: UserLimitValues; readonly usual: UserLimitValues },
): string[] {
  const value = own[name] ?? usual[name];
  const isOfUser = own[name] !== undefined && user !== ANY;
  const source = isOfUser ? 'set for the user' : 'default of all users';
  const kind = USER_LIMITS[name];
  return value === undefined
    ? [user, kind.flag, 'unlimited', 'built in']
    : [user, kind.flag, showNumber(kind, value), source];
}
