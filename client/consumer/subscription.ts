/** The public consumer of a group. Each partition has one reader at a time (assignment.ts). */
import { checkArgument, wholeNumber } from '../../base/arguments.ts';
import type { Kind } from '../../base/arguments.ts';
import { WalrusError } from '../../base/errors.ts';
import type { Offset } from '../../base/units.ts';
import { offset as toOffset } from '../../base/units.ts';
import type { TopicPartition } from '../../protocol/client/fetchPositions.ts';
import { checkGroupName } from '../../protocol/topicName.ts';
import { onAbort } from '../abort.ts';
import type { SenderContext } from '../producer/partitionSender.ts';
import type { Deserializers } from '../serializers.ts';
import { SOURCE, transactionalGroupOf } from '../transaction/input.ts';
import type { TransactionInput } from '../transaction/input.ts';
import { Assignment } from './assignment.ts';
import type { ConsumedBatch, ConsumedRecord } from './consumedBatch.ts';
import type { PartitionSelector } from './pauses.ts';
import { nameOf } from './readPartition.ts';
import type { Cursor } from './cursor.ts';
import type { Reading } from './reading.ts';
import type { RebalanceCallbacks } from './rebalanceListener.ts';
import { type RecordHandler, type RunOptions, runSettingsOf } from './runOptions.ts';
import { seek } from './seek.ts';
import type { SeekTarget } from './seek.ts';
import { settingsOf } from './subscriptionOptions.ts';
import type { MemberOptions, SubscriptionSettings } from './subscriptionOptions.ts';

/** The options of a subscription. */
export interface SubscriptionOptions<Value = Buffer, Key = Buffer>
  extends
    MemberOptions,
    Deserializers<Value, Key>,
    RebalanceCallbacks<Subscription<unknown, unknown>> {}

/** The next record to read of a partition. */
export interface TopicPosition {
  readonly topic: string;
  readonly partition: number;
  readonly offset: Offset;
}

/** An offset to commit. */
export type TopicOffsetCommit = Omit<TopicPosition, 'offset'> & { readonly offset: number };

const PARTITION = wholeNumber(0, 2 ** 32 - 1);
const OFFSET = wholeNumber(0);
const POSITIONS: Kind = {
  wanted: 'a list like [{ topic: "orders", partition: 0, offset: 17 }]',
  accepts: (value) => Array.isArray(value) && value.every(isPosition),
};

function isPosition(value: unknown): boolean {
  const { topic, partition, offset } = (value ?? {}) as Partial<TopicPosition>;
  return typeof topic === 'string' && PARTITION.accepts(partition) && OFFSET.accepts(offset);
}

function positionOf({ read, position }: Cursor): TopicPosition {
  return { ...nameOf(read), offset: position };
}

export class Subscription<Value = Buffer, Key = Buffer> {
  readonly #context: SenderContext;
  readonly #options: SubscriptionSettings;
  readonly #onClose: () => void;
  readonly #assignment: Assignment;
  readonly #reading: Reading;
  readonly #unlisten: () => void;
  #closing: Promise<void> | null = null;
  #isOver = false;

  private constructor(context: SenderContext, options: SubscriptionSettings, onClose: () => void) {
    this.#context = context;
    this.#options = options;
    this.#onClose = onClose;
    this.#assignment = new Assignment(context, options, this);
    this.#reading = this.#assignment.reading;
    this.#unlisten = onAbort(options.signal, (reason) => this.#reading.fail(reason));
  }

  /** Created by `Client.subscribe`. Resolves once the group has assigned the partitions. */
  static async start<Value, Key>(
    context: SenderContext,
    options: SubscriptionOptions<Value, Key>,
    onClose: (closed: Subscription<Value, Key>) => void,
  ): Promise<Subscription<Value, Key>> {
    const settings = settingsOf(options);
    checkGroupName(settings.group);
    const subscription: Subscription<Value, Key> = new Subscription(context, settings, () =>
      onClose(subscription),
    );
    try {
      await subscription.#assignment.begin();
    } catch (error) {
      subscription.abort();
      throw error;
    }
    return subscription;
  }

  /** Why fetches are being retried, such as CORRUPT_SEGMENT; null if none is. */
  get retryCause(): WalrusError | null {
    return this.#reading.ahead.retryCause;
  }

  /** The current assignment, with the next offset to read in each partition. */
  get positions(): TopicPosition[] {
    return this.#reading.cursors.map(positionOf);
  }

  /** The assigned partitions that are paused. */
  get paused(): TopicPartition[] {
    return this.#reading.paused;
  }

  /** Returns no more records of these partitions, by default of any. It outlasts rebalances. */
  pause(partitions?: readonly PartitionSelector[]): void {
    this.#reading.setPaused(this.#selected('pause()', partitions), true);
  }

