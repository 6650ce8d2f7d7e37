/** AlterUserLimits and AlterClientLimits: the quotas of a user or a client id. */
import { whyNotSet, withChanges } from '../../../base/configs/namedNumbers.ts';
import { entityProblem, quotaKey, showEntity } from '../../../base/access/quotaEntities.ts';
import type { QuotaEntity } from '../../../base/access/quotaEntities.ts';
import { USER_LIMITS } from '../../../base/access/userLimits.ts';
import type { UserLimitChanges } from '../../../base/access/userLimits.ts';
import type { ApplyResult } from '../applyResult.ts';
import type { CommandOf } from '../commands.ts';
import { MAX_USERS } from '../limits.ts';
import type { MutableMetadata } from '../mutableMetadata.ts';
import { done, refuse } from '../result.ts';

/** Changes the given limits. The others stay. */
export function alterUserLimits(
  state: MutableMetadata,
  { changes, ...entity }: CommandOf<'AlterUserLimits' | 'AlterClientLimits'>,
): ApplyResult {
  const problem = limitsProblem(entity, changes);
  if (problem !== null) return refuse('INVALID_CONFIG', `Cannot set quotas: ${problem}`);
  const key = quotaKey(entity);
  const known = state.userLimits.get(key);
  if (known === undefined && state.userLimits.size >= MAX_USERS) {
    return refuse(
      'LIMIT_REACHED',
      `Cannot set quotas for ${showEntity(entity)}: at most ${MAX_USERS} users and client ids can have quotas`,
    );
  }
  const limits = withChanges(known ?? {}, changes);
  if (Object.keys(limits).length === 0) state.userLimits.delete(key);
  else state.userLimits.set(key, limits);
  return done();
}

/** The end of a sentence, or null. */
export function limitsProblem(entity: QuotaEntity, limits: UserLimitChanges): string | null {
  const problem = entityProblem(entity);
  if (problem !== null) return problem;
  if (entity.clientId !== undefined && typeof limits.connections === 'number')
    return 'connections are limited by user, not by client id';
  for (const [name, value] of Object.entries(limits)) {
    const reason = value === null ? null : whyNotSet(USER_LIMITS, name, value);
    if (reason !== null) return reason;
  }
  return null;
}
