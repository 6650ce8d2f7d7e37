/** What the metadata holds about the object store (ADR 0250), and the commands that change it. */
import {
  bool,
  choice,
  hex,
  list,
  nullable,
  omissible,
  since,
  struct,
  text,
  u16,
  u32,
  u64,
  u8,
} from '../../../base/binary/fields.ts';
import type { Field, StructOf, ValueOf } from '../../../base/binary/fields.ts';
import { CONFIGS } from '../../../base/configs/configFields.ts';
import { logIndex, offset } from '../../../base/units.ts';
import {
  DIGEST,
  I64,
  IDENTIFIER,
  LOG_INDEX,
  NODE_ID,
  OFFSET,
  PLAN,
  REPLICATION,
  SEGMENT_ID,
} from '../codec/fields.ts';
import { JOB_SLICE, QUEUE_SLICE, SCHEDULE_SLICE, STORED_SLICE } from '../codec/shareFields.ts';
import {
  LEVEL_5_VERSION,
  LEVEL_6_VERSION,
  LEVEL_9_VERSION,
  LEVEL_10_VERSION,
} from '../codec/snapshotVersions.ts';

function atLevel5<T>(field: Field<T>, absent: NoInfer<T>): Field<T> {
  return since(LEVEL_5_VERSION, field, absent);
}

function atLevel6<T>(field: Field<T>, absent: NoInfer<T>): Field<T> {
  return since(LEVEL_6_VERSION, field, absent);
}

/** Random, so that no two attempts share a key, not even after a forced recovery. */
const OBJECT_ID = hex(8);

const OBJECT_FIELDS = {
  /** Who has written it: a position in `ancestors`, or their count for this cluster. */
  lineage: u16,
  from: OFFSET,
  objectId: OBJECT_ID,
  partCount: u32,
} as const;

/** Names the objects of one upload, within its partition. */
export type ObjectName = StructOf<typeof OBJECT_FIELDS>;

export const EXTENT = struct({
  ...OBJECT_FIELDS,
  /** Exclusive, and behind the hole that may follow the records. */
  to: OFFSET,
  /** 0: a segment. Otherwise a page, which lists extents of the level below. */
  level: u8,
  /** Where the last part has the list of chunks, or of extents. */
  indexAt: u32,
  indexBytes: u32,
  indexCrc: u32,
  /** Of all segments in it. */
  sizeBytes: u64,
  segmentCount: u64,
  /** -1 without records. */
  maxTimestampMs: I64,
  openedAtMs: u64,
  sealedAtMs: u64,
  /** These three are those of its first segment. For a page, see also `OWN_PAGE_DIGEST`. */
  originId: SEGMENT_ID,
  digest: DIGEST,
  isCompacted: bool,
});
/** A range of a partition's offsets in the store. */
export type Extent = ValueOf<typeof EXTENT>;

const RANGE_FIELDS = { from: OFFSET, to: OFFSET } as const;

const DAMAGE = struct({ ...RANGE_FIELDS, objectId: OBJECT_ID, key: text, position: u32 });
/** Offsets that cannot be read, because an object is missing or wrong from a position on. */
export type RemoteDamage = ValueOf<typeof DAMAGE>;

const ATTEMPT = struct({ ...OBJECT_FIELDS, nodeId: NODE_ID });

export const REMOTE_LOG = struct({
  /** Adjacent, from the one with the log start offset on. They end where a segment begins. */
  extents: list(EXTENT),
  /** The holes within them (S4). */
  holes: list(struct(RANGE_FIELDS)),
  /** Everything below it has left the disks, even if it has been recalled since. */
  evictedTo: OFFSET,
  /** The segments below it are evicted as soon as a later one holds the producer snapshot. */
  releasedTo: OFFSET,
  /** From here on, compaction has filtered no uploaded segment. */
  filteredTo: OFFSET,
  attemptCount: u64,
  /** The upload that may still finish. Its `partCount` is an upper bound. */
  attempt: nullable(ATTEMPT),
  damage: list(DAMAGE),
  /** Where the partition's first segment was opened: above 0 in a restored topic. */
  firstOffset: atLevel5(OFFSET, offset(0)),
});
/** What the store has of one partition. It is replaced as a whole. */
export type RemoteLog = ValueOf<typeof REMOTE_LOG>;

export const GARBAGE = struct({
  ...OBJECT_FIELDS,
  topicId: u64,
  partition: u32,
  droppedAt: LOG_INDEX,
  /** Set if it is a page whose extents go with it. */
  page: nullable(EXTENT),
  /** Its records were deleted, rather than moved to another object. */
  isExpired: atLevel5(bool, false),
});
/** The tombstone of an upload (C2). */
export type Garbage = ValueOf<typeof GARBAGE>;

/** The random name of a folder with tails. */
export const TAIL_FOLDER = hex(8);

