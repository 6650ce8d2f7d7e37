/**
 * MarkIdleGroups and ExpireGroups. Commits carry no time, so the metadata leader stamps the groups
 * that it finds idle, and any activity removes the stamp.
 */
import type { ApplyResult } from '../applyResult.ts';
import type { CommandOf } from '../commands.ts';
import { groupRecordOf, groupsWithState, isIdleSince } from '../groupQueries.ts';
import type { MutableMetadata } from '../mutableMetadata.ts';
import { done } from '../result.ts';
import { removeShares } from './shares.ts';

/** Stamps the idle groups that have no stamp. */
export function markIdleGroups(
  state: MutableMetadata,
  { unchangedSince, nowMs }: CommandOf<'MarkIdleGroups'>,
): ApplyResult {
  for (const group of groupsWithState(state)) {
    if (groupRecordOf(state, group).idleSinceMs !== null) continue;
    if (isIdleSince(state, group, unchangedSince)) state.updateGroup(group, { idleSinceMs: nowMs });
  }
  return done();
}

/** Deletes groups, except those that have become active since the proposer chose them. */
export function expireGroups(
  state: MutableMetadata,
  { groups, unchangedSince }: CommandOf<'ExpireGroups'>,
): ApplyResult {
  for (const group of groups) {
    if (!isIdleSince(state, group, unchangedSince)) continue;
    if (state.groups.has(group)) state.removeGroup(group);
    else if (groupRecordOf(state, group).idleSinceMs !== null) {
      removeShares(state, state.shares.ofGroup(group));
      state.groupConfigs.delete(group);
      state.groupRecords.delete(group);
    }
  }
  return done();
}
