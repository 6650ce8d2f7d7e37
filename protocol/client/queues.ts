/** The requests of queues: share groups whose workers need no membership. Any node serves them. */
import {
  added,
  bool,
  bytes,
  choice,
  list,
  nullable,
  since,
  struct,
  text,
  u16,
  u32,
  u64,
  type ValueOf,
} from '../../base/binary/fields.ts';
import { apiOf, GROUP_NAME, NO_FIELDS, TOPIC_NAME } from './codec.ts';

/** Longer reasons are truncated. */
export const REASON_LENGTH_MAX = 500;

/** A share partition can have this many unsettled records, whatever other queues have. */
export const PENDING_COUNT_MAX = 12_000;

/** The longest time by which a job can be postponed: 24 days. */
export const POSTPONE_MS_MAX = 24 * 24 * 3_600_000;

/** Ends the id of a lock whose one record may have killed a worker, and should run alone. */
export const ALONE_SUFFIX = '_alone';

export const QUEUE_NAME = { group: GROUP_NAME, topic: TOPIC_NAME } as const;

const DELIVERY = struct({
  partition: u32,
  ranges: list(struct({ from: u64, count: u32, deliveryCount: u16 })),
  /** Exactly the records of the ranges, in order. */
  batches: bytes,
});
/** The records that one request has locked in a partition. */
export type ShareDelivery = ValueOf<typeof DELIVERY>;

const RECEIVE_REQUEST = struct({
  ...QUEUE_NAME,
  maxRecords: u32,
  maxWaitMs: u32,
  /** Without it, a queue that has been deleted is GROUP_NOT_FOUND, and does not start over. */
  mayCreate: bool,
  /**
   * How many jobs the worker starts at once. Only those can be last attempts. With it, the worker
   * promises to settle each job separately, and retries do not come in ever smaller responses.
   */
  freeSlots: added(1, u32),
});
export type ReceiveRequest = ValueOf<typeof RECEIVE_REQUEST>;

export const RECEIVE_RESPONSE = struct({
  lockId: text,
  lockDurationMs: u32,
  /** The node that holds the locks, which needs no forwarding; 0 without records. */
  nodeId: u32,
  deliveries: list(DELIVERY),
  /** Whether a last attempt waits for a request with more `freeSlots`. */
  lacksSlots: added(1, bool),
  /** Whether the cluster knows the outcome `postpone`. */
  mayPostpone: added(1, bool),
});
export type ReceiveResponse = ValueOf<typeof RECEIVE_RESPONSE>;

export const receive = apiOf({
  apiKey: 57,
  name: 'Receive',
  versions: { min: 0, max: 1 },
  request: RECEIVE_REQUEST,
  response: RECEIVE_RESPONSE,
});

const ACKNOWLEDGEMENT = struct({
  lockId: text,
  from: u64,
  count: u32,
  /**
   * `return` gives back a record that was not processed: the delivery does not count. `requeue`
   * needs no lock, and has one finished record delivered as new. It is lost while that must wait.
   * `postpone` is a `return` that waits for `delayMs`.
   */
  outcome: choice(
    { accept: 1, release: 2, reject: 3, renew: 4, return: 5, requeue: 6, postpone: 7 },
    'an outcome',
  ),
  /** For operators, and for the dead letter. */
  reason: text,
  delayMs: added(1, u32),
});
export type ShareAck = ValueOf<typeof ACKNOWLEDGEMENT>;

const ACKNOWLEDGE_REQUEST = struct({
  ...QUEUE_NAME,
  partition: u32,
  acks: list(ACKNOWLEDGEMENT),
  /** The sender is not waiting, so the outcomes may share the write of the next lock. */
  mayLinger: added(1, bool),
});
export type AcknowledgeRequest = ValueOf<typeof ACKNOWLEDGE_REQUEST>;

const ACKNOWLEDGE_RESPONSE = struct({
  lockDurationMs: u32,
  /** The positions of the acknowledgements that had no effect, because their lock is gone. */
  lost: list(u32),
});
export type AcknowledgeResponse = ValueOf<typeof ACKNOWLEDGE_RESPONSE>;

export const acknowledge = apiOf({
  apiKey: 58,
  name: 'Acknowledge',
  versions: { min: 0, max: 1 },
  request: ACKNOWLEDGE_REQUEST,
  response: ACKNOWLEDGE_RESPONSE,
});

export const listQueues = apiOf({
  apiKey: 59,
  name: 'ListQueues',
  request: NO_FIELDS,
  response: struct({ groups: list(text) }),
});

