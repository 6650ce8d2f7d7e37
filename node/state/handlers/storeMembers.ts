/** StoreMembers: what the next coordinator needs to continue a group without a rebalance. */
import { quoted } from '../../../base/text/quoting.ts';
import type { ApplyResult } from '../applyResult.ts';
import type { CommandOf } from '../commands.ts';
import { groupRecordOf } from '../groupQueries.ts';
import { MAX_MEMBERS_BYTES } from '../limits.ts';
import type { MutableMetadata } from '../mutableMetadata.ts';
import { done, refuse } from '../result.ts';

/**
 * Stores the members of a group. If they exceed the budget, it records only that there are some:
 * the earlier ones must not be restored.
 */
export function storeMembers(
  state: MutableMetadata,
  { group, epoch, unchangedSince, protocolType, generation, members }: CommandOf<'StoreMembers'>,
): ApplyResult {
  const what = `Cannot store the members of group ${quoted(group)}`;
  if (state.coordinators.get(group)?.epoch !== epoch) {
    return refuse('FENCED', `${what}: it has another coordinator`);
  }
  if (groupRecordOf(state, group).storedAt > unchangedSince) {
    return refuse('CONFLICT', `${what}: newer ones are stored`);
  }
  state.setMembers(group, members);
  if (state.membersBytes > MAX_MEMBERS_BYTES) state.setMembers(group, new Uint8Array(0));
  state.updateGroup(group, { protocolType, generation, storedAt: state.lastApplied });
  return done();
}
