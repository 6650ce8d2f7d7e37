/**
 * Sends records to a topic. It collects them into batches by partition and keeps a limited amount
 * of them. It sends each batch until it is stored or its time is over, without duplicates and in
 * order within a partition.
 */
import type { Timer } from '../../base/clock.ts';
import { toBytes } from '../../base/arguments.ts';
import { assert, assertDefined } from '../../base/assert.ts';
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import type { Offset } from '../../base/units.ts';
import { KIB } from '../../base/units.ts';
import type { ProducedBatch } from '../../protocol/client/produce.ts';
import { batchRoom, recordRoom } from '../../protocol/client/recordRoom.ts';
import { BATCH_HEADER_BYTES } from '../../protocol/recordBatch.ts';
import { RecordBatchBuilder } from '../../protocol/recordBatchBuilder.ts';
import { SpareBuffers } from '../../protocol/spareBuffers.ts';
import { checkRange, toNewRecord } from '../../protocol/outgoingRecord.ts';
import type { OutgoingRecord, WholeRecord } from '../../protocol/outgoingRecord.ts';
import { notAcknowledged, timeoutMsOf } from '../closing.ts';
import type { CloseOptions } from '../closing.ts';
import { Deliveries } from './deliveries.ts';
import type { ProducerCounts } from './deliveries.ts';
import { partitionOf } from './partitioner.ts';
import { BATCH_BYTES_MIN, settingsOf } from './producerOptions.ts';
import type { ProducerOptions, ProducerSettings } from './producerOptions.ts';
import { PartitionSender } from './partitionSender.ts';
import type { OutgoingBatch, SenderContext } from './partitionSender.ts';
import { closed } from '../net/pool.ts';
import { checkValues, recordTooLarge } from './values.ts';

/** How many buffers of stored batches are kept, unless `maxBufferedBytes` is less. */
const SPARES_MAX = 64;

/** Where a record is stored. */
export interface StoredRecord {
  readonly partition: number;
  readonly offset: Offset;
}

/** Gets the outcome of one record of a batch. */
type Outcome = (error: WalrusError | null, outcome: ProducedBatch | null) => void;

/** The same, with the record's place in the batch. */
type RecordOutcome = (index: number, ...outcome: Parameters<Outcome>) => void;

/** The batch of a partition that is being filled, and the sender for the partition. */
interface Lane {
  readonly partition: number;
  readonly builder: RecordBatchBuilder;
  readonly sender: PartitionSender;
  outcomes: Outcome[];
  timer: Timer | null;
  /** For the batch that is being filled. */
  deadlineMs: number;
  /** Its linger time ends with the present turn of the event loop. */
  isDue: boolean;
  /** Its linger time is over, and it waits for room. */
  isHeld: boolean;
}

export class Producer {
  readonly #context: SenderContext;
  readonly #options: ProducerSettings;
  readonly #lanes: Lane[] = [];
  readonly #spares: SpareBuffers;
  readonly #topicBatchBytes: number;
  readonly #onClose: () => void;
  readonly #unwatch: () => void;
  /** The partition for records without a key, until its batch is sent or waits for room. */
  #sticky: number;
  readonly #fixed: number | null;
  #bufferedBytes = 0;
  readonly #deliveries = new Deliveries();
  #closing: Promise<void> | null = null;
  /** Closing has a time limit. */
  #isHurried = false;
  #isClosed = false;

  /** Created by `Client.producer`. */
  constructor(
    context: SenderContext,
    options: ProducerOptions & {
      readonly partitionCount: number;
      readonly topicFrameBytes?: number;
    },
    onClose: () => void,
  ) {
    this.#context = context;
    const { partition, partitionCount } = options;
    this.#options = settingsOf(options);
    const { maxBufferedBytes, batchBytes } = this.#options;
    this.#spares = new SpareBuffers(Math.min(SPARES_MAX, Math.ceil(maxBufferedBytes / batchBytes)));
    this.#onClose = onClose;
    this.#topicBatchBytes = batchRoom(options.topicFrameBytes ?? 0);
    this.#fixed = partition ?? null;
    this.#addLanes(partitionCount);
    const { topic } = options;
    this.#unwatch = context.metadata.watchPartitions(topic, (count) => this.#addLanes(count));
    this.#sticky = partition ?? context.world.random.uint32() % partitionCount;
  }

  /** The numbers of stored and failed records. */
  get counts(): ProducerCounts {
    return this.#deliveries.counts;
  }

  /** Records that are not stored yet, in bytes. */
  get bufferedBytes(): number {
    return this.#bufferedBytes;
  }

