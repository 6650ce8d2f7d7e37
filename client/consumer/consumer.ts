/**
 * Reads the records of a topic in the order of their offsets, each once per run, and keeps the
 * positions of a group.
 */
import { checkArgument, listOf, wholeNumber } from '../../base/arguments.ts';
import type { Kind } from '../../base/arguments.ts';
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import type { Offset } from '../../base/units.ts';
import { offset as toOffset } from '../../base/units.ts';
import { APIS } from '../../protocol/client/apis.ts';
import { checkGroupName } from '../../protocol/topicName.ts';
import { committableOffset } from './commitBarrier.ts';
import type { ConsumedBatch, ConsumedRecord } from './consumedBatch.ts';
import { settingsOf } from './consumerOptions.ts';
import type { ConsumerOptions, ConsumerSettings } from './consumerOptions.ts';
import type { Cursor } from './cursor.ts';
import { CommittedOffsets } from './groupOffsets.ts';
import { GroupStarts } from './groupStarts.ts';
import type { SenderContext } from '../producer/partitionSender.ts';
import { SOURCE, progressOf, transactionalGroupOf } from '../transaction/input.ts';
import type { TransactionInput } from '../transaction/input.ts';
import { endsOf, findCommittedEnd, startOf } from './lookups.ts';
import { Reading } from './reading.ts';
import type { ReadPartition } from './readPartition.ts';
import type { StartPosition } from './startPosition.ts';
import type { PartitionSelector } from './pauses.ts';
import { commitRegularly } from './regularCommits.ts';
import { type RecordHandler, type RunOptions, runSettingsOf } from './runOptions.ts';
import { seek } from './seek.ts';
import type { SeekTarget } from './seek.ts';
import { onAbort } from '../abort.ts';

/** The next record to read of a partition. */
export interface PartitionPosition {
  readonly partition: number;
  readonly offset: Offset;
}

/** An offset to commit. */
export type OffsetCommit = Readonly<Record<keyof PartitionPosition, number>>;

const PARTITION = wholeNumber(0, 2 ** 32 - 1);
const OFFSET = wholeNumber(0);
const POSITIONS: Kind = {
  wanted: 'a list like [{ partition: 0, offset: 17 }]',
  accepts: (value) => Array.isArray(value) && value.every(isPosition),
};

function isPosition(value: unknown): boolean {
  const { partition, offset } = (value ?? {}) as Partial<OffsetCommit>;
  return PARTITION.accepts(partition) && OFFSET.accepts(offset);
}

/**
 * How long a consumer that stops at the end waits to learn where that is before it begins to read.
 */
const END_WAIT_MS = 1000;
const EARLIEST: StartPosition = { type: 'earliest' };

interface Hooks {
  readonly onClose: () => void;
  /** A position has moved without a record. */
  readonly onPassed?: () => void;
}

export class Consumer<Value = Buffer, Key = Buffer> {
  readonly #context: SenderContext;
  readonly #options: ConsumerSettings;
  readonly #reading: Reading;
  /** null without a group. */
  readonly #group: CommittedOffsets | null;
  readonly #starts: GroupStarts | null;
  readonly #onClose: () => void;
  /** Ends the watch for new partitions. */
  #unwatch: () => void = () => undefined;
  #unlisten: () => void = () => undefined;
  #isAdding = false;
  #isClosed = false;
  /** The last commit while it is under way, so that every caller of `close` gets its outcome. */
  #closing: Promise<void> | null = null;

  private constructor(
    context: SenderContext,
    options: ConsumerSettings,
    { onClose, onPassed }: Hooks,
  ) {
    this.#context = context;
    this.#options = options;
    this.#reading = new Reading(context, { ...options, onPassed });
    this.#onClose = onClose;
    const { group, topic, requestTimeoutMs: timeoutMs } = options;
    this.#group =
      group === undefined
        ? null
        : new CommittedOffsets({ pool: context.pool, group, topic, timeoutMs });
    this.#starts =
      group === undefined
        ? null
        : new GroupStarts(context.pool, { ...options, group, isMember: false });
  }

  /** Created by `Client.consumer`, which finds the positions to begin at. */
  static async start<Value = Buffer, Key = Buffer>(
    context: SenderContext,
    options: ConsumerOptions<Value, Key>,
    hooks: Hooks,
  ): Promise<Consumer<Value, Key>> {
    const settings = settingsOf(options);
    if (settings.group !== undefined) checkGroupName(settings.group);
    const consumer = new Consumer<Value, Key>(context, settings, hooks);
    await consumer.#findPositions();
    consumer.#unlisten = onAbort(settings.signal, (reason) => consumer.#reading.fail(reason));
    return consumer;
  }

