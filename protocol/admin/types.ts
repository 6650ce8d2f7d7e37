/**
 * The admin API of a node, `/admin/v1` on its http port: the authority on what is safe to do to a
 * cluster. JSON; the operator and the CLI read it, a node answers it. Times are milliseconds since
 * the epoch, ids as elsewhere in hex.
 *
 * | request | response | |
 * |---|---|---|
 * | `GET /admin/v1/node` | `NodeStatus` | of the node asked |
 * | `GET /admin/v1/cluster` | `ClusterStatus` | as the node asked has it; `leader.isFresh` says how good that is |
 * | `GET /admin/v1/nodes/N/can-restart` | `Verdict` | decided by the metadata leader, whoever is asked |
 * | `PUT /admin/v1/nodes/N/listeners` | `NodeListeners` | `NodeListeners`; replaces all addresses of the node |
 * | `GET /admin/v1/groups` | `GroupNames` | from the metadata |
 * | `GET /admin/v1/groups/NAME` | `GroupStatus` | from the leaders of its partitions |
 * | `POST /admin/v1/bootstrap` | `NodeStatus` | `BootstrapRequest` |
 * | `POST /admin/v1/recover` | `NodeStatus` | `RecoveryRequest` |
 * | `POST /admin/v1/drain` | `DrainStatus` | of the node asked; repeated until `isDrained` |
 * | `DELETE /admin/v1/drain` | `DrainStatus` | takes it back |
 * | `POST /admin/v1/leadership` | `LeadershipResult` | `LeadershipRequest` |
 * | `POST /admin/v1/voters` | `VotersStatus` | `VotersRequest`; repeated until as many vote as are wanted |
 * | `PUT /admin/v1/users/NAME` | `UserResult` | what checks the password; creates the user if necessary |
 * | `GET /admin/v1/upgrade` | `UpgradeStatus` | how far a rolling upgrade is |
 * | `POST /admin/v1/upgrade` | `UpgradeStatus` | makes it final |
 *
 * Every request may be repeated. A refusal is an `AdminError` with status 409 (unsafe or stale:
 * `reason` says which), 400 (malformed), 404, or 503 (cannot say at the moment: try again).
 * docs/reference/admin-api.md says all of it to people.
 */
import type { Team } from '../../base/cluster/teams.ts';
import type { GroupMember } from '../client/describeGroup.ts';
import type { AccessSetup } from './access.ts';
import type { EventLoopStatus } from './eventLoop.ts';
import type { FailureDomains } from './failureDomains.ts';
import type { LimitUsage } from './limits.ts';
import type { EvacuationProgress, ReplicationStatus } from './replication.ts';
import type { TieringStatus } from './tiering.ts';
import type { StorageQuota } from '../../base/cluster/storageQuotas.ts';

/** The phase of a node. */
export type NodePhase =
  /**
   * The node has no cluster yet. It asks the addresses of `join`, or waits until it is told to
   * create one.
   */
  | 'Joining'
  /** It asks the metadata leader to register this start. */
  | 'Registering'
  | 'Serving'
  /** Serving, but it leads nothing new. */
  | 'Draining'
  | 'Stopping'
  /** It was decommissioned and is empty. Its process only waits to be stopped. */
  | 'Removed';

export interface NodeStatus {
  readonly nodeId: number;
  /** The id of the disk in use; null before it is formatted. */
  readonly diskId: string | null;
  /** '' while unknown. */
  readonly clusterId: string;
  readonly version: string;
  readonly phase: NodePhase;
  /** Why a node with `seeds` can neither join nor create a cluster, and the remedy. */
  readonly waitReason?: string | undefined;
  /** Why it cannot serve beside nodes of an older release, with the remedy. */
  readonly versionProblem?: string | undefined;
  /** How far the first node of a restored cluster is with its downloads, and the time left. */
  readonly restoreProgress?: string | undefined;
  readonly isDiskReadOnly: boolean;
  readonly startedAtMs: number;
  /** How many forced recoveries the cluster has had. Absent: none, or the disk is not open yet. */
  readonly recoveries?: number;
  /** Present while a node that holds metadata has found no leader for 15 s. */
  readonly hasLostQuorum?: true;
  /** The bounds that it has reached within the last hour. Absent: none. */
  readonly reachedBounds?: readonly string[];
  /** The missing topics that Kafka clients have requested within the last hour. Absent: none. */
  readonly missingTopics?: readonly MissingTopic[];
  /** The clients whose batches with `acks=0` it has dropped within the last hour. Absent: none. */
  readonly droppedBatches?: readonly DroppedBatchesReport[];
  /** The nodes that it evacuates whenever it leads the metadata. */
  readonly evacuating: readonly number[];
  /** Absent during its first minute. */
  readonly eventLoop?: EventLoopStatus;
  /** Absent on a simulated node. */
  readonly setup?: NodeSetup | undefined;
}