  /** Continues where `pause` has stopped. */
  resume(partitions?: readonly PartitionSelector[]): void {
    this.#reading.setPaused(this.#selected('resume()', partitions), false);
  }

  /**
   * Moves these partitions, by default all assigned ones. The next commit includes the move.
   * @throws {WalrusError} OFFSET_OUT_OF_RANGE; PARTITION_NOT_FOUND if one is not assigned.
   */
  async seek(to: SeekTarget, partitions?: readonly PartitionSelector[]): Promise<void> {
    const seeker = { reading: this.#reading, pool: this.#context.pool, settings: this.#options };
    await seek(seeker, to, this.#selected('seek()', partitions));
  }

  #selected(call: string, given?: readonly PartitionSelector[]): readonly PartitionSelector[] {
    const { topics } = this.#options;
    if (given === undefined) return topics.map((topic) => ({ topic }));
    // KafkaJS's `partitions` would otherwise select the whole topic.
    const isSelector = (each: Partial<PartitionSelector> | null): boolean =>
      topics.includes(each?.topic ?? '') &&
      PARTITION.accepts(each?.partition ?? 0) &&
      !('partitions' in (each ?? {}));
    checkArgument(`The partitions of ${call}`, given, {
      wanted: `a list like [{ topic: "${topics[0]}", partition: 0 }], of subscribed topics`,
      accepts: (value) => Array.isArray(value) && value.every(isSelector),
    });
    return given;
  }

  /**
   * Calls a handler for each record, until `stop` or `close`. Records with the same key run one
   * at a time and in order. If the handler throws, its record is retried with a backoff, without a
   * limit. Commits cover only the records before the first unfinished one.
   * @throws {WalrusError} As `batches`; MALFORMED if a deserializer throws.
   */
  async run(handler: RecordHandler<Value, Key>, options: RunOptions = {}): Promise<void> {
    await this.#reading.run(runSettingsOf(handler, options));
  }

  /**
   * Returns whole batches, in order within each partition, until `close`. A batch is done once
   * the loop asks for the next one. A loop that ends otherwise puts it back.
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
   * Commits offsets now, by default the positions: inside a loop, they are past its current record.
   * During `run`, it takes no offsets, and commits what has finished.
   * Partitions that are no longer assigned are skipped. It first waits for the records that the
   * client's producers have buffered.
   * @throws {WalrusError} OFFSET_OUT_OF_RANGE for records that were not returned yet; the failure
   *   of a sent record.
   */
  async commit(positions?: readonly TopicOffsetCommit[]): Promise<void> {
    if (positions !== undefined) checkArgument('The argument of commit()', positions, POSITIONS);
    this.#reading.beginCommit(positions !== undefined);
    const cursors = this.#assignment.owned;
    const offsets =
      positions ??
      cursors.map((each) => ({ ...nameOf(each.read), offset: this.#reading.offsetToCommit(each) }));
    for (const { topic, partition, offset } of offsets) {
      const cursor = cursors.find(
        ({ read }) => read.topic === topic && read.partition === partition,
      );
      if (cursor === undefined) continue;
      if (offset > this.#reading.returnedTo(cursor)) {
        const message = `Cannot commit offset ${offset} of ${topic}/${partition}: it was not read yet`;
        throw new WalrusError('OFFSET_OUT_OF_RANGE', message);
      }
      this.#reading.finish(cursor, toOffset(offset));
    }
    await this.#reading.barrier.advanceOrThrow(cursors);
    await this.#assignment.commitOwned(cursors);
  }

  /** For `Client.transaction`. */
  [SOURCE](): TransactionInput {
    transactionalGroupOf(this.#options);
    this.#reading.checkTransactional();
    return { reading: this.#reading, stage: (claim) => this.#assignment.stage(claim) };
  }

  /** Ends `run` after its running records, or the loop at its next request. Then call `close`. */
  stop(): void {
    this.#assignment.stop();
  }

  /** For `Client.close`. */
  static drain(subscription: Subscription<unknown, unknown>): Promise<void> {
    return subscription.#assignment.drain();
  }

  /** Waits for `run`, commits the offsets of processed records, and leaves the group. */
  async close(): Promise<void> {
    // The caller may be a rebalance callback, which the first call waits for.
    if (this.#closing !== null && this.#assignment.isInCallback) return;
    await this[Symbol.asyncDispose]();
  }

  async #leave(): Promise<void> {
    this.stop();
    try {
      if (this.#reading.isRunning) await this.#assignment.drain();
      if (!this.#isOver) await this.#assignment.leave();
    } finally {
      this.abort();
    }
  }

  /** The same as `close`. */
  async [Symbol.asyncDispose](): Promise<void> {
    if (!this.#isOver) await (this.#closing ??= this.#leave());
  }

  /** Stops without committing. The group rebalances after the session timeout. */
  abort(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#unlisten();
    this.#assignment.release();
    this.#onClose();
  }
}
