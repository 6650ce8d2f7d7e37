/** JoinGroup, SyncGroup, Heartbeat and LeaveGroup: the members of a group. */
import type { RequestOf, ResponseOf } from '../../../protocol/kafka/api.ts';
import { KAFKA_ERROR } from '../../../protocol/kafka/errors.ts';
import type { heartbeat as heartbeatApi } from '../../../protocol/kafka/messages/heartbeat.ts';
import type { joinGroup as joinApi } from '../../../protocol/kafka/messages/joinGroup.ts';
import type { leaveGroup as leaveApi } from '../../../protocol/kafka/messages/leaveGroup.ts';
import type { syncGroup as syncApi } from '../../../protocol/kafka/messages/syncGroup.ts';
import type { GenerationClaim, JoinRequest } from '../../coordinators/groups/types.ts';
import type { KafkaCall } from './call.ts';
import { groupFailureOf, memberRefusalOf, numberOf } from './groupCall.ts';

/** As Kafka's brokers have it by default. */
const SESSION_MS_MIN = 6000;
const SESSION_MS_MAX = 1_800_000;
const REBALANCE_MS_MAX = 24 * 3_600_000;
/** From these versions on, a new member first gets its id, and a leader may skip its work. */
const FIRST_WITH_ID_FIRST = 4;
const FIRST_WITH_SKIPPING = 9;

type Join = RequestOf<typeof joinApi>;

export async function joinGroup(
  request: Join,
  call: KafkaCall,
): Promise<ResponseOf<typeof joinApi>> {
  const { groupId, memberId, sessionTimeoutMs } = request;
  const refusal = memberRefusalOf(call, groupId);
  if (refusal !== KAFKA_ERROR.NONE) return { errorCode: refusal, memberId };
  if (sessionTimeoutMs < SESSION_MS_MIN || sessionTimeoutMs > SESSION_MS_MAX) {
    return { errorCode: KAFKA_ERROR.INVALID_SESSION_TIMEOUT, memberId };
  }
  try {
    const answer = await call.services.coordinator.join(groupId, joinRequestOf(request, call));
    if (answer.problem !== null) {
      return { errorCode: numberOf(answer.problem), memberId: answer.memberId };
    }
    return {
      generationId: answer.generation,
      protocolType: answer.protocolType,
      protocolName: answer.protocol,
      leader: answer.leaderId,
      skipAssignment: answer.isAssigned,
      memberId: answer.memberId,
      members: answer.members.map(({ instanceId, ...member }) => ({
        ...member,
        groupInstanceId: instanceId,
      })),
    };
  } catch (error) {
    return { errorCode: groupFailureOf(call, error), memberId };
  }
}

function joinRequestOf(request: Join, { client, version }: KafkaCall): JoinRequest {
  const { sessionTimeoutMs, rebalanceTimeoutMs: asked } = request;
  const rebalanceTimeoutMs = asked <= 0 ? sessionTimeoutMs : Math.min(asked, REBALANCE_MS_MAX);
  return {
    ...{ memberId: request.memberId, instanceId: request.groupInstanceId },
    ...{ clientId: client.id, clientAddress: client.address },
    ...{ sessionTimeoutMs, rebalanceTimeoutMs, protocolType: request.protocolType },
    // The request is valid until the first await only.
    protocols: request.protocols.map(({ name, metadata }) => ({
      name,
      metadata: metadata.slice(),
    })),
    isIdGivenFirst: version >= FIRST_WITH_ID_FIRST,
    knowsAssigned: version >= FIRST_WITH_SKIPPING,
  };
}

interface Claim {
  readonly memberId: string;
  readonly groupInstanceId: string | null;
  readonly generationId: number;
}

function claimOf(
  { memberId, groupInstanceId, generationId }: Claim,
  { client }: KafkaCall,
): GenerationClaim {
  return {
    memberId,
    instanceId: groupInstanceId,
    generation: generationId,
    clientAddress: client.address,
  };
}

export async function syncGroup(
  request: RequestOf<typeof syncApi>,
  call: KafkaCall,
): Promise<ResponseOf<typeof syncApi>> {
  const { groupId, protocolType, protocolName: protocol } = request;
  const refusal = memberRefusalOf(call, groupId);
  if (refusal !== KAFKA_ERROR.NONE) return { errorCode: refusal };
  const answer = await call.services.coordinator.sync(groupId, {
    ...{ ...claimOf(request, call), protocolType, protocol },
    assignments: new Map(
      request.assignments.map(({ memberId, assignment }) => [memberId, assignment.slice()]),
    ),
  });
  if (answer.problem !== null) return { errorCode: numberOf(answer.problem) };
  const { protocol: protocolName, assignment } = answer;
  return { protocolType: answer.protocolType, protocolName, assignment };
}

export async function heartbeat(
  request: RequestOf<typeof heartbeatApi>,
  call: KafkaCall,
): Promise<ResponseOf<typeof heartbeatApi>> {
  const refusal = memberRefusalOf(call, request.groupId);
  if (refusal !== KAFKA_ERROR.NONE) return { errorCode: refusal };
  const problem = await call.services.coordinator.heartbeat(
    request.groupId,
    claimOf(request, call),
  );
  return { errorCode: numberOf(problem) };
}

/** From this version on, several members may leave with one request. */
const FIRST_WITH_MEMBERS = 3;

export async function leaveGroup(
  { groupId, memberId, members }: RequestOf<typeof leaveApi>,
  call: KafkaCall,
): Promise<ResponseOf<typeof leaveApi>> {
  const refusal = memberRefusalOf(call, groupId);
  if (refusal !== KAFKA_ERROR.NONE) return { errorCode: refusal };
  const isOne = call.version < FIRST_WITH_MEMBERS;
  const leaving = isOne ? [{ memberId, groupInstanceId: null }] : members;
  const claims = leaving.map((each) => ({
    memberId: each.memberId,
    instanceId: each.groupInstanceId,
  }));
  const problems = await call.services.coordinator.leave(groupId, claims);
  if (isOne || problems.includes('NOT_COORDINATOR')) {
    return { errorCode: numberOf(problems[0] ?? null) };
  }
  return {
    members: leaving.map((each, index) => ({
      memberId: each.memberId,
      groupInstanceId: each.groupInstanceId,
      errorCode: numberOf(problems[index] ?? null),
    })),
  };
}
