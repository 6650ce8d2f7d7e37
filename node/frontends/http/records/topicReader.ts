/**
 * Reads a topic page by page, as a `read_committed` consumer sees it. Each page is a bounded amount
 * of work, so a search is a series of requests that the client can stop at any time.
 */
import { assertDefined } from '../../../../base/assert.ts';
import { WalrusError, isWalrusError } from '../../../../base/errors.ts';
import { inTurns } from '../../../../base/scheduling/sliced.ts';
import { KIB, MIB, offset } from '../../../../base/units.ts';
import type { Offset } from '../../../../base/units.ts';
import type { FetchPartition, FetchResult } from '../../../../protocol/client/fetch.ts';
import type { Page } from '../../../../protocol/http/records.ts';
import { invalid } from '../../../../protocol/http/schema.ts';
import { UnstableScan } from '../../../../protocol/unstableScan.ts';
import type { PartitionOffsets } from '../../../services/partitionOffsets.ts';
import type { Call } from '../call.ts';
import { partitionsOf } from '../names.ts';
import { formatCursor, parseCursor } from './cursor.ts';
import type { Cursor } from './cursor.ts';
import { PageBuilder } from './pageBuilder.ts';
import type { Selection } from './pageBuilder.ts';
import { isOffset, resolve } from './position.ts';

const FETCH_BYTES = MIB;
const PARTITION_BYTES_MIN = 64 * KIB;
/** A page begins no further fetch after this time. */
const PAGE_MS_MAX = 500;
/** A long poll counts as one more waiting request for every so many partitions. */
const PARTITIONS_PER_REQUEST = 100;
/** Of the open transactions in one partition. */
const NAMED_COUNT_MAX = 10;
const FOREIGN_CURSOR =
  'the cursor belongs to another topic or partition, or the topic was deleted and created again';

export interface ReadRequest extends Selection {
  readonly topic: string;
  readonly partition?: number | undefined;
  readonly from?: string | undefined;
  readonly cursor?: string | undefined;
  readonly before?: string | undefined;
}

/** What one fetch has achieved. */
interface Round {
  scanned: number;
  remaining: number;
  failure: WalrusError | null;
}

/** A partition in which an open transaction holds the reader back. */
interface HeldPartition {
  readonly stableOffset: Offset;
  readonly highWatermark: Offset;
}

export class TopicReader {
  readonly #call: Call;
  readonly #request: ReadRequest;
  readonly #cursor: Cursor;
  readonly #offsets: PartitionOffsets[] = [];
  /** Where the read ends; null: at the end of the topic. */
  readonly #end: Cursor | null;
  /** Where it has begun, for the first page, if there are earlier offsets. */
  #previous: string | undefined;
  /** How many offsets were deleted unread since the last page. */
  #skippedCount = 0;
  /** As of the last fetch, by index in the cursor. */
  readonly #held = new Map<number, HeldPartition>();

  private constructor(call: Call, request: ReadRequest, cursor: Cursor) {
    this.#call = call;
    this.#request = request;
    this.#cursor = cursor;
    this.#end = request.before === undefined ? null : parseCursor(request.before);
    const { topicId, partition } = this.#end ?? cursor;
    if (topicId !== cursor.topicId || partition !== cursor.partition) throw invalid(FOREIGN_CURSOR);
  }

  /** Begins at the request's cursor, or else at its position. */
  static async open(call: Call, request: ReadRequest): Promise<TopicReader> {
    const {
      services: { fetch },
      principal,
    } = call;
    const { topic, partition, from = 'earliest', cursor } = request;
    if (cursor !== undefined) return new TopicReader(call, request, parseCursor(cursor));
    const found = await fetch.topic(principal, topic);
    const start: Cursor = { topicId: found.topicId, partition, turn: 0, offsets: [] };
    const reader = new TopicReader(call, request, start);
    const hasEarlier = await call.read(topic, () =>
      Promise.all(
        partitionsOf(found, partition).map(async (each, at) => {
          const lookup = fetch.offsets(principal, { topic, partition: each });
          const first = await resolve(lookup, from, reader.#endAt(at));
          start.offsets[at] = first;
          if (isOffset(from) && first > Number(from)) reader.#skippedCount += first - Number(from);
          return first > (found.partitions[each]?.logStartOffset ?? 0);
        }),
      ),
    );
    if (hasEarlier.includes(true)) reader.#previous = formatCursor(start);
    return reader;
  }

  /** A partition that is newer than `before` has nothing before it. */
  #endAt(at: number): Offset | undefined {
    return this.#end === null ? undefined : offset(this.#end.offsets[at] ?? 0);
  }

