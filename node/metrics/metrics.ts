/**
 * The metrics of a node, as a parameter. Deterministic code calls plain methods;
 * node/io/metrics/metrics.ts turns them into Prometheus metrics. Values that can be read at any
 * time, such as sizes and leaders, are read through `MetricsSource` only when the metrics are read,
 * and cost nothing in between.
 */
import type { ReplicationStatus } from '../../protocol/admin/replication.ts';
import type { ErrorCode } from '../../base/errors.ts';
import type { QuotaName } from '../../base/access/quotas.ts';
import type { TrafficReport } from '../../protocol/peer/traffic.ts';
import type { TieringMetrics } from './tiering.ts';
import type { MirrorTotals } from './mirrors.ts';
import type { EventLoopStatus } from '../../protocol/admin/eventLoop.ts';
import type { ClusterLoad } from '../../protocol/client/describeLoad.ts';
import type { MoveReason } from '../../base/cluster/balancing.ts';
import type { StorageQuota } from '../../base/cluster/storageQuotas.ts';

/** The interface that a request came in through. */
export type Protocol = ClientProtocol | 'peer' | 'http';
export type ClientProtocol = 'text' | 'binary' | 'kafka';

/** Events that are counted or timed as they happen. Durations are in milliseconds. */
export interface Metrics {
  /** Records were sent to clients. */
  read(records: number, bytes: number): void;
  /** Shared cursors have skipped stored records that cannot be read. */
  passedOver(records: number): void;
  /** A group of appends was made durable on this node's disk. */
  synced(durationMs: number, bytes: number): void;
  /** Appends have bypassed the page cache. */
  wroteDirect(bytes: number): void;
  /** The ack quorum has committed a client's batch, this long after the leader accepted it. */
  committed(records: number, bytes: number, durationMs: number): void;
  /** A request was answered. @param queuedMs - The part that it waited behind other clients. */
  requested(protocol: ClientProtocol, type: string, durationMs: number, queuedMs?: number): void;
  /** A request failed with this code. */
  failed(protocol: Protocol, code: ErrorCode): void;
  /** A batch with `acks=0` was not stored. */
  batchDropped(): void;
  /** A segment that this node led was closed. */
  rolled(reason: 'entries' | 'bytes' | 'age' | 'member' | 'lag' | 'handover' | 'mirror'): void;
  /**
   * This node, as metadata leader, has deleted segments by retention. `bytes`: of one copy of each.
   */
  expired(reason: 'age' | 'bytes', segments: number, bytes: number): void;
  /** This node, as metadata leader, has ended the recovery of a segment. */
  recovered(durationMs: number): void;
  /** A damaged copy on this node was repaired, or could not be repaired now. */
  repaired(outcome: 'done' | 'failed'): void;
  /** Bytes of sealed copies were copied to this node, because they move here. */
  moved(bytes: number): void;
  /** This node, as metadata leader, has moved a partition. */
  balanced(reason: MoveReason): void;
  /** Compaction on this node has read segments, or replaced some with one of this size. */
  compacted(direction: 'read' | 'written', bytes: number): void;
  /** Bytes of sealed copies were verified in the background. */
  scrubbed(bytes: number): void;
  /** A client's connection was refused because there are too many. */
  connectionRefused(): void;
  /** The ACLs do not allow what a client wanted: it was refused, or only logged. */
  accessRefused(outcome: 'refused' | 'logged'): void;
  /** A connection has to wait, because its user exceeds this limit. */
  userThrottled(user: string, limit: QuotaName, waitMs: number): void;
  /** A message for another node was dropped because its queue was full. */
  peerMessageDropped(): void;
}

export type ReplicaState = 'open' | 'recovering' | 'sealed' | 'damaged' | 'quarantined';

/** The whole cluster, as its metadata leader sees it. */
export interface ClusterCounts {
  readonly nodes: Readonly<Record<'up' | 'down' | 'draining', number>>;
  readonly segments: Readonly<Record<'open' | 'recovering' | 'sealed', number>>;
  readonly replication: ReplicationStatus;
  /** Unsealed segments without their ack quorum. */
  readonly unavailable: number;
  /** Disks of live nodes that lead and take new segments only where there is no better one. */
  readonly disks: Readonly<Record<'full' | 'low' | 'slow', number>>;
  /** Copies that are on their way from one node to another. */
  readonly movingCopies: number;
  readonly load?: ClusterLoad;
  readonly storageQuotas?: readonly StorageQuota[];
  readonly degradedNodes: number;
  readonly stalledLinks: number;
  /** What nodes that leave the cluster still have on their disks. */
  readonly leavingCopies: number;
  readonly leavingBytes: number;
  /** null until the leader has examined every segment. */
  readonly domains: {
    readonly counts: Readonly<Record<'zone' | 'host', number>>;
    /** Those whose loss the cluster would not survive. */
    readonly critical: Readonly<Record<'zone' | 'host', number>>;
    readonly misplacedSegments: number;
  } | null;
  /** The age of the oldest transaction that is open or lacks a marker; 0 without one. */
  readonly oldestTransactionMs?: number;
  /** By the name of the mirror. */
  readonly mirrors?: ReadonlyMap<string, MirrorTotals>;
  /** How much of each metadata limit is used; 1 is all. */
  readonly limitUsage?: Readonly<Record<string, number>> | undefined;
}

