/** The requests of mirror workers and of `walrus mirror`. */
import type { WalrusError } from '../../base/errors.ts';
import {
  bool,
  bytes,
  field,
  list,
  nullable,
  omissible,
  struct,
  text,
  u32,
  u64,
} from '../../base/binary/fields.ts';
import type { ValueOf } from '../../base/binary/fields.ts';
import {
  DELETED_MIRROR,
  MIRROR_CHANGE,
  MIRROR_SOURCE,
  SOURCE_EPOCH,
  UNCOPIED_TOPIC,
  topicMirrorField,
} from '../../base/cluster/mirrors.ts';
import { CONFIGS } from '../../base/configs/configFields.ts';
import { readFailureBody, writeFailure } from '../failure.ts';
import {
  GROUP_NAME,
  LAST_BYTES,
  NO_FIELDS,
  OFFSET,
  PARTITION_NAME,
  TOPIC_NAME,
  apiOf,
} from './codec.ts';

const CREATE_REQUEST = struct({
  name: TOPIC_NAME,
  partitions: u32,
  configs: CONFIGS,
  source: MIRROR_SOURCE,
});
export type CreateMirrorRequest = ValueOf<typeof CREATE_REQUEST>;

/**
 * CreateMirror: a mirrored topic with the cluster's default replication. Its partitions begin at
 * offset 0, with source epoch -1. TOPIC_EXISTS unless an existing topic has the same source.
 */
export const createMirror = apiOf({
  apiKey: 74,
  name: 'CreateMirror',
  request: CREATE_REQUEST,
  response: struct({ topicId: u64 }),
});

const APPEND_REQUEST = struct({
  ...PARTITION_NAME,
  topicId: u64,
  timeoutMs: u32,
  /**
   * Adjoining batches, which may be sparse or empty. They have the source's offsets and leader
   * epoch, no producer, and no attributes but compression and the timestamp type.
   */
  batches: LAST_BYTES,
});
export type AppendMirroredRequest = ValueOf<typeof APPEND_REQUEST>;

/**
 * AppendMirrored: the leader stores a batch only if it begins at the tail and has the segment's
 * source epoch, and otherwise responds CONFLICT. The requests of a connection keep their order.
 * After any error, some of the batches may be stored.
 */
export const appendMirrored = apiOf({
  apiKey: 75,
  name: 'AppendMirrored',
  request: APPEND_REQUEST,
  response: NO_FIELDS,
});

const FAILURE = field<WalrusError>('failure', writeFailure, (reader) =>
  readFailureBody(reader, reader.u16()),
);

const ALTER_RESPONSE = struct({
  /** Of the metadata log. Each request gets a higher one, also without changes. */
  index: u64,
  rejected: list(struct({ change: u32, error: FAILURE })),
});
export type AlterMirrorsResponse = ValueOf<typeof ALTER_RESPONSE>;

/**
 * AlterMirrors: applies changes in one step, in order. Each is accepted or rejected alone.
 */
export const alterMirrors = apiOf({
  apiKey: 76,
  name: 'AlterMirrors',
  request: struct({ changes: list(MIRROR_CHANGE) }),
  response: ALTER_RESPONSE,
});

const MIRRORED_TOPIC = struct({
  topic: text,
  topicId: u64,
  partitionCount: u32,
  mirror: topicMirrorField(1),
});
export type MirroredTopic = ValueOf<typeof MIRRORED_TOPIC>;

const LIST_RESPONSE = struct({
  nowMs: u64,
  topics: list(MIRRORED_TOPIC),
  featureLevel: omissible(u32),
  /** The selected topics that have no mirror, as running workers report them. */
  uncopied: omissible(list(UNCOPIED_TOPIC)),
  deleted: omissible(list(DELETED_MIRROR)),
});
export type MirroredTopics = ValueOf<typeof LIST_RESPONSE>;

