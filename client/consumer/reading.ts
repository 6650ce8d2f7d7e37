/**
 * Gives the records of partitions to a program, each once and in order, and knows how far it is:
 * what the program has got, and what it has finished.
 *
 * A record or batch is finished when the same loop asks for the next one, or when the program
 * commits it. A loop that ends otherwise puts it back: a generator cannot tell `break` from an
 * exception. Only one loop reads at a time, and a new one ends the one before.
 */
import { assert, assertDefined } from '../../base/assert.ts';
import { WalrusError } from '../../base/errors.ts';
import type { Offset } from '../../base/units.ts';
import type { TopicPartition } from '../../protocol/client/fetchPositions.ts';
import type { AbortOptions } from '../abort.ts';
import type { Deserializers } from '../serializers.ts';
import { CommitBarrier, committableOffset } from './commitBarrier.ts';
import { retryingOutages } from './outages.ts';
import { ConsumedBatch } from './consumedBatch.ts';
import type { ConsumedRecord, FetchedBatch } from './consumedBatch.ts';
import type { FetchSettings, SkippedRecords } from './consumerOptions.ts';
import type { Cursor, NewCursor } from './cursor.ts';
import { FetchAhead } from './fetchAhead.ts';
import type { Fetched } from './fetchAhead.ts';
import type { PartitionSelector } from './pauses.ts';
import { PutBacks } from './putBacks.ts';
import type { SenderContext } from '../producer/partitionSender.ts';
import { StreamGuard } from './streamGuard.ts';
import { traceReceived } from './traceReceived.ts';
import { keyOf, nameOf, readPartition } from './readPartition.ts';
import type { ReadPartition } from './readPartition.ts';

export interface ReadingSettings extends FetchSettings, Deserializers, AbortOptions {
  readonly group?: string;
  readonly autoCommit?: boolean;
  readonly onSkipped?: (skipped: SkippedRecords) => unknown;
  /** Called when a position has moved without a record. */
  readonly onPassed?: (() => void) | undefined;
  /** Called after `rewind`. */
  readonly onRewound?: () => void;
  /** Removed partitions that are still to be committed. */
  readonly leaving?: ReadonlySet<Cursor>;
}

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
    ConsumedRecord<Value, Key> | Promise<ConsumedRecord<Value, Key> | null> | null;
}

export class Reading {
  readonly #context: SenderContext;
  readonly #options: ReadingSettings;
  readonly #deserializers: Deserializers;
  readonly #streamGuard: StreamGuard;
  readonly #partitions: ReadPartition[] = [];
  readonly #cursors = new Map<string, Cursor>();
  readonly ahead: FetchAhead;
  readonly putBacks: PutBacks;
  readonly barrier: CommitBarrier;
  /** Transactions commit the offsets, so only they may cause records to be repeated. */
  #isTransactional = false;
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

