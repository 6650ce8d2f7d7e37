/** How far a consumer has fetched a partition, and what follows from that. */
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import type { Offset } from '../../base/units.ts';
import type { SkippedRecords } from './consumerOptions.ts';
import type { TopicPartition } from '../../protocol/client/fetchPositions.ts';

export interface ReadPartition {
  readonly topic: string;
  readonly partition: number;
  /** Of the topic that the offsets belong to, so that no new one of its name takes its place. */
  topicId?: number | undefined;
  /** The next record to fetch. */
  fetchOffset: Offset;
  /** Whether the program has given this very offset. False once something has been fetched. */
  isNamed: boolean;
  /** Where to stop reading; Infinity for never, and while the end is unknown. */
  end: number;
  /** Why the end cannot be found out, after all nodes were asked. */
  endFailure: WalrusError | null;
  isBusy: boolean;
  /** It is read no more. */
  isOver: boolean;
  /** The last fetch found nothing: as far as the node knows, this is the end. */
  isAtEnd: boolean;
  failures: number;
  /** The error of the last fetch, if it failed. */
  failure: WalrusError | null;
  progressMs: number;
}

/** A partition that has not been read yet. */
export function readPartition({
  start,
  nowMs,
  ...place
}: Pick<ReadPartition, 'topic' | 'topicId' | 'partition' | 'isNamed'> & {
  readonly start: Offset;
  readonly nowMs: number;
}): ReadPartition {
  return {
    ...place,
    fetchOffset: start,
    end: Infinity,
    endFailure: null,
    isBusy: false,
    isOver: false,
    isAtEnd: false,
    failures: 0,
    failure: null,
    progressMs: nowMs,
  };
}

/** If the end is unknown, the consumer gives up after this many failed fetches in a row. */
const STUCK_FAILURES = 5;
/** A consumer that stops at the end gives up if it could not read a partition for this long. */
const STALL_MS = 30_000;

/**
 * Why nothing more can be read of a partition that should be read to its end; null while it may
 * still work.
 */
export function stuckError(
  { topic, partition, ...state }: ReadPartition,
  nowMs: number,
): WalrusError | null {
  const { endFailure, failure, fetchOffset, isAtEnd } = state;
  const isStuck = state.failures >= STUCK_FAILURES || isAtEnd;
  const isStalled = nowMs - state.progressMs >= STALL_MS;
  const cause =
    endFailure !== null && isStuck ? (failure ?? endFailure) : isStalled ? failure : null;
  if (cause === null) return null;
  const read = `Read ${topic}/${partition} up to offset ${fetchOffset}`;
  const rest = isAtEnd
    ? 'it is unknown whether there is more'
    : 'the rest cannot be read at the moment';
  const details = { ...cause.details, partition, offset: fetchOffset };
  return new WalrusError(cause.code, `${read}; ${rest}: ${cause.message}`, { details, cause });
}

/**
 * Notes which topic a node has read.
 * @returns an error if it is another one than before. That is retriable if the node is behind.
 */
export function checkTopicId(read: ReadPartition, topicId: number | undefined): WalrusError | null {
  const { topic } = read;
  read.topicId ??= topicId;
  if (topicId === undefined || topicId === read.topicId) return null;
  if (topicId < (read.topicId ?? 0))
    return new WalrusError('REPLICA_UNKNOWN', `The node does not know the new topic ${topic} yet`);
  const message = `Topic ${topic} was deleted and created again: read it with a new consumer`;
  return new WalrusError('TOPIC_NOT_FOUND', message, { details: { topic } });
}

/** What a node's error says about deleted records; null if it is about something else. */
export function deletedRecords(
  { topic, partition, fetchOffset: from }: ReadPartition,
  error: WalrusError,
): SkippedRecords | null {
  const to = error.details['logStartOffset'];
  const isDeleted = isWalrusError(error, 'OFFSET_OUT_OF_RANGE') && Number(to) > from;
  return isDeleted ? { topic, partition, from, to: to as Offset, count: Number(to) - from } : null;
}

/** Names a partition in maps. */
export function keyOf({ topic, partition }: TopicPartition): string {
  return `${topic}/${partition}`;
}

/** Only the topic and the partition. */
export function nameOf({ topic, partition }: TopicPartition): TopicPartition {
  return { topic, partition };
}