  /** The largest value that the nodes accept in a record without key and headers, in bytes. */
  get maxValueBytes(): number {
    return recordRoom(this.#maxBatchBytes);
  }

  /**
   * Adds a record. It is NOT stored yet when this returns or its promise resolves: `flush`, `close`
   * and `deliver` wait for that. The bytes are copied.
   * @returns undefined or, if the buffer is full, a promise to wait for before the next call.
   * @throws {WalrusError} TOO_LARGE; or the failure of an earlier record that was not reported
   *   otherwise.
   */
  send(record: OutgoingRecord): Promise<void> | undefined {
    this.#check();
    const whole = this.#toNewRecord('send()', record);
    this.#append(this.#laneOf(whole.key), whole, null);
    return this.#pressure();
  }

  /** The same for a record with only a value. This is faster. */
  sendValue(value: string | Uint8Array): Promise<void> | undefined {
    return this.#sendValue(toBytes('The value of a record', value));
  }

  /** The same for `length` bytes of `source` from `start`, such as a line of a file. */
  sendRange(source: Uint8Array, start: number, length: number): Promise<void> | undefined {
    checkRange(source, start, length);
    return this.#sendValue(source.subarray(start, start + length));
  }

  /**
   * The same for several values, which all get the present time. This is the fastest way. If it
   * throws, none is added.
   */
  sendValues(values: readonly (string | Uint8Array)[]): Promise<void> | undefined {
    this.#check();
    const checked = checkValues(values, this.maxValueBytes);
    const timestampMs = this.#context.world.clock.wallMs();
    for (let index = 0; index < checked.length;) {
      this.#addValue(checked[index] as Uint8Array, timestampMs);
      const { builder } = this.#laneOf(null);
      const before = builder.sizeBytes;
      index = builder.appendValues(checked, index + 1, timestampMs);
      this.#bufferedBytes += builder.sizeBytes - before;
    }
    return this.#pressure();
  }

  #sendValue(value: Uint8Array): Promise<void> | undefined {
    this.#check();
    this.#addValue(value, this.#context.world.clock.wallMs());
    return this.#pressure();
  }

  #addValue(value: Uint8Array, timestampMs: number): void {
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

