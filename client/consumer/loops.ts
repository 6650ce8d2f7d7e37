/**
 * The loops that give fetched records to a program, each once and in order.
 *
 * A record or batch is finished when the same loop asks for the next one, or when the program
 * commits it. A loop that ends otherwise puts it back: a generator cannot tell `break` from an
 * exception. Only one loop reads at a time, and a new one ends the one before.
 */
import { assert, assertDefined } from '../../base/assert.ts';
import { WalrusError } from '../../base/errors.ts';
import { withExclusiveNext } from '../../base/scheduling/exclusiveNext.ts';
import type { Offset } from '../../base/units.ts';
import type { TopicPartition } from '../../protocol/client/fetchPositions.ts';
import { validateBatch } from '../../protocol/recordBatch.ts';
import type { Deserializers } from '../serializers.ts';
import type { ClientWorld } from '../world.ts';
import type { CommitBarrier } from './commitBarrier.ts';
import { ConsumedBatch } from './consumedBatch.ts';
import type { ConsumedRecord, FetchedBatch, VisitedRecord } from './consumedBatch.ts';
import type { SkippedRecords } from './consumerOptions.ts';
import type { Cursor } from './cursor.ts';
import type { FetchAhead, Fetched } from './fetchAhead.ts';
import { retryingOutages } from './outages.ts';
import type { PutBacks } from './putBacks.ts';
import { keyOf } from './readPartition.ts';
import type { ReadPartition } from './readPartition.ts';
import type { RetryDelays } from './retryDelays.ts';
import { StreamGuard } from './streamGuard.ts';
import { traceReceived } from './traceReceived.ts';

export interface LoopSettings extends Deserializers {
  readonly group?: string;
  readonly autoCommit?: boolean;
  readonly onSkipped?: (skipped: SkippedRecords) => unknown;
  /** Called when a position has moved without a record. */
  readonly onPassed?: (() => void) | undefined;
}

/** The partitions that loops read. `Reading` describes the members. */
export interface LoopSource {
  readonly ahead: FetchAhead;
  readonly putBacks: PutBacks;
  readonly barrier: CommitBarrier;
  readonly delays: RetryDelays;
  cursorOf(name: TopicPartition): Cursor | undefined;
  owns(cursor: Cursor): boolean;
  refetch(cursor: Cursor, start: Offset): void;
  repeatUnsafe(): void;
}

/** Takes records from a loop, and says itself when they are finished. */
export interface RecordSink {
  /** Shows the bytes of the record that `add` gets next. */
  visit(record: VisitedRecord): void;
  /** Called as the position passes the record, so that nothing can come in between. */
  add(cursor: Cursor, record: ConsumedRecord<unknown, unknown>): void;
  firstUnfinished(cursor: Cursor): Offset | undefined;
}

type Items<Item> = AsyncGenerator<Item, void, undefined>;

/** The last batch that a loop has taken, and what it was read as part of. */
interface Hand {
  readonly fetched: FetchedBatch;
  readonly cursor: Cursor;
  readonly read: ReadPartition;
  /** The first record of the batch that the loop has not finished. */
  start: Offset;
}

interface Handed<Value, Key> {
  readonly batch: ConsumedBatch<Value, Key>;
  readonly hand: Hand;
}

interface RecordSource<Value, Key> {
  readonly hand: Hand;
  /** Returns the next record of the batch; null at its end, or if the rest is not wanted now. */
  readonly pull: () =>
    | ConsumedRecord<Value, Key>
    | Promise<ConsumedRecord<Value, Key> | null>
    | null;
}

export class Loops {
  /** Set during `run()`. Only `feed` reads then. */
  sink: RecordSink | null = null;
  readonly #world: ClientWorld;
  readonly #source: LoopSource;
  readonly #options: LoopSettings;
  readonly #deserializers: Deserializers;
  readonly #streamGuard: StreamGuard;
  /** The number of the loop that may read. */
  #loop = 0;
  #hand: Hand | null = null;
  /** The program is busy with records of `#hand`. */
  #isInLoop = false;
  #isStopped = false;
  /** Set while the loop waits for a deserializer. */
  #stopWaiting: (() => void) | null = null;
  /** Each is called once, when `#isInLoop` ends. */
  readonly #onTurn: (() => void)[] = [];

