/** Queues in the HTTP API. */
import { RECORD_FIELDS } from './records.ts';
import {
  about,
  boolean,
  count,
  list,
  nullable,
  object,
  optional,
  string,
  type ValueOf,
} from './schema.ts';

const BACKLOG = {
  backlog: about(
    nullable(count),
    'Unfinished records. null while a partition has no leader, or if the caller may not describe the queue.',
  ),
  ready: about(nullable(count), 'Those that run or could run now. Scale workers by this.'),
  waiting: about(count, 'Those that wait for their time or for an earlier job of their key.'),
  locked: count,
  retrying: count,
  awaitingDeadLetter: count,
  oldestAgeMs: nullable(count),
  overdueMs: about(count, 'How long the oldest due job has waited for a worker.'),
  runningMs: about(count, 'How long the oldest attempt has been running.'),
  blockedKeys: about(count, 'Keys of an ordered queue that a failed job holds up.'),
  failed: about(count, 'Records that have failed permanently, since the queue began or was reset.'),
  redrivable: about(count, 'Those that have no dead letter, and are kept for a redrive.'),
};

const DEAD_LETTER_COUNT = optional(
  count,
  'At most so many dead letters wait for a redrive. Absent if that is unknown.',
);
const KEY = about(
  nullable(string),
  'Its start, as UTF-8. null without one, or if it was not read.',
);

export const JOB_KEY = optional(string, 'Only those with exactly this key.');

export const QUEUE = object({
  name: string,
  deadLetters: DEAD_LETTER_COUNT,
  ...BACKLOG,
  partitions: list(object({ topic: string, partition: count, startOffset: count, ...BACKLOG })),
  configs: list(object({ name: string, value: string, isDefault: boolean })),
});
export type HttpQueue = ValueOf<typeof QUEUE>;

export const QUEUES = object({
  total: count,
  queues: list(
    object({
      name: string,
      topics: list(string),
      mode: optional(string, 'Absent, like `isPaused`, if the caller may not see the configs.'),
      isPaused: optional(boolean),
      deadLetters: DEAD_LETTER_COUNT,
      ...BACKLOG,
    }),
  ),
});
export type HttpQueues = ValueOf<typeof QUEUES>;

export const RECEIVED = object({
  records: list(
    object({
      ...RECORD_FIELDS,
      deliveryCount: count,
      receipt: about(string, 'Acknowledges this delivery, through any node.'),
    }),
  ),
  lockDurationMs: optional(count, 'Absent without records.'),
});
export type HttpReceived = ValueOf<typeof RECEIVED>;

export const ACKNOWLEDGED = object({
  lost: about(list(string), 'The receipts that had no effect, because their lock is gone.'),
});

export const LISTED = list(object({ topic: string, partition: count, count, latestAtMs: count }));

export const FAILED = object({
  total: count,
  listed: about(LISTED, 'Identifies all of these records, for a redrive or discard.'),
  records: list(
    object({
      topic: string,
      partition: count,
      offset: count,
      deliveryCount: count,
      failedAtMs: count,
      reason: string,
      key: KEY,
    }),
  ),
});
export type HttpFailed = ValueOf<typeof FAILED>;

export const RESOLVED = object({
  redriven: count,
  discarded: about(count, 'Includes those that retention has deleted.'),
  left: about(count, 'Those whose partition is at its limit of unfinished records.'),
});
export type HttpResolved = ValueOf<typeof RESOLVED>;

export const DEAD_LETTERS = object({
  topic: about(string, 'The dead-letter topic.'),
  letters: list(
    object({
      topic: about(string, 'Of the failed record, as are the partition and offset.'),
      partition: count,
      offset: count,
      letterPartition: about(count, 'In the dead-letter topic, as is `letterOffset`.'),
      letterOffset: count,
      key: KEY,
      deliveryCount: count,
      failedAtMs: count,
      reason: string,
    }),
  ),
  cursor: optional(string, 'Where these letters end, for a redrive or discard. Absent with `key`.'),
  remaining: about(count, 'How many offsets of the dead-letter topic follow.'),
});
export type HttpDeadLetters = ValueOf<typeof DEAD_LETTERS>;

export const RESOLVED_LETTERS = object({
  redriven: count,
  discarded: optional(count),
  skipped: optional(count, 'Letters with neither a record nor a copy.'),
  gone: optional(
    count,
    'Letters that stay, because only their copy is left. Discard them, or use `walrus queue redrive --if-gone append`.',
  ),
});
export type HttpResolvedLetters = ValueOf<typeof RESOLVED_LETTERS>;

export const FAILED_JOB = object({
  withinMs: about(
    count,
    '0 if the job has failed. A running job of an ordered queue fails once its worker has stopped, within this time.',
  ),
});

export const JOBS = object({
  total: count,
  isPartial: optional(boolean, 'The search has ended early, so there may be more than `total`.'),
  jobs: list(
    object({
      topic: string,
      partition: count,
      offset: count,
      key: KEY,
      deliveryCount: count,
      atMs: about(count, 'When the running attempt began, or else when the job is due.'),
      worker: about(string, '`user@host:port` of the running or the last attempt.'),
      error: about(string, 'Of the last attempt that has failed.'),
    }),
  ),
});
export type HttpFailedJob = ValueOf<typeof FAILED_JOB>;
export type HttpJobs = ValueOf<typeof JOBS>;
