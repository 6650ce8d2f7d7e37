/**
 * The commands that Raft replicates. Each is decided by its proposer (who may use clocks,
 * randomness and knowledge of who is alive) and checked by `apply` against the state as it is when
 * the command is applied: compare-and-set, never "whatever is there now".
 */
import type { Acl, UserRecord } from '../../base/access/access.ts';
import type { Team } from '../../base/cluster/teams.ts';
import type { ListenerAddress } from '../../base/net/listeners.ts';
import type { ConfigChanges, StoredConfigs } from '../../base/configs/storedConfigs.ts';
import type { QuotaChanges } from '../../base/access/quotas.ts';
import type { LogIndex, NodeId, Offset, SegmentId } from '../../base/units.ts';
import type { ShareCommand } from './shares.ts';
import type { TieringCommand } from './tiering/fields.ts';
import type { TransactionStep } from './transactionSteps.ts';
import type {
  Availability,
  ClusterConfig,
  CompactionProgress,
  LossyRange,
  NodeRecord,
  ReplicaPlace,
  Replication,
} from './types.ts';
import type { ReplicaOffer } from './replicaOffer.ts';
import type { Span } from '../../base/cluster/letterMarks.ts';
import type { Level5Change, MirrorChange, MirrorSource } from '../../base/cluster/mirrors.ts';
import type { QueuePart } from './mirrors/queueParts.ts';
import type { QuotaRecord } from './storageQuotas.ts';
import type { SubjectChange } from './schemas/fields.ts';

/** The controller chooses this for a new segment. `apply` assigns the id. */
export interface OpenPlan {
  /** Random, never used before. */
  readonly token: string;
  readonly leader: ReplicaPlace;
  readonly leaderBootEpoch: number;
  /** Includes the leader. W <= length <= R, one disk a node, all REGISTERED. */
  readonly ensemble: readonly ReplicaPlace[];
}

/** The state that a seal expects to find. */
export type SealExpectation =
  /** The leader's own close: still OPEN with its token. */
  | { readonly state: 'OPEN'; readonly token: string }
  /** A recovery's end: still RECOVERING with its epoch. */
  | { readonly state: 'RECOVERING'; readonly epoch: number };

