/** Reads the dead letters of a queue, from the first that is not handled. */
import { redriveGroupOf } from '../../../base/cluster/letterMarks.ts';
import { isWalrusError } from '../../../base/errors.ts';
import { MIB } from '../../../base/units.ts';
import { APIS } from '../../../protocol/client/apis.ts';
import type { LetterMarks } from '../../../protocol/client/queues.ts';
import {
  DEAD_LETTER_PREFIX,
  hasCopy,
  readLetterFailure,
  readLetterPlace,
} from '../../../protocol/deadLetter.ts';
import type { Letter, Scanned } from '../../../protocol/letterRun.ts';
import type { AdminRequests } from '../../admin/adminRequests.ts';
import { type ConsumedRecord, headersOf } from '../../consumer/consumedBatch.ts';
import type { Consumer } from '../../consumer/consumer.ts';
import type { ConsumerOptions } from '../../consumer/consumerOptions.ts';
import type { Producer } from '../../producer/producer.ts';
import { REQUEUE_COUNT } from '../requeue.ts';

/** A round ends here, or at `REQUEUE_COUNT` letters. */
const ROUND_BYTES_MAX = 16 * MIB;

/** The parts of a client that dead letters need. */
export interface LetterClient {
  readonly requests: AdminRequests;
  consumer(options: ConsumerOptions): Promise<Consumer>;
  producer(options: { readonly topic: string }): Promise<Producer>;
}

export interface LetterTopic extends LetterMarks {
  readonly group: string;
  readonly topic: string;
}

export interface ReadLetter extends Letter {
  readonly copy: Pick<ConsumedRecord, 'key' | 'value' | 'headers'> | null;
  readonly deliveryCount: number;
  readonly failedAtMs: number;
  readonly reason: string;
}

interface Round {
  readonly letters: ReadLetter[];
  readonly scanned: readonly Scanned[];
}

export async function findLetterTopic(
  { requests }: LetterClient,
  group: string,
  topic: string,
): Promise<LetterTopic> {
  try {
    const marks = await requests.call(APIS.MarkLetters, { group, topic, partitions: [] });
    return { ...marks, group, topic };
  } catch (error) {
    if (!isWalrusError(error, 'UNSUPPORTED_VERSION')) throw error;
    // The previous release has only the group's offsets, at which the consumer starts anyway.
    return { keepsGaps: false, marks: [], group, topic };
  }
}

/** Reads up to the end that the topic has now. */
export async function* readRounds(
  client: LetterClient,
  { group, topic }: LetterTopic,
): AsyncGenerator<Round> {
  const options = {
    topic,
    group: redriveGroupOf(group),
    until: 'latest',
    autoCommit: false,
  } as const;
  const consumer = await client.consumer(options);
  /** By partition. What precedes the consumer's start is handled, or deleted. */
  const starts = new Map<number, number>();
  const ends = new Map<number, number>();
  const letters: ReadLetter[] = [];
  let sizeBytes = 0;
  const takeRound = (): Round => {
    const scanned = [...ends].map(([partition, to]) => ({
      partition,
      from: starts.get(partition) ?? 0,
      to,
    }));
    for (const [partition, to] of ends) starts.set(partition, to);
    sizeBytes = 0;
    return { letters: letters.splice(0), scanned };
  };
  try {
    for await (const record of consumer) {
      ends.set(record.partition, record.offset + 1);
      const letter = letterOf(record, group);
      if (letter === null) continue;
      sizeBytes += record.value?.length ?? 0;
      if (letters.push(letter) >= REQUEUE_COUNT || sizeBytes >= ROUND_BYTES_MAX) yield takeRound();
    }
    yield takeRound();
  } finally {
    consumer.abort();
  }
}

/** @returns null unless the record is a letter of this group. */
function letterOf(record: ConsumedRecord, group: string): ReadLetter | null {
  const all = headersOf(record);
  const textOf = (name: string): string => all[name]?.toString() ?? '';
  const place = readLetterPlace(textOf, group);
  if (place === null) return null;
  const { key, value, partition: letterPartition, offset: letterOffset } = record;
  const headers = record.headers.filter((header) => !header.key.startsWith(DEAD_LETTER_PREFIX));
  const copy = hasCopy(record) ? { key, value, headers } : null;
  const failure = { ...readLetterFailure(textOf), failedAtMs: Math.max(0, record.timestampMs) };
  return { ...place, ...failure, letterPartition, letterOffset, hasCopy: copy !== null, copy };
}
