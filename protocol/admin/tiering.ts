/** Tiered storage, backup and restore in the admin API (docs/tiered-storage.md). */
import type { StoreProblem } from '../../base/system/objectStore.ts';

/**
 * Which requests fail. `Own` and `Writes`: even the read or the write of the cluster's marker.
 * `Uploads` and `Downloads`: those of other objects. `Restored`: reads of an ancestor's store.
 */
export type FailureScope =
  | 'Own'
  | 'Writes'
  | 'Uploads'
  | 'Downloads'
  | 'Listings'
  | 'Deletions'
  | 'Restored';

/** Why a node cannot use a store. */
export interface StoreFailure {
  readonly nodeId: number;
  readonly problem: StoreProblem;
  readonly message: string;
  readonly scope: FailureScope;
  /** Set if backups continue: only deletions fail, or only reads. */
  readonly only?: 'Deletions' | 'Restored';
  /** For how long. */
  readonly ageMs: number;
}

/** A failure that is younger may be a single request's. */
const PASSING_MS = 3000;

/** Tells whether a failure is worth reporting to people. */
export function isLasting({ problem, ageMs }: StoreFailure): boolean {
  return !['Unreachable', 'Throttled', 'Failed'].includes(problem) || ageMs >= PASSING_MS;
}

/** Offsets whose object is missing or corrupt. */
export interface DamagedObject {
  readonly topic: string;
  readonly partition: number;
  readonly from: number;
  /** Exclusive. */
  readonly to: number;
  readonly key: string;
}

/** As of the metadata leader's last survey, a few seconds ago. */
export interface TieringStatus {
  /** false until the store has been reached once, and in a restored cluster without one. */
  readonly isEnabled: boolean;
  readonly location: string;
  readonly failures: readonly StoreFailure[];
  /** Something else has deleted the cluster's marker within a day. */
  readonly hasLostMarker: boolean;
  /** When a node's credentials expire, in ms since 1970. Absent unless that is soon. */
  readonly expiringAtMs?: number;
  /** One replica of the sealed segments on the disks. */
  readonly localBytes: number;
  readonly remoteBytes: number;
  readonly remoteSegments: number;
  /** Sealed segments that wait for their upload. */
  readonly pendingBytes: number;
  /** At most this old is the oldest record that the store lacks; 0 if it has all. */
  readonly oldestPendingMs: number;
  /** How many topics opt out of uploads. */
  readonly excludedTopicCount: number;
  /** The first hundred of them. Absent up to release 0.9.0. */
  readonly excludedTopics?: readonly string[];
  /** When the metadata was last backed up, in ms since 1970. */
  readonly lastBackupAtMs: number | null;
  readonly damagedCount: number;
  /** The first few. */
  readonly damaged: readonly DamagedObject[];
  readonly restoredFrom: {
    readonly clusterId: string;
    readonly backupAtMs: number;
    /** Of sealed segments. What open segments had is not known. */
    readonly missingRecords: number;
    /** Partitions that end before the others, because they were offline or behind. */
    readonly incompletePartitions?: number;
    /** A newer backup that was not restored, because it lacks the end of some partitions. */
    readonly passedOver?: { readonly name: string; readonly atMs: number };
  } | null;
  readonly backup: BackupStatus;
}

/**
 * `Shared`: another cluster with this id uses the store, so this one deletes nothing there. `Copy`:
 * the other one was there first, so this one writes nothing either.
 */
export type Standing = 'Owner' | 'Shared' | 'Copy';

/** The result of the daily check of the backup's metadata, and that its objects exist. */
export interface BackupCheck {
  /** Since it last checked anything. */
  readonly ageMs: number;
  /** null if all that it has checked has passed. */
  readonly problem: string | null;
  readonly coverage: CheckCoverage;
}

/** A pass checks every partition that has objects. Its budget may spread it over many days. */
export interface CheckCoverage {
  /** By the last pass, which is complete if they are equal. */
  readonly checkedPartitions: number;
  readonly partitionCount: number;
  /** About how long the budget takes for the rest of that pass, and for a whole one. */
  readonly remainingMs: number;
  readonly passMs: number;
  /** No partition's last check is older. null until the first pass is complete. */
  readonly oldestAgeMs: number | null;
}

/** What a restore would give now. */
export interface BackupStatus {
  /** The store has everything up to this time; null if it has no backup. */
  readonly restorableAtMs: number | null;
  /** How long ago that was; without a backup, for how long this leader has tried. */
  readonly restorableAgeMs: number;
  /** The usual time between two restore points. */
  readonly intervalMs: number;
  /** The partitions that the newest restore point lacks the end of. */
  readonly incompletePartitions: number;
  /** null before the first check. */
  readonly check: BackupCheck | null;
  readonly standing: Standing;
  /** Restored clusters that have adopted this one's objects. */
  readonly successors: readonly string[];
  /** The latest first. */
  readonly predecessors: readonly Predecessor[];
  /** The stores of the clusters that this one was restored from, and what only they have. */
  readonly inheritedFrom: readonly string[];
  readonly inheritedBytes: number;
  /** Until those are copied, at the present rate. */
  readonly inheritedRemainingMs: number | null;
  /** Why the objects of such a cluster are not deleted although they are adopted. */
  readonly adoptionObstacle: string | null;
  /** Restored topics whose retention is suspended. */
  readonly heldTopicCount: number;
}

