/** Collects a producer's records into batches: picks the partition, and decides when to send. */
import type { Timer } from '../../base/system/clock.ts';
import { assert, assertDefined } from '../../base/assert.ts';
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import { lastingFailure } from '../../base/scheduling/lastingFailure.ts';
import type { Offset } from '../../base/units.ts';
import { KIB } from '../../base/units.ts';
import type { ProducedBatch } from '../../protocol/client/produce.ts';
import { largestBatchBytes, largestRecordBytes } from '../../protocol/client/sizeLimits.ts';
import { BATCH_HEADER_BYTES } from '../../protocol/recordBatch.ts';
import { RecordBatchBuilder } from '../../protocol/recordBatchBuilder.ts';
import { SpareBuffers } from '../../protocol/spareBuffers.ts';
import type { WholeRecord } from '../../protocol/outgoingRecord.ts';
import { withoutInvalid } from '../../protocol/invalidRecords.ts';
import { compressorOf } from './compressor.ts';
import type { Deliveries } from './deliveries.ts';
import { partitionOf } from '../../protocol/partitioner.ts';
import { BATCH_BYTES_MIN, checkPartition, settingsOf } from './producerOptions.ts';
import type { ProducerOptions, ProducerSettings } from './producerOptions.ts';
import { PartitionSender } from './partitionSender.ts';
import type { OutgoingBatch, SenderContext, Waiter } from './partitionSender.ts';
import { recordTooLarge } from './values.ts';
import type { TraceSpans } from '../tracing.ts';

/** How many buffers of stored batches are kept, unless `maxBufferedBytes` is less. */
const SPARES_MAX = 64;

/** Where a record is stored. */
export interface StoredRecord {
  readonly partition: number;
  readonly offset: Offset;
}

/** The batch of a partition that is being filled, and the sender for the partition. */
interface Lane {
  readonly partition: number;
  readonly builder: RecordBatchBuilder;
  readonly sender: PartitionSender;
  waiters: Waiter[];
  timer: Timer | null;
  /** For the batch that is being filled. */
  deadlineMs: number;
  /** Its linger time ends with the present turn of the event loop. */
  isDue: boolean;
  /** Its linger time is over, and it waits for room. */
  isHeld: boolean;
  /** Its records have no key. Kept only for a compacted topic. */
  isKeyless: boolean;
}

/** A producer's options, and what the client knows about its topic. */
export interface AccumulatorOptions extends ProducerOptions<unknown, unknown> {
  readonly partitionCount: number;
  readonly topicFrameBytes?: number;
  readonly needsKeys?: boolean;
}

export class RecordAccumulator {
  readonly #context: SenderContext;
  readonly #options: ProducerSettings;
  /** By partition. With a fixed partition, there is only its lane. */
  readonly #lanes: Lane[] = [];
  readonly #spares: SpareBuffers;
  readonly #topicBatchBytes: number;
  readonly #needsKeys: boolean;
  readonly #compress: ReturnType<typeof compressorOf>;
  readonly #unwatch: () => void;
  /** The lane for records without a key, until its batch is sent or waits for room. */
  #sticky: number;
  readonly #fixed: number | null;
  #bufferedBytes = 0;
  readonly #deliveries: Deliveries;

  constructor(context: SenderContext, options: AccumulatorOptions, deliveries: Deliveries) {
    this.#context = context;
    const { partition, partitionCount } = options;
    this.#options = settingsOf(options);
    const { maxBufferedBytes, batchBytes, compression } = this.#options;
    this.#compress = compressorOf(context.world, compression);
    this.#spares = new SpareBuffers(Math.min(SPARES_MAX, Math.ceil(maxBufferedBytes / batchBytes)));
    this.#deliveries = deliveries;
    this.#topicBatchBytes = largestBatchBytes(options.topicFrameBytes ?? 0);
    this.#needsKeys = options.needsKeys === true;
    this.#fixed = partition ?? null;
    this.#addLanes(partitionCount);
    const { topic } = options;
    this.#unwatch = context.metadata.watchPartitions(topic, (count) => this.#addLanes(count));
    this.#sticky = partition === undefined ? context.world.random.uint32() % partitionCount : 0;
  }

