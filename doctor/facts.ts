/**
 * What `walrus doctor` knows about a cluster. null means everywhere that nobody has told it,
 * because a port does not answer or a version does not know it.
 */
import type { ErrorCode } from '../base/errors.ts';
import type {
  ClusterStatus,
  MemberStatus,
  NodeSetup,
  NodeStatus,
  UpgradeStatus,
} from '../protocol/admin/types.ts';
import type { TransactionDescription } from '../protocol/client/transactions.ts';
import type { MirroredTopics } from '../protocol/client/mirrors.ts';

export interface NodeFacts {
  readonly nodeId: number;
  readonly peerAddress: string;
  readonly clientAddress: string;
  readonly httpAddress: string;
  readonly version: string;
  /** Whether the metadata leader hears from it. */
  readonly isAlive: boolean | null;
  readonly isVoter: boolean;
  /** What the metadata leader knows of it. */
  readonly status: MemberStatus | null;
  /** Whether its client port accepts a connection from here. */
  readonly isReachable: boolean;
  /** Whether its http port answers from here. */
  readonly hasAnswered: boolean;
  /** Whether it answers as a node of another cluster. */
  readonly isInOtherCluster: boolean;
  /** Its own word. */
  readonly isDiskReadOnly: boolean | null;
  /** How far its clock is ahead of the clock here. */
  readonly clockAheadMs: number | null;
  readonly setup?: NodeSetup | undefined;
  readonly eventLoop?: NodeStatus['eventLoop'] | null;
  readonly reachedBounds?: readonly string[] | undefined;
  readonly missingTopics?: NodeStatus['missingTopics'];
  readonly droppedBatches?: NodeStatus['droppedBatches'];
}

export interface GroupFacts {
  readonly group: string;
  readonly topic: string;
  readonly partition: number;
  /** Unread records were deleted. */
  readonly isBelowStart: boolean;
  readonly lag: number | null;
  /** How long ago the offset changed. */
  readonly unmovedMs: number | null;
  /** The age of the oldest unread record. */
  readonly behindMs?: number | null | undefined;
  /** How long its consumer has made no progress, if the whole group is known. */
  readonly stalledMs?: number;
  /** No consumer of the group has read the topic for a day. */
  readonly isAbandoned?: boolean | undefined;
}

/** A node that is being decommissioned. */
export interface Departure {
  readonly nodeId: number;
  /** Copies that must still move. */
  readonly copies: number;
  /** Why it does not get on; '' when it does. */
  readonly problem: string;
}

/** A node at one of the given addresses that has not entered a cluster. */
export interface WaitingNode extends Pick<
  NodeStatus,
  'nodeId' | 'waitReason' | 'restoreProgress' | 'setup'
> {
  /** Then its release is the reason, and no voter is lost. */
  readonly isBesideOlder?: boolean;
  readonly httpAddress: string;
}

/** The first record of its partition whose timestamp is far in the future. */
export interface FutureRecord {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
}

export interface TimestampFacts {
  /** Whether topics reject future timestamps by default. */
  readonly isLimited: boolean | null;
  readonly future: readonly FutureRecord[];
  /** Whether every partition has been searched. */
  readonly isComplete: boolean;
}

export interface Facts {
  /** Client addresses that were tried first. */
  readonly addresses: readonly string[];
  /** Why no client port can be used; null if one can. */
  readonly clientProblem: string | null;
  /** The code of that error. */
  readonly clientErrorCode?: ErrorCode | undefined;
  /** Why no http port answers; null if one does. */
  readonly httpProblem: string | null;
  /** Why the admin API does not describe the cluster, for example for lack of its token. */
  readonly statusProblem?: string | null;
  /** The node that leads the metadata; null if there is none. */
  readonly leaderId: number | null;
  /** False if the status is only what a node remembers, because no leader has confirmed it. */
  readonly isStatusFresh?: boolean | undefined;
  readonly wantedVoters: number | null;
  readonly nodes: readonly NodeFacts[];
  readonly waiting: readonly WaitingNode[];
  readonly departures: readonly Departure[];
  readonly segments: ClusterStatus['segments'] | null;
  readonly replication?: ClusterStatus['replication'];
  readonly failureDomains?: ClusterStatus['failureDomains'];
  readonly tiering?: ClusterStatus['tiering'];
  readonly upgrade: UpgradeStatus | null;
  readonly limits?: ClusterStatus['limits'];
  readonly unmatchedPrincipals?: ClusterStatus['unmatchedPrincipals'];
  readonly principalAdvice?: ClusterStatus['principalAdvice'];
  readonly anonymousAcls?: ClusterStatus['anonymousAcls'];
  readonly policyConflicts?: ClusterStatus['policyConflicts'];
  readonly tooBusyPartitions?: ClusterStatus['tooBusyPartitions'];
  readonly storageQuotas?: ClusterStatus['storageQuotas'];
  readonly topicCount?: number;
  readonly stalledLinks?: ClusterStatus['stalledLinks'];
  readonly blockedQueues?: ClusterStatus['blockedQueues'];
  /** Only if no record follows the gap. */
  readonly schemaGap?: ClusterStatus['schemaGap'];
  readonly groups: readonly GroupFacts[] | null;
  /** Present if there are more than were looked at. */
  readonly groupCount?: number;
  readonly queues?: readonly QueueFacts[] | null;
  /** With `--production`: the topics with neither retention nor compaction. */
  readonly keptForever?: readonly string[] | null;
  readonly timestamps?: TimestampFacts;
  readonly mirrors?: MirroredTopics | null;
  /** The unfinished ones. */
  readonly transactions?: readonly (TransactionDescription & { readonly ageMs: number })[];
}

/** A queue, over all its partitions. */
export interface QueueFacts {
  readonly group: string;
  readonly isPaused: boolean;
  /** At most so many wait for a redrive. */
  readonly deadLetters?: number | undefined;
  readonly blockedKeys: number;
  readonly overdueMs: number;
  readonly runningMs: number;
}

/** By the metadata leader's word, or without one, by whether the node was heard from. */
export function isRunning({ isAlive, isReachable, hasAnswered }: NodeFacts): boolean {
  return isAlive ?? (isReachable || hasAnswered);
}

/** Whether only one link of a node stalls. If that leads to the leader, the node counts as down. */
export function hasOneStalledLink(
  { nodeId, status }: NodeFacts,
  { stalledLinks = [] }: Pick<Facts, 'stalledLinks'>,
): boolean {
  return status?.degraded?.symptom === 'Link' && stalledLinks.some((link) => link.includes(nodeId));
}
