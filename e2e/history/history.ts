/** What was sent to one topic, and what was read from it. Plain data, which check.ts judges. */
import { createHash } from 'node:crypto';

/** docs/internals/testing.md describes each. */
export type Anomaly =
  | 'lost'
  | 'duplicate'
  | 'reordered'
  | 'moved'
  | 'gap'
  | 'skipped'
  | 'corrupt'
  | 'aborted'
  | 'diverged'
  | 'redelivered'
  | 'rewound';

/** What a writer was told about a record. A number is the offset of its acknowledgement. */
export type Outcome = number | 'acknowledged' | 'unknown' | 'aborted';

export interface Writer {
  readonly id: number;
  /** By sequence number. */
  readonly outcomes: readonly Outcome[];
  /** Its unacknowledged records are in order too, and only the last ones may be missing. */
  readonly isIdempotent?: boolean;
}

/** Identifies a record. Its payload follows from this and its size. */
export interface RecordId {
  readonly writer: number;
  readonly sequence: number;
}

/** For a payload that no writer has sent. */
export const UNKNOWN_RECORD: RecordId = { writer: -1, sequence: -1 };

export interface ReadRecord extends RecordId {
  readonly type: 'record';
  /** Default: 0. */
  readonly partition?: number;
  /** Without it, a redelivery counts as a duplicate. */
  readonly offset?: number | undefined;
  /** The member of a group that received it. */
  readonly member?: number;
  readonly sizeBytes?: number;
  /** The payload of an unknown record, if it is text. */
  readonly text?: string;
}

export type ReadEvent =
  | ReadRecord
  /** These offsets of partition 0 were reported as deleted. `to` is exclusive. */
  | { readonly type: 'deleted'; readonly from: number; readonly to: number }
  /** The group had committed this offset before it received any later event. */
  | { readonly type: 'committed'; readonly partition: number; readonly offset: number }
  /** The responses to this many GETs were lost. */
  | { readonly type: 'unanswered'; readonly count: number }
  /** Replaces the reader's allowed anomalies from here on. */
  | { readonly type: 'allow'; readonly allowed: readonly Anomaly[] };

/** A consumer or a group that has read to the end. */
export interface Reader {
  readonly name: string;
  /** In the order of arrival. */
  readonly events: readonly ReadEvent[];
  /** What its guarantees do not rule out. These are counted, but are no failure. */
  readonly allowed?: readonly Anomaly[];
  /** It used the shared cursor of GET, so a lost response may have taken a record. */
  readonly isCursor?: boolean;
  /** A hash of the raw batches. Readers that have one must agree. */
  readonly batchesHash?: string;
}

/** A consumer's records as a hash, which must be that of the log's first `count` records. */
export interface Prefix {
  readonly name: string;
  readonly count: number;
  readonly hash: string;
}

export interface History {
  readonly topic: string;
  readonly writers: readonly Writer[];
  /** Cursors and prefixes are compared with the first, which must then be the final log. */
  readonly readers: readonly Reader[];
  readonly prefixes?: readonly Prefix[];
  /** Record N must be at offset N. */
  readonly isOffsetSequence?: boolean;
}

export function isAcknowledged(outcome: Outcome | undefined): boolean {
  return typeof outcome === 'number' || outcome === 'acknowledged';
}

export function listRecords(events: readonly ReadEvent[]): ReadRecord[] {
  return events.filter((event) => event.type === 'record');
}

export function hashPrefix(name: string, events: readonly ReadEvent[]): Prefix {
  const records = listRecords(events);
  const hash = createHash('sha256');
  for (const { offset, writer, sequence, sizeBytes } of records)
    hash.update(JSON.stringify([offset, writer, sequence, sizeBytes]));
  return { name, count: records.length, hash: hash.digest('hex') };
}