  /** Records that are not stored yet, in bytes. */
  get bufferedBytes(): number {
    return this.#bufferedBytes;
  }

  /** The largest value that the nodes accept in a record without key and headers, in bytes. */
  get maxValueBytes(): number {
    return largestRecordBytes(this.#maxBatchBytes);
  }

  /** The most informative failure among the partitions that are retrying. */
  get retryCause(): WalrusError | null {
    const causes = this.#lanes.flatMap(({ sender }) => sender.retryCause ?? []);
    return causes.reduce<WalrusError | null>(lastingFailure, null);
  }

  get isFull(): boolean {
    return this.#bufferedBytes >= this.#options.maxBufferedBytes;
  }

  add(record: WholeRecord, partition: number | null): void {
    this.#append(this.#laneOf(record.key, partition), record, null);
  }

  /** Adds a record, and resolves when it is acknowledged. */
  deliver(whole: WholeRecord, partition: number | null): Promise<StoredRecord> {
    const lane = this.#laneOf(whole.key, partition);
    return new Promise<StoredRecord>((resolve, reject) => {
      this.#append(lane, whole, {
        resolve: (offset) => resolve({ partition: lane.partition, offset: offset as Offset }),
        reject,
      });
    });
  }

  addValues(values: readonly Uint8Array[], timestampMs: number): void {
    for (let index = 0; index < values.length;) {
      this.addValue(values[index] as Uint8Array, timestampMs);
      const { builder } = this.#laneOf(null);
      const before = builder.sizeBytes;
      index = builder.appendValues(values, index + 1, timestampMs);
      this.#bufferedBytes += builder.sizeBytes - before;
    }
  }

  addValue(value: Uint8Array, timestampMs: number): void {
    const lane = this.#laneOf(null);
    const before = lane.builder.sizeBytes;
    // Only an empty batch throws for the size of a record.
    if (lane.builder.isEmpty || !lane.builder.appendValue(value, timestampMs)) {
      this.#beginBatch(lane, value, timestampMs);
    } else {
      this.#bufferedBytes += lane.builder.sizeBytes - before;
    }
  }

  /** Adds a value for which the lane's batch is empty, or too full. */
  #beginBatch(lane: Lane, value: Uint8Array, timestampMs: number): void {
    if (!lane.builder.isEmpty) this.#seal(lane);
    this.#append(this.#laneOf(null), { key: null, value, headers: [], timestampMs }, null);
  }

  /** Sends all open batches without waiting for their linger time. */
  sealAll(): void {
    for (const lane of this.#lanes) if (!lane.builder.isEmpty) this.#seal(lane);
  }

  /** Fails all sealed batches that are not acknowledged. */
  stop(error: WalrusError): void {
    this.#unwatch();
    for (const { sender } of this.#lanes) sender.stop(error);
  }

  /** The topic may have more partitions than before; from then on keys are spread over all. */
  #addLanes(partitionCount: number): void {
    while (this.#lanes.length < (this.#fixed === null ? partitionCount : 1))
      this.#lanes.push(this.#makeLane(this.#fixed ?? this.#lanes.length));
  }

  #makeLane(partition: number): Lane {
    const { topic, acks, requestTimeoutMs } = this.#options;
    const settled = (
      batch: OutgoingBatch,
      error: WalrusError | null,
      outcome: ProducedBatch | null,
    ): void => {
      this.#bufferedBytes -= batch.sizeBytes;
      this.#deliveries.settled(batch, error, outcome);
      // Its only attempt was answered, so no socket needs the bytes any more.
      if (error === null && batch.sendingsCount === 1) builder.reuse(batch.bytes);
    };
    const maxBytes = Math.min(this.#options.batchBytes, this.#maxBatchBytes);
    const builder = new RecordBatchBuilder({ maxBytes, initialBytes: KIB, spares: this.#spares });
    const lane: Lane = {
      partition,
      builder,
      sender: new PartitionSender(this.#context, {
        topic,
        partition,
        acks,
        requestTimeoutMs,
        settled,
        reduce: (batch, error) => this.#reduce(batch, error),
        capacityFreed: () => this.#onCapacityFreed(lane),
      }),
      waiters: [],
      timer: null,
      deadlineMs: 0,
      isDue: false,
      isHeld: false,
      isKeyless: false,
    };
    return lane;
  }

  /** Only the nodes know a topic's present rules. They reject the batch, and name its records. */
  #reduce(batch: OutgoingBatch, error: WalrusError): number {
    const rest = withoutInvalid(batch.bytes, error);
    if (rest === null) return 0;
    const sizeBytes = rest.bytes.length - BATCH_HEADER_BYTES;
    this.#bufferedBytes -= batch.sizeBytes - sizeBytes;
    batch.sizeBytes = sizeBytes;
    batch.bytes = this.#compress(rest.bytes);
    batch.stamp = null;
    this.#deliveries.reduced(batch, rest.indexes, error);
    return batch.recordsCount;
  }

  #laneIndexOf(key: Uint8Array | null, partition: number | null): number {
    if (this.#fixed !== null) return 0;
    if (partition === null)
      return key === null ? this.#sticky : partitionOf(key, this.#lanes.length);
    checkPartition(this.#options.topic, partition, this.#lanes.length);
    return partition;
  }

  #laneOf(key: Uint8Array | null, partition: number | null = null): Lane {
    const lane = assertDefined(
      this.#lanes[this.#laneIndexOf(key, partition)],
      'A partition is in range',
    );
    // A compacted topic rejects a whole batch for one record without a key.
    if (this.#needsKeys && lane.isKeyless !== (key === null)) {
      if (!lane.builder.isEmpty) this.#seal(lane);
      lane.isKeyless = key === null;
    }
    return lane;
  }

  #append(lane: Lane, record: WholeRecord, tell: Omit<Waiter, 'index'> | null): void {
    let before = lane.builder.sizeBytes;
    try {
      if (!lane.builder.append(record)) {
        this.#seal(lane);
        before = lane.builder.sizeBytes;
        lane.builder.append(record);
      }
    } catch (error) {
      const told = tell === null ? [] : [{ ...tell, index: 0 }];
      this.#sendLarge(lane, error, (builder) => builder.append(record), told);
      return;
    }
    this.#onRecordsAdded(lane, before);
    if (tell === null) return;
    const index = lane.builder.count - 1;
    lane.waiters.push({ index, resolve: tell.resolve, reject: tell.reject });
    this.#sendIfAwaited(lane);
  }

  /**
   * A record that does not fit into the lane's builder, which is empty now. It gets its own batch,
   * if the nodes accept it.
   */
  #sendLarge(
    lane: Lane,
    refusal: unknown,
    append: (builder: RecordBatchBuilder) => void,
    waiters: readonly Waiter[] = [],
  ): void {
    if (!isWalrusError(refusal, 'TOO_LARGE')) throw refusal;
    assert(lane.builder.isEmpty, 'Only an empty batch refuses a record for its size');
    const maxBytes = this.#maxBatchBytes;
    const builder = new RecordBatchBuilder({ maxBytes, initialBytes: KIB });
    try {
      append(builder);
    } catch (error) {
      if (!isWalrusError(error, 'TOO_LARGE')) throw error;
      throw recordTooLarge(Number(error.details['recordBytes']), this.maxValueBytes, error);
    }
    this.#bufferedBytes += builder.sizeBytes - BATCH_HEADER_BYTES;
    this.#handToSender(lane, builder, waiters);
  }

  /** The largest batch: the limit of topic or nodes or, until it is known, of this producer. */
  get #maxBatchBytes(): number {
    const { maxBatchBytes } = this.#context.pool;
    const known = maxBatchBytes === Infinity ? this.#options.batchBytes : maxBatchBytes;
    return Math.max(known, this.#topicBatchBytes, BATCH_BYTES_MIN);
  }

  #onRecordsAdded(lane: Lane, before: number): void {
    this.#bufferedBytes += lane.builder.sizeBytes - before;
    if (lane.timer !== null || lane.isDue) return;
    const { lingerMs } = this.#options;
    lane.deadlineMs = this.#deadlineMs;
    if (lingerMs === 0) this.#sendSoon(lane);
    else
      lane.timer = this.#context.world.clock.setTimer(lingerMs, () => this.#onLingerExpired(lane));
  }

  /** A caller that waits for each record would send nothing more while its batch lingers. */
  #sendIfAwaited(lane: Lane): void {
    const isAwaited = this.#options.isPrompt && lane.waiters.length > 0;
    if (isAwaited && lane.sender.isIdle) this.#sendSoon(lane);
  }

  /** Ends the linger time without a timer, which would take at least a millisecond. */
  #sendSoon(lane: Lane): void {
    if (lane.isDue) return;
    lane.isDue = true;
    this.#context.world.clock.defer(() => {
      if (lane.isDue) this.#onLingerExpired(lane);
    });
  }

  #onLingerExpired(lane: Lane): void {
    lane.isDue = false;
    lane.timer?.cancel();
    if (lane.sender.hasCapacity) this.#seal(lane);
    else this.#hold(lane);
  }

  get #deadlineMs(): number {
    return this.#context.world.clock.monotonicMs() + this.#options.deliveryTimeoutMs;
  }

  /**
   * A batch that would only wait for its turn takes more records in the meantime. Otherwise, slow
   * nodes would get small batches, which would make them even slower. This lasts for at most half
   * of the batch's time, so that the last record has the other half.
   */
  #hold(lane: Lane): void {
    const { clock } = this.#context.world;
    const untilMs = lane.deadlineMs - this.#options.deliveryTimeoutMs / 2;
    lane.isHeld = true;
    lane.timer = clock.setTimer(Math.max(0, untilMs - clock.monotonicMs()), () => this.#seal(lane));
    if (lane.partition === this.#sticky) this.#moveOn();
  }

  #onCapacityFreed(lane: Lane): void {
    if (lane.isHeld) this.#seal(lane);
    else this.#sendIfAwaited(lane);
    if (this.#lanes[this.#sticky]?.isHeld === true) this.#moveOn();
  }

  /**
   * Sends records without a key to the next partition that has room, so that a slow or unavailable
   * partition does not get all of them.
   * @returns whether there is one.
   */
  #moveOn(): boolean {
    if (this.#fixed !== null) return false;
    const { length } = this.#lanes;
    for (let i = 1; i <= length; i += 1) {
      const lane = this.#lanes[(this.#sticky + i) % length];
      if (lane?.sender.hasCapacity !== true) continue;
      this.#sticky = lane.partition;
      return true;
    }
    return false;
  }

  /** Closes the lane's batch and sends it. */
  #seal(lane: Lane): void {
    lane.timer?.cancel();
    lane.timer = null;
    lane.isDue = false;
    lane.isHeld = false;
    const { waiters } = lane;
    lane.waiters = [];
    this.#handToSender(lane, lane.builder, waiters);
  }

  /** Finishes a batch and hands it to the lane's sender. */
  #handToSender(lane: Lane, builder: RecordBatchBuilder, waiters: readonly Waiter[]): void {
    const recordsCount = builder.count;
    const deadlineMs = builder === lane.builder ? lane.deadlineMs : this.#deadlineMs;
    const plain = builder.finish();
    const bytes = this.#compress(plain);
    if (bytes !== plain) builder.reuse(plain);
    if (this.#fixed === null && lane.partition === this.#sticky && !this.#moveOn()) {
      this.#sticky = (this.#sticky + 1) % this.#lanes.length;
    }
    const batch = this.#deliveries.begin({
      bytes,
      sendingsCount: 0,
      recordsCount,
      sizeBytes: plain.length - BATCH_HEADER_BYTES,
      deadlineMs,
      stamp: null,
      waiters,
    });
    this.#trace(lane, batch);
    lane.sender.add(batch);
  }

  #trace({ partition }: Lane, batch: OutgoingBatch): void {
    const { tracer } = this.#context.world;
    if (tracer?.isOn('produce') !== true) return;
    const {
      recordsCount,
      bytes: { length: sizeBytes },
    } = batch;
    const span: TraceSpans['produce'] = {
      topic: this.#options.topic,
      partition,
      recordsCount,
      sizeBytes,
    };
    const { promise, resolve, reject } = Promise.withResolvers<undefined>();
    batch.onSettled = (error, outcome) => {
      span.baseOffset = outcome?.baseOffset;
      if (error === null) resolve(undefined);
      else reject(error);
    };
    tracer.trace('produce', span, () => promise).catch(() => undefined); // `Deliveries` reports it
  }
}