  /**
   * Sends a record and resolves when it is stored. It never waits for room, so limit how many calls
   * you make at once.
   * @throws {WalrusError} Why it is not stored. After TIMED_OUT, it may still be stored;
   *   `details.cause` has the code of the cause.
   */
  async deliver(record: OutgoingRecord): Promise<StoredRecord> {
    this.#check();
    const whole = this.#toNewRecord('deliver()', record);
    const lane = this.#laneOf(whole.key);
    return await new Promise<StoredRecord>((resolve, reject) => {
      this.#append(lane, whole, (index, error, outcome) => {
        if (outcome === null) reject(error ?? closed('producer'));
        else resolve({ partition: lane.partition, offset: (outcome.baseOffset + index) as Offset });
      });
    });
  }

  /**
   * Sends everything that is waiting, and resolves when all records from before the call are
   * stored.
   * @throws {WalrusError} The failure of a record that was not reported otherwise.
   */
  async flush(): Promise<void> {
    for (const lane of this.#lanes) if (!lane.builder.isEmpty) this.#seal(lane);
    await this.#deliveries.allSettled();
    this.#deliveries.throwFailure();
  }

  /**
   * Accepts no more records, flushes, then ends.
   * @throws {WalrusError} The failure of a record that was not reported otherwise, or of any for
   *   which `timeoutMs` was too short. `details.failedRecords` is the number of records that were
   *   not acknowledged.
   */
  async close(options: CloseOptions = {}): Promise<void> {
    const timeoutMs = timeoutMsOf(options);
    if (this.#isClosed) return;
    this.#closing ??= this.#close();
    if (timeoutMs < Infinity) {
      this.#isHurried = true;
      // After `flush`, everything is in flight.
      this.#deliveries.hurry(this.#context.world.clock.monotonicMs() + timeoutMs);
    }
    await this.#closing;
  }

  async #close(): Promise<void> {
    const failedBefore = this.counts.failedRecords;
    let failure: WalrusError | null = null;
    try {
      await this.flush();
    } catch (error) {
      if (!isWalrusError(error)) throw error;
      failure = error;
    }
    this.abort(closed('producer'));
    const failedRecords = this.counts.failedRecords - failedBefore;
    if (this.#isHurried && failedRecords > 0) failure ??= this.#deliveries.lastFailure;
    if (failedRecords > 0 && failure !== null) throw notAcknowledged(failedRecords, failure);
    if (failure !== null) throw failure;
  }

  /** Ends at once. Records that are not stored fail with `error`. */
  abort(error = closed('producer')): void {
    if (this.#isClosed) return;
    for (const lane of this.#lanes) if (!lane.builder.isEmpty) this.#seal(lane);
    this.#isClosed = true;
    this.#unwatch();
    for (const { sender } of this.#lanes) sender.stop(error);
    this.#onClose();
  }

  /** The topic may have more partitions than before; from then on keys are spread over all. */
  #addLanes(partitionCount: number): void {
    while (this.#lanes.length < partitionCount)
      this.#lanes.push(this.#makeLane(this.#lanes.length));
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
        roomMade: () => this.#onRoom(lane),
      }),
      outcomes: [],
      timer: null,
      deadlineMs: 0,
      isDue: false,
      isHeld: false,
    };
    return lane;
  }

  #toNewRecord(call: string, record: OutgoingRecord): WholeRecord {
    return toNewRecord(call, record, this.#context.world.clock.wallMs());
  }

  #laneOf(key: Uint8Array | null): Lane {
    const partition =
      key === null || this.#fixed !== null ? this.#sticky : partitionOf(key, this.#lanes.length);
    return assertDefined(this.#lanes[partition], 'A partition is in range');
  }

  /** @param tell - Gets the outcome, with the record's place in its batch. */
  #append(lane: Lane, record: WholeRecord, tell: RecordOutcome | null): void {
    let before = lane.builder.sizeBytes;
    try {
      if (!lane.builder.append(record)) {
        this.#seal(lane);
        before = lane.builder.sizeBytes;
        lane.builder.append(record);
      }
    } catch (error) {
      const told: Outcome[] = tell === null ? [] : [(...outcome) => tell(0, ...outcome)];
      this.#sendLarge(lane, error, (builder) => builder.append(record), told);
      return;
    }
    this.#grew(lane, before);
    if (tell === null) return;
    const index = lane.builder.count - 1;
    lane.outcomes.push((...outcome) => tell(index, ...outcome));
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
    outcomes: readonly Outcome[] = [],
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
    this.#hand(lane, builder, outcomes);
  }

  /** The largest batch: the limit of topic or nodes or, until it is known, of this producer. */
  get #maxBatchBytes(): number {
    const { maxBatchBytes } = this.#context.pool;
    const known = maxBatchBytes === Infinity ? this.#options.batchBytes : maxBatchBytes;
    return Math.max(known, this.#topicBatchBytes, BATCH_BYTES_MIN);
  }

  #grew(lane: Lane, before: number): void {
    this.#bufferedBytes += lane.builder.sizeBytes - before;
    if (lane.timer !== null || lane.isDue) return;
    const { lingerMs } = this.#options;
    lane.deadlineMs = this.#deadlineMs;
    if (lingerMs === 0) this.#sendSoon(lane);
    else lane.timer = this.#context.world.clock.setTimer(lingerMs, () => this.#lingered(lane));
  }

  /** A caller that waits for each record would send nothing more while its batch lingers. */
  #sendIfAwaited(lane: Lane): void {
    const isAwaited = this.#options.isPrompt && lane.outcomes.length > 0;
    if (isAwaited && lane.sender.isIdle) this.#sendSoon(lane);
  }

  /** Ends the linger time without a timer, which would take at least a millisecond. */
  #sendSoon(lane: Lane): void {
    if (lane.isDue) return;
    lane.isDue = true;
    this.#context.world.clock.defer(() => {
      if (lane.isDue) this.#lingered(lane);
    });
  }

  #lingered(lane: Lane): void {
    lane.isDue = false;
    lane.timer?.cancel();
    if (lane.sender.hasRoom) this.#seal(lane);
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

  #onRoom(lane: Lane): void {
    if (lane.isHeld) this.#seal(lane);
    else this.#sendIfAwaited(lane);
    if (this.#laneOf(null).isHeld) this.#moveOn();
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
      if (lane?.sender.hasRoom !== true) continue;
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
    const { outcomes } = lane;
    lane.outcomes = [];
    this.#hand(lane, lane.builder, outcomes);
  }

  /** Finishes a batch and hands it to the lane's sender. */
  #hand(lane: Lane, builder: RecordBatchBuilder, outcomes: readonly Outcome[]): void {
    const recordsCount = builder.count;
    const deadlineMs = builder === lane.builder ? lane.deadlineMs : this.#deadlineMs;
    const bytes = builder.finish();
    const tell: Outcome = (error, outcome) => {
      for (const each of outcomes) each(error, outcome);
    };
    if (this.#fixed === null && lane.partition === this.#sticky && !this.#moveOn()) {
      this.#sticky = (this.#sticky + 1) % this.#lanes.length;
    }
    const batch = this.#deliveries.begin({
      bytes,
      sendingsCount: 0,
      recordsCount,
      sizeBytes: bytes.length - BATCH_HEADER_BYTES,
      deadlineMs,
      stamp: null,
      // If callers wait for all records of the batch, only they get the failure.
      done: outcomes.length === 0 ? null : tell,
      isWatched: outcomes.length === recordsCount,
    });
    lane.sender.add(batch);
  }

  #pressure(): Promise<void> | undefined {
    return this.#bufferedBytes < this.#options.maxBufferedBytes ? undefined : this.#room();
  }

  async #room(): Promise<void> {
    while (this.#bufferedBytes >= this.#options.maxBufferedBytes) await this.#deliveries.next();
    this.#deliveries.throwFailure();
  }

  #check(): void {
    if (this.#isClosed || this.#closing !== null) throw closed('producer');
    this.#deliveries.throwFailure();
  }
}