/** A topic that a Kafka client expected to be created, and the last such client. */
export interface MissingTopic {
  readonly topic: string;
  readonly clientId: string;
  readonly user: string;
  readonly address: string;
  /** Why it was not created, for people. */
  readonly cause: string;
}

/** A batch with `acks=0` that a node has dropped. */
export interface BatchDrop {
  readonly topic: string;
  readonly clientId: string;
  readonly user: string;
  readonly address: string;
  /** The error that its producer did not get. */
  readonly cause: string;
}

/** The last dropped batch of one client and topic. */
export interface DroppedBatchesReport extends BatchDrop {
  /** Since the node began to report them. */
  readonly batchCount: number;
}

/** The settings that `doctor --production` checks. */
export interface NodeSetup extends Readonly<
  Record<`${'client' | 'peer' | 'http'}Tls` | 'accessControl', string>
> {
  /** It has `seeds` or `join`. */
  readonly hasPeers: boolean;
  readonly seeds: readonly string[];
  readonly replaceDisk: boolean;
  readonly autoCreateTopics: boolean;
  /** Absent up to release 0.9.0. */
  readonly allowWeakerAccessControl?: boolean;
  /** Settings that should be the same on all nodes, by name. */
  readonly shared: Readonly<Record<string, string>>;
  readonly access: AccessSetup;
}

/** A setting that differs between nodes. Values are written as in a flag. */
export interface SettingConflict {
  readonly setting: string;
  readonly values: readonly { readonly nodeId: number; readonly value: string }[];
}

/** Such a setting that decides what the cluster keeps. */
export interface PolicyConflict extends SettingConflict {
  /** null while a node has not declared its value, so that nothing expires. */
  readonly applied: string | null;
}

/** Asks a node to exit, and to recover the cluster from its disk when it next starts. */
export interface RecoveryRequest {
  readonly diskId: string;
  /** One more than its `recoveries`, so that a repeat never causes another recovery. */
  readonly recovery: number;
  /** How many offsets each partition skips. */
  readonly offsetGap?: number | undefined;
}

/** A node's disk, as the node says. */
export interface DiskStatus {
  /** `Low`: others lead and take new segments. `Full`: it stores no more records. */
  readonly space: 'Enough' | 'Low' | 'Full';
  /** What records can still take. */
  readonly freeBytes: number;
  /** At the rate of the last hours; null when it does not fill. */
  readonly secondsUntilFull: number | null;
  /** For people: what fills a full disk; '' for others. */
  readonly fullReason: string;
  /** Its syncs take far longer than those of the other nodes: others lead. */
  readonly isSlow: boolean;
  /** How long a sync takes; null when there was none lately. */
  readonly syncMs: number | null;
}

/** Part of a `fullReason` if other files, not records, keep the disk full. */
export const DELETION_IS_USELESS = 'deleting records would not help';

/** From this `syncMs` on, a disk counts as hanging. */
export const HANGING_SYNC_MS = 30_000;

/** A node that runs, but is much worse than the others. It leads nothing that another one can. */
export interface Degradation {
  /**
   * `Network`: its connections to most nodes stall. `Link`: those to one node do. `Paused`: its
   * process often does not run. `Disk`: its syncs stall.
   */
  readonly symptom: 'Network' | 'Link' | 'Paused' | 'Disk';
  readonly ageMs: number;
  /** How long it must be without the symptom, and how long it has been. */
  readonly probationMs: number;
  readonly wellMs: number;
}

export interface MemberStatus {
  readonly nodeId: number;
  readonly diskId: string;
  readonly zone: string;
  /** Its host label, or else the host of its peer address. */
  readonly host: string;
  readonly version: string;
  readonly peerAddress: string;
  readonly clientAddress: string;
  /** What clients of further listeners are told, by the listener's name. */
  readonly listeners: Readonly<Record<string, string>>;
  readonly httpAddress: string;
  /**
   * Whether the metadata leader has heard from the node within its session timeout. A new leader
   * gives every node that time to be heard from.
   */
  readonly isAlive: boolean;
  readonly isDraining: boolean;
  readonly isDiskWritable: boolean;
  /** Present if its disk is marked as lost: the node can only return with an empty one. */
  readonly isDiskLost?: true;
  /** Present while it is degraded, even if it is not alive at this moment. */
  readonly degraded?: Degradation;
  /** Absent until the metadata leader has heard it. */
  readonly disk?: DiskStatus;
  readonly role: 'Voter' | 'Learner' | 'None';
  /**
   * Its metadata matches the leader's, except for what is on its way. Its replicas are complete, or
   * keep up with their leaders.
   */
  readonly isCaughtUp: boolean;
  readonly ledSegments: number;
  /**
   * The replicas on its disk, and how many of them are incomplete, damaged, or not checked since
   * its start.
   */
  readonly replicas: number;
  readonly incompleteReplicas: number;
}