/** A restore point is overdue after this long, and after this many intervals. */
const OVERDUE_MS_MIN = 60_000;
const OVERDUE_INTERVAL_COUNT = 3;

/** Tells whether losing the disks would cost much more than usual. */
export function isOverdue({ restorableAgeMs, intervalMs }: BackupStatus): boolean {
  return restorableAgeMs >= Math.max(OVERDUE_MS_MIN, OVERDUE_INTERVAL_COUNT * intervalMs);
}

/** What an administrator decides about the store. */
export type BackupAction =
  | { readonly type: 'Claim' }
  | { readonly type: 'Adopt'; readonly clusterId: string }
  /** Without a topic: of all. */
  | { readonly type: 'ReleaseRetention'; readonly topic: string | null }
  | { readonly type: 'CancelTopicRestore'; readonly topic: string };

/** Without `timeMs` and `backup`: as the topic was before its last deletion, or else as it is. */
export interface TopicRestoreRequest {
  readonly topic: string;
  /** The name of the new topic, if it differs. */
  readonly as?: string | undefined;
  readonly timeMs?: number | undefined;
  readonly backup?: string | undefined;
  /** Default: true, unless the topic gets another name. */
  readonly withGroups?: boolean | undefined;
  readonly holdsRetention?: boolean | undefined;
  /** How many offsets a partition skips if its end is unknown. */
  readonly offsetGap?: number | undefined;
  /** Leaves out the records of damaged objects, instead of failing. */
  readonly allowsPartial?: boolean | undefined;
}

export interface TopicRestoreStatus {
  /** Of the new topic, which exists once it is `Done`. */
  readonly name: string;
  readonly topicId: number;
  readonly source: string;
  readonly backup: string;
  readonly backupAtMs: number;
  readonly stage: 'Copying' | 'Done' | 'Failed';
  /** Why it has failed, or has to wait; '' otherwise. */
  readonly failure: string;
  readonly partitionCount: number;
  readonly sizeBytes: number;
  readonly copiedBytes: number;
  /** At the present rate, once that is known. */
  readonly remainingMs?: number;
  /** What a partial restore has left out so far, and its first ranges. */
  readonly missing?: {
    readonly offsetCount: number;
    readonly ranges: readonly Omit<DamagedObject, 'topic'>[];
  };
}

export interface StartedTopicRestore extends TopicRestoreStatus {
  readonly keptRecords: number;
  /** About how many of them are past the topic's retention. */
  readonly expiredRecords: number;
  /** Partitions whose last records the backup may lack. */
  readonly incompletePartitions: number;
  /** The offsets that the deleted topic is known to have used after the backup. */
  readonly lackingOffsets: number;
  /** Partitions that skip the offset gap, because their end is unknown. */
  readonly gapPartitions: number;
}

export interface TopicRestoreList {
  /** Newest first. `seenAtMs` is shortly before the deletion. */
  readonly deleted: readonly { readonly name: string; readonly seenAtMs: number }[];
  /** Those in progress, and the last few. */
  readonly restores: readonly TopicRestoreStatus[];
}

/** What one node adds to the status. */
export interface TieringReport {
  readonly failures: readonly StoreFailure[];
  /** The age of its last successful probe; null if it cannot write. */
  readonly writableAgeMs: number | null;
  readonly hasLostMarker?: boolean;
  readonly expiringAtMs?: number | undefined;
  /** Of the open segments that it leads. */
  readonly oldestPendingMs: number;
}

/** How far a backup is. The caller repeats its request with the ticket until it is `Done`. */
export interface BackupProgress {
  readonly stage: 'Uploading' | 'Saving' | 'Done';
  readonly ticket: string;
  readonly clusterId: string;
  readonly location: string;
  readonly pendingSegments: number;
  readonly pendingBytes: number;
  /** Set once it is done. */
  readonly backupAtMs: number | null;
  /** For `restoreBackup`. Set once it is done. */
  readonly name?: string;
  /** With the name: partitions that were offline, and end earlier. */
  readonly incompletePartitions?: number;
  /** Topics that opt out. Only their configs and committed offsets are backed up. */
  readonly excludedTopics: readonly string[];
  /** What holds it up. */
  readonly failures: readonly StoreFailure[];
  /** Ranges that the backup lacks, because their objects are known to be damaged. */
  readonly damagedCount: number;
}

/** The tails that are left to verify: those before a cut, and some of its own. */
export interface TailPosition {
  readonly cut: number;
  readonly count: number;
}

export interface VerifiedTails {
  readonly sizeBytes: number;
  /** The first damage ends the check, because all tails are then uploaded again. */
  readonly damage: string | null;
  readonly next: TailPosition | null;
}

/** Another cluster in the store, which has taken no backup since this one began empty. */
export interface Predecessor {
  readonly clusterId: string;
  readonly lastBackupAtMs: number;
}