const BACKUP = struct({
  index: LOG_INDEX,
  atMs: u64,
  isFinished: bool,
  /** An administrator has asked for it. */
  isRequested: atLevel5(bool, false),
  /** Its cuts have no tails elsewhere (C8). Without any, it has no cuts. */
  folders: atLevel5(list(TAIL_FOLDER), []),
});
/** A snapshot of the metadata in the store, taken after the command at `index`. */
export type Backup = ValueOf<typeof BACKUP>;

/** A cluster that this one was restored from. */
const ANCESTOR = struct({
  clusterId: IDENTIFIER,
  /** '' for this cluster's own store. */
  location: text,
  backupAtMs: u64,
  /** The records of sealed segments that its backup lacked. */
  missingRecords: u64,
  /** The partitions that its cut lacked the end of. */
  incompleteCount: atLevel5(u32, 0),
  /** null if release 0.4.0 has restored it. */
  restoredAtMs: atLevel5(nullable(u64), null),
  /** An administrator has allowed the deletion of its objects. */
  isAdopted: atLevel5(bool, false),
  /** A newer cut that the restore did not choose, because its uploads lagged. */
  passedOver: atLevel6(nullable(struct({ name: text, atMs: u64 })), null),
  /** It is in this cluster's store and may delete its objects, so they are copied. */
  isDetached: since(LEVEL_10_VERSION, bool, false),
});

const STANDING = choice({ Owner: 0, Shared: 1, Copy: 2 }, 'a standing');

const ENDS = omissible(list(nullable(OFFSET)));

const DELETED_TOPIC = struct({
  name: text,
  topicId: u64,
  deletedAt: LOG_INDEX,
  /** The time of the last cut or backup before. */
  seenAtMs: u64,
  /** By partition, once its leader has reported it (C12). Absent if they are not kept. */
  ends: { ...ENDS, ...atLevel6(ENDS, undefined) },
});
/** A topic that a kept backup may have. */
export type DeletedTopic = ValueOf<typeof DELETED_TOPIC>;

export const STAGED_PARTITION = struct({
  logStartOffset: OFFSET,
  /** Where the records end, and where the next one goes. */
  end: OFFSET,
  nextOffset: OFFSET,
  extents: list(EXTENT),
  holes: list(struct(RANGE_FIELDS)),
  groups: list(struct({ group: text, offset: OFFSET, text, isQueue: bool })),
});
/** A partition whose objects are copied, and whose topic does not exist yet. */
export type StagedPartition = ValueOf<typeof STAGED_PARTITION>;

const RESTORE_FIELDS = {
  name: text,
  /** The topic's name in the backup, and the name and time of the restore point. */
  source: text,
  point: text,
  pointAtMs: u64,
  /** The ids of its objects begin with it. */
  prefix: hex(5),
  partitionCount: u32,
  sizeBytes: u64,
  withGroups: bool,
  holdsRetention: bool,
} as const;

const RESTORE_PLAN = struct({
  offsetGap: u64,
  allowsPartial: bool,
  /** By partition, until the restore ends. They are fixed first, because pages contain them. */
  offsets: list(struct({ lowestValid: OFFSET, next: OFFSET })),
});
/** What is decided when a topic restore begins. */
export type RestorePlan = ValueOf<typeof RESTORE_PLAN>;

const MISSING = struct({
  offsetCount: u64,
  /** The first of them, each with the object that is missing or corrupt. */
  ranges: list(struct({ partition: u32, ...RANGE_FIELDS, key: text })),
});
/** What a partial restore has left out. */
export type MissingRecords = ValueOf<typeof MISSING>;
export const NOTHING_MISSING: MissingRecords = { offsetCount: 0, ranges: [] };

export type QueueSlice = ValueOf<typeof SCHEDULE_SLICE>;

const STAGE_FIELDS = { topicId: u64, first: u32, partitions: list(STAGED_PARTITION) } as const;

const TOPIC_RESTORE = struct({
  ...RESTORE_FIELDS,
  topicId: u64,
  /** `Failing`: its objects are still to be deleted. */
  stage: choice({ Copying: 0, Failing: 1, Failed: 2, Done: 3 }, 'a stage'),
  failure: text,
  partitions: list(STAGED_PARTITION),
  /** null if it has begun below level 6. It then uses no command of that level. */
  plan: atLevel6(nullable(RESTORE_PLAN), null),
  queues: atLevel6(list(STORED_SLICE), []),
  missing: atLevel6(MISSING, NOTHING_MISSING),
});
/** A topic on its way back from a backup. */
export type TopicRestore = ValueOf<typeof TOPIC_RESTORE>;

const PARTITION_ID_FIELDS = { topicId: u64, partition: u32 } as const;

const BACKUP_CHECK = struct({
  /** When the last step began, and its requests. The next one waits until the budget has them. */
  stepAtMs: u64,
  requestCount: u64,
  /** When the last pass began, and where it continues; null once it is complete. */
  passAtMs: u64,
  next: nullable(struct(PARTITION_ID_FIELDS)),
  /** When the last complete pass began. */
  coveredAtMs: nullable(u64),
  /** The partitions to check again, in this order. */
  failed: list(struct({ ...PARTITION_ID_FIELDS, problem: text })),
});
/** How far the daily check of the uploaded segments has come (ADR 0515). */
export type BackupCheckRecord = ValueOf<typeof BACKUP_CHECK>;

