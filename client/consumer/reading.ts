/**
 * Knows how far a program is in each of its partitions: what it has got, and what it has finished.
 * Its loops (loops.ts) advance that, and seeks, commits and transactions change it.
 */
import { assert } from '../../base/assert.ts';
import { WalrusError } from '../../base/errors.ts';
import { within } from '../../base/scheduling/within.ts';
import type { Offset } from '../../base/units.ts';
import type { TopicPartition } from '../../protocol/client/fetchPositions.ts';
import type { AbortOptions } from '../abort.ts';
import type { SenderContext } from '../producer/partitionSender.ts';
import { CommitBarrier, committableOffset } from './commitBarrier.ts';
import type { FetchSettings } from './consumerOptions.ts';
import type { Cursor, NewCursor } from './cursor.ts';
import { FetchAhead } from './fetchAhead.ts';
import { type LoopSettings, Loops } from './loops.ts';
import type { PartitionSelector } from './pauses.ts';
import { PutBacks } from './putBacks.ts';
import { keyOf, nameOf, readPartition } from './readPartition.ts';
import type { ReadPartition } from './readPartition.ts';
import { RetryDelays } from './retryDelays.ts';
import { Run } from './run.ts';
import type { RunSettings } from './runOptions.ts';

/**
 * How long a rebalance or a closing reader waits for the program to finish its records. After that,
 * the next owner gets these, too.
 */
const HAND_OVER_MS_MAX = 30_000;
const UNFINISHED = 'that could commit records which are still running';

export interface ReadingSettings extends FetchSettings, LoopSettings, AbortOptions {
  readonly autoCommit?: boolean;
  /** Called after `rewind`. */
  readonly onRewound?: () => void;
  /** Removed partitions that are still to be committed. */
  readonly leaving?: ReadonlySet<Cursor>;
}

export class Reading {
  readonly #context: SenderContext;
  readonly #options: ReadingSettings;
  readonly #partitions: ReadPartition[] = [];
  readonly #cursors = new Map<string, Cursor>();
  readonly ahead: FetchAhead;
  readonly putBacks: PutBacks;
  readonly barrier: CommitBarrier;
  readonly delays: RetryDelays;
  readonly loops: Loops;
  /** Transactions commit the offsets, so only they may cause records to be repeated. */
  #isTransactional = false;
  #run: Run | null = null;
  /** Resolves when the last `run` has ended. */
  #runEnded: Promise<unknown> = Promise.resolve();

