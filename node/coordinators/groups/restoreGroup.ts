/** The one place that chooses the implementation of a group. */
import { groupRecordOf } from '../../state/groupQueries.ts';
import type { Metadata } from '../../state/types.ts';
import { AssignedGroup, type AssignedGroupOptions } from './assigned/assignedGroup.ts';
import { decodeAssigned } from './assigned/storedGroup.ts';
import { ClassicGroup } from './classic/classicGroup.ts';
import { decodeMembers } from './classic/storedMembers.ts';
import type { Group, GroupDescription, StoredGroup } from './group.ts';
import { type GroupType, groupTypeOf } from './groupType.ts';

/**
 * Creates a group from its stored form.
 * @throws {WalrusError} MALFORMED
 */
export function restoreGroup(
  type: GroupType,
  stored: StoredGroup,
  options: AssignedGroupOptions,
): Group {
  if (type !== 'classic') return new AssignedGroup(type, stored, options);
  const group = new ClassicGroup(options);
  group.restore(stored);
  return group;
}

/** Describes a group that is not loaded, without its members. */
export function describeStored(metadata: Metadata, group: string): GroupDescription {
  const type = groupTypeOf(metadata, group);
  const members = metadata.groupMembers.get(group);
  const record = groupRecordOf(metadata, group);
  if (type === 'classic') {
    const { state = 'Empty', protocolType = record.protocolType } = decodeMembers(members) ?? {};
    return { state, protocolType, protocol: '', members: [] };
  }
  const state = decodeAssigned(members)?.state ?? 'Empty';
  return {
    state,
    protocolType: type,
    protocol: type === 'share' ? 'simple' : 'uniform',
    members: [],
    assigned: { type, epoch: record.generation },
  };
}
