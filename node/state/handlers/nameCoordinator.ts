/** NameCoordinator: which node knows the members of a group. The one before can commit no more. */
import { quoted } from '../../../base/text/quoting.ts';
import type { ApplyResult } from '../applyResult.ts';
import type { CommandOf } from '../commands.ts';
import { maxGroupsAt } from '../limits.ts';
import type { MutableMetadata } from '../mutableMetadata.ts';
import { accept, refuse } from '../result.ts';
import { isGroupName } from './names.ts';

/** Names or removes a coordinator; the value is the epoch of its commits. */
export function nameCoordinator(
  state: MutableMetadata,
  { group, nodeId, expectedEpoch }: CommandOf<'NameCoordinator'>,
): ApplyResult {
  const what = `Cannot assign the coordinator of group ${quoted(group)}`;
  if (!isGroupName(group, state.featureLevel))
    return refuse('MALFORMED', `${what}: the name is invalid`);
  const present = state.coordinators.get(group);
  if ((present?.epoch ?? 0) !== expectedEpoch) {
    return refuse('CONFLICT', `${what}: it was changed concurrently`);
  }
  if (nodeId !== null && !state.nodes.has(nodeId)) {
    return refuse('NODE_NOT_FOUND', `${what}: there is no node ${nodeId}`);
  }
  const maxGroups = maxGroupsAt(state);
  if (present === undefined && nodeId !== null && state.coordinators.size >= maxGroups) {
    return refuse('LIMIT_REACHED', `${what}: ${maxGroups} groups have members`);
  }
  const epoch = state.lastApplied;
  state.setCoordinator(group, nodeId === null ? null : { nodeId, epoch });
  return accept({ type: 'Coordinator', epoch });
}