  constructor(context: SenderContext, options: ReadingSettings) {
    this.#context = context;
    this.#options = options;
    this.putBacks = new PutBacks(context.world);
    this.barrier = new CommitBarrier(context, options.group);
    this.ahead = new FetchAhead(
      context,
      { ...options, onBufferFull: () => this.#evictPaused() },
      this.#partitions,
    );
    this.delays = new RetryDelays(context.world, this.ahead);
    this.loops = new Loops(context.world, this, options);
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
    if (isPaused) return;
    this.#run?.resume();
    this.ahead.fetchNow();
  }

  /** Continues at other offsets. */
  move(moves: readonly { cursor: Cursor; start: Offset }[]): void {
    for (const { cursor, start } of moves) {
      this.#run?.cancel(cursor);
      // Records that were returned before a forward seek still need a commit.
      if (cursor.settled === cursor.position || start < cursor.settled) cursor.settled = start;
      // After a failed send, a seek says where to continue.
      const isSafe = start < cursor.safe.offset || this.barrier.reported !== null;
      cursor.safe = { offset: isSafe ? start : cursor.safe.offset };
      cursor.done = start;
      this.putBacks.forget(cursor);
      this.refetch(cursor, start);
    }
    this.ahead.fetchNow();
  }

  /** Drops what was fetched of a partition, and continues at an offset. */
  refetch(cursor: Cursor, start: Offset): void {
    const old = cursor.read;
    const nowMs = this.#context.world.clock.monotonicMs();
    const fresh = readPartition({ ...nameOf(old), isNamed: false, start, nowMs });
    cursor.read = { ...fresh, topicId: old.topicId, end: old.end, endFailure: old.endFailure };
    cursor.position = start;
    this.#partitions[this.#partitions.indexOf(old)] = cursor.read;
    this.ahead.discard(old);
  }

  #evictPaused(): void {
    const paused = this.cursors.filter(({ read }) => this.ahead.pauses.blocksFetch(read));
    if (paused.length === this.#cursors.size) return;
    for (const cursor of paused) this.refetch(cursor, cursor.position);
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
  remove(cursor: Cursor): void {
    this.#run?.cancel(cursor);
    this.#forget(cursor);
  }

  /** The same, but what the program has got may still finish (`untilFinished`). */
  revoke(cursor: Cursor): void {
    this.#forget(cursor);
    this.#run?.wrapUp(cursor);
  }

  #forget({ read }: Cursor): void {
    this.#cursors.delete(keyOf(read));
    this.#partitions.splice(this.#partitions.indexOf(read), 1);
    this.ahead.drop(read);
  }

  /** Returns the records again that no commit covers. */
  rewind(): void {
    this.putBacks.forgetLast();
    for (const cursor of this.cursors.filter(({ position, settled }) => position !== settled)) {
      const { topic, partition, end, topicId } = cursor.read;
      const { settled: start, mustCommitStart } = cursor;
      cursor.position = start; // so that a loop has nothing left to put back
      this.remove(cursor);
      const place = { topic, topicId, partition };
      this.add({ ...place, start, mustCommitStart, isNamed: false }).read.end = end;
      this.delays.note(place, start);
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
    if (offset >= this.returnedTo(cursor)) this.putBacks.forgetLast(cursor);
    else if (offset > cursor.done) this.putBacks.noteSplit(cursor, offset);
    if (offset > cursor.position) {
      cursor.position = offset;
      this.delays.forget(cursor.read);
    }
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
      if (!this.owns(last.cursor))
        throw new WalrusError('CONFLICT', `The group has reassigned the record at ${last.place}`);
      this.finish(last.cursor, last.to);
    };
  }

  owns(cursor: Cursor): boolean {
    return this.cursorOf(cursor.read) === cursor;
  }

  /** Ends the loop after the current record or batch, or at once if it waits for one. */
  stop(): void {
    this.ahead.stop();
    this.loops.stop();
    this.delays.stop();
    this.#run?.stop();
  }

  /** Returns nothing more: the loop throws this error. */
  fail(error: Error): void {
    for (const { read } of this.cursors) this.ahead.discard(read);
    this.stop();
    this.ahead.fail(error);
  }

  get isRunning(): boolean {
    return this.#run !== null;
  }

  /** @throws {WalrusError} INVALID_CONFIG during `run`, which decides itself what is finished. */
  checkTransactional(): void {
    this.#checkNotRunning('pass a consumer to a transaction', UNFINISHED);
  }

  #checkNotRunning(action: string, reason: string): void {
    if (this.#run === null) return;
    throw new WalrusError('INVALID_CONFIG', `Cannot ${action} during run(): ${reason}`);
  }

  /** Calls a handler for each record. It takes over from a loop, as a new loop does. */
  async run(settings: RunSettings): Promise<void> {
    this.#checkNotRunning('call run() again', 'a consumer has one handler at a time');
    const { maxBufferedBytes } = this.#options;
    const run = new Run(this.#context.world, this, { ...settings, maxBufferedBytes });
    this.loops.sink = this.#run = run;
    const running = run.execute().finally(() => (this.loops.sink = this.#run = null));
    this.#runEnded = Promise.allSettled([running]);
    await running;
  }

  /** Whether the program is busy with records of a partition. */
  isBusyWith(cursor: Cursor): boolean {
    return (this.#run ?? this.loops).isBusyWith(cursor);
  }

  /** Waits a limited time for the program to finish its records of revoked partitions. */
  async untilFinished(cursors: readonly Cursor[]): Promise<void> {
    if (this.#run !== null) await this.#run.untilWrappedUp(cursors, HAND_OVER_MS_MAX);
    else await this.loops.untilTurn(HAND_OVER_MS_MAX);
  }

  /** Stops, and waits for a limited time until the program has finished what it has got. */
  async drain(): Promise<void> {
    this.stop();
    const { clock, warn } = this.#context.world;
    const what = this.#run === null ? 'loop' : 'handler';
    const isInTime = await (this.#run === null
      ? this.loops.untilTurn(HAND_OVER_MS_MAX)
      : within(clock, HAND_OVER_MS_MAX, this.#runEnded));
    if (isInTime) return;
    warn?.(
      `A consumer's ${what} is still busy after ${HAND_OVER_MS_MAX} ms, so its record is not ` +
        `committed. Inside the ${what}, call stop() instead of awaiting close()`,
    );
    this.#run?.abandon();
    await this.#runEnded;
  }

  /** Stops, and ends `run` and all waits for the program. */
  abandon(): void {
    this.#run?.abandon();
    this.stop();
    this.loops.endWaits();
  }

  /** The offset that `commit()` stores by default. It covers a loop's current record. */
  offsetToCommit(cursor: Cursor): Offset {
    return this.#run?.firstUnfinished(cursor) ?? cursor.position;
  }

  /**
   * Prepares for the program's `commit()`. Inside a loop or with offsets, that dismisses failed
   * sends, which a `finally` after the loop must not.
   */
  beginCommit(hasOffsets: boolean): void {
    if (hasOffsets) this.#checkNotRunning('pass offsets to commit()', UNFINISHED);
    else this.putBacks.warnOfCommit();
    if (hasOffsets || (this.loops.isInLoop && this.#run === null)) this.barrier.dismiss();
  }

  /** Returns the records again that a failed send may stem from. */
  repeatUnsafe(): void {
    if (this.barrier.reported === null || this.#isTransactional) return;
    for (const cursor of this.#options.leaving ?? []) {
      this.#run?.cancel(cursor);
      cursor.position = cursor.done = committableOffset(cursor);
      cursor.safe = { offset: cursor.done };
    }
    const moves = this.cursors.map((cursor) => ({ cursor, start: committableOffset(cursor) }));
    this.move(moves);
    for (const { cursor, start } of moves) this.delays.note(cursor.read, start);
    this.barrier.dismiss();
  }
}