export type Command =
  | ShareCommand
  | { readonly type: 'Bootstrap'; readonly clusterId: string; readonly config: ClusterConfig }
  /**
   * A node's start. The boot must be the one after the registered one of the same disk, or that one
   * itself again: the same epoch and nonce (I2, ADR 0101). A disk that is not known is accepted
   * only when the node has no other disk, or its other disks are LOST (I3).
   */
  | {
      readonly type: 'RegisterNode';
      readonly node: NodeRecord;
      readonly bootEpoch: number;
      /** 32 hex digits. */
      readonly bootNonce: string;
      /** From 1 to MAX_SESSION_TIMEOUT_MS. */
      readonly sessionTimeoutMs: number;
    }
  | { readonly type: 'MarkDiskLost'; readonly diskId: string }
  /**
   * Forgets a node that holds nothing any more; its disks become LOST, so they never come back.
   * From feature level 2 on, only a node that leaves: a decommission may have been cancelled
   * meanwhile.
   */
  | { readonly type: 'RemoveNode'; readonly nodeId: NodeId }
  | {
      readonly type: 'CreateTopic';
      readonly name: string;
      readonly replication: Replication;
      /** One plan for each partition. */
      readonly plans: readonly OpenPlan[];
      readonly nowMs: number;
    }
  /** The topic that was meant, not a new one with its name: a proposal may be applied late. */
  | { readonly type: 'DeleteTopic'; readonly name: string; readonly topicId: number }
  /** R1: OPEN | RECOVERING(e - 1 or lower) -> RECOVERING(e). */
  | { readonly type: 'BeginRecovery'; readonly segmentId: SegmentId; readonly epoch: number }
  /** Close (leader) or R6: seals and opens the successor in one command. */
  | {
      readonly type: 'SealAndOpen';
      readonly segmentId: SegmentId;
      readonly expected: SealExpectation;
      readonly endOffset: Offset;
      readonly digest: string;
      /**
       * The places of the copies: the ensemble at a close; W or more places after a recovery (R5).
       */
      readonly replicas: readonly ReplicaPlace[];
      /** S4 only, never at a leader's close: the successor opens at `lossy.to`. */
      readonly lossy: LossyRange | null;
      readonly next: OpenPlan;
      readonly nowMs: number;
    }
  /** S2: compare-and-set on the replica set of a sealed segment. */
  | {
      readonly type: 'ReplaceReplicas';
      readonly segmentId: SegmentId;
      readonly expected: readonly ReplicaPlace[];
      readonly replicas: readonly ReplicaPlace[];
    }
  /**
   * Before the first byte is copied to places outside the ensemble (R5, S2): so that a copy that is
   * never finished is found again, and deleted with the segment.
   */
  | {
      readonly type: 'PlanCopies';
      readonly segmentId: SegmentId;
      readonly places: readonly ReplicaPlace[];
    }
  /** Gives partial copies up: their places become former ones, which delete and confirm. */
  | {
      readonly type: 'DropCopies';
      readonly segmentId: SegmentId;
      readonly places: readonly ReplicaPlace[];
    }
  /**
   * Retention: readers see nothing below `logStartOffset` any more. The sealed segments that end at
   * or below it get their tombstones, at once or, those that ADR 0111 still needs, after a later
   * seal.
   */
  | {
      readonly type: 'AdvanceLogStart';
      readonly topic: string;
      /** The intended topic, not a new one with the same name. */
      readonly topicId: number;
      readonly partition: number;
      readonly logStartOffset: Offset;
    }
  /**
   * A former place holds nothing of these segments any more (durably). The last confirmation of a
   * DELETED segment removes its record.
   */
  | {
      readonly type: 'ConfirmDeleted';
      readonly segmentIds: readonly SegmentId[];
      readonly diskId: string;
    }
  | {
      readonly type: 'CommitPositions';
      readonly commits: readonly StandaloneCommit[];
    }
  /**
   * While no offset of the group has changed after this index: a proposal may be applied late.
   */
  | { readonly type: 'DeleteGroup'; readonly group: string; readonly unchangedSince: LogIndex }
  | { readonly type: 'AllocateProducerIds'; readonly count: number }
  | { readonly type: 'SetConfig'; readonly config: ClusterConfig }
  /**
   * Raises the feature level (base/cluster/features.ts). The proposer has asked these boots, one of
   * each registered node, and all of them know the level: compare-and-set on who is registered.
   */
  | {
      readonly type: 'RaiseFeatureLevel';
      readonly level: number;
      readonly boots: readonly DiskBoot[];
    }
  /** As CreateTopic, with settings. */
  | {
      readonly type: 'CreateConfiguredTopic';
      readonly name: string;
      readonly replication: Replication;
      readonly plans: readonly OpenPlan[];
      readonly nowMs: number;
      readonly configs: StoredConfigs;
    }
  /** Of a topic, or, without one, the defaults of all topics. */
  | {
      readonly type: 'AlterSettings';
      readonly topic: TopicIdentity | null;
      readonly changes: ConfigChanges;
    }
  | {
      readonly type: 'AddPartitions';
      readonly topic: TopicIdentity;
      /** Compare-and-set: the present number of partitions. */
      readonly partitionCount: number;
      /** One plan for each new partition. */
      readonly plans: readonly OpenPlan[];
      readonly nowMs: number;
    }
  /**
   * Of sealed segments; a size that is known already stays. Empty segments right before them go.
   */
  | { readonly type: 'NoteSizes'; readonly sizes: readonly SegmentSize[] }
  /** Begins or cancels a decommission. RemoveNode ends it. */
  | {
      readonly type: 'SetLeaving';
      readonly nodeId: NodeId;
      readonly isLeaving: boolean;
      readonly nowMs: number;
    }
  /**
   * S6: a copy of a sealed segment that has all its replicas goes to another disk. Nothing is
   * dropped before the new copy counts (OfferCopy).
   */
  | {
      readonly type: 'PlanMove';
      readonly segmentId: SegmentId;
      readonly from: ReplicaPlace;
      readonly to: ReplicaPlace;
    }
  /**
   * S2: a planned place has a copy that is complete, durable and verified. What it is for is
   * decided when this is applied: a missing replica, one that moves, or one too many.
   */
  | {
      readonly type: 'OfferCopy';
      readonly segmentId: SegmentId;
      readonly place: ReplicaPlace;
      /** What the place had applied when it verified its copy. */
      readonly seenAt: LogIndex;
    }
  /**
   * Creates a user or replaces the password. `unchangedSince`, here and below: while nobody has
   * changed the same after this index, so that a proposal that is applied late brings nothing back.
   */
  | { readonly type: 'PutUser'; readonly user: UserRecord; readonly unchangedSince: LogIndex }
  /** The ACLs about the user stay. */
  | { readonly type: 'DeleteUser'; readonly name: string; readonly unchangedSince: LogIndex }
  /** Revokes the user's session token with this expiry. */
  | { readonly type: 'EndSession'; readonly name: string; readonly expiresAtMs: number }
  /** Records whether an operator has generated the user's password. */
  | { readonly type: 'SetPasswordOrigin'; readonly name: string; readonly isGenerated: boolean }
  /** Replaces the teams. */
  | { readonly type: 'SetTeams'; readonly teams: readonly Team[] }
  /** First removes, then adds; ACLs that are gone or there already are no mistake. */
  | {
      readonly type: 'AlterRules';
      readonly remove: readonly Acl[];
      readonly add: readonly Acl[];
      readonly unchangedSince: LogIndex;
    }
  /** As AlterRules, whose ACLs have no host. */
  | {
      readonly type: 'AlterHostRules';
      readonly remove: readonly Acl[];
      readonly add: readonly Acl[];
      readonly unchangedSince: LogIndex;
    }
  /** The quotas of a client id (base/access/quotaEntities.ts). */
  | {
      readonly type: 'AlterClientLimits';
      readonly principal: string;
      readonly clientId: string;
      readonly changes: QuotaChanges;
    }
  /** Of a user, who need not exist, or of ANY: of each user without a limit. */
  | {
      readonly type: 'AlterUserLimits';
      readonly principal: string;
      readonly changes: QuotaChanges;
    }
  /** Compare-and-set. Without a node: the group has no members any more. */
  | {
      readonly type: 'NameCoordinator';
      readonly group: string;
      readonly nodeId: NodeId | null;
      /** The epoch of the present coordinator; 0 when there is none. */
      readonly expectedEpoch: LogIndex;
    }
  /** As CommitPositions, for Kafka clients: only while the coordinator is the present one. */
  | { readonly type: 'CommitAsCoordinator'; readonly commits: readonly CoordinatorCommit[] }
  /** The host label of the node that runs this boot; '' removes it. */
  | ({ readonly type: 'SetHost'; readonly host: string } & DiskBoot)
  /** F6: a disk that has joined a recovered cluster offers the records that it still holds. */
  | {
      readonly type: 'RestoreReplicas';
      readonly place: ReplicaPlace;
      readonly offers: readonly ReplicaOffer[];
      /** Above every replica on the disk: another generation may have used the next ids. */
      readonly firstFreeId: SegmentId;
      readonly nowMs: number;
    }
  /** S8: ends a sealed segment where its remaining replicas end. The rest becomes a hole. */
  | {
      readonly type: 'AcceptLoss';
      readonly segmentId: SegmentId;
      readonly expectedEnd: Offset;
      /** The disks that have reported what they hold. */
      readonly examined: readonly ReplicaPlace[];
      readonly endOffset: Offset;
      readonly digest: string;
    }
  /** F7: these nodes have offered everything, or are no longer waited for. */
  | { readonly type: 'StopAwaiting'; readonly nodeIds: readonly NodeId[] }
  /** Replaces all of them. The address of the default listener is in the node's record. */
  | {
      readonly type: 'SetListenerAddresses';
      readonly nodeId: NodeId;
      readonly addresses: readonly ListenerAddress[];
    }
  /** As CommitAsCoordinator, with negative offsets and leader epochs. */
  | { readonly type: 'CommitOffsets'; readonly commits: readonly OffsetsCommit[] }
  /** Replaces the members of a group, unless its coordinator or members have changed since. */
  | {
      readonly type: 'StoreMembers';
      readonly group: string;
      readonly epoch: LogIndex;
      readonly unchangedSince: LogIndex;
      readonly protocolType: string;
      readonly generation: number;
      /** null: the group is empty. */
      readonly members: Uint8Array | null;
    }
  /** Starts the idle time of the empty groups that have been inactive since this index. */
  | { readonly type: 'MarkIdleGroups'; readonly unchangedSince: LogIndex; readonly nowMs: number }
  /** Deletes those of the groups that are empty and have been inactive since this index. */
  | {
      readonly type: 'ExpireGroups';
      readonly groups: readonly string[];
      readonly unchangedSince: LogIndex;
    }
  /**
   * Stages the output of a rewrite that begins with a sealed segment, before its first byte is
   * written: so abandoned output gets a tombstone too. The plan's leader is the writer.
   */
  | { readonly type: 'PlanRewrite'; readonly firstInput: SegmentId; readonly plan: OpenPlan }
  /** A4: replaces adjacent sealed segments with a staged one, which is durable on a quorum. */
  | {
      readonly type: 'CommitRewrite';
      readonly segmentId: SegmentId;
      readonly inputs: readonly SegmentId[];
      readonly digest: string;
      readonly sizeBytes: number;
      /** Whether it may lack records, which only a compacted topic allows. */
      readonly isCompacted: boolean;
    }
  /** Tombstones a segment if it is still staged. */
  | { readonly type: 'AbortRewrite'; readonly segmentId: SegmentId }
  | {
      readonly type: 'NoteCompaction';
      readonly topic: TopicIdentity;
      readonly partition: number;
      /** Compare-and-set: `changedAt` of the present progress, or 0. */
      readonly expectedAt: LogIndex;
      readonly progress: CompactionProgress;
    }
  | {
      readonly type: 'CreateTopicWithFactor';
      readonly name: string;
      readonly replication: Replication;
      readonly plans: readonly OpenPlan[];
      readonly nowMs: number;
      readonly configs: StoredConfigs;
      readonly requestedFactor: number;
    }
  | {
      readonly type: 'CreateMirror';
      readonly name: string;
      readonly replication: Replication;
      readonly plans: readonly OpenPlan[];
      readonly nowMs: number;
      readonly configs: StoredConfigs;
      readonly source: MirrorSource;
    }
  | {
      readonly type: 'AlterMirrors';
      readonly changes: readonly Level5Change[];
      readonly nowMs: number;
    }
  | {
      readonly type: 'UpdateMirrors';
      readonly changes: readonly MirrorChange[];
      readonly nowMs: number;
    }
  | {
      readonly type: 'MarkLetters';
      readonly group: string;
      readonly topic: string;
      readonly partitions: readonly {
        readonly partition: number;
        readonly spans: readonly Span[];
      }[];
    }
  | {
      readonly type: 'ImportQueue';
      readonly topic: { readonly name: string; readonly topicId: number };
      readonly part: QueuePart;
    }
  | {
      readonly type: 'SetReplication';
      readonly topic: TopicIdentity;
      readonly factor: number;
      /** It only raises the factor, and only of a topic that follows the default. */
      readonly isAutomatic: boolean;
    }
  | TieringCommand
  | ({ readonly type: 'SetAvailability' } & Availability)
  /** Without a limit, it removes the quota. */
  | {
      readonly type: 'SetStorageQuota';
      readonly prefix: string;
      readonly limitBytes?: number | undefined;
    }
  /** The metadata leader's verdicts. Compare-and-set on the limit of each quota. */
  | { readonly type: 'NoteStorageQuotas'; readonly quotas: readonly QuotaRecord[] }
  /** It fails if the subject, the global settings or a reference have changed since `readAt`. */
  | {
      readonly type: 'AlterSubject';
      readonly subject: string;
      /** The user whose share of the registry it counts against; '' for an administrator. */
      readonly owner: string;
      readonly readAt: LogIndex;
      readonly change: SubjectChange;
    }
  | { readonly type: 'ReserveSchemaIds'; readonly nextId: number }
  /** Sets the next id, if that is still `fromId`. */
  | { readonly type: 'MoveSchemaIds'; readonly fromId: number; readonly nextId: number }
  | { readonly type: 'SetZone'; readonly nodeId: NodeId; readonly zone: string }
  /** The smallest heap among the nodes, which the limits of the metadata follow. */
  | { readonly type: 'SetCapacity'; readonly heapBytes: number }
  /** How much longer than usual a lease may be, so that a new metadata leader can wait for it. */
  | { readonly type: 'SetLeaseExtension'; readonly extensionMs: number }
  | {
      readonly type: 'DeclarePolicies';
      readonly nodeId: NodeId;
      readonly values: readonly { readonly name: string; readonly value: number }[];
    }
  | {
      readonly type: 'Transact';
      readonly steps: readonly TransactionStep[];
      readonly nowMs: number;
    };

