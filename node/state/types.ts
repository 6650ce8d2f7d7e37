/**
 * The metadata: everything that Raft replicates. Plain data; `apply` is the only code that changes
 * it. Hex identifiers: clusterId, diskId and token are 32 digits, a digest 16.
 */
import type { UserRecord } from '../../base/access/access.ts';
import type { Team } from '../../base/cluster/teams.ts';
import type { ListenerAddress } from '../../base/net/listeners.ts';
import type { StoredConfigs } from '../../base/configs/storedConfigs.ts';
import type { Quotas } from '../../base/access/quotas.ts';
import type { LogIndex, NodeId, Offset, SegmentId } from '../../base/units.ts';
import type { MissingMirrors } from './mirrors/missingTopics.ts';
import type { GroupConfigRecord, ShareTable } from './shares.ts';
import type { Garbage, RemoteLog, TieringRecord } from './tiering/fields.ts';
import type { TopicMirror } from '../../base/cluster/mirrors.ts';
import type { PartitionMirror } from './mirrors/fields.ts';
import type { StorageQuotaTable } from './storageQuotas.ts';
import type { Schemas } from './schemas/schemaTable.ts';

/** The place of a copy. It is a disk, never just a node (I1). */
export interface ReplicaPlace {
  readonly nodeId: NodeId;
  readonly diskId: string;
}

export interface NodeRecord {
  readonly nodeId: NodeId;
  /** The disk that the node runs on now. */
  readonly diskId: string;
  readonly peerAddress: string;
  readonly clientAddress: string;
  readonly httpAddress: string;
  /** A failure domain, '' when none was given. */
  readonly zone: string;
  /** The software version, for people. */
  readonly version: string;
}

export type DiskState = 'REGISTERED' | 'LOST';

export interface DiskRecord {
  readonly diskId: string;
  readonly nodeId: NodeId;
  /** The boot that was registered last (I2): its epoch, and its nonce, 32 hex digits. */
  readonly bootEpoch: number;
  readonly bootNonce: string;
  /**
   * The session timeout of that boot. Its lease, and how long it may be silent, follow from it.
   */
  readonly sessionTimeoutMs: number;
  readonly state: DiskState;
}

/** R and W (docs/internals/design.md: 1/1, 3/2 or 5/3). */
export interface Replication {
  readonly replicas: number;
  readonly ackQuorum: number;
}

export interface TopicRecord {
  readonly name: string;
  /** Never reused. */
  readonly topicId: number;
  readonly replication: Replication;
  readonly createdAtMs: number;
  /** Only what was set for this topic. `topicConfigsOf` in queries.ts adds the defaults. */
  readonly configs: StoredConfigs;
  readonly partitions: readonly PartitionRecord[];
  /** As a user has named it (replicationFactor.ts). Absent: the number of replicas. */
  readonly requestedFactor?: number | undefined;
  /** Absent unless it was created as a mirror. */
  readonly mirror?: TopicMirror | undefined;
}

export interface PartitionRecord {
  /** The oldest offset that is kept. */
  readonly logStartOffset: Offset;
  /** Where the hole right before `logStartOffset` begins, if there is one (gaps.ts). */
  readonly gapStart?: Offset | undefined;
  /** The partition's segments in offset order; the last one is the only one that is not sealed. */
  readonly segments: readonly SegmentId[];
  /** Absent until the partition is first compacted. */
  readonly compaction?: Compaction | undefined;
  /** Absent until its first upload to the object store. */
  readonly remote?: RemoteLog | undefined;
  /** Absent unless it is or was mirrored. */
  readonly mirror?: PartitionMirror | undefined;
}

/** How far a partition is compacted (docs/internals/design.md, A1-A4). */
export interface CompactionProgress {
  /** No record is superseded by one below this offset. */
  readonly cleanOffset: Offset;
  /** The first tombstone below `cleanOffset`; null if there is none. */
  readonly firstTombstone: Offset | null;
  /** By `atMs`, no disk had a record that one below `offset` supersedes. Oldest first. */
  readonly settled: readonly { readonly offset: Offset; readonly atMs: number }[];
}

export interface Compaction extends CompactionProgress {
  /** The index of the command that set it last. */
  readonly changedAt: LogIndex;
}

/**
 * Acknowledged records that an unclean seal gave up (S4), or offsets that a mirror has skipped.
 * They are a hole in the partition's offsets.
 */
export interface LossyRange {
  /** The segment's end. */
  readonly from: Offset;
  /**
   * Exclusive, above every offset that may have been handed out. The successor begins here and not
   * at the end, so that no offset ever belongs to a second record.
   */
  readonly to: Offset;
}

/** STAGED: the output of a rewrite, which is in no partition until it replaces its inputs. */
export type SegmentState = 'OPEN' | 'RECOVERING' | 'STAGED' | 'SEALED' | 'DELETED';