const QUEUE_PARTITION = struct({
  topic: text,
  partition: u32,
  /** Everything below is settled. */
  startOffset: u64,
  /** The records that are not settled; null without a leader. The next three are part of it. */
  backlog: nullable(u64),
  locked: u32,
  retrying: u32,
  awaitingDeadLetter: u32,
  oldestAgeMs: nullable(u64),
  /** The records that have failed permanently, since the queue was created or reset. */
  failed: since(1, u64, 0),
  /** Those of them that have no dead letter, and are kept for a redrive. */
  redrivable: since(1, u32, 0),
  /** The part of the backlog that runs or could run now. null if that is unknown. */
  ready: since(2, nullable(u64), null),
  /** The part that waits for its time or for an earlier job of its key. */
  waiting: since(2, u64, 0),
  /** The keys that a failed job holds up. */
  blockedKeys: since(2, u32, 0),
  /** For how long the oldest job that is ready has waited for a worker. */
  overdueMs: since(2, u64, 0),
  /** For how long the oldest attempt has been running. */
  runningMs: since(2, u64, 0),
});
export type QueuePartition = ValueOf<typeof QUEUE_PARTITION>;

/**
 * Sums partitions up. The backlog is unknown if any is: a part of it would mislead an autoscaler.
 */
export function totalBacklogOf(
  partitions: readonly QueuePartition[],
): Omit<QueuePartition, 'topic' | 'partition' | 'startOffset'> {
  const sum = (name: Exclude<keyof QueuePartition, 'topic'>): number =>
    partitions.reduce((total, each) => total + (each[name] ?? 0), 0);
  const ages = partitions.flatMap(({ oldestAgeMs }) => oldestAgeMs ?? []);
  const isKnown = partitions.length > 0 && partitions.every(({ backlog }) => backlog !== null);
  return {
    backlog: isKnown ? sum('backlog') : null,
    locked: sum('locked'),
    retrying: sum('retrying'),
    awaitingDeadLetter: sum('awaitingDeadLetter'),
    failed: sum('failed'),
    redrivable: sum('redrivable'),
    ready: isKnown && partitions.every(({ ready }) => ready !== null) ? sum('ready') : null,
    waiting: sum('waiting'),
    blockedKeys: sum('blockedKeys'),
    overdueMs: partitions.reduce((most, { overdueMs }) => Math.max(most, overdueMs), 0),
    runningMs: partitions.reduce((most, { runningMs }) => Math.max(most, runningMs), 0),
    oldestAgeMs: ages.length === 0 ? null : ages.reduce((a, b) => Math.max(a, b)),
  };
}

const QUEUE_DESCRIPTION = struct({
  configs: list(struct({ name: text, value: text, isDefault: bool })),
  partitions: list(QUEUE_PARTITION),
  /**
   * At most so many dead letters wait for a redrive. It is absent without a dead-letter topic, and
   * if the caller may not describe that, or it does not respond.
   */
  deadLetters: added(3, u64),
});
export type QueueDescription = ValueOf<typeof QUEUE_DESCRIPTION>;

export const describeQueue = {
  ...apiOf({
    apiKey: 60,
    name: 'DescribeQueue',
    versions: { min: 0, max: 3 },
    request: struct({ group: GROUP_NAME }),
    response: QUEUE_DESCRIPTION,
  }),
  downgrades: true,
};

const CONFIG_CHANGE = struct({ name: text, value: nullable(text) });
export type GroupConfigChange = ValueOf<typeof CONFIG_CHANGE>;

const CONFIG_CONFLICT = struct({
  name: text,
  /** What somebody else had set; null for the default. */
  value: nullable(text),
  /** Otherwise the worker's value has replaced it. */
  isKept: bool,
});
/** A config that a worker and an operator have set to different values. */
export type ConfigConflict = ValueOf<typeof CONFIG_CONFLICT>;

export const alterGroupConfigs = apiOf({
  apiKey: 61,
  name: 'AlterGroupConfigs',
  versions: { min: 0, max: 1 },
  request: struct({
    group: GROUP_NAME,
    changes: list(CONFIG_CHANGE),
    /** A worker's value applies only if it differs from the last one that a worker has sent. */
    isOfWorker: added(1, bool),
  }),
  response: struct({ conflicts: added(1, list(CONFIG_CONFLICT)) }),
});

const RESET_REQUEST = struct({
  ...QUEUE_NAME,
  starts: list(struct({ partition: u32, offset: u64 })),
});
export type ResetQueueRequest = ValueOf<typeof RESET_REQUEST>;

export const resetQueue = apiOf({
  apiKey: 62,
  name: 'ResetQueue',
  request: RESET_REQUEST,
  response: NO_FIELDS,
});

export const deleteQueue = apiOf({
  apiKey: 63,
  name: 'DeleteQueue',
  request: struct({ group: GROUP_NAME }),
  response: NO_FIELDS,
});

/** How many failed records one response lists. */
export const FAILED_PAGE_COUNT = 1000;