export interface DiskBoot {
  readonly diskId: string;
  readonly bootEpoch: number;
}

/** The intended topic, not a new one with the same name, because a proposal may be applied late. */
export interface TopicIdentity {
  readonly name: string;
  readonly topicId: number;
}

export interface SegmentSize {
  readonly segmentId: SegmentId;
  readonly sizeBytes: number;
}

/** The offsets that one caller commits: either all or none. */
export interface StandaloneCommit {
  readonly group: string;
  /**
   * Compare-and-set, if given: none of the offsets has changed after this index of the metadata's
   * log, unless it already has the new value. So an attempt that is applied late reverts nothing
   * that was committed since, and a repeat of one that was applied succeeds.
   */
  readonly unchangedSince?: LogIndex | undefined;
  readonly offsets: readonly OffsetChange[];
}

export interface CoordinatorCommit {
  readonly group: string;
  /** Of the coordinator; 0 while the group has none. */
  readonly epoch: LogIndex;
  /** As in PositionsCommit, but all commits of a command count as decided in their order. */
  readonly unchangedSince: LogIndex;
  readonly offsets: readonly CoordinatorOffset[];
}

export interface CoordinatorOffset extends Omit<OffsetChange, 'offset'> {
  /** null: the offset is deleted. */
  readonly offset: Offset | null;
  /** What the client has saved with it. */
  readonly text: string;
}

export interface OffsetsCommit extends Omit<CoordinatorCommit, 'offsets'> {
  readonly offsets: readonly OffsetToCommit[];
}

export interface OffsetToCommit extends Omit<CoordinatorOffset, 'offset'> {
  /** May be negative. null: the offset is deleted. */
  readonly offset: number | null;
  /** -1 for none. */
  readonly leaderEpoch: number;
}

export interface OffsetChange {
  readonly topic: string;
  /** If given: the intended topic, not a new one with the same name. */
  readonly topicId?: number | undefined;
  readonly partition: number;
  readonly offset: Offset;
}

export type CommandType = Command['type'];

/** The command of one type. */
export type CommandOf<T extends CommandType> = Extract<Command, { readonly type: T }>;