export interface ClusterStatus {
  readonly clusterId: string;
  /**
   * The epoch of the metadata. It rises with each new leader. A risky request with an older epoch
   * is refused, because the state that it was based on may have changed.
   */
  readonly epoch: number;
  readonly leader: {
    /** null: as far as this node knows, the metadata has no leader. */
    readonly nodeId: number | null;
    /**
     * Whether the answer comes from a leader that a majority has confirmed, and not from memory.
     */
    readonly isFresh: boolean;
  };
  /** What all nodes understand (base/cluster/features.ts). Absent up to release 0.9.0. */
  readonly featureLevel?: number;
  /** Wanted number of metadata voters. */
  readonly metadataVoters: number;
  readonly nodes: readonly MemberStatus[];
  /** Present while nodes are being evacuated. */
  readonly evacuation?: readonly EvacuationProgress[];
  readonly topics: number;
  /** The most replicas that a topic asks for; 1 without topics. */
  readonly replicasMax: number;
  /** Absent until the metadata leader has examined every segment. */
  readonly failureDomains?: FailureDomains;
  /** Absent unless `leader.isFresh`. */
  readonly replication?: ReplicationStatus;
  /** Absent without an object store, and for a moment after the metadata leader has changed. */
  readonly tiering?: TieringStatus;
  /** The usage of each metadata limit, by name. */
  readonly limits: Readonly<Record<string, LimitUsage>>;
  /** Up to five for each cause. Absent if there is none. */
  readonly blockedQueues?: readonly BlockedQueue[];
  /** Present while the open segment of `_schemas` follows an offset gap. */
  readonly schemaGap?: {
    readonly endOffset: number;
    /** Whether any record precedes the gap. */
    readonly hasRecords: boolean;
  };
  /** Absent if all nodes agree. */
  readonly policyConflicts?: readonly PolicyConflict[];
  /** Partitions that saturate their leader alone. Absent if none. */
  readonly tooBusyPartitions?: readonly { readonly topic: string; readonly partition: number }[];
  /** Absent without any. */
  readonly storageQuotas?: readonly StorageQuota[];
  /** Absent without any. */
  readonly teams?: readonly Team[];
  /** Pairs of nodes whose link stalls, though neither is down or unwell. Absent if none. */
  readonly stalledLinks?: readonly (readonly [number, number])[];
  /** Up to twenty, such as `User:bob`, whose ACLs or quotas match nobody. Absent if none. */
  readonly unmatchedPrincipals?: readonly string[];
  /** What to do about each of them. */
  readonly principalAdvice?: Readonly<Record<string, string>>;
  /** How many ACLs allow the user `anonymous` something. Absent if none. */
  readonly anonymousAcls?: number;
  readonly segments: {
    readonly open: number;
    readonly recovering: number;
    readonly sealed: number;
    /** Segments that need another disk. A replica on a node that is down still counts here. */
    readonly underReplicated: number;
    /**
     * If `leader.isFresh`: those, and all other segments in `replication.underReplicated`.
     * Absent while all nodes are up.
     */
    readonly degraded?: number;
    /** Partitions with fewer than W members up for their unsealed segment or its successor. */
    readonly unavailable: number;
    /**
     * Unsealed segments that refuse records although W members are up, because too few of their
     * disks have room.
     */
    readonly full: number;
  };
}

/**
 * Why something is not safe now. Documented in docs/reference/admin-api.md; a test compares the
 * two.
 */
export const REFUSAL_REASONS = [
  /** The metadata has no leader that could decide. */
  'NoLeader',
  /** `epoch` is older than the metadata's. */
  'StaleEpoch',
  'UnknownNode',
  /** Without this node, fewer than a majority of the voters would be up. */
  'MetadataQuorum',
  /** Without this node, an open segment would have fewer than W members up. */
  'SegmentQuorum',
  /**
   * No other node that is up has a complete copy of a sealed segment, so readers and repairs need
   * this one.
   */
  'LastWholeCopy',
  /** Another node is down, draining or catching up. */
  'AnotherNodeIsDown',
  /** There was not enough time to move the leadership. */
  'StillLeading',
  /** A node runs an earlier version, or has not been heard from. */
  'NodesBehind',
  /** More metadata voters, or copies of a topic, than there would be nodes. */
  'NotEnoughNodes',
  /** The other nodes cannot take what a node has. */
  'NoRoom',
  /**
   * The node belongs to a cluster already, or does not have the disk on which the cluster should be
   * created.
   */
  'AlreadyBootstrapped',
  'OtherDisk',
] as const;
export type RefusalReason = (typeof REFUSAL_REASONS)[number];

