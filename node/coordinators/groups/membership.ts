/**
 * Groups whose members use our own client library: JoinGroup, Heartbeat and LeaveGroup. The
 * coordinator treats them as those of Kafka clients. But this node shares out the partitions
 * itself, in the name of the leading member, so that all members need only ask for their share.
 */
import { ByteReader, ByteWriter } from '../../../base/bytes.ts';
import { WalrusError } from '../../../base/errors.ts';
import { struct } from '../../../base/fields.ts';
import type { ValueOf } from '../../../base/fields.ts';
import { quoted } from '../../../base/quoting.ts';
import type { HeartbeatRequest, HeartbeatResponse } from '../../../protocol/client/heartbeat.ts';
import { SHARE, WANTED_TOPICS } from '../../../protocol/client/joinGroup.ts';
import type { JoinGroupRequest, JoinGroupResponse } from '../../../protocol/client/joinGroup.ts';
import type { Share } from '../../../protocol/client/joinGroup.ts';
import { decodeAssignment, encodeAssignment } from '../../../protocol/kafka/assignment.ts';
import type { Router } from '../../log/router.ts';
import type { GroupCoordinator } from './groupCoordinator.ts';
import { assignPartitions } from './assignor.ts';
import type { GroupProblem, JoinRequest, Joined } from './types.ts';

/** That of Kafka's consumers, so that its tools can show the members. */
const PROTOCOL_TYPE = 'consumer';
/** No Kafka client knows it, so the members of a group are all of one kind. */
export const PROTOCOL = 'walrus';
/** A live member may wait this long for another node that throttles it before it can rejoin. */
const REJOIN_GRACE_MS = 20_000;

/** What a member says about itself, for whoever shares out the partitions. */
const WISHES = struct({ topics: WANTED_TOPICS, reading: SHARE });
type Wishes = ValueOf<typeof WISHES>;

export class Membership {
  readonly #router: Router;
  readonly #coordinator: GroupCoordinator;

  constructor(router: Router, coordinator: GroupCoordinator) {
    this.#router = router;
    this.#coordinator = coordinator;
  }

  /**
   * The answer comes once all members have joined.
   * @throws {WalrusError} NOT_LEADER; TOPIC_NOT_FOUND, PARTITION_NOT_FOUND; INVALID_CONFIG if the
   *   group has members of another kind; FEATURE_UNAVAILABLE, LIMIT_REACHED.
   */
  async join(request: JoinGroupRequest, clientAddress: string): Promise<JoinGroupResponse> {
    const { group } = request;
    for (const { topic, partitionsCount } of request.topics) {
      await this.#router.findPartition({ topic, partition: Math.max(0, partitionsCount - 1) });
    }
    // If there are more partitions by now, the wish is another one, and all members join again.
    const topics = request.topics.map(({ topic }) => ({
      topic,
      partitionsCount: this.#countOf(topic),
    }));
    const wish = joinRequestOf({ ...request, topics }, clientAddress);
    const answer = await this.#coordinator.join(group, wish);
    if (answer.problem !== null) return this.#joinAgain(group, answer.problem, answer.memberId);
    const { memberId, generation, protocolType, protocol } = answer;
    const share = await this.#coordinator.sync(group, {
      ...{ memberId, instanceId: null, generation, protocolType, protocol },
      assignments: this.#assignmentsOf(answer),
    });
    if (share.problem !== null) return this.#joinAgain(group, share.problem, memberId);
    return { memberId, joined: { generation, share: shareOf(share.assignment) } };
  }

  #assignmentsOf({ memberId, leaderId, members }: Joined): ReadonlyMap<string, Uint8Array> {
    if (memberId !== leaderId) return new Map();
    const sharers = members.map((member) => {
      const { topics, reading } = wishesOf(member.metadata);
      return { memberId: member.memberId, topics: topics.map(({ topic }) => topic), reading };
    });
    const shares = [...assignPartitions(sharers, (topic) => this.#countOf(topic))];
    return new Map(shares.map(([id, share]) => [id, assignmentOf(share)]));
  }

  #countOf(topic: string): number {
    return this.#router.knownTopic(topic)?.partitions.length ?? 0;
  }

  /** @throws {WalrusError} if that does not help. */
  #joinAgain(group: string, problem: GroupProblem, memberId: string): JoinGroupResponse {
    switch (problem) {
      case 'NOT_COORDINATOR':
        throw this.#notCoordinator(group);
      case 'INCONSISTENT_PROTOCOL':
        throw new WalrusError(
          'INVALID_CONFIG',
          `Cannot join group ${quoted(group)}: its members are Kafka clients, which share partitions in ` +
            'another way; use another group, or stop them first',
        );
      case 'FULL':
        throw new WalrusError(
          'LIMIT_REACHED',
          `Cannot join group ${quoted(group)}: it has no more room`,
        );
      case 'UNKNOWN_MEMBER':
      case 'FENCED_INSTANCE':
        return { memberId: '', joined: undefined };
      case 'MEMBER_ID_REQUIRED':
      case 'ILLEGAL_GENERATION':
      case 'REBALANCING':
        return { memberId, joined: undefined };
    }
  }

  /**
   * Positions are saved all or none.
   * @throws {WalrusError} NOT_LEADER; TOPIC_NOT_FOUND, ... of the first position that is refused.
   */
  async heartbeat(request: HeartbeatRequest, clientAddress: string): Promise<HeartbeatResponse> {
    const { group, memberId, generation } = request;
    const positions = request.positions.map((position) => ({
      ...position,
      text: '',
      leaderEpoch: -1,
    }));
    const claim = { memberId, instanceId: null, generation, clientAddress };
    const refusal =
      positions.length === 0 ? null : await this.#coordinator.commit(group, claim, positions);
    const problem = refusal ?? (await this.#coordinator.heartbeat(group, claim));
    if (problem === 'NOT_COORDINATOR') throw this.#notCoordinator(group);
    return { isSaved: refusal === null, mustJoin: problem !== null };
  }

  /** @throws {WalrusError} NOT_LEADER */
  async leave(group: string, memberId: string): Promise<void> {
    const [problem] = await this.#coordinator.leave(group, [{ memberId, instanceId: null }]);
    if (problem === 'NOT_COORDINATOR') throw this.#notCoordinator(group);
  }

  #notCoordinator(group: string): WalrusError {
    const leader = this.#coordinator.nodeOf(group);
    const message = `This node does not coordinate group ${quoted(group)}: node ${leader} does, or will soon`;
    return new WalrusError('NOT_LEADER', message, { details: { leader } });
  }
}

