/** What the metadata holds about the object store (ADR 0250), and the commands that change it. */
import {
  bool,
  hex,
  list,
  nullable,
  struct,
  text,
  u16,
  u32,
  u64,
  u8,
} from '../../../base/fields.ts';
import type { StructOf, ValueOf } from '../../../base/fields.ts';
import {
  DIGEST,
  I64,
  IDENTIFIER,
  LOG_INDEX,
  NODE_ID,
  OFFSET,
  SEGMENT_ID,
} from '../codec/fields.ts';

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
  /** These three are those of its first segment. */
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
});
/** The tombstone of an upload (C2). */
export type Garbage = ValueOf<typeof GARBAGE>;

const BACKUP = struct({ index: LOG_INDEX, atMs: u64, isFinished: bool });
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
});

export const TIERING = struct({
  /** The cluster has a store of its own. */
  isEnabled: bool,
  /** Both oldest first. */
  ancestors: list(ANCESTOR),
  backups: list(BACKUP),
});
/** It is replaced as a whole. */
export type TieringRecord = ValueOf<typeof TIERING>;

export const NO_TIERING: TieringRecord = { isEnabled: false, ancestors: [], backups: [] };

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
} as const;

type CommandFields = typeof TIERING_COMMAND_FIELDS;

export type TieringCommand = {
  [Type in keyof CommandFields]: { readonly type: Type } & ValueOf<CommandFields[Type]>;
}[keyof CommandFields];
