/** Reads a queue's dead letters, a page at a time, and skips what is handled. */
import {
  type LetterMark,
  NO_MARK,
  firstUnhandled,
  spansOf,
} from '../../../../base/cluster/letterMarks.ts';
import { WalrusError } from '../../../../base/errors.ts';
import { quoted } from '../../../../base/text/quoting.ts';
import type { LetterMarks } from '../../../../protocol/client/queues.ts';
import { hasCopy, readLetterPlace } from '../../../../protocol/deadLetter.ts';
import type { Data, HttpRecord, Page } from '../../../../protocol/http/records.ts';
import { type Letter, type Scanned, unhandledAmong } from '../../../../protocol/letterRun.ts';
import type { Call } from '../call.ts';
import { formatCursor, parseCursor } from './cursor.ts';
import { type ReadRequest, TopicReader } from './topicReader.ts';

export interface HttpLetter extends Letter {
  readonly record: HttpRecord;
}

export interface LetterTopic extends LetterMarks {
  readonly queue: string;
  readonly topic: string;
  readonly topicId: number;
  readonly logStarts: readonly number[];
}

export interface LetterPage extends Pick<Page, 'cursor' | 'remaining'> {
  readonly letters: readonly HttpLetter[];
  readonly scanned: readonly Scanned[];
}

/** @throws {WalrusError} INVALID_CONFIG if the queue has no dead-letter topic. */
export async function findLetterTopic(call: Call, queue: string): Promise<LetterTopic> {
  const { services, principal } = call;
  await services.node.catchUp();
  const topic =
    services.queueAdmin
      .configs(principal, queue)
      .find(({ name }) => name === 'errors.deadletterqueue.topic.name')?.value ?? '';
  if (topic === '')
    throw new WalrusError('INVALID_CONFIG', `Queue ${quoted(queue)} has no dead-letter topic`);
  const { topicId, partitions } = await services.fetch.topic(principal, topic);
  const marks = await services.deadLetters.mark(principal, { group: queue, topic, partitions: [] });
  const logStarts = partitions.map(({ logStartOffset }) => Number(logStartOffset));
  return { ...marks, queue, topic, topicId, logStarts };
}

export class LetterReader {
  readonly #call: Call;
  readonly #source: LetterTopic;
  readonly #marks: ReadonlyMap<number, LetterMark>;
  /** By partition: where the last page has ended. */
  #ends: readonly number[];

  constructor(call: Call, source: LetterTopic) {
    this.#call = call;
    this.#source = source;
    this.#marks = new Map(source.marks.map((each) => [each.partition, each]));
    this.#ends = source.logStarts.map(() => 0);
  }

  /** With a `search` of its own, a page lacks letters, and must not be marked as scanned. */
  async next(request: Omit<ReadRequest, 'topic'>): Promise<LetterPage> {
    const { queue, topic, topicId, logStarts } = this.#source;
    const offsets = this.#ends.map((end, partition) => {
      const spans = spansOf(this.#marks.get(partition) ?? NO_MARK);
      return firstUnhandled(spans, Math.max(end, logStarts[partition] ?? 0));
    });
    const cursor = formatCursor({ topicId, partition: undefined, turn: 0, offsets });
    // Several queues may share the topic.
    const whole = { topic, cursor, search: queue, in: 'headers', ...request } as const;
    const page = await (await TopicReader.open(this.#call, whole)).next(0);
    const ends = parseCursor(page.cursor).offsets;
    const scanned = ends.map((to, partition) => ({
      partition,
      from: this.#ends[partition] ?? 0,
      to,
    }));
    this.#ends = ends;
    return { ...page, letters: this.#lettersIn(page.records), scanned };
  }

  /** Reads one offset of the topic. It has no letter if that is handled, deleted or another's. */
  async at(partition: number, offset: number): Promise<Pick<LetterPage, 'letters' | 'scanned'>> {
    const request = { topic: this.#source.topic, partition, from: String(offset), limit: 1 };
    const { records } = await (await TopicReader.open(this.#call, request)).next(0);
    const letters = this.#lettersIn(records.filter((each) => each.offset === offset));
    return { letters, scanned: letters.map(() => ({ partition, from: offset, to: offset + 1 })) };
  }

  #lettersIn(records: readonly HttpRecord[]): HttpLetter[] {
    const letters = records.flatMap((record) => {
      const place = readLetterPlace((name) => headerOf(record, name), this.#source.queue);
      const { partition: letterPartition, offset: letterOffset } = record;
      if (place === null) return [];
      return { ...place, letterPartition, letterOffset, hasCopy: hasCopy(record), record };
    });
    return unhandledAmong(letters, this.#marks);
  }
}

export function headerOf({ headers }: HttpRecord, name: string): string {
  return textOf(headers.findLast(({ key }) => key === name)?.value ?? null) ?? '';
}

/** A reason may have a colour code, which makes it binary data to the API. */
export function textOf(data: Data): string | null {
  if (data === null || typeof data === 'string') return data;
  return Buffer.from(data.base64, 'base64').toString();
}
