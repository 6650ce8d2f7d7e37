/** DeleteGroup: deletes a group and its offsets, unless it has committed since the decision. */
import { quoted } from '../../../base/text/quoting.ts';
import { hadFeature } from '../earlierLevels.ts';
import type { ApplyResult } from '../applyResult.ts';
import type { CommandOf } from '../commands.ts';
import { groupRecordOf } from '../groupQueries.ts';
import type { MutableMetadata } from '../mutableMetadata.ts';
import { done, refuse } from '../result.ts';
import { inUse, removeShares } from './shares.ts';
import { discardStaged } from './supersededOffsets.ts';

/** Deletes a group; of one with members, only the offsets. Does nothing if it is unknown. */
export function deleteGroup(
  state: MutableMetadata,
  { group, unchangedSince }: CommandOf<'DeleteGroup'>,
): ApplyResult {
  for (const offsets of state.groups.get(group)?.values() ?? []) {
    for (const { changedAt } of offsets.values()) {
      if (changedAt <= unchangedSince) continue;
      return refuse('CONFLICT', `Cannot delete group ${quoted(group)}: it has just committed`);
    }
  }
  const shares = state.shares.ofGroup(group);
  if (shares.some(({ changedAt }) => changedAt > unchangedSince)) return inUse(group);
  removeShares(state, shares);
  state.removeGroup(group);
  discardStaged(state, group, () => true);
  const isEmpty = hadFeature(state, 'storedGroups') && !state.groupMembers.has(group);
  if (isEmpty && groupRecordOf(state, group).activeAt <= unchangedSince) {
    state.setCoordinator(group, null);
  }
  return done();
}