/** How far a group is behind in one topic. */
export interface GroupTopicLag {
  readonly group: string;
  readonly topic: string;
  /** Unread records. */
  readonly records: number;
  /** Age of the oldest record that a group has not consumed; null if nobody knows. */
  readonly behindMs: number | null;
  /** How long a partition has had unread records while the group's offset there was the same. */
  readonly stalledMs: number;
  /** Nobody has used these committed offsets for a day. */
  readonly isAbandoned?: boolean;
}

/** The unfinished records of a queue in one topic. null: unknown. */
export interface QueueBacklog {
  readonly group: string;
  readonly topic: string;
  readonly backlog: number | null;
  readonly ready: number | null;
  readonly waiting: number;
  readonly blockedKeys: number;
  readonly overdueMs: number;
  readonly runningMs: number;
  readonly locked: number;
  readonly awaitingDeadLetter: number;
  readonly failed: number;
  readonly redrivable: number;
  readonly oldestAgeMs: number | null;
}

export interface GroupLagReport {
  /** Absent without queues. */
  readonly queues?: readonly QueueBacklog[];
  readonly groups: readonly GroupTopicLag[];
  /** Groups that are not in the report, because it has room for so many only. */
  readonly leftOut: number;
}

/** The partitions that are due for compaction on one node. */
export interface CompactionBacklog {
  /** What they have that was never compacted. */
  readonly sizeBytes: number;
  /** How long the first of them has been due. */
  readonly delayMs: number;
}

/** What is read at the moment when the metrics are read. */
export interface MetricsSnapshot {
  readonly raft: {
    readonly term: number;
    readonly role: 'Follower' | 'PreCandidate' | 'Candidate' | 'Leader' | 'Learner';
    readonly hasLeader: boolean;
    readonly commitIndex: number;
    readonly lastApplied: number;
    readonly lastIndex: number;
  };
  readonly tiering?: TieringMetrics | null;
  /** Segments that this node leads. */
  readonly ledSegments: number;
  readonly replicas: Readonly<Record<ReplicaState, number>>;
  readonly topics: number;
  readonly disk: {
    readonly isReadOnly: boolean;
    readonly usedBytes: number;
    readonly allocatedBytes: number;
    readonly freeBytes: number;
    /** It stores no more records until there is room again. */
    readonly isFull: boolean;
    /** null: it does not fill. */
    readonly secondsUntilFull: number | null;
    /** Accepted and not yet durable. */
    readonly pendingBytes: number;
  };
  /** Since the oldest check of a sealed replica; null without a scrub. */
  readonly scrubAgeMs?: number | null;
  /** See `Eraser.pendingBytes`. */
  readonly erasurePendingBytes?: number;
  readonly backgroundWindowBytes?: Readonly<Record<'fetched' | 'served', number>>;
  readonly compaction: CompactionBacklog;
  readonly connections: Readonly<Record<Protocol, number>>;
  readonly eventLoop?: EventLoopStatus | null;
  readonly loadCores?: number | null;
  readonly pressure?: number | null;
  readonly peerQueueBytes: number;
  /** Bytes of requests and replies that clients have under way. */
  readonly inFlightBytes: number;
  /**
   * null on every node but the metadata leader: if several nodes answered, all but one would be out
   * of date.
   */
  readonly cluster: ClusterCounts | null;
  /** The same is true for the groups. */
  readonly groups: GroupLagReport | null;
}

/** Returns the present values; null while the node is not up. */
export type MetricsSource = () => MetricsSnapshot | null;

/** What the metrics by topic are read from. */
export interface TopicMetricsSource {
  names(): Iterable<string>;
  traffic(): Pick<TrafficReport, 'uptimeMs' | 'topics'>;
  /** Empty, except on the metadata leader. */
  sizes(): Promise<readonly { readonly topic: string; readonly sizeBytes: number }[]>;
}

/** Metrics that are thrown away. */
export const NO_METRICS: Metrics = {
  read: () => undefined,
  passedOver: () => undefined,
  synced: () => undefined,
  wroteDirect: () => undefined,
  committed: () => undefined,
  requested: () => undefined,
  failed: () => undefined,
  batchDropped: () => undefined,
  rolled: () => undefined,
  expired: () => undefined,
  recovered: () => undefined,
  repaired: () => undefined,
  moved: () => undefined,
  balanced: () => undefined,
  compacted: () => undefined,
  scrubbed: () => undefined,
  connectionRefused: () => undefined,
  accessRefused: () => undefined,
  userThrottled: () => undefined,
  peerMessageDropped: () => undefined,
};