/** ListMirrors: the topics that are or were mirrored, by name. */
export const listMirrors = apiOf({
  apiKey: 77,
  name: 'ListMirrors',
  versions: { min: 1, max: 1 },
  request: NO_FIELDS,
  response: LIST_RESPONSE,
});

const DESCRIBE_REQUEST = struct({
  topic: TOPIC_NAME,
  topicId: u64,
  /** null for all. */
  partitions: nullable(list(u32)),
});
export type DescribeMirrorRequest = ValueOf<typeof DESCRIBE_REQUEST>;

const MIRRORED_PARTITION = struct({
  partition: u32,
  /**
   * Where the copied records end: the high watermark, or after a cutover where that was. null
   * while the partition has no leader, or an Advance is under way.
   */
  endOffset: nullable(OFFSET),
  /** Of the segment in which `endOffset` lies. */
  sourceEpoch: SOURCE_EPOCH,
  /** The last LogStart. */
  sourceStart: u64,
  /** It takes ordinary appends. */
  isCutOver: bool,
});
export type MirroredPartition = ValueOf<typeof MIRRORED_PARTITION>;

/** DescribeMirror: where a worker continues. It waits briefly for an Advance to finish. */
export const describeMirror = apiOf({
  apiKey: 78,
  name: 'DescribeMirror',
  request: DESCRIBE_REQUEST,
  response: struct({ partitions: list(MIRRORED_PARTITION) }),
});

const OFFSETS_REQUEST = struct({
  /** null for all that are or were mirrored. */
  topic: nullable(TOPIC_NAME),
  fromGroup: text,
});
export type ListMirroredOffsetsRequest = ValueOf<typeof OFFSETS_REQUEST>;

const STORED_GROUP = struct({
  group: text,
  topic: text,
  isQueue: bool,
  /** `isCopied` is false once a consumer of this cluster has committed. */
  offsets: list(struct({ partition: u32, offset: u64, metadata: text, isCopied: bool })),
});
/** The offsets that the destination has for one group in one topic. */
export type StoredGroup = ValueOf<typeof STORED_GROUP>;

const OFFSETS_RESPONSE = struct({ groups: list(STORED_GROUP), nextGroup: nullable(text) });
export type ListMirroredOffsetsResponse = ValueOf<typeof OFFSETS_RESPONSE>;

/** ListMirroredOffsets: the offsets of groups and queues in mirrored topics, in pages by group. */
export const listMirroredOffsets = apiOf({
  apiKey: 85,
  name: 'ListMirroredOffsets',
  request: OFFSETS_REQUEST,
  response: OFFSETS_RESPONSE,
});

const EXPORT_REQUEST = struct({ group: GROUP_NAME, topic: TOPIC_NAME, skip: u32 });
export type ExportQueueRequest = ValueOf<typeof EXPORT_REQUEST>;

const EXPORT_RESPONSE = struct({
  /** Pages belong together only if they have the same. */
  changedAt: u64,
  total: u32,
  /** For ImportQueue. Only nodes read them. */
  parts: list(bytes),
});
export type ExportQueueResponse = ValueOf<typeof EXPORT_RESPONSE>;

/** ExportQueue: what a queue knows about a topic's records beyond its start offsets, in pages. */
export const exportQueue = apiOf({
  apiKey: 110,
  name: 'ExportQueue',
  request: EXPORT_REQUEST,
  response: EXPORT_RESPONSE,
});

const IMPORT_REQUEST = struct({ group: GROUP_NAME, topic: TOPIC_NAME, topicId: u64, part: bytes });
export type ImportQueueRequest = ValueOf<typeof IMPORT_REQUEST>;

/** ImportQueue: stores the next part of an export in a mirrored topic. It is safe to repeat. */
export const importQueue = apiOf({
  apiKey: 111,
  name: 'ImportQueue',
  request: IMPORT_REQUEST,
  response: NO_FIELDS,
});