export type Verdict =
  | {
      readonly isAllowed: true;
      readonly epoch: number;
      /**
       * For people: what is unavailable during the restart because no redundancy was asked for; ''
       * if nothing is.
       */
      readonly message: string;
    }
  | {
      readonly isAllowed: false;
      readonly epoch: number;
      readonly reason: RefusalReason;
      /** For people: which segment, which node. */
      readonly message: string;
    };

/**
 * Creates a cluster on this very disk. This works only once: the operator records both ids before
 * it asks.
 */
export interface BootstrapRequest {
  readonly clusterId: string;
  /** From `NodeStatus`. A disk that was added later differs, and refuses. */
  readonly diskId: string;
}

/** Where clients of further listeners find a node. */
export interface NodeListeners {
  /** `host:port` by the listener's name. A listener without one has the node's `clientAddress`. */
  readonly addresses: Readonly<Record<string, string>>;
}

export interface DrainStatus {
  readonly isDraining: boolean;
  /** The node leads nothing any more, neither segments nor the metadata. */
  readonly isDrained: boolean;
  readonly ledSegments: number;
  readonly leadsMetadata: boolean;
  /**
   * Whether another node is up and not draining, as far as is known, also during an election. If no
   * node can take over, it is useless to wait for `isDrained`.
   */
  readonly hasHeir: boolean;
  /**
   * Sealed segments whose only copy is on this node (topics with one replica). They stay, and
   * cannot be read while the node is down.
   */
  readonly soleCopies: number;
}

export interface LeadershipRequest {
  /** null: the best voter. */
  readonly to: number | null;
  readonly epoch: number;
}

export interface LeadershipResult {
  readonly nodeId: number;
}

export interface VotersRequest {
  /** The new number: 1, 3, 5 or 7. */
  readonly metadataVoters: number;
  readonly epoch: number;
}

export interface VotersStatus {
  /** Wanted number of metadata voters. */
  readonly metadataVoters: number;
  /** The present number. */
  readonly voters: number;
}

export interface UpgradeStatus {
  /** What all nodes of the cluster understand (base/cluster/features.ts). */
  readonly featureLevel: number;
  /** The level that the metadata leader's version understands, or a later one on another node. */
  readonly featureLevelMax: number;
  /** Nodes that run an earlier version than that, or have not been heard from. */
  readonly nodesBehind: readonly number[];
  /**
   * The time until the level rises automatically; null while a node is behind, and when it is done.
   */
  readonly finalInMs: number | null;
}

export interface AdminError {
  readonly code: string;
  readonly reason: RefusalReason | null;
  readonly message: string;
}

export interface GroupNames {
  /** Groups with saved offsets. `$text` has those of the shared cursors of GET. */
  readonly groups: readonly string[];
}

export interface GroupOffsetStatus {
  readonly topic: string;
  readonly partition: number;
  /** The next record to read. */
  readonly offset: number;
  readonly logStartOffset: number;
  /** Records that the group has not read are deleted: it continues at `logStartOffset`. */
  readonly isBelowStart: boolean;
  /** null, as all that follows, while it is unknown. */
  readonly endOffset: number | null;
  /** Unread records. */
  readonly lag: number | null;
  /** How long the oldest of them has been in the log. */
  readonly behindMs: number | null;
  /** How long ago the offset changed. */
  readonly unmovedMs: number | null;
  /** No consumer of the group has read the topic for a day. */
  readonly isAbandoned?: boolean | undefined;
}

export interface GroupStatus {
  readonly group: string;
  /** Of all partitions; null if that of one of them is unknown. */
  readonly lag: number | null;
  readonly positions: readonly GroupOffsetStatus[];
  /** The consumers that share the partitions; null while their coordinator does not answer. */
  readonly members: readonly GroupMember[] | null;
}

/** What `PUT /admin/v1/users/NAME` has created or changed. */
export interface UserResult {
  readonly name: string;
}

/** The body and the response of `PUT teams`. */
export interface Teams {
  readonly teams: readonly Team[];
}

/** GET and PUT /admin/v1/users/NAME/origin. */
export interface PasswordOrigin {
  /** Whether an operator has generated the user's password; null if that was never recorded. */
  readonly isGenerated: boolean | null;
}

/** The body of `PUT nodes/N/zone`. The response has the zone that holds. */
export interface NodeZone {
  readonly zone: string;
}

/** Where a queue cannot write dead letters, is at its limit of locks, or keeps failed records. */
export interface BlockedQueue {
  readonly group: string;
  readonly topic: string;
  readonly partition: number;
  readonly cause:
    | 'DeadLetters'
    | 'Locks'
    | 'Failures'
    | 'FailureLimit'
    | 'Retention'
    | 'Unprotected';
}
