/** JoinGroup, SyncGroup, Heartbeat and LeaveGroup: the members of a group. */
import { GROUP_SESSION_MS } from '../../../base/cluster/limits.ts';
import type { RequestOf, ResponseOf } from '../../../protocol/kafka/api.ts';
import { KAFKA_ERROR } from '../../../protocol/kafka/errors.ts';
import type { heartbeat as heartbeatApi } from '../../../protocol/kafka/messages/heartbeat.ts';
import type { joinGroup as joinApi } from '../../../protocol/kafka/messages/joinGroup.ts';
import type { leaveGroup as leaveApi } from '../../../protocol/kafka/messages/leaveGroup.ts';
import type { syncGroup as syncApi } from '../../../protocol/kafka/messages/syncGroup.ts';
import type { JoinRequest } from '../../coordinators/groups/classic/messages.ts';
import type { GenerationClaim } from '../../coordinators/groups/group.ts';
import type { KafkaCall } from './call.ts';
import { numberOf, asMember } from './groupCall.ts';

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
  const { groupMinSessionMs = GROUP_SESSION_MS.min } = call.services.context.limits;
  const joined = await asMember(call, groupId, async (membership) => {
    if (sessionTimeoutMs < groupMinSessionMs || sessionTimeoutMs > GROUP_SESSION_MS.max) {
      return { errorCode: KAFKA_ERROR.INVALID_SESSION_TIMEOUT };
    }
    const result = await membership.join(joinRequestOf(request, call));
    if (result.problem !== null) {
      return { errorCode: numberOf(result.problem), memberId: result.memberId };
    }
    return {
      generationId: result.generation,
      protocolType: result.protocolType,
      protocolName: result.protocol,
      leader: result.leaderId,
      skipAssignment: result.isAssigned,
      memberId: result.memberId,
      members: result.members.map(({ instanceId, ...member }) => ({
        ...member,
        groupInstanceId: instanceId,
      })),
    };
  });
  return { memberId, ...joined };
}

function joinRequestOf(request: Join, { client, version }: KafkaCall): JoinRequest {
  const { sessionTimeoutMs, rebalanceTimeoutMs: requested } = request;
  const rebalanceTimeoutMs =
    requested <= 0 ? sessionTimeoutMs : Math.min(requested, REBALANCE_MS_MAX);
  return {
    memberId: request.memberId,
    instanceId: request.groupInstanceId,
    clientId: client.id,
    clientAddress: client.address,
    sessionTimeoutMs,
    rebalanceTimeoutMs,
    protocolType: request.protocolType,
    // The request is valid until the first await only.
    protocols: request.protocols.map(({ name, metadata }) => ({
      name,
      metadata: metadata.slice(),
    })),
    requiresKnownMemberId: version >= FIRST_WITH_ID_FIRST,
    supportsSkipAssignment: version >= FIRST_WITH_SKIPPING,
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
  return await asMember(call, groupId, async (membership) => {
    const result = await membership.sync({
      ...claimOf(request, call),
      protocolType,
      protocol,
      assignments: new Map(
        request.assignments.map(({ memberId, assignment }) => [memberId, assignment.slice()]),
      ),
    });
    if (result.problem !== null) return { errorCode: numberOf(result.problem) };
    const { protocol: protocolName, assignment } = result;
    return { protocolType: result.protocolType, protocolName, assignment };
  });
}

export async function heartbeat(
  request: RequestOf<typeof heartbeatApi>,
  call: KafkaCall,
): Promise<ResponseOf<typeof heartbeatApi>> {
  return await asMember(call, request.groupId, async (membership) => ({
    errorCode: numberOf(await membership.heartbeat(claimOf(request, call))),
  }));
}

/** From this version on, several members may leave with one request. */
const FIRST_WITH_MEMBERS = 3;

export async function leaveGroup(
  { groupId, memberId, members }: RequestOf<typeof leaveApi>,
  call: KafkaCall,
): Promise<ResponseOf<typeof leaveApi>> {
  const isOne = call.version < FIRST_WITH_MEMBERS;
  const leaving = isOne ? [{ memberId, groupInstanceId: null }] : members;
  const claims = leaving.map((each) => ({
    memberId: each.memberId,
    instanceId: each.groupInstanceId,
  }));
  const problems = await asMember(call, groupId, (membership) => membership.leave(claims));
  if ('errorCode' in problems) return problems;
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