const FAILED_RECORDS = struct({
  total: u32,
  /** The latest first. Older ones have no reason, and 0 as their delivery count and time. */
  records: list(
    struct({
      topic: text,
      partition: u32,
      offset: u64,
      deliveryCount: u16,
      failedAtMs: u64,
      reason: text,
      /** As in a listed job. */
      key: since(1, nullable(text), null),
    }),
  ),
});
/** A page of the failed records that a queue without a dead-letter topic keeps. */
export type FailedRecords = ValueOf<typeof FAILED_RECORDS>;

export const listFailed = apiOf({
  apiKey: 70,
  name: 'ListFailed',
  versions: { min: 0, max: 1 },
  request: struct({ group: GROUP_NAME, skip: u32, key: added(1, text) }),
  response: FAILED_RECORDS,
});

export const FAILED_ACTION = choice({ redrive: 1, discard: 2 }, 'an action');
export type FailedAction = ValueOf<typeof FAILED_ACTION>;

export const FAILED_RESOLUTION = struct({
  redriven: u32,
  /** Also those that were to be redriven, but that retention has deleted. */
  discarded: u32,
  /** Those that stay, since their partition is at its limit of unfinished records. */
  left: u32,
});
export type FailedResolution = ValueOf<typeof FAILED_RESOLUTION>;

const RESOLVE_REQUEST = struct({
  group: GROUP_NAME,
  action: FAILED_ACTION,
  /** Each of these narrows the choice. */
  key: added(1, text),
  jobs: added(1, list(struct({ topic: TOPIC_NAME, partition: u32, offset: u64 }))),
});
export type ResolveFailedRequest = ValueOf<typeof RESOLVE_REQUEST>;

export const resolveFailed = apiOf({
  apiKey: 71,
  name: 'ResolveFailed',
  versions: { min: 0, max: 1 },
  request: RESOLVE_REQUEST,
  response: FAILED_RESOLUTION,
});

/** How many jobs one response lists. */
export const JOB_PAGE_COUNT = 200;

/** A job is `waiting` for a worker, or for an earlier job of its key. */
export const JOB_STATES = ['running', 'retrying', 'scheduled', 'waiting'] as const;
export type JobState = (typeof JOB_STATES)[number];

const LISTED_JOB = struct({
  topic: text,
  partition: u32,
  offset: u64,
  /** The first 200 bytes as UTF-8. null without a key, or if the record could not be read. */
  key: nullable(text),
  /** The attempts so far, with the running one. */
  deliveryCount: u16,
  /** When the running attempt began, or else when the job is due. 0 if that is unknown. */
  atMs: u64,
  /** `user@host:port` of the running or the last attempt; '' for none. */
  worker: text,
  /** Of the last attempt that has failed; '' for none. */
  error: text,
});
export type ListedJob = ValueOf<typeof LISTED_JOB>;

const LISTED_JOBS = struct({
  total: u64,
  jobs: list(LISTED_JOB),
  /** The search has ended early, so there may be more than `total`. */
  isPartial: added(1, bool),
});
/** The jobs in one state that come first by `atMs`. */
export type ListedJobs = ValueOf<typeof LISTED_JOBS>;

export const listJobs = apiOf({
  apiKey: 105,
  name: 'ListJobs',
  versions: { min: 0, max: 1 },
  request: struct({
    group: GROUP_NAME,
    state: choice({ running: 1, retrying: 2, scheduled: 3, waiting: 4 }, 'the state of a job'),
    key: added(1, text),
  }),
  response: LISTED_JOBS,
});

const FAIL_JOB_REQUEST = struct({ ...QUEUE_NAME, partition: u32, offset: u64, reason: text });
export type FailJobRequest = ValueOf<typeof FAIL_JOB_REQUEST>;

/** The result of failing a job. */
export interface FailedJob {
  /**
   * 0 if it has failed. A running job of an ordered queue fails once its worker has stopped, or
   * else when its lock expires, which is in so many ms.
   */
  readonly withinMs: number;
}

export const failJob = apiOf({
  apiKey: 106,
  name: 'FailJob',
  request: FAIL_JOB_REQUEST,
  response: struct({ withinMs: u32 }),
});

const MARK_REQUEST = struct({
  group: GROUP_NAME,
  /** The dead-letter topic. */
  topic: TOPIC_NAME,
  /** The offsets that are handled now. Without any, nothing changes. */
  partitions: list(struct({ partition: u32, spans: list(struct({ from: u64, to: u64 })) })),
});
export type MarkLettersRequest = ValueOf<typeof MARK_REQUEST>;

const LETTER_MARKS = struct({
  /** Whether the cluster can store marks with a text. That needs feature level 11. */
  keepsGaps: bool,
  marks: list(struct({ partition: u32, offset: u64, text })),
});
/** Which of a queue's dead letters are handled, as base/cluster/letterMarks.ts reads it. */
export type LetterMarks = ValueOf<typeof LETTER_MARKS>;

export const markLetters = apiOf({
  apiKey: 112,
  name: 'MarkLetters',
  request: MARK_REQUEST,
  response: LETTER_MARKS,
});