  constructor(world: ClientWorld, source: LoopSource, options: LoopSettings) {
    this.#world = world;
    this.#source = source;
    this.#options = options;
    const { clock } = world;
    this.#deserializers = retryingOutages(options, { clock, isStopped: () => this.#isStopped });
    this.#streamGuard = new StreamGuard(world, options);
  }

  /** Whether the program is busy with records. */
  get isInLoop(): boolean {
    return this.#isInLoop;
  }

  /** Ends the loop after the current record or batch, or at once if it waits for a deserializer. */
  stop(): void {
    this.#isStopped = true;
    this.#stopWaiting?.();
  }

  /** Whether the program is busy with records of a partition. */
  isBusyWith(cursor: Cursor): boolean {
    return this.#isInLoop && this.#hand?.cursor === cursor;
  }

  /**
   * Waits until the program is not busy with records: it asks for more, or has left its loop.
   * @returns false if the time is over first.
   */
  async untilTurn(withinMs: number): Promise<boolean> {
    if (!this.#isInLoop) return true;
    return await new Promise<boolean>((resolve) => {
      const timer = this.#world.clock.setTimer(withinMs, () => resolve(false));
      this.#onTurn.push(() => {
        timer.cancel();
        resolve(true);
      });
    });
  }

  /** Resolves the pending calls of `untilTurn`. */
  endWaits(): void {
    for (const tell of this.#onTurn.splice(0)) tell();
  }

  /** Returns whole batches. */
  batches<Value, Key>(): Items<ConsumedBatch<Value, Key>> {
    return this.#open((begin) => this.#batches<Value, Key>(begin));
  }

  /** Returns single records. */
  records<Value, Key>(): Items<ConsumedRecord<Value, Key>> {
    return this.#open((begin) => this.#records<Value, Key>(begin));
  }

  /** Passes one record to the sink for each request. */
  feed(): Items<unknown> {
    return this.#records(() => this.#beginLoop());
  }

  /** @param generate - Calls `begin` at its first request, which returns the loop's number. */
  #open<Item>(generate: (begin: () => number) => Items<Item>): Items<Item> {
    let loop: number | null = null;
    const items = generate(() => {
      if (this.sink !== null)
        throw new WalrusError('INVALID_CONFIG', 'Cannot loop over a consumer during its run()');
      this.#streamGuard.beginLoop();
      return (loop = this.#beginLoop());
    });
    return withExclusiveNext(items, () => {
      if (loop !== this.#loop) return;
      this.#endLoop();
      this.#requeueRest();
    });
  }

  async *#batches<Value, Key>(begin: () => number): Items<ConsumedBatch<Value, Key>> {
    const loop = begin();
    try {
      for (;;) {
        const handed = await this.#next<Value, Key>(loop);
        if (handed === null) return;
        const { batch, hand } = handed;
        if (this.#isInterrupted(hand)) continue;
        hand.cursor.position = batch.nextOffset;
        yield batch;
        if (loop !== this.#loop) return;
        this.#finishCurrent(hand, batch.nextOffset);
      }
    } finally {
      if (loop === this.#loop) this.#endLoop();
    }
  }

  async *#records<Value, Key>(begin: () => number): Items<ConsumedRecord<Value, Key>> {
    const loop = begin();
    let source: RecordSource<Value, Key> | null = null;
    try {
      for (;;) {
        source ??= this.#openRecords(await this.#next<Value, Key>(loop));
        if (source === null) return;
        const { hand, pull } = source;
        const next = pull();
        const record = next instanceof Promise ? await next : next;
        if (record === null || this.#isInterrupted(hand)) {
          source = null;
          continue;
        }
        hand.cursor.position = (record.offset + 1) as Offset;
        this.sink?.add(hand.cursor, record);
        yield record;
        if (loop !== this.#loop) return;
        this.#finishCurrent(hand, (record.offset + 1) as Offset);
      }
    } finally {
      if (loop === this.#loop) this.#endLoop();
    }
  }

  /** The loop asks for more, after the records before an offset. */
  #finishCurrent(hand: Hand, end: Offset): void {
    if (this.sink === null) {
      this.#streamGuard.checkRequest();
      hand.cursor.done = hand.cursor.position;
      if (!this.#isStopped) this.#source.barrier.dismiss();
    }
    hand.start = end;
  }

  /** Moves past offsets that have no records. */
  #skipTo(cursor: Cursor, offset: Offset): void {
    cursor.position = offset;
    cursor.done = this.sink?.firstUnfinished(cursor) ?? offset;
  }

  #openRecords<Value, Key>(handed: Handed<Value, Key> | null): RecordSource<Value, Key> | null {
    if (handed === null) return null;
    const { batch, hand } = handed;
    const records = ConsumedBatch.recordsOrPromises(batch, this.sink?.visit.bind(this.sink));
    const pull: RecordSource<Value, Key>['pull'] = () => {
      if (this.#isInterrupted(hand)) return null;
      const { value } = records.next();
      if (value instanceof Promise) return this.#await(value, hand);
      // Compaction may have removed the last records.
      if (value === undefined) this.#skipTo(hand.cursor, batch.nextOffset);
      return value ?? null;
    };
    return { hand, pull };
  }

  #beginLoop(): number {
    this.#endLoop();
    this.#source.repeatUnsafe();
    return this.#loop;
  }

  /** Ends the present loop, also while it waits. */
  #endLoop(): void {
    const { ahead, barrier, delays } = this.#source;
    const cursor = this.#isInLoop ? this.#hand?.cursor : undefined;
    this.#release();
    // After a failed send, `repeatUnsafe` knows where the next loop begins.
    if (cursor !== undefined && barrier.reported === null)
      delays.note(cursor.read, cursor.position);
    this.#loop += 1;
    this.#stopWaiting?.();
    ahead.wake();
  }

  #isInterrupted(hand: Hand): boolean {
    const { read } = hand;
    return (
      this.#isStopped ||
      hand !== this.#hand ||
      read.isOver ||
      this.#source.ahead.pauses.blocks(read)
    );
  }

  /**
   * Waits for an asynchronous deserializer.
   * @returns null if the record is no longer wanted, as after a seek, a pause or a rebalance.
   */
  async #await<Result>(deserializing: Promise<Result>, hand: Hand): Promise<Result | null> {
    const { promise, resolve, reject } = Promise.withResolvers<Result | null>();
    const stopWaiting = (): void => resolve(null);
    this.#stopWaiting = stopWaiting;
    deserializing.then(resolve, reject);
    try {
      return await promise;
    } catch (error) {
      if (this.#isInterrupted(hand)) return null;
      throw error;
    } finally {
      if (this.#stopWaiting === stopWaiting) this.#stopWaiting = null;
    }
  }

  /** The loop no longer holds its batch. What it has got but not finished is put back. */
  #release(): void {
    if (!this.#isInLoop) return;
    const { cursor, start } = assertDefined(this.#hand, 'A busy loop has a batch');
    const to = cursor.position;
    const from = Math.max(start, cursor.done, cursor.settled) as Offset;
    if (from < to) {
      cursor.position = from;
      this.#source.putBacks.add(cursor, to);
    }
    this.#isInLoop = false;
    this.endWaits();
  }

  /** Reading continues with the rest of the last batch. */
  #requeueRest(): void {
    if (this.#hand === null) return;
    const { fetched, cursor, read } = this.#hand;
    const { bytes, topic, partition, nextOffset } = fetched;
    const isRepeated = this.#source.putBacks.last !== null && this.#source.owns(cursor);
    // The program may have changed the bytes that it got.
    if (isRepeated && (read.isOver || validateBatch(bytes, 0, bytes.length) !== null)) {
      this.#source.refetch(cursor, cursor.position);
      this.#source.ahead.fetchNow();
    } else if (cursor.position < nextOffset && !read.isOver)
      this.#source.ahead.putBack({
        bytes,
        topic,
        partition,
        firstOffset: cursor.position,
        nextOffset,
      });
    this.#hand = null;
    this.#source.putBacks.forgetLast();
  }

  /** @returns null at the end, or once a newer loop has begun. */
  async #next<Value, Key>(loop: number): Promise<Handed<Value, Key> | null> {
    if (loop !== this.#loop) return null;
    this.#release();
    this.#requeueRest();
    while (loop === this.#loop) {
      const next = this.#source.ahead.poll();
      if (next === null) break;
      if (next instanceof Promise) {
        await next;
        continue;
      }
      const cursor = assertDefined(this.#source.cursorOf(next), 'Only own partitions are fetched');
      if ('bytes' in next) {
        const handed = this.#handOut<Value, Key>(next, cursor);
        if (handed !== null) return handed;
      } else {
        if ('count' in next) await this.#report(next, cursor);
        this.#pass(next, cursor);
      }
    }
    return null;
  }

  /** Tells the program of deleted records. If its callback fails, the next loop tells it again. */
  async #report(skipped: SkippedRecords, cursor: Cursor): Promise<void> {
    const { onSkipped } = this.#options;
    if (onSkipped === undefined) {
      const { count, from, to } = skipped;
      const place = `${keyOf(skipped)}, offsets ${from} to ${to - 1}`;
      this.#world.warn?.(`Skipped ${count} records that were deleted unread (${place})`);
      return;
    }
    try {
      await onSkipped(skipped);
    } catch (error) {
      if (this.#source.ahead.isCurrent(skipped)) this.#source.refetch(cursor, cursor.position);
      throw error;
    }
  }

  #pass(missing: Exclude<Fetched, FetchedBatch>, cursor: Cursor): void {
    if (!this.#source.ahead.isCurrent(missing)) return; // `onSkipped` may seek
    if (cursor.settled === cursor.position) cursor.settled = missing.to;
    this.#skipTo(cursor, missing.to);
    this.#options.onPassed?.();
  }

  /** Keeps the position before a record that cannot be deserialized, until the program seeks. */
  #returnTo(cursor: Cursor, offset: Offset): void {
    if (cursor.position < offset) return;
    cursor.position = offset;
    cursor.done = Math.min(cursor.done, offset) as Offset;
    if (cursor.read.isOver) return;
    this.#source.refetch(cursor, offset);
    this.#source.ahead.fetchNow();
  }

  /** @returns null if no record of the batch is wanted. */
  #handOut<Value, Key>(fetched: FetchedBatch, cursor: Cursor): Handed<Value, Key> | null {
    assert(cursor.position <= fetched.firstOffset, 'Records are handed out once, in order');
    const hand: Hand = { fetched, cursor, read: cursor.read, start: fetched.firstOffset };
    const batch = new ConsumedBatch<Value, Key>(fetched, {
      deserializers: this.#deserializers,
      onMalformed: (offset) => this.#returnTo(cursor, offset),
      onUnreadable: (error) => {
        // Later ones may have been returned in the meantime.
        cursor.position = Math.min(cursor.position, hand.start) as Offset;
        cursor.done = Math.min(cursor.done, hand.start) as Offset;
        this.#source.ahead.stop();
        this.#source.ahead.fail(error);
      },
    });
    if (batch.firstOffset >= batch.nextOffset) {
      this.#skipTo(cursor, batch.nextOffset);
      return null;
    }
    this.#hand = hand;
    this.#isInLoop = true;
    this.#streamGuard.beginBatch();
    traceReceived(this.#world.tracer, fetched, this.#options.group);
    return { batch, hand };
  }
}
