/**
 * Converts a running group between the classic and the consumer protocol, by its stored form. Each
 * member keeps its partitions, and a generation is an epoch. Pure.
 */
import { assertDefined } from '../../../../base/assert.ts';
import { isWalrusError } from '../../../../base/errors.ts';
import {
  decodeAssignment,
  decodeConsumerSubscription,
  encodeAssignment,
  hasUserData,
} from '../../../../protocol/kafka/assignment.ts';
import type {
  AssignedPartitions,
  ConsumerSubscription,
} from '../../../../protocol/kafka/assignment.ts';
import { type PartitionId, partitionKey } from '../../../state/partitionKey.ts';
import type { Metadata } from '../../../state/types.ts';
import type { GroupProtocol } from '../classic/messages.ts';
import { decodeMembers, encodeMembers } from '../classic/storedMembers.ts';
import type { StoredGroup } from '../group.ts';
import { LIBRARY_PROTOCOL } from '../groupType.ts';
import { type AssignedMember, newMember, partitionIdOf } from './member.ts';
import { encodeAssigned } from './storedGroup.ts';

/** The protocol type of classic consumers. */
export const CONSUMER = 'consumer';

function unlessMalformed<T>(decode: () => T): T | null {
  try {
    return decode();
  } catch (error) {
    if (!isWalrusError(error, 'MALFORMED')) throw error;
    return null;
  }
}

/** Reads what a Kafka consumer has joined with; null for any other member. */
export function subscriptionIn([first]: readonly GroupProtocol[]): ConsumerSubscription | null {
  if (first === undefined || first.name === LIBRARY_PROTOCOL) return null;
  return unlessMalformed(() => decodeConsumerSubscription(first.metadata));
}

/** null if the coordinator cannot stand in for its assignor, as for that of Kafka Streams. */
function partitionsIn(assignment: Uint8Array): readonly AssignedPartitions[] | null {
  if (assignment.length === 0) return [];
  return unlessMalformed(() => (hasUserData(assignment) ? null : decodeAssignment(assignment)));
}

/** Identifies the partitions that exist. */
export function idsOf({ topics }: Metadata, named: readonly AssignedPartitions[]): PartitionId[] {
  return named.flatMap(({ topic, partitions }) => {
    const { topicId = 0, partitions: all = [] } = topics.get(topic) ?? {};
    return partitions.filter((at) => at in all).map((partition) => ({ topicId, partition }));
  });
}

/** Encodes a member's partitions for SyncGroup. */
export function classicAssignmentOf(
  metadata: Metadata,
  { topics, assigned }: AssignedMember,
): Uint8Array {
  const byId = Map.groupBy([...assigned.keys()].map(partitionIdOf), ({ topicId }) => topicId);
  return encodeAssignment(
    topics.flatMap((topic) => {
      const some = byId.get(metadata.topics.get(topic)?.topicId ?? -1);
      return some === undefined ? [] : { topic, partitions: some.map((each) => each.partition) };
    }),
  );
}

/** Converts a classic group, also within a rebalance; null unless it has plain Kafka consumers. */
export function toConsumerGroup(metadata: Metadata, group: StoredGroup): StoredGroup | null {
  const stored = decodeMembers(group.members ?? undefined);
  if (stored === null) return group;
  if (stored.protocolType !== CONSUMER) return null;
  const members: AssignedMember[] = [];
  const owners = new Map<string, AssignedMember>();
  for (const { subscription: classic, assignment, ...client } of stored.members) {
    const joined = subscriptionIn(classic.protocols);
    const assigned = partitionsIn(assignment);
    if (joined === null || assigned === null) return null;
    const member = {
      ...newMember(client.id, client),
      classic,
      epoch: group.generation,
      rebalanceTimeoutMs: classic.rebalanceTimeoutMs,
      topics: [...new Set(joined.topics)].sort(),
    };
    members.push(member);
    // G1: a cooperative member may still be revoking what it has joined with.
    const unclaimed = idsOf(metadata, joined.owned).filter((id) => !owners.has(partitionKey(id)));
    for (const id of [...unclaimed, ...idsOf(metadata, assigned)])
      owners.set(partitionKey(id), member);
  }
  for (const [key, member] of owners) member.assigned.set(key, group.generation);
  for (const member of members) member.target = new Set(member.assigned.keys());
  return { ...group, members: encodeAssigned({ state: 'Reconciling', shapes: [], members }) };
}

/**
 * Converts classic members that all have the group's epoch. They rebalance, so that their own
 * assignor takes over.
 */
export function toClassicGroup(metadata: Metadata, all: readonly AssignedMember[]): StoredGroup {
  const { id: leaderId, epoch: generation, classic } = assertDefined(all[0], 'It has a member');
  const members = all.map((member) => ({
    ...member,
    subscription: assertDefined(member.classic, 'A classic group has only classic members'),
    assignment: classicAssignmentOf(metadata, member),
  }));
  const protocol = assertDefined(commonProtocol(classic?.protocols ?? [], all), 'They share one');
  const group = {
    state: 'PreparingRebalance',
    protocolType: CONSUMER,
    protocol,
    leaderId,
  } as const;
  return { generation, protocolType: CONSUMER, members: encodeMembers({ ...group, members }) };
}

/** The first of these protocols that all classic members support. */
export function commonProtocol(
  offered: readonly GroupProtocol[],
  members: readonly AssignedMember[],
): string | undefined {
  return offered.find(({ name }) =>
    members.every(({ classic }) => classic?.protocols.some((each) => each.name === name) ?? true),
  )?.name;
}
