/** AlterUserLimits: how much of each node a user may take, or each user without a limit. */
import { ANY, userNameProblem } from '../../../base/access.ts';
import { whyNotSet, withChanges } from '../../../base/namedNumbers.ts';
import { USER_LIMITS } from '../../../base/userLimits.ts';
import type { ApplyResult, CommandOf } from '../commands.ts';
import { MAX_USERS } from '../limits.ts';
import type { MutableMetadata } from '../mutableMetadata.ts';
import { done, refuse } from '../result.ts';

/** Changes the given limits. The others stay. */
export function alterUserLimits(
  state: MutableMetadata,
  { principal, changes }: CommandOf<'AlterUserLimits'>,
): ApplyResult {
  const problem = limitsProblem(principal, changes);
  if (problem !== null) return refuse('INVALID_CONFIG', `Cannot set quotas: ${problem}`);
  const known = state.userLimits.get(principal);
  if (known === undefined && state.userLimits.size >= MAX_USERS) {
    return refuse(
      'LIMIT_REACHED',
      `Cannot set quotas for ${principal}: at most ${MAX_USERS} users can have quotas`,
    );
  }
  const limits = withChanges(known ?? {}, changes);
  if (Object.keys(limits).length === 0) state.userLimits.delete(principal);
  else state.userLimits.set(principal, limits);
  return done();
}

/** The end of a sentence, or null. */
export function limitsProblem(principal: string, limits: object): string | null {
  const problem = principal === ANY ? null : userNameProblem(principal);
  if (problem !== null) return `the name is invalid: ${problem}`;
  for (const [name, value] of Object.entries(limits) as [string, number | null][]) {
    const reason = value === null ? null : whyNotSet(USER_LIMITS, name, value);
    if (reason !== null) return reason;
  }
  return null;
}
