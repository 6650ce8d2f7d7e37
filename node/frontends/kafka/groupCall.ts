/** What the requests of Kafka's groups have in common. */
import { isWalrusError } from '../../../base/errors.ts';
import { groupIdProblem } from '../../../base/groupId.ts';
import { KAFKA_ERROR } from '../../../protocol/kafka/errors.ts';
import type { GroupProblem } from '../../coordinators/groups/types.ts';
import { failureOf } from './call.ts';
import type { KafkaCall } from './call.ts';

const K = KAFKA_ERROR;

const NUMBERS: Readonly<Record<GroupProblem, number>> = {
  UNKNOWN_MEMBER: K.UNKNOWN_MEMBER_ID,
  MEMBER_ID_REQUIRED: K.MEMBER_ID_REQUIRED,
  FENCED_INSTANCE: K.FENCED_INSTANCE_ID,
  ILLEGAL_GENERATION: K.ILLEGAL_GENERATION,
  REBALANCING: K.REBALANCE_IN_PROGRESS,
  INCONSISTENT_PROTOCOL: K.INCONSISTENT_GROUP_PROTOCOL,
  FULL: K.GROUP_MAX_SIZE_REACHED,
  NOT_COORDINATOR: K.NOT_COORDINATOR,
};

export function numberOf(problem: GroupProblem | null): number {
  return problem === null ? K.NONE : NUMBERS[problem];
}

/**
 * Returns the error code of a failure. A temporary one gets NOT_COORDINATOR, on which clients find
 * the coordinator again and retry. The two APIs that need no coordinator get what clients retry
 * there.
 */
export function groupFailureOf(call: KafkaCall, error: unknown): number {
  const { errorCode } = failureOf(call, error);
  const isTemporary =
    isWalrusError(error) && (error.retriable || error.code === 'FEATURE_UNAVAILABLE');
  if (!isTemporary) return errorCode;
  const isForAnyNode = call.api === 'FindCoordinator' || call.api === 'ListGroups';
  return isForAnyNode ? K.COORDINATOR_NOT_AVAILABLE : K.NOT_COORDINATOR;
}

/** Returns why a client cannot be a member of a group; NONE if it can. */
export function memberRefusalOf(call: KafkaCall, group: string): number {
  return group === '' ? K.INVALID_GROUP_ID : refusalOf(call, group, 'Read');
}

/** Why a client may not take part in a group or see it; NONE if it may. */
export function refusalOf(call: KafkaCall, group: string, need: 'Read' | 'Describe'): number {
  if (groupIdProblem(group) !== null) return K.INVALID_GROUP_ID;
  const refusal =
    need === 'Describe'
      ? call.guard.refusal({ name: 'FetchPositions', request: { group } })
      : call.guard.refusal({ name: 'CommitPositions', request: { group, positions: [] } });
  return refusal === null ? K.NONE : groupFailureOf(call, refusal);
}