export interface SegmentRecord {
  readonly segmentId: SegmentId;
  /**
   * The segment that was opened at its base offset: itself, unless a rewrite has made it. These ids
   * rise within a partition.
   */
  readonly originId: SegmentId;
  /**
   * Compaction has filtered it: it may lack records, and has no markers or transactional batches.
   */
  readonly isCompacted: boolean;
  /** Of a merged segment: where and when its inputs ended, for retention (segmentParts.ts). */
  readonly parts: Uint8Array | null;
  readonly topic: string;
  /** Tells a deleted topic's segments from those of a new topic with the same name. */
  readonly topicId: number;
  readonly partition: number;
  readonly state: SegmentState;
  readonly baseOffset: Offset;
  /** Set when sealed: the offset after the last record. */
  readonly endOffset: Offset | null;
  /** Set when sealed: the digest up to `endOffset`. */
  readonly digest: string | null;
  /** 0 while open; the highest recovery epoch after that. */
  readonly epoch: number;
  /** Leader session token. */
  readonly token: string;
  /** For the output of a rewrite: its writer, which need not be in the ensemble. */
  readonly leader: ReplicaPlace;
  /** The boot epoch of the leader's disk. After a restart, it is no longer the leader (W1). */
  readonly leaderBootEpoch: number;
  /**
   * For an open segment: the ensemble, which never changes. For a sealed one: the places of the
   * copies.
   */
  readonly ensemble: readonly ReplicaPlace[];
  /**
   * Places that may have an incomplete copy: members that were not part of a recovery's seal, and
   * targets of a copy in progress (PlanCopies). Nothing is deleted there, and nothing is read from
   * there.
   */
  readonly partialPlaces: readonly ReplicaPlace[];
  /**
   * The explicit tombstone of single copies (S3): these places delete what they have of the segment
   * and confirm it (ConfirmDeleted). For a DELETED segment: every place that has not confirmed yet.
   */
  readonly formerPlaces: readonly ReplicaPlace[];
  /**
   * The index of the last command that told a single copy to go. Whoever looked at its copy before
   * that may have deleted it since (OfferCopy).
   */
  readonly copyDroppedAt: LogIndex;
  readonly ackQuorum: number;
  /** Fewer members than the topic's R. */
  readonly isUnderReplicated: boolean;
  readonly openedAtMs: number;
  readonly sealedAtMs: number | null;
  /**
   * The size of its batches in bytes; null until it is recorded, some time after the seal
   * (NoteSizes).
   */
  readonly sizeBytes: number | null;
  readonly lossy: LossyRange | null;
}

/** Where a consumer group continues to read in one partition. */
export interface GroupOffset {
  /**
   * The next offset to read; undefined if `rawOffset` is negative, which consumers take as none.
   */
  readonly offset: Offset | undefined;
  /** The offset as it was committed. */
  readonly rawOffset: number;
  /** The leader epoch that a Kafka client has committed with it; -1 for none. */
  readonly leaderEpoch: number;
  /** The index of the command that set it last. */
  readonly changedAt: LogIndex;
  /** What a Kafka client has saved with it. */
  readonly text: string;
  /** A mirror has set it, and may overwrite it (M6). */
  readonly isCopied?: boolean;
  /**
   * How many partitions the topic had at the group's first commit in it. Unknown if that was before
   * feature level 11.
   */
  readonly firstPartitionCount?: number | undefined;
}

/** A consumer group's committed offsets: topic -> partition -> offset. */
export type OffsetsByTopic = ReadonlyMap<string, ReadonlyMap<number, GroupOffset>>;

/** What is known about a group besides its offsets and members, from feature level 3. */
export interface GroupRecord {
  /** That of its last members, such as `consumer`; '' if it never had any. */
  readonly protocolType: string;
  readonly generation: number;
  /** The index of the last StoreMembers. */
  readonly storedAt: LogIndex;
  /** The index of the last commit, or change of its members or coordinator. */
  readonly activeAt: LogIndex;
  /** When the metadata leader first saw it idle after that; null if it has not. */
  readonly idleSinceMs: number | null;
}

/** The node that knows the members of a group. */
export interface GroupCoordinator {
  readonly nodeId: NodeId;
  /**
   * The index of the command that named it. Its commits carry this, so that none of them counts
   * once there is another one.
   */
  readonly epoch: LogIndex;
}

/** Settings of the whole cluster that the metadata holds. */
export interface ClusterConfig {
  /** Wanted number of metadata voters: 1, 3, 5, 7 or `AUTO_VOTERS`. */
  readonly metadataVoters: number;
  readonly maxSegmentEntries: number;
  readonly maxSegmentBytes: number;
  readonly maxSegmentAgeMs: number;
}

/** A node that hands over everything that it has, so that it can be removed. */
export interface LeavingNode {
  readonly nodeId: NodeId;
  readonly sinceMs: number;
}

