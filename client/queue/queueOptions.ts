/** The options of a queue's worker, with their checks. */
import {
  FUNCTION,
  NON_EMPTY_STRING,
  OBJECT,
  type OptionsOf,
  checkOptions,
  oneOf,
  required,
  wholeNumber,
} from '../../base/arguments.ts';
import { WalrusError } from '../../base/errors.ts';
import {
  type GroupConfigName,
  QUEUE_MODES,
  type QueueMode,
} from '../../base/configs/groupConfigs.ts';
import { checkGroupName } from '../../protocol/topicName.ts';
import { type AbortOptions, SIGNAL } from '../abort.ts';
import { DESERIALIZER, type Deserializers } from '../serializers.ts';
import type { JobPlace } from './job.ts';
import type { Schedule } from './recurring/schedule.ts';

/** Configs of a queue under their Kafka names. null restores the default. */
export type QueueConfigs = {
  readonly [Name in GroupConfigName]?: string | number | boolean | null;
};

export interface QueueOptions<Value = Buffer, Key = Buffer>
  extends Deserializers<Value, Key>, AbortOptions {
  readonly topic: string;
  /** Workers with the same group share the topic's records. */
  readonly group: string;
  /** How many jobs run at once. Default: 1. */
  readonly concurrency?: number;
  /** Aborts `job.signal` after this time, and fails the attempt. Default: no limit. */
  readonly jobTimeoutMs?: number;
  /**
   * Sets the group's mode. `ordered` runs each key's jobs one at a time and in order. `scheduled`
   * runs each job at its `runAtMs`, unless a later one with its key and a time replaces it.
   */
  readonly mode?: QueueMode;
  /**
   * Jobs that run on a schedule, by name. The handler gets each run with `job.recurrence`. It needs
   * the mode `scheduled`, and the right to write the topic.
   */
  readonly recurring?: Readonly<Record<string, Schedule>>;
  /** Sets the group's dead-letter topic, and creates it if needed. */
  readonly deadLetterTopic?: string;
  /**
   * Sets configs of the group, and so of all its workers. What an operator changes afterwards stays
   * until a worker starts with a new value. That also goes for `mode` and `deadLetterTopic`.
   */
  readonly configs?: QueueConfigs;
  /** Hears of failed jobs, lost locks and failed requests. Default: logs them to stderr. */
  readonly onError?: (error: unknown, job?: JobPlace) => void;
}

const CONCURRENCY_MAX = 10_000;
/** What a timer can wait. */
const TIMEOUT_MS_MAX = 2 ** 31 - 1;
export const CONCURRENCY = wholeNumber(1, CONCURRENCY_MAX);
export const MODE = oneOf(...QUEUE_MODES);

const OPTIONS: OptionsOf<QueueOptions<unknown, unknown>> = {
  call: 'queue()',
  main: 'topic',
  kinds: {
    topic: required(NON_EMPTY_STRING),
    group: required(NON_EMPTY_STRING),
    concurrency: CONCURRENCY,
    jobTimeoutMs: wholeNumber(1, TIMEOUT_MS_MAX),
    mode: MODE,
    recurring: OBJECT,
    deadLetterTopic: NON_EMPTY_STRING,
    configs: OBJECT,
    onError: FUNCTION,
    keyDeserializer: DESERIALIZER,
    valueDeserializer: DESERIALIZER,
    signal: SIGNAL,
  },
};

/** @throws {WalrusError} INVALID_CONFIG */
export function checkQueueOptions(options: QueueOptions): QueueOptions {
  const checked = checkOptions<QueueOptions>(OPTIONS, options);
  checkGroupName(checked.group);
  if (checked.recurring !== undefined && checked.mode !== 'scheduled')
    throw new WalrusError(
      'INVALID_CONFIG',
      'Option "recurring" of queue() needs mode: "scheduled"',
    );
  if (checked.deadLetterTopic !== checked.topic) return checked;
  throw new WalrusError(
    'INVALID_CONFIG',
    `Topic ${checked.topic} cannot take its own dead letters`,
  );
}