  constructor(context: SenderContext, options: ReadingSettings) {
    this.#context = context;
    this.#options = options;
    const { clock } = context.world;
    this.#deserializers = retryingOutages(options, { clock, isStopped: () => this.#isStopped });
    this.#streamGuard = new StreamGuard(context.world, options);
    this.putBacks = new PutBacks(context.world);
    this.barrier = new CommitBarrier(context, options.group);
    this.ahead = new FetchAhead(
      context,
      { ...options, onBufferFull: () => this.#evictPaused() },
      this.#partitions,
    );
  }

  /** In the order in which they were added. */
  get partitions(): readonly ReadPartition[] {
    return this.#partitions;
  }

  get cursors(): readonly Cursor[] {
    return [...this.#cursors.values()];
  }

  get paused(): TopicPartition[] {
    return this.#partitions.filter((each) => this.ahead.pauses.isPaused(each)).map(nameOf);
  }

  cursorOf(name: TopicPartition): Cursor | undefined {
    return this.#cursors.get(keyOf(name));
  }

  setPaused(selectors: readonly PartitionSelector[], isPaused: boolean): void {
    for (const selector of selectors) this.ahead.pauses.set(selector, isPaused);
    if (!isPaused) this.ahead.fetchNow();
  }

  /** Continues at other offsets. */
  move(moves: readonly { cursor: Cursor; start: Offset }[]): void {
    for (const { cursor, start } of moves) {
      // Records that were returned before a forward seek still need a commit.
      if (cursor.settled === cursor.position || start < cursor.settled) cursor.settled = start;
      // After a failed send, a seek says where to continue.
      const isSafe = start < cursor.safe.offset || this.barrier.reported !== null;
      cursor.safe = { offset: isSafe ? start : cursor.safe.offset };
      cursor.done = start;
      this.putBacks.forget(cursor);
      this.#refetch(cursor, start);
    }
    this.ahead.fetchNow();
  }

  #refetch(cursor: Cursor, start: Offset): void {
    const old = cursor.read;
    const nowMs = this.#context.world.clock.monotonicMs();
    const fresh = readPartition({ ...nameOf(old), isNamed: false, start, nowMs });
    cursor.read = { ...fresh, topicId: old.topicId, end: old.end, endFailure: old.endFailure };
    cursor.position = start;
    this.#partitions[this.#partitions.indexOf(old)] = cursor.read;
    this.ahead.discard(old);
  }

  #evictPaused(): void {
    const paused = this.cursors.filter(({ read }) => this.ahead.pauses.blocks(read));
    if (paused.length === this.#cursors.size) return;
    for (const cursor of paused) this.#refetch(cursor, cursor.position);
  }

  /** `ahead.changed` begins to fetch. */
  add({ start, mustCommitStart = false, ...place }: NewCursor): Cursor {
    const nowMs = this.#context.world.clock.monotonicMs();
    const read = readPartition({ ...place, start, nowMs });
    const safe = { offset: start };
    const cursor = { read, position: start, done: start, safe, settled: start, mustCommitStart };
    this.#cursors.set(keyOf(place), cursor);
    this.#partitions.push(read);
    return cursor;
  }

  /** Returns nothing more of a partition. */
  remove({ read }: Cursor): void {
    this.#cursors.delete(keyOf(read));
    this.#partitions.splice(this.#partitions.indexOf(read), 1);
    this.ahead.drop(read);
  }

  /** Returns the records again that no commit covers. */
  rewind(): void {
    this.putBacks.forget();
    for (const cursor of this.cursors.filter(({ position, settled }) => position !== settled)) {
      const { topic, partition, end, topicId } = cursor.read;
      const { settled: start, mustCommitStart } = cursor;
      cursor.position = start; // so that a loop has nothing left to put back
      this.remove(cursor);
      const place = { topic, topicId, partition };
      this.add({ ...place, start, mustCommitStart, isNamed: false }).read.end = end;
    }
    this.#options.onRewound?.();
    this.ahead.changed();
  }

  /** The offset after the last record of a partition that the program has got. */
  returnedTo(cursor: Cursor): Offset {
    const { last } = this.putBacks;
    return last?.cursor === cursor ? last.to : cursor.position;
  }

  /** The program says that it has finished the records before an offset, up to `returnedTo`. */
  finish(cursor: Cursor, offset: Offset): void {
    assert(offset <= this.returnedTo(cursor), 'Only returned records can be finished');
    if (offset >= this.returnedTo(cursor)) this.putBacks.forget(cursor);
    if (offset > cursor.position) cursor.position = offset;
    if (offset > cursor.done) this.putBacks.noteProgress();
    cursor.done = offset;
  }

  /**
   * Prepares for a transaction, which covers all that the program has got. If a loop ends within
   * its callback, and the callback returns, that includes the loop's last record.
   * @returns the function to call once the callback has returned. It throws INVALID_CONFIG if a
   *   loop has ended earlier, since the transaction may or may not have the results of its last
   *   record; CONFLICT if that record's partition is gone.
   */
  beginTransaction(): () => void {
    this.#isTransactional = true;
    const earlier = this.putBacks.last;
    return () => {
      const { last } = this.putBacks;
      if (last === null) return;
      if (last === earlier) {
        const advice = 'run the transaction inside the loop, or the loop inside the transaction';
        const message = `A loop has ended at ${last.place} and put it back: ${advice}`;
        throw new WalrusError('INVALID_CONFIG', message);
      }
      if (!this.#owns(last.cursor))
        throw new WalrusError('CONFLICT', `The group has reassigned the record at ${last.place}`);
      this.finish(last.cursor, last.to);
    };
  }

  #owns(cursor: Cursor): boolean {
    return this.cursorOf(cursor.read) === cursor;
  }

  /** Ends the loop after the current record or batch, or at once if it waits for one. */
  stop(): void {
    this.#isStopped = true;
    this.ahead.stop();
    this.#stopWaiting?.();
  }

  /** Returns nothing more: the loop throws this error. */
  fail(error: Error): void {
    for (const { read } of this.cursors) this.ahead.discard(read);
    this.stop();
    this.ahead.fail(error);
  }

  /** Whether the program is busy with records of a partition. */
  isInHand(cursor: Cursor): boolean {
    return this.#isInLoop && this.#hand?.cursor === cursor;
  }

  /**
   * Waits until the program is not busy with records: it asks for more, or has left its loop.
   * @returns false if the time is over first.
   */
  async untilTurn(withinMs: number): Promise<boolean> {
    if (!this.#isInLoop) return true;
    return await new Promise<boolean>((resolve) => {
      const timer = this.#context.world.clock.setTimer(withinMs, () => resolve(false));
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
  async *batches<Value, Key>(): AsyncGenerator<ConsumedBatch<Value, Key>, void, undefined> {
    const loop = this.#beginLoop();
    try {
      for (;;) {
        const handed = await this.#next<Value, Key>(loop);
        if (handed === null) return;
        const { batch, hand } = handed;
        if (this.#isInterrupted(hand)) continue;
        hand.cursor.position = batch.nextOffset;
        yield batch;
        if (loop !== this.#loop) return;
        this.#streamGuard.checkRequest();
        this.#finishCurrent(hand);
      }
    } finally {
      if (loop === this.#loop) this.#release();
    }
  }

  /** Returns single records. */
  async *records<Value, Key>(): AsyncGenerator<ConsumedRecord<Value, Key>, void, undefined> {
    const loop = this.#beginLoop();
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
        yield record;
        if (loop !== this.#loop) return;
        this.#streamGuard.checkRequest();
        hand.start = (record.offset + 1) as Offset;
        this.#finishCurrent(hand);
      }
    } finally {
      if (loop === this.#loop) this.#release();
    }
  }

  #finishCurrent({ cursor }: Hand): void {
    cursor.done = cursor.position;
    if (!this.#isStopped) this.barrier.dismiss();
  }

  /**
   * Prepares for the program's `commit()`. Inside a loop or with offsets, that dismisses failed
   * sends, which a `finally` after the loop must not.
   */
  beginCommit(hasOffsets: boolean): void {
    if (!hasOffsets) this.putBacks.warnOfCommit();
    if (hasOffsets || this.#isInLoop) this.barrier.dismiss();
  }

  /** Returns the records again that a failed send may stem from. */
  #repeatUnsafe(): void {
    if (this.barrier.reported === null || this.#isTransactional) return;
    for (const cursor of this.#options.leaving ?? []) {
      cursor.position = cursor.done = committableOffset(cursor);
      cursor.safe = { offset: cursor.done };
    }
    this.move(this.cursors.map((cursor) => ({ cursor, start: committableOffset(cursor) })));
    this.barrier.dismiss();
  }

  #openRecords<Value, Key>(handed: Handed<Value, Key> | null): RecordSource<Value, Key> | null {
    if (handed === null) return null;
    const { batch, hand } = handed;
    const records = ConsumedBatch.recordsOrPromises(batch);
    const pull: RecordSource<Value, Key>['pull'] = () => {
      if (this.#isInterrupted(hand)) return null;
      const { value } = records.next();
      if (value instanceof Promise) return this.#await(value, hand);
      // Compaction may have removed the last records.
      if (value === undefined) hand.cursor.done = hand.cursor.position = batch.nextOffset;
      return value ?? null;
    };
    return { hand, pull };
  }

  #beginLoop(): number {
    this.#streamGuard.beginLoop();
    this.#release();
    this.#repeatUnsafe();
    this.#loop += 1;
    this.#stopWaiting?.();
    this.ahead.wake();
    return this.#loop;
  }

  #isInterrupted(hand: Hand): boolean {
    const { read } = hand;
    return this.#isStopped || hand !== this.#hand || read.isOver || this.ahead.pauses.blocks(read);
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
    const { cursor, start, fetched } = assertDefined(this.#hand, 'A busy loop has a batch');
    const to = cursor.position;
    const from = Math.max(start, cursor.done, cursor.settled) as Offset;
    if (from > fetched.firstOffset) this.putBacks.noteProgress();
    if (from < to) {
      cursor.position = from;
      this.putBacks.add(cursor, to);
    }
    this.#isInLoop = false;
    this.endWaits();
  }

  /** Reading continues with the rest of the last batch. */
  #requeueRest(): void {
    if (this.#hand === null) return;
    const { fetched, cursor, read } = this.#hand;
    const { bytes, topic, partition, nextOffset } = fetched;
    if (this.putBacks.last !== null && this.#owns(cursor)) {
      // The program may have changed the bytes that it got.
      this.#refetch(cursor, cursor.position);
      this.ahead.fetchNow();
    } else if (cursor.position < nextOffset && !read.isOver)
      this.ahead.putBack({ bytes, topic, partition, firstOffset: cursor.position, nextOffset });
    this.#hand = null;
    this.putBacks.forget();
  }

  /** @returns null at the end, or once a newer loop has begun. */
  async #next<Value, Key>(loop: number): Promise<Handed<Value, Key> | null> {
    if (loop !== this.#loop) return null;
    this.#release();
    this.#requeueRest();
    while (loop === this.#loop) {
      const next = this.ahead.poll();
      if (next === null) break;
      if (next instanceof Promise) {
        await next;
        continue;
      }
      const cursor = assertDefined(this.cursorOf(next), 'Only own partitions are fetched');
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
      this.#context.world.warn?.(`Skipped ${count} records that were deleted unread (${place})`);
      return;
    }
    try {
      await onSkipped(skipped);
    } catch (error) {
      if (this.ahead.isCurrent(skipped)) this.#refetch(cursor, cursor.position);
      throw error;
    }
  }

  #pass(missing: Exclude<Fetched, FetchedBatch>, cursor: Cursor): void {
    if (!this.ahead.isCurrent(missing)) return; // `onSkipped` may seek
    if (cursor.settled === cursor.position) cursor.settled = missing.to;
    cursor.done = cursor.position = missing.to;
    this.#options.onPassed?.();
  }

  /** Keeps the position before a record that cannot be deserialized, until the program seeks. */
  #returnTo(cursor: Cursor, offset: Offset): void {
    if (cursor.position < offset) return;
    cursor.position = offset;
    cursor.done = Math.min(cursor.done, offset) as Offset;
    if (cursor.read.isOver) return;
    this.#refetch(cursor, offset);
    this.ahead.fetchNow();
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
        this.ahead.stop();
        this.ahead.fail(error);
      },
    });
    if (batch.firstOffset >= batch.nextOffset) {
      cursor.done = cursor.position = batch.nextOffset;
      return null;
    }
    this.#hand = hand;
    this.#isInLoop = true;
    traceReceived(this.#context.world.tracer, fetched, this.#options.group);
    return { batch, hand };
  }
}