/**
 * A copy of a sealed segment that is on its way to another disk. `to` is one of the segment's
 * partial places for as long as the move lasts.
 */
export interface CopyMove {
  readonly segmentId: SegmentId;
  readonly from: ReplicaPlace;
  readonly to: ReplicaPlace;
}

export interface StoredUser extends UserRecord {
  /** The index of the command that set it last. */
  readonly changedAt: LogIndex;
  /** The index of the command that created it; 0 if that was below feature level 3. */
  readonly createdAt: LogIndex;
  /** The expiries of tokens that it has signed out of (endedSessions.ts). */
  readonly endedSessions?: readonly number[] | undefined;
  /** Absent for a password from before feature level 11, until an operator says. */
  readonly isPasswordGenerated?: boolean | undefined;
}

/** The whole state, read-only for everyone but `apply`. */
export interface Metadata {
  readonly clusterId: string;
  readonly config: ClusterConfig;
  /** The feature level that all nodes support (base/cluster/features.ts). */
  readonly featureLevel: number;
  /** The smallest heap limit among the nodes; 0 while it is not known. */
  readonly heapBytes: number;
  /** No lease lasts longer from now than its usual time and this. */
  readonly leaseExtensionMs: number;
  /** Settings of topics that have none of their own. */
  readonly topicDefaults: StoredConfigs;
  readonly lastApplied: LogIndex;
  readonly nodes: ReadonlyMap<NodeId, NodeRecord>;
  readonly leavingNodes: ReadonlyMap<NodeId, LeavingNode>;
  /** Where clients of further listeners find the nodes, by the listener's name. */
  readonly listenerAddresses: ReadonlyMap<NodeId, readonly ListenerAddress[]>;
  readonly missingMirrors: MissingMirrors;
  /** What each node has declared, by the name of the setting (policies.ts). */
  readonly policies: ReadonlyMap<NodeId, ReadonlyMap<string, number>>;
  /** The host labels of the nodes that have one. */
  readonly hosts: ReadonlyMap<NodeId, string>;
  /** After a forced recovery: nodes whose disks may still bring records for the holes (F7). */
  readonly awaitedNodes: ReadonlySet<NodeId>;
  readonly disks: ReadonlyMap<string, DiskRecord>;
  readonly topics: ReadonlyMap<string, TopicRecord>;
  /**
   * DELETED ones stay until every place of a replica has confirmed that it has deleted its copy.
   */
  readonly segments: ReadonlyMap<SegmentId, SegmentRecord>;
  readonly moves: ReadonlyMap<SegmentId, CopyMove>;
  readonly tiering: TieringRecord;
  /** The tombstones of objects since the last backup, oldest first. */
  readonly garbage: readonly Garbage[];
  readonly groups: ReadonlyMap<string, OffsetsByTopic>;
  /**
   * The index of the last command that removed offsets. Missing offsets count as changed then.
   */
  readonly offsetsRemovedAt: LogIndex;
  /** Of groups with members. */
  readonly coordinators: ReadonlyMap<string, GroupCoordinator>;
  /** A group that has been inactive since before feature level 3 may have none. */
  readonly groupRecords: ReadonlyMap<string, GroupRecord>;
  /**
   * Of groups with members, as their coordinator has encoded them; no bytes if they did not fit.
   */
  readonly groupMembers: ReadonlyMap<string, Uint8Array>;
  readonly shares: Omit<ShareTable, 'set'>;
  readonly groupConfigs: ReadonlyMap<string, GroupConfigRecord>;
  /** The sizes of `groups` and `groupMembers`, for their limits. */
  readonly offsetsBytes: number;
  readonly membersBytes: number;
  /** By name. */
  readonly users: ReadonlyMap<string, StoredUser>;
  /**
   * The index of the last command that removed a user or ACLs. Missing ones count as
   * changed then.
   */
  readonly accessRemovedAt: LogIndex;
  /** By the name of the user, who need not exist, and those of ANY. */
  readonly userQuotas: ReadonlyMap<string, Quotas>;
  /** How the cluster is secured (accessMode.ts). */
  readonly accessMode: number;
  readonly teams: readonly Team[];
  readonly storageQuotas: Omit<StorageQuotaTable, 'put' | 'remove'>;
  readonly schemas: Schemas;
  readonly availability: Availability;
  /** The id, which no segment has, of the last change of advertised leaders without a rollover. */
  readonly leadersChangedId: SegmentId | undefined;
  readonly nextSegmentId: SegmentId;
  readonly nextTopicId: number;
  readonly nextProducerId: number;
}

/** The nodes that Kafka clients are to avoid, as the metadata leader last recorded them. */
export interface Availability {
  readonly drainingIds: readonly NodeId[];
  readonly downIds: readonly NodeId[];
}
