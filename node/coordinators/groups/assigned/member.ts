/** The members of groups whose coordinator assigns: consumer groups (KIP-848) and share groups. */
import { type PartitionId, partitionKey } from '../../../state/partitionKey.ts';
import type { MemberSubscription } from '../classic/messages.ts';
import type { GroupProblem } from '../group.ts';

/** The epochs with which a member joins, leaves, or leaves to return as the same instance. */
export const MEMBER_EPOCH = { JOIN: 0, LEAVE: -1, PAUSE: -2 } as const;

export const ASSIGNORS = ['uniform', 'range'] as const;

/** Partitions are named by `partitionKey`. */
export interface AssignedMember {
  readonly id: string;
  readonly instanceId: string | null;
  rackId: string | null;
  clientId: string;
  clientAddress: string;
  epoch: number;
  /** The epoch that it still has if the responses since were lost. */
  previousEpoch: number;
  rebalanceTimeoutMs: number;
  topics: readonly string[];
  /** '' for none. */
  pattern: string;
  /** The topics that match, and that it may describe. */
  matched: readonly string[];
  /** As of its last heartbeat to this coordinator. */
  mayDescribe?: (topic: string) => boolean;
  assignor: string | null;
  /** What it may consume, and what it must give up, each with the epoch in which it got them. */
  readonly assigned: Map<string, number>;
  readonly revoking: Map<string, number>;
  target: ReadonlySet<string>;
  /** What it has joined with, if it uses the classic protocol. */
  classic?: MemberSubscription | undefined;
}

/** In a heartbeat, null means unchanged. */
export interface MemberHeartbeat {
  readonly type: 'consumer' | 'share';
  readonly memberId: string;
  readonly epoch: number;
  readonly instanceId: string | null;
  readonly rackId: string | null;
  readonly clientId: string;
  readonly clientAddress: string;
  readonly rebalanceTimeoutMs: number | null;
  readonly topics: readonly string[] | null;
  readonly pattern: string | null;
  readonly assignor: string | null;
  readonly owned: readonly PartitionId[] | null;
  /** Set for a JoinGroup. */
  readonly classic?: MemberSubscription;
}

export type HeartbeatResult =
  | { readonly problem: GroupProblem }
  | {
      readonly problem: null;
      readonly memberId: string;
      readonly epoch: number;
      readonly intervalMs: number;
      /** null if the member knows it. */
      readonly assignment: readonly PartitionId[] | null;
    };

/** A subscribed topic, as it was when the target assignment was computed. */
export interface TopicShape {
  readonly name: string;
  readonly topicId: number;
  readonly partitionCount: number;
}

/** Reverses `partitionKey`. */
export function partitionIdOf(key: string): PartitionId {
  const [topicId, partition] = key.split('/');
  return { topicId: Number(topicId), partition: Number(partition) };
}

/** Returns all topics that a member subscribes to. */
export function subscriptionOf({ topics, matched }: AssignedMember): readonly string[] {
  return matched.length === 0 ? topics : [...new Set([...topics, ...matched])];
}

/** Creates a member without a subscription. */
export function newMember(
  id: string,
  {
    instanceId,
    clientId,
    clientAddress,
  }: Pick<MemberHeartbeat, 'instanceId' | 'clientId' | 'clientAddress'>,
): AssignedMember {
  return {
    id,
    instanceId,
    clientId,
    clientAddress,
    rackId: null,
    epoch: 0,
    previousEpoch: 0,
    rebalanceTimeoutMs: 0,
    topics: [],
    pattern: '',
    matched: [],
    assignor: null,
    assigned: new Map(),
    revoking: new Map(),
    target: new Set(),
  };
}

/** Returns a member with what a heartbeat says about it. */
export function updatedMember(member: AssignedMember, request: MemberHeartbeat): AssignedMember {
  const before = request.epoch === MEMBER_EPOCH.JOIN ? newMember(member.id, request) : member;
  return {
    ...member,
    classic: request.classic,
    clientId: request.clientId,
    clientAddress: request.clientAddress,
    rackId: request.rackId ?? before.rackId,
    rebalanceTimeoutMs: request.rebalanceTimeoutMs ?? before.rebalanceTimeoutMs,
    topics: request.topics === null ? before.topics : [...new Set(request.topics)].sort(),
    pattern: request.pattern ?? before.pattern,
    assignor: request.assignor ?? before.assignor,
  };
}

/** Whether a heartbeat has the member's epoch, or has only missed responses. */
export function hasValidEpoch(
  member: AssignedMember,
  { epoch, owned, type }: MemberHeartbeat,
): boolean {
  if (epoch === member.epoch) return true;
  if (epoch !== member.previousEpoch || member.epoch === MEMBER_EPOCH.PAUSE) return false;
  const isOwn = (key: string): boolean => member.assigned.has(key) || member.revoking.has(key);
  return type === 'share' || owned?.map(partitionKey).every(isOwn) === true;
}
