/**
 * Every topic config, under its Kafka name. This declaration drives the metadata, Kafka's APIs, the
 * client library, the command line, the WalrusTopic and docs/reference/kafka-topic-configs.md.
 * Nodes validate commands with it, so a new name or a newly allowed value needs a new feature
 * level.
 */
import { BOOLEAN, LONG_MAX, RATIO, int, listOf, long, word } from './configTypes.ts';
import type { ConfigType } from './configTypes.ts';
import { GIB, KIB } from '../units.ts';

export interface TopicConfig {
  readonly type: ConfigType;
  /** null: it follows from the node's settings. */
  readonly default: string | null;
  /** The broker config that holds the cluster's default. */
  readonly broker?: string;
  /** What it does, or why it needs to do nothing. */
  readonly help: string;
  /** Kafka does not have it, so its clients see it only where it is set. */
  readonly isExtension?: boolean;
}

const NO_LIMIT = String(LONG_MAX);

/** What a topic can let its queues hold. Each includes those before it. */
export const QUEUE_HOLDS = ['none', 'partitions', 'all'] as const;
export type QueueHolds = (typeof QUEUE_HOLDS)[number];

/** The configs that change what Walrus does. */
export const HONOURED_CONFIGS = {
  'backup.enable': {
    type: BOOLEAN,
    default: 'false',
    help: 'Uploads records to the object store, which the cluster must have. With one, the default is true. Kafka has no such config.',
    isExtension: true,
  },
  'cleanup.policy': {
    type: listOf(/^(?:delete|compact)$/, 'delete and compact'),
    default: 'delete',
    broker: 'log.cleanup.policy',
    help: '`delete` applies retention, and `compact` keeps the latest record of each key. An empty list keeps all records.',
  },
  'compression.type': {
    type: word('producer', 'uncompressed', 'gzip', 'snappy', 'lz4', 'zstd'),
    default: 'producer',
    broker: 'compression.type',
    help: 'The codec of stored batches. `producer` keeps each batch as it was sent.',
  },
  'delete.retention.ms': {
    type: long(0),
    default: '86400000',
    broker: 'log.cleaner.delete.retention.ms',
    help: 'How long a tombstone stays after compaction has removed the older records of its key from all disks.',
  },
  'local.retention.bytes': {
    type: long(-2),
    default: '-2',
    broker: 'log.local.retention.bytes',
    help: 'Evicts the oldest uploaded segments of a partition from the disks beyond this size. Negative: no limit of its own.',
  },
  'local.retention.ms': {
    type: long(-2),
    default: '-2',
    broker: 'log.local.retention.ms',
    help: 'Evicts an uploaded segment from the disks this long after it was sealed. -2 keeps it until a disk fills up, leaves or is lost; -1 until a disk fills up.',
  },
  'max.compaction.lag.ms': {
    type: long(1),
    default: NO_LIMIT,
    broker: 'log.cleaner.max.compaction.lag.ms',
    help: 'Compacts a partition, whatever its dirty ratio, once it has an uncompacted segment of this age. Also closes the open segment at this age.',
  },
  'max.decompressed.message.bytes': {
    type: int(1, 2_147_483_639),
    default: '2147483639',
    broker: 'max.decompressed.message.bytes',
    help: 'The largest record in a compressed batch. A whole batch can decompress to 64 MiB at most.',
  },
  'max.message.bytes': {
    type: int(0),
    default: null,
    broker: 'message.max.bytes',
    help: 'The largest batch from a Kafka client, after compression, and the largest record from other clients. Batches never exceed 64 MiB.',
  },
  'message.timestamp.after.max.ms': {
    type: long(0),
    default: NO_LIMIT,
    broker: 'log.message.timestamp.after.max.ms',
    help: "With CreateTime, rejects records that are further ahead of the node's clock.",
  },
  'message.timestamp.before.max.ms': {
    type: long(0),
    default: NO_LIMIT,
    broker: 'log.message.timestamp.before.max.ms',
    help: "With CreateTime, rejects records that are further behind the node's clock.",
  },
  'message.timestamp.type': {
    type: word('CreateTime', 'LogAppendTime'),
    default: 'CreateTime',
    broker: 'log.message.timestamp.type',
    help: "Whether records keep the producer's timestamp or get the leader's.",
  },
  'min.cleanable.dirty.ratio': {
    type: RATIO,
    default: '0.5',
    broker: 'log.cleaner.min.cleanable.ratio',
    help: 'Compacts a partition once this share of its sealed bytes is uncompacted, or when the disk is nearly full.',
  },
  'min.compaction.lag.ms': {
    type: long(0),
    default: '0',
    broker: 'log.cleaner.min.compaction.lag.ms',
    help: 'Compacts a segment no sooner than this long after it was sealed.',
  },
  'min.insync.replicas': {
    type: int(1),
    default: '1',
    broker: 'min.insync.replicas',
    help: '`acks=all` always waits for a majority of the replicas. With a higher value, it waits for that many.',
  },
  'queue.holds': {
    type: word(...QUEUE_HOLDS),
    default: 'none',
    help: 'With `partitions`, the topic gets no more of them while it has an ordered or scheduled queue. With `all`, retention also keeps the unfinished jobs of every queue. Kafka has no such config.',
    isExtension: true,
  },
  'remote.log.copy.disable': {
    type: BOOLEAN,
    default: 'false',
    help: 'Pauses uploads, and so the backup, and evictions. What is in the object store stays readable.',
  },
  'remote.log.delete.on.disable': {
    type: BOOLEAN,
    default: 'false',
    help: 'With `remote.storage.enable=false` and `backup.enable=false`, deletes what the object store has, including the records that are no longer on the disks.',
  },
  'remote.storage.enable': {
    type: BOOLEAN,
    default: 'false',
    help: 'Lets uploaded segments leave the disks. With an object store, the default is true. The backup does not depend on it.',
  },
  'retention.bytes': {
    type: long(),
    default: '-1',
    broker: 'log.retention.bytes',
    help: 'Deletes the oldest sealed segments of a partition beyond this size. -1 is unlimited.',
  },
  'retention.ms': {
    type: long(-1),
    default: '-1',
    broker: 'log.retention.ms',
    help: 'Deletes a segment this long after it was sealed, but no sooner than after a second. -1 is unlimited.',
  },
  'segment.bytes': {
    type: int(64 * KIB, 1024 * GIB),
    default: null,
    broker: 'log.segment.bytes',
    help: 'Closes a segment at this size.',
  },
  'segment.entries': {
    type: int(1, 1_000_000_000),
    default: null,
    broker: 'log.segment.entries',
    help: 'Closes a segment at this number of records. Kafka has no such config.',
    isExtension: true,
  },
  'segment.ms': {
    type: long(1),
    default: null,
    broker: 'log.roll.ms',
    help: 'Closes a non-empty segment at this age, but no sooner than after a second.',
  },
} as const satisfies Record<string, TopicConfig>;

