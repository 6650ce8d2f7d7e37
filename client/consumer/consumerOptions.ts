/** The options of a consumer, with their defaults and checks. */
import {
  BOOLEAN,
  FUNCTION,
  NON_EMPTY_STRING,
  STRING,
  checkOptions,
  listOf,
  number,
  oneOf,
  required,
  wholeNumber,
} from '../../base/arguments.ts';
import type { Kind, OptionsOf } from '../../base/arguments.ts';
import { WalrusError } from '../../base/errors.ts';
import { MIB } from '../../base/units.ts';
import type { Offset } from '../../base/units.ts';
import { START_AT, startPosition } from './startPosition.ts';
import type { StartAt, StartPosition } from './startPosition.ts';
import { SIGNAL } from '../abort.ts';
import { DESERIALIZER } from '../serializers.ts';
import type { Deserializers } from '../serializers.ts';

/** Records that were deleted before they could be read. */
export interface SkippedRecords {
  readonly topic: string;
  readonly partition: number;
  /** The first missing record. */
  readonly from: Offset;
  /** The record at which the consumer continues. */
  readonly to: Offset;
  readonly count: number;
}

/** How to read. Sizes in bytes, times in ms. */
export interface ReadingOptions {
  /**
   * Where to start without a committed offset, like `auto.offset.reset`. Default: earliest. A time
   * only finds the first offset. Once the group has offsets in a topic, its other partitions are
   * read from their start.
   */
  readonly from?: StartAt;
  /**
   * Called when the next records have been deleted, before the consumer continues at the oldest
   * remaining one. If it throws, or returns a promise that rejects, the loop throws that error, and
   * the position does not change. Default: a warning on stderr.
   */
  readonly onSkipped?: (skipped: SkippedRecords) => unknown;
  /**
   * Throws an error (OFFSET_OUT_OF_RANGE) for deleted records instead. This always happens if
   * `from` is a deleted offset.
   */
  readonly failIfDeleted?: boolean;
  /**
   * No fetch is sent while this much is fetched but not returned yet. Up to two responses of each
   * node may still arrive. Default 16 MiB.
   */
  readonly maxBufferedBytes?: number;
  /** Maximum bytes per fetch. Default 2 MiB. */
  readonly fetchBytes?: number;
  /** How long a node waits for new records before it responds. Default 5 s. */
  readonly maxWaitMs?: number;
  readonly requestTimeoutMs?: number;
  /**
   * `read_committed` (default) skips aborted records, and waits at an open transaction.
   * `read_uncommitted` returns the records of both.
   */
  readonly isolationLevel?: 'read_committed' | 'read_uncommitted';
  /** With false, only `commit` and transactions commit the group's offsets. Default true. */
  readonly autoCommit?: boolean;
  /** The program's zone, like `client.rack`: reads from replicas there. Default: from leaders. */
  readonly zone?: string;
  /** When it aborts, the loop throws its reason after the current record. Then call `close`. */
  readonly signal?: AbortSignal | undefined;
}

/** The options of a consumer. */
export interface ConsumerOptions<Value = Buffer, Key = Buffer>
  extends ReadingOptions, Deserializers<Value, Key> {
  readonly topic: string;
  /** Default: all. */
  readonly partitions?: readonly number[];
  /**
   * Where to stop: never (default), or after every record that was committed at the consumer's
   * creation, which may mean waiting for an open transaction before it. If that end is
   * unavailable, the consumer returns what it can read and then throws.
   */
  readonly until?: 'never' | 'latest';
  /** Resumes from this group's committed offsets. */
  readonly group?: string;
}

export const DEFAULTS = {
  until: 'never',
  failIfDeleted: false,
  maxBufferedBytes: 16 * MIB,
  fetchBytes: 2 * MIB,
  maxWaitMs: 5000,
  requestTimeoutMs: 10_000,
} as const;

/** The options with the defaults. */
export type ConsumerSettings = Omit<ConsumerOptions<unknown, unknown>, 'from'> &
  Required<Pick<ConsumerOptions, keyof typeof DEFAULTS>> & { readonly from: StartPosition };

/** What reading ahead needs to know. */
export type FetchSettings = Pick<
  ConsumerSettings,
  'partitions' | 'isolationLevel' | 'autoCommit' | 'zone' | keyof typeof DEFAULTS
>;

/** Infinity means no limit. */
const BYTES: Kind = {
  wanted: 'a number of bytes above 0',
  accepts: (value) => typeof value === 'number' && value > 0,
};

export const READING_KINDS: OptionsOf<ReadingOptions & Deserializers>['kinds'] = {
  from: START_AT,
  onSkipped: FUNCTION,
  failIfDeleted: BOOLEAN,
  maxBufferedBytes: BYTES,
  fetchBytes: wholeNumber(1, 2 ** 32 - 1),
  maxWaitMs: wholeNumber(0, 2 ** 32 - 1),
  requestTimeoutMs: number(1),
  isolationLevel: oneOf('read_committed', 'read_uncommitted'),
  autoCommit: BOOLEAN,
  zone: STRING,
  signal: SIGNAL,
  keyDeserializer: DESERIALIZER,
  valueDeserializer: DESERIALIZER,
};

const OPTIONS: OptionsOf<ConsumerOptions<unknown, unknown>> = {
  call: 'consumer()',
  main: 'topic',
  kinds: {
    topic: required(NON_EMPTY_STRING),
    partitions: listOf('partitions', wholeNumber(0)),
    until: oneOf('never', 'latest'),
    group: NON_EMPTY_STRING,
    ...READING_KINDS,
  },
};

/** @throws {WalrusError} INVALID_CONFIG */
export function settingsOf(options: ConsumerOptions<unknown, unknown>): ConsumerSettings {
  const { from = 'earliest', ...checked } = checkOptions(OPTIONS, options);
  if (checked.partitions?.length === 0) {
    const advice = 'name a partition, or leave the option out to read all of them';
    const message = `Option "partitions" of consumer() is an empty list: ${advice}`;
    throw new WalrusError('INVALID_CONFIG', message);
  }
  return { ...DEFAULTS, ...checked, from: startPosition('option "from" of consumer()', from) };
}