  /** Why fetches are being retried, such as CORRUPT_SEGMENT; null if none is. */
  get retryCause(): WalrusError | null {
    return this.#reading.ahead.retryCause;
  }

  /** The next record to return, for each partition. */
  get positions(): PartitionPosition[] {
    return this.#reading.cursors.map(({ read: { partition }, position: offset }) => ({
      partition,
      offset,
    }));
  }

  /** The partitions that are paused. */
  get paused(): number[] {
    return this.#reading.paused.map(({ partition }) => partition);
  }

  /** Returns no more records of these partitions, by default of any. */
  pause(partitions?: readonly number[]): void {
    this.#reading.setPaused(this.#selected('pause()', partitions), true);
  }

  /** Continues where `pause` has stopped. */
  resume(partitions?: readonly number[]): void {
    this.#reading.setPaused(this.#selected('resume()', partitions), false);
  }

  /**
   * Moves these partitions, by default all. The next commit includes the move.
   * @throws {WalrusError} OFFSET_OUT_OF_RANGE, PARTITION_NOT_FOUND
   */
  async seek(to: SeekTarget, partitions?: readonly number[]): Promise<void> {
    const seeker = { reading: this.#reading, pool: this.#context.pool, settings: this.#options };
    await seek(seeker, to, this.#selected('seek()', partitions));
  }

  #selected(call: string, partitions?: readonly number[]): PartitionSelector[] {
    const { topic } = this.#options;
    if (partitions === undefined) return [{ topic }];
    checkArgument(`The partitions of ${call}`, partitions, listOf('partitions', PARTITION));
    return partitions.map((partition) => ({ topic, partition }));
  }

  /**
   * Calls a handler for each record, until `until`, `stop` or `close`. Records with the same key
   * run one at a time and in order. If the handler throws, its record is retried with a backoff,
   * without a limit. Commits cover only the records before the first unfinished one.
   * @throws {WalrusError} As `batches`; MALFORMED if a deserializer throws.
   */
  async run(handler: RecordHandler<Value, Key>, options: RunOptions = {}): Promise<void> {
    const running = this.#reading.run(runSettingsOf(handler, options));
    const stopCommits = this.#commitRegularly();
    await running.finally(stopCommits);
  }

  /** @returns the function that stops it. */
  #commitRegularly(): (() => void) | undefined {
    const group = this.#group;
    if (group === null || this.#options.autoCommit === false) return undefined;
    const saved = new Map<number, Offset>();
    return commitRegularly(this.#context.world.clock, this.#reading, async () => {
      const changed = this.#doneOffsets(this.#reading.cursors).filter(
        ({ partition, offset }) => saved.get(partition) !== offset,
      );
      if (changed.length > 0) await this.#store(group, changed);
      for (const { partition, offset } of changed) saved.set(partition, offset);
    });
  }

  /**
   * Returns whole batches, in order within each partition, until `until`, `stop` or `close`. A
   * batch is done once the loop asks for the next one. A loop that ends otherwise puts it back.
   * @throws {WalrusError} OFFSET_OUT_OF_RANGE, TOPIC_NOT_FOUND; CORRUPT_BATCH or
   *   UNSUPPORTED_VERSION at records that cannot be read: the positions stay before them.
   */
  batches(): AsyncGenerator<ConsumedBatch<Value, Key>, void, undefined> {
    return this.#reading.loops.batches();
  }

  /** Returns single records. Slower than `batches`. */
  [Symbol.asyncIterator](): AsyncGenerator<ConsumedRecord<Value, Key>, void, undefined> {
    return this.#reading.loops.records();
  }

  /**
   * Commits offsets, by default the positions: inside a loop, they are past its current record. The
   * group's last commit wins, and offsets may move backward. It first waits for the records that
   * the client's producers have buffered. During `run`, it takes no offsets, and commits what has
   * finished.
   * @param positions - The next record to read of each partition.
   * @throws {WalrusError} INVALID_CONFIG without a group; the failure of a sent record.
   */
  async commit(positions?: readonly OffsetCommit[]): Promise<void> {
    if (this.#group === null) {
      throw new WalrusError('INVALID_CONFIG', 'Cannot commit offsets: the consumer has no group');
    }
    const reading = this.#reading;
    if (positions !== undefined) checkArgument('The argument of commit()', positions, POSITIONS);
    reading.beginCommit(positions !== undefined);
    const offsets =
      positions ??
      reading.cursors.map((each) => ({
        partition: each.read.partition,
        offset: reading.offsetToCommit(each),
      }));
    const commits = offsets.map(({ partition, offset }) => ({
      partition,
      offset: toOffset(offset),
      cursor: reading.cursorOf({ topic: this.#options.topic, partition }),
    }));
    for (const { cursor, offset } of commits) {
      if (cursor !== undefined && offset <= reading.returnedTo(cursor))
        reading.finish(cursor, offset);
    }
    await reading.barrier.advanceOrThrow(reading.cursors);
    await this.#store(this.#group, commits);
  }

  async #commitDone(group: CommittedOffsets): Promise<void> {
    const { barrier, cursors } = this.#reading;
    await barrier.advanceBeforeLeaving(cursors);
    await this.#store(group, this.#doneOffsets(cursors));
  }

  #doneOffsets(cursors: readonly Cursor[]): (PartitionPosition & { readonly cursor: Cursor })[] {
    return cursors.map((cursor) => ({
      partition: cursor.read.partition,
      offset: Math.max(committableOffset(cursor), cursor.settled) as Offset,
      cursor,
    }));
  }

  async #store(
    group: CommittedOffsets,
    commits: readonly (PartitionPosition & { readonly cursor: Cursor | undefined })[],
  ): Promise<void> {
    const stored = commits.map((each) => ({ ...each, safe: each.cursor?.safe }));
    await this.#checkEnds(commits);
    await this.#starts?.commit(this.#reading.partitions);
    await group.commit(
      commits.map(({ partition, offset, cursor }) => ({
        partition,
        offset,
        topicId: cursor?.read.topicId,
      })),
    );
    // A seek may have moved back meanwhile.
    for (const { cursor, offset, safe } of stored)
      if (cursor !== undefined && cursor.safe === safe) cursor.settled = offset;
  }

  /** For `Client.transaction`. */
  [SOURCE](): TransactionInput {
    const group = transactionalGroupOf(this.#options);
    const reading = this.#reading;
    reading.checkTransactional();
    const timeoutMs = this.#options.requestTimeoutMs;
    return {
      reading,
      stage: async (claim) => {
        const progress = progressOf(reading, reading.cursors);
        const request = {
          claim,
          group,
          member: null,
          offsets: progress.map((each) => each.position),
        };
        if (progress.length === 0) return progress;
        await this.#starts?.commit(request.offsets);
        await this.#context.pool.call(APIS.StageOffsets, request, { timeoutMs });
        return progress;
      },
    };
  }

  /**
   * A position beyond the records that were read may also be beyond the end. The group would then
   * be stuck there.
   */
  async #checkEnds(positions: readonly OffsetCommit[]): Promise<void> {
    for (const { partition, offset } of positions) {
      const read = this.#reading.partitions.find((each) => each.partition === partition);
      if (read !== undefined && offset <= read.fetchOffset) continue;
      const { highWatermark: end } = await endsOf(
        this.#context.pool,
        { topic: this.#options.topic, partition },
        this.#options,
      );
      if (offset > end) throw this.#beyondEnd(toOffset(offset), end);
    }
  }

  /** Ends `run` after its running records, or the loop at its next request. Then call `close`. */
  stop(): void {
    this.#reading.stop();
  }

  /** For `Client.close`. Stops `run`, and waits for it. @returns null without one. */
  static drain(consumer: Consumer<unknown, unknown>): Promise<void> | null {
    return consumer.#reading.isRunning ? consumer.#reading.drain() : null;
  }

  /** Waits for `run`, commits the records that are done if there is a group, then closes. */
  async close(): Promise<void> {
    if (this.#reading.isRunning) await this.#reading.drain();
    if (!this.#isClosed && this.#group !== null && this.#options.autoCommit !== false) {
      this.#stop();
      this.#reading.putBacks.warnOfClose(this.#reading.cursors);
      // Until then, the client must wait for this consumer before it closes the connections.
      this.#closing = this.#commitDone(this.#group).finally(() => {
        this.#closing = null;
        this.#onClose();
      });
    } else this.abort();
    await this.#closing;
  }

  /** The same as `close`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** Ends without committing. */
  abort(): void {
    if (this.#isClosed) return;
    this.#stop();
    this.#onClose();
  }

  #stop(): void {
    this.#isClosed = true;
    this.#unwatch();
    this.#unlisten();
    this.#reading.abandon();
  }

  async #findPositions(): Promise<void> {
    const { topic } = this.#options;
    const { partitions: infos } = await this.#context.metadata.refresh(topic);
    const wanted = [
      ...new Set(this.#options.partitions ?? infos.map(({ partition }) => partition)),
    ];
    const missing = wanted.find((partition) => infos[partition] === undefined);
    if (missing !== undefined) {
      const message = `There is no partition ${missing} of ${topic}: it has ${infos.length}`;
      throw new WalrusError('PARTITION_NOT_FOUND', message);
    }
    await this.#findStarts(infos.length);
    await this.#addFirst(wanted);
    if (this.#options.until === 'latest') await this.#findEnds();
    else if (this.#options.partitions === undefined) {
      const { metadata } = this.#context;
      this.#unwatch = metadata.watchPartitions(topic, (count) => void this.#addNew(count));
    }
  }

  /** Without a commit, the next run would evaluate `from` again, and skip what came since. */
  async #findStarts(partitionCount: number): Promise<void> {
    const { topic, from, autoCommit } = this.#options;
    if (from.type === 'offset') return;
    await this.#starts?.find(new Map([[topic, partitionCount]]), from);
    if (autoCommit !== false) await this.#starts?.commit([{ topic }]);
  }

  async #addFirst(partitions: readonly number[]): Promise<void> {
    const { topic } = this.#options;
    const committed = await this.#group?.fetch(partitions, this.#context.world.clock);
    const from = this.#fromBeside(committed?.size ?? 0);
    for (const partition of partitions) {
      const known = committed?.get(partition); // it takes precedence over the option `from`
      const found = known?.offset ?? this.#starts?.of({ topic, partition });
      const start = found ?? (await this.#offsetAt(partition, from));
      const isNamed = known === undefined && from.type === 'offset';
      const place = { topic, topicId: known?.topicId, partition };
      this.#reading.add({ ...place, start, isNamed, mustCommitStart: isNamed });
    }
  }

  /** Where a partition starts that has neither a committed offset nor a start of its group. */
  #fromBeside(committedCount: number): StartPosition {
    const { from, group } = this.#options;
    return group === undefined || (from.type === 'offset' && committedCount === 0)
      ? from
      : EARLIEST;
  }

  /**
   * Reads partitions that the topic has got meanwhile from their beginning, or from where the group
   * is. After a failure the next look at the metadata tries again.
   */
  async #addNew(count: number): Promise<void> {
    const { topic } = this.#options;
    const first = this.#reading.partitions.length;
    if (this.#isAdding || count <= first) return;
    this.#isAdding = true;
    try {
      const added = Array.from({ length: count - first }, (_, i) => first + i);
      const committed = await this.#group?.fetch(added, this.#context.world.clock);
      for (const partition of added) {
        const known = committed?.get(partition);
        const start = known?.offset ?? (await this.#offsetAt(partition, EARLIEST));
        if (this.#isClosed) return;
        this.#reading.add({ topic, topicId: known?.topicId, partition, start, isNamed: false });
      }
    } catch (error) {
      if (!isWalrusError(error)) throw error;
    } finally {
      this.#isAdding = false;
    }
    this.#reading.ahead.changed();
  }

  /**
   * Asks where the partitions end. If the answers take too long, the consumer begins without them.
   */
  async #findEnds(): Promise<void> {
    const { clock } = this.#context.world;
    const asking = Promise.all(this.#reading.partitions.map((each) => this.#findEnd(each)));
    await new Promise<void>((resolve, reject) => {
      const timer = clock.setTimer(END_WAIT_MS, resolve);
      asking.then(() => resolve(), reject).finally(() => timer.cancel());
    });
  }

  async #findEnd(partition: ReadPartition): Promise<void> {
    const { fetchOffset: start, isNamed } = partition;
    // A seek may replace it meanwhile.
    const current = (): ReadPartition => this.#reading.cursorOf(partition)?.read ?? partition;
    try {
      const { end, highWatermark: last } = await findCommittedEnd(
        this.#context.pool,
        partition,
        this.#options,
      );
      if (start > last)
        throw isNamed ? this.#beyondEnd(start, last) : this.#beyondEndError(partition, last);
      current().end = end;
      this.#reading.ahead.changed();
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      if (!error.retriable) {
        this.#reading.ahead.fail(error); // also when the ends are no longer waited for
        throw error;
      }
      current().endFailure = error;
      this.#reading.ahead.changed();
    }
  }

  /** For a group whose position is beyond the end: it would wait for records that do not exist. */
  #beyondEndError({ partition, fetchOffset }: ReadPartition, end: Offset): WalrusError {
    const { topic, group = '' } = this.#options;
    const message =
      `The committed offset of group ${group} in ${topic}/${partition} is ${fetchOffset}, beyond the end ${end}: ` +
      'reset it with `walrus group reset-offsets`';
    return new WalrusError('OFFSET_OUT_OF_RANGE', message, { details: { topic, partition, end } });
  }

  #beyondEnd(start: Offset, end: Offset): WalrusError {
    const { topic } = this.#options;
    const message = `Cannot go to offset ${start} of ${topic}: its end is ${end}`;
    return new WalrusError('OFFSET_OUT_OF_RANGE', message, { details: { topic, end } });
  }

  async #offsetAt(partition: number, at: StartPosition): Promise<Offset> {
    if (at.type === 'offset') return toOffset(at.offset);
    const { topic } = this.#options;
    return await startOf(this.#context.pool, { topic, partition, at }, this.#options);
  }
}