const ALWAYS_SYNCED = 'Every record is synced to disk before it is acknowledged.';
const FIXED_LEVEL = 'Affects only the size of stored batches. Nodes always use a fast level.';
const KAFKA_FILES = "Tunes only Kafka's log files.";
const NO_THROTTLE = 'The node setting `moveBytesPerSecond` caps all replica moves.';
const NO_COPY_LAG = 'A segment is uploaded as soon as it is sealed, because backups need it.';

const REPLICAS = listOf(/^(?:\*|\d+:\d+)$/, 'partition:broker pairs, or *');
const GZIP_LEVEL: ConfigType = {
  name: 'int',
  expected: 'an integer from 1 to 9, or -1',
  parse: (text) => int(1, 9).parse(text) ?? int(-1, -1).parse(text),
};

/** The configs that are validated, stored and described, and have no effect. */
const ACCEPTED_CONFIGS = {
  'compression.gzip.level': {
    type: GZIP_LEVEL,
    default: '-1',
    broker: 'compression.gzip.level',
    help: FIXED_LEVEL,
  },
  'compression.lz4.level': {
    type: int(1, 17),
    default: '9',
    broker: 'compression.lz4.level',
    help: FIXED_LEVEL,
  },
  'compression.zstd.level': {
    type: int(-131_072, 22),
    default: '3',
    broker: 'compression.zstd.level',
    help: FIXED_LEVEL,
  },
  'errors.deadletterqueue.group.enable': {
    type: BOOLEAN,
    default: 'false',
    help: 'A dead-letter topic does not need it.',
  },
  'file.delete.delay.ms': {
    type: long(0),
    default: '60000',
    broker: 'log.segment.delete.delay.ms',
    help: KAFKA_FILES,
  },
  'flush.messages': {
    type: long(1),
    default: NO_LIMIT,
    broker: 'log.flush.interval.messages',
    help: ALWAYS_SYNCED,
  },
  'flush.ms': {
    type: long(0),
    default: NO_LIMIT,
    broker: 'log.flush.interval.ms',
    help: ALWAYS_SYNCED,
  },
  'follower.replication.throttled.replicas': { type: REPLICAS, default: '', help: NO_THROTTLE },
  'index.interval.bytes': {
    type: int(0),
    default: '4096',
    broker: 'log.index.interval.bytes',
    help: KAFKA_FILES,
  },
  'leader.replication.throttled.replicas': { type: REPLICAS, default: '', help: NO_THROTTLE },
  preallocate: { type: BOOLEAN, default: 'false', broker: 'log.preallocate', help: KAFKA_FILES },
  'remote.copy.lag.bytes': {
    type: long(-1),
    default: '-1',
    broker: 'log.remote.copy.lag.bytes',
    help: NO_COPY_LAG,
  },
  'remote.copy.lag.ms': {
    type: long(-1),
    default: '0',
    broker: 'log.remote.copy.lag.ms',
    help: NO_COPY_LAG,
  },
  'segment.index.bytes': {
    type: int(4),
    default: '10485760',
    broker: 'log.index.size.max.bytes',
    help: KAFKA_FILES,
  },
  'segment.jitter.ms': {
    type: long(0),
    default: '0',
    broker: 'log.roll.jitter.ms',
    help: KAFKA_FILES,
  },
  'unclean.leader.election.enable': {
    type: BOOLEAN,
    default: 'false',
    broker: 'unclean.leader.election.enable',
    help: 'Walrus never drops committed records automatically, even if this allows it. A partition without a quorum waits for its replicas or for an administrator.',
  },
} as const satisfies Record<string, TopicConfig>;

/** Kafka's configs that are rejected whatever their value, with the reasons. */
export const REJECTED_CONFIGS: ReadonlyMap<string, string> = new Map([
  ['internal.segment.bytes', "it exists for Kafka's own tests; use segment.bytes"],
]);

export type TopicConfigName = keyof typeof HONOURED_CONFIGS | keyof typeof ACCEPTED_CONFIGS;

export const TOPIC_CONFIGS: Readonly<Record<TopicConfigName, TopicConfig>> = {
  ...HONOURED_CONFIGS,
  ...ACCEPTED_CONFIGS,
};

/** In alphabetical order. */
export const TOPIC_CONFIG_NAMES = Object.keys(TOPIC_CONFIGS).sort() as readonly TopicConfigName[];

/** Whether a topic config has this name. */
export function isConfigName(name: string): name is TopicConfigName {
  return Object.hasOwn(TOPIC_CONFIGS, name);
}