function joinRequestOf(request: JoinGroupRequest, clientAddress: string): JoinRequest {
  const { memberId, clientName: clientId, sessionTimeoutMs, topics, reading } = request;
  const metadata = new ByteWriter();
  WISHES.write(metadata, { topics, reading });
  return {
    ...{ memberId, instanceId: null, clientId, clientAddress, sessionTimeoutMs },
    rebalanceTimeoutMs: sessionTimeoutMs + REJOIN_GRACE_MS,
    protocolType: PROTOCOL_TYPE,
    protocols: [{ name: PROTOCOL, metadata: metadata.finish() }],
    // Otherwise a member whose answer is lost would be in the group twice for a while.
    isIdGivenFirst: true,
    knowsAssigned: false,
    isReconnect: (before, assignment) =>
      isReconnect(wishesOf(before), request, shareOf(assignment)),
  };
}

/**
 * The library joins again after any failed heartbeat. That needs no rebalance if the member wants
 * the same topics and had no partition to release.
 */
function isReconnect(before: Wishes, now: Wishes, share: Share): boolean {
  const keyOf = ({ topic, partition }: Share[number]): string => `${topic}/${partition}`;
  const topicsOf = ({ topics }: Wishes): string =>
    topics.map(({ topic, partitionsCount }) => `${topic}/${partitionsCount}`).join();
  const assigned = new Set(share.map(keyOf));
  return (
    topicsOf(before) === topicsOf(now) &&
    [...before.reading, ...now.reading].every((each) => assigned.has(keyOf(each)))
  );
}

/** What a member that uses our client library wants and has. */
export function wishesOf(metadata: Uint8Array): Wishes {
  return WISHES.read(new ByteReader(metadata, 'what a member of a group wants'));
}

function assignmentOf(share: Share): Uint8Array {
  const topics = new Set(share.map(({ topic }) => topic));
  return encodeAssignment(
    [...topics].map((topic) => ({
      topic,
      partitions: share.filter((each) => each.topic === topic).map(({ partition }) => partition),
    })),
  );
}

/**
 * What a member of any kind reads.
 * @throws {WalrusError} MALFORMED
 */
export function shareOf(assignment: Uint8Array): Share {
  if (assignment.length === 0) return [];
  return decodeAssignment(assignment).flatMap(({ topic, partitions }) =>
    partitions.map((partition) => ({ topic, partition })),
  );
}