  /** Reads the next page. It fails only if the cursor has not moved, so no record is skipped. */
  async next(waitMs: number): Promise<Page> {
    const call = this.#call;
    const { topic } = this.#request;
    const { clock } = call.services.context;
    const untilMs = clock.monotonicMs() + waitMs;
    await this.#followTopic();
    const { offsets, partition } = this.#cursor;
    if (waitMs > 0) call.countAs('waiting', Math.ceil(offsets.length / PARTITIONS_PER_REQUEST));
    let page = await call.read(topic, () => this.#page());
    const maxWaitMs = untilMs - clock.monotonicMs();
    if (page.scanned === 0 && maxWaitMs > 0) {
      const partitions = offsets.map((each, at) => ({
        topic,
        partition: partition ?? at,
        offset: offset(each),
      }));
      await call.services.fetch.wait(
        call.principal,
        { partitions, maxWaitMs },
        call.budget.reservation(),
      );
      page = await call.read(topic, () => this.#page());
    }
    const { records, cursor, scanned, remaining } = page;
    const previous = this.#previous;
    this.#previous = undefined;
    const skipped = this.#skippedCount === 0 ? undefined : this.#skippedCount;
    this.#skippedCount = 0;
    return { records, cursor, previous, scanned, skipped, remaining };
  }

  /** Counts the offsets from the last page to a committed record behind an open transaction. */
  async countHeldBack(): Promise<number> {
    if (this.#held.size === 0) return 0;
    const held = [...this.#held].map(([at, { stableOffset, highWatermark }]) => ({
      at,
      from: stableOffset,
      scan: new UnstableScan(stableOffset, highWatermark),
    }));
    const starts = held.map(({ at, from }) => this.#fetchPartition(at, from));
    await this.#call.read(this.#request.topic, () =>
      this.#withResults(starts, { isCommitted: false }, (results) => {
        for (const [index, { scan }] of held.entries()) scan.add(results[index]);
      }),
    );
    return held.reduce((sum, { at, from, scan }) => {
      const to = offset(Math.min(scan.end, this.#endAt(at) ?? Infinity));
      return sum + this.#offsetsAt(at).count(from, to);
    }, 0);
  }

  /** The partitions in which the last page has met an open transaction. */
  async describeHeld(): Promise<Page['held']> {
    if (this.#held.size === 0) return undefined;
    const { services, principal } = this.#call;
    const all = await services.transactions.list(principal, 'all');
    const open = all.filter(({ state }) => state === 'Ongoing');
    return [...this.#held].map(([at, { stableOffset }]) => {
      const { topic, partition } = this.#fetchPartition(at, stableOffset);
      const own = open.filter(({ partitions }) =>
        partitions.some((each) => each.topic === topic && each.partition === partition),
      );
      const transactionalIds = own.slice(0, NAMED_COUNT_MAX).map((each) => each.transactionalId);
      return { partition, offset: stableOffset, transactionalIds };
    });
  }

  async #page(): Promise<Page> {
    const { clock } = this.#call.services.context;
    const untilMs = clock.monotonicMs() + PAGE_MS_MAX;
    const page = new PageBuilder(this.#request);
    await this.#followTopic();
    for (let scanned = 0; ;) {
      const round = await this.#fetch(page);
      scanned += round.scanned;
      if (round.failure !== null && scanned === 0) throw round.failure;
      const { remaining } = round;
      const mustEnd = clock.monotonicMs() >= untilMs || !this.#call.principal.quota.mayRespond;
      if (page.isFull || remaining === 0 || round.scanned === 0 || mustEnd) {
        return { records: page.records, cursor: formatCursor(this.#cursor), scanned, remaining };
      }
    }
  }

  /** Adds new partitions, and skips records that retention has deleted. */
  async #followTopic(): Promise<void> {
    const { services, principal } = this.#call;
    const { topicId, partition, offsets } = this.#cursor;
    let found = await services.fetch.topic(principal, this.#request.topic);
    if (found.topicId !== topicId || offsets.length > found.partitions.length) {
      await services.node.barrier(); // the cursor may come from a node that knows more
      found = await services.fetch.topic(principal, this.#request.topic);
    }
    const partitions = partitionsOf(found, partition);
    const isOtherPartition = (this.#request.partition ?? partition) !== partition;
    if (found.topicId !== topicId || offsets.length > partitions.length || isOtherPartition) {
      throw invalid(FOREIGN_CURSOR);
    }
    for (const [at, each] of partitions.entries()) {
      const from = offsets[at] ?? 0;
      const start = Math.max(from, found.partitions[each]?.logStartOffset ?? 0);
      this.#skippedCount += Math.max(0, Math.min(start, this.#endAt(at) ?? Infinity) - from);
      offsets[at] = start;
    }
  }

  async #fetch(page: PageBuilder): Promise<Round> {
    const { offsets, turn } = this.#cursor;
    this.#held.clear();
    const order = offsets
      .map((_, at) => (at + turn) % offsets.length)
      .filter((at) => (offsets[at] ?? 0) < (this.#endAt(at) ?? Infinity));
    if (order.length === 0) return { scanned: 0, remaining: 0, failure: null };
    const starts = order.map((at) => this.#fetchPartition(at, offset(offsets[at] ?? 0)));
    return await this.#withResults(starts, { isCommitted: true }, (results) =>
      this.#collect(page, order, results),
    );
  }

  #fetchPartition(at: number, from: Offset): FetchPartition {
    return { topic: this.#request.topic, partition: this.#cursor.partition ?? at, offset: from };
  }

  /** Fetches once. The results are valid only until `use` has ended. */
  async #withResults<Result>(
    starts: readonly FetchPartition[],
    { isCommitted }: { readonly isCommitted: boolean },
    use: (results: readonly FetchResult[]) => Result | Promise<Result>,
  ): Promise<Result> {
    const { services, principal, budget } = this.#call;
    const maxBytes = Math.max(PARTITION_BYTES_MIN, Math.ceil(FETCH_BYTES / starts.length));
    const partitions = starts.map((each) => ({ ...each, maxBytes }));
    const reservation = budget.reservation();
    try {
      const results = await services.fetch.each(
        principal,
        {
          partitions,
          maxWaitMs: 0,
          minBytes: 1,
          maxBytes: FETCH_BYTES,
          isCommitted,
          needsConfirmedEnd: true,
        },
        reservation,
      );
      principal.quota.take(
        'consumeBytesPerSecond',
        results.reduce((sum, each) => sum + sizeOf(each), 0),
      );
      this.#call.checkOpen();
      return await use(results);
    } finally {
      reservation.end();
      reservation.buffers.release();
    }
  }

  #offsetsAt(at: number): PartitionOffsets {
    const { services, principal } = this.#call;
    const name = { topic: this.#request.topic, partition: this.#cursor.partition ?? at };
    return (this.#offsets[at] ??= services.fetch.offsets(principal, name));
  }

  async #collect(
    page: PageBuilder,
    order: readonly number[],
    results: readonly FetchResult[],
  ): Promise<Round> {
    const cursor = this.#cursor;
    const round: Round = { scanned: 0, remaining: 0, failure: null };
    const share = Math.ceil(
      page.capacity / Math.max(1, results.filter((each) => sizeOf(each) > 0).length),
    );
    for (const [index, at] of order.entries()) {
      const result = assertDefined(results[index], 'Each partition has a result');
      if (isWalrusError(result)) {
        round.failure ??= result;
        round.remaining += 1; // its end is unknown, so the reader must not stop here
        continue;
      }
      const from = cursor.offsets[at] ?? 0;
      const to = this.#endAt(at) ?? Infinity;
      const next = await inTurns(
        this.#call.services.context.clock,
        page.add(result, cursor.partition ?? at, { from, to }, share),
      );
      cursor.offsets[at] = next;
      if (next > from) cursor.turn = (at + 1) % cursor.offsets.length;
      const offsets = this.#offsetsAt(at);
      round.scanned += offsets.count(offset(from), offset(next));
      const { highWatermark, stableOffset = highWatermark } = result;
      round.remaining += offsets.count(offset(next), offset(Math.min(to, stableOffset)));
      if (stableOffset < Math.min(to, highWatermark))
        this.#held.set(at, { stableOffset, highWatermark });
    }
    return round;
  }
}

function sizeOf(result: FetchResult): number {
  return result instanceof WalrusError ? 0 : result.batches.length;
}