const NO_CUT = { index: logIndex(0), atMs: 0 };

export const TIERING = struct({
  /** The cluster has a store of its own. */
  isEnabled: bool,
  /** Both oldest first. */
  ancestors: list(ANCESTOR),
  backups: list(BACKUP),
  /** The last one that was begun. */
  lastCut: atLevel5(struct({ index: LOG_INDEX, atMs: u64 }), NO_CUT),
  /** Whether another cluster with this id uses the store (C6). */
  standing: atLevel5(STANDING, 'Owner'),
  /** What others have written up to this time no longer counts. */
  claimedAtMs: atLevel5(u64, 0),
  /** Those that a kept backup may have, oldest first. */
  deletedTopics: atLevel5(list(DELETED_TOPIC), []),
  restores: atLevel5(list(TOPIC_RESTORE), []),
  /** Restored topics that retention leaves alone, in ascending order. */
  heldTopicIds: atLevel5(list(u64), []),
  /** null before its first step. */
  check: since(LEVEL_9_VERSION, nullable(BACKUP_CHECK), null),
});
/** It is replaced as a whole. */
export type TieringRecord = ValueOf<typeof TIERING>;

export const NO_TIERING: TieringRecord = {
  isEnabled: false,
  ancestors: [],
  backups: [],
  lastCut: NO_CUT,
  standing: 'Owner',
  claimedAtMs: 0,
  deletedTopics: [],
  restores: [],
  heldTopicIds: [],
  check: null,
};

const AT = { topic: text, topicId: u64, partition: u32 } as const;

/** The handlers in this folder describe them. */
export const TIERING_COMMAND_FIELDS = {
  EnableTiering: struct({}),
  BeginUpload: struct({ ...AT, attemptCount: u64, attempt: ATTEMPT }),
  FinishUpload: struct({ ...AT, segmentId: SEGMENT_ID, extent: EXTENT }),
  FoldExtents: struct({ ...AT, objectIds: list(OBJECT_ID), extent: EXTENT }),
  UnfoldPage: struct({ ...AT, objectId: OBJECT_ID, extents: list(EXTENT) }),
  NoteRemoteDamage: struct({ ...AT, damage: DAMAGE, isDamaged: bool }),
  EvictSegments: struct({ ...AT, to: OFFSET }),
  RecallSegment: struct({ ...AT, objectId: OBJECT_ID, token: IDENTIFIER }),
  DropRemoteLog: struct(AT),
  BeginBackup: struct({ nowMs: u64 }),
  FinishBackup: struct({ index: LOG_INDEX }),
  ForgetBackup: struct({ index: LOG_INDEX }),
  OpenBackup: struct({ nowMs: u64, isRequested: bool, folders: list(TAIL_FOLDER) }),
  Cut: struct({ nowMs: u64 }),
  SetStanding: struct({ standing: STANDING, claimedAtMs: u64 }),
  AdoptAncestor: struct({ clusterId: IDENTIFIER }),
  DetachAncestor: struct({ clusterId: IDENTIFIER }),
  ReplaceInherited: struct({ ...AT, objectId: OBJECT_ID, extent: EXTENT }),
  ReleaseRetention: struct({ topicId: nullable(u64) }),
  NoteBackupCheck: struct({ check: BACKUP_CHECK }),
  BeginTopicRestore: struct(RESTORE_FIELDS),
  StagePartitions: struct(STAGE_FIELDS),
  NoteTopicEnds: struct({ topicId: u64, ends: list(struct({ partition: u32, end: OFFSET })) }),
  PlanTopicRestore: struct({ ...RESTORE_FIELDS, plan: RESTORE_PLAN }),
  StageDamagedPartitions: struct({ ...STAGE_FIELDS, missing: MISSING }),
  StageQueues: struct({ topicId: u64, first: u32, queues: list(QUEUE_SLICE) }),
  StageJobs: struct({ topicId: u64, first: u32, queues: list(JOB_SLICE) }),
  StageSchedules: struct({ topicId: u64, first: u32, queues: list(SCHEDULE_SLICE) }),
  FinishTopicRestore: struct({
    topicId: u64,
    replication: REPLICATION,
    requestedFactor: nullable(u8),
    configs: CONFIGS,
    plans: list(PLAN),
    nowMs: u64,
  }),
  FailTopicRestore: struct({ topicId: u64, failure: text, isCleanedUp: bool }),
} as const;

type CommandFields = typeof TIERING_COMMAND_FIELDS;

export type TieringCommand = {
  [Type in keyof CommandFields]: { readonly type: Type } & ValueOf<CommandFields[Type]>;
}[keyof CommandFields];
