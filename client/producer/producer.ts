/**
 * The public producer: validates records, applies backpressure, flushes and closes. Batches are
 * retried until the delivery timeout, without duplicates and in order within a partition.
 */
import { toBytes } from '../../base/arguments.ts';
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import { checkRange, toNewRecord, wantedPartition } from '../../protocol/outgoingRecord.ts';
import type { WholeRecord } from '../../protocol/outgoingRecord.ts';
import { abortable, onAbort } from '../abort.ts';
import type { AbortOptions } from '../abort.ts';
import { notAcknowledged, timeoutMsOf } from '../closing.ts';
import type { CloseOptions } from '../closing.ts';
import { Deliveries } from './deliveries.ts';
import type { ProducerCounts } from './deliveries.ts';
import type { SenderContext } from './partitionSender.ts';
import { closed } from '../net/pool.ts';
import { checkValues } from './values.ts';
import { RecordAccumulator } from './recordAccumulator.ts';
import type { AccumulatorOptions, StoredRecord } from './recordAccumulator.ts';
import { addTraceHeaders, serialized, serializedRecord } from './producerRecord.ts';
import type { ProducerRecord } from './producerRecord.ts';
import type { Data } from '../serializers.ts';

export class Producer<Value = Data, Key = Data> {
  readonly #options: AccumulatorOptions;
  readonly #unlisten: () => void;
  readonly #context: SenderContext;
  readonly #accumulator: RecordAccumulator;
  readonly #onClose: () => void;
  readonly #deliveries = new Deliveries();
  #closing: Promise<void> | null = null;
  /** Closing has a time limit. */
  #hasCloseDeadline = false;
  #isClosed = false;

  /** Created by `Client.producer`. */
  constructor(context: SenderContext, options: AccumulatorOptions, onClose: () => void) {
    options.signal?.throwIfAborted();
    this.#context = context;
    this.#options = options;
    this.#accumulator = new RecordAccumulator(context, options, this.#deliveries);
    this.#onClose = onClose;
    this.#unlisten = onAbort(options.signal, () => this.abort());
  }

  /** The numbers of stored and failed records. */
  get counts(): ProducerCounts {
    return this.#deliveries.counts;
  }

  /** Records that are not stored yet, in bytes. */
  get bufferedBytes(): number {
    return this.#accumulator.bufferedBytes;
  }

  /** Why buffered records are being retried, such as DISK_FULL; null if none is. */
  get retryCause(): WalrusError | null {
    return this.#accumulator.retryCause;
  }

  /** The largest value that the nodes accept in a record without key and headers, in bytes. */
  get maxValueBytes(): number {
    return this.#accumulator.maxValueBytes;
  }

  /**
   * Adds a record. It is NOT stored yet when this returns or its promise resolves: `flush`, `close`
   * and `deliver` wait for that. The bytes are copied.
   * @returns undefined or, under backpressure, a promise to await before the next call.
   * @throws {WalrusError} TOO_LARGE; or the failure of an earlier record that was not reported
   *   otherwise.
   */
  send(record: ProducerRecord<Value, Key>): Promise<void> | undefined {
    this.#check();
    this.#accumulator.add(this.#toNewRecord('send()', record), this.#partitionOf(record));
    return this.#backpressure();
  }

  /** The same for a record with only a value. This is faster. */
  sendValue(value: Value): Promise<void> | undefined {
    const { valueSerializer, topic } = this.#options;
    const data = serialized(value, valueSerializer, topic);
    return this.#sendValue(toBytes('The value of a record', data));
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
  sendValues(values: readonly Value[]): Promise<void> | undefined {
    this.#check();
    const { valueSerializer, topic } = this.#options;
    const isTyped = valueSerializer !== undefined && Array.isArray(values);
    const data = isTyped ? values.map((each) => serialized(each, valueSerializer, topic)) : values;
    const checked = checkValues(data, this.maxValueBytes);
    this.#accumulator.addValues(checked, this.#context.world.clock.wallMs());
    return this.#backpressure();
  }

  #sendValue(value: Uint8Array): Promise<void> | undefined {
    this.#check();
    this.#accumulator.addValue(value, this.#context.world.clock.wallMs());
    return this.#backpressure();
  }

  /**
   * Sends a record and resolves when it is stored. It applies no backpressure, so limit concurrent
   * calls.
   * @throws {WalrusError} Why it is not stored. After TIMED_OUT, it may still be stored;
   *   `details.cause` has the code of the cause. The same is true after an abort.
   */
  async deliver(record: ProducerRecord<Value, Key>, options?: AbortOptions): Promise<StoredRecord> {
    this.#check();
    return await abortable(options, () =>
      this.#accumulator.deliver(this.#toNewRecord('deliver()', record), this.#partitionOf(record)),
    );
  }

  /**
   * Sends everything that is waiting, and resolves when all records from before the call are
   * stored.
   * @throws {WalrusError} The failure of a record that was not reported before the call. Calls that
   *   overlap all get it.
   */
  async flush(options?: AbortOptions): Promise<void> {
    this.#accumulator.sealAll();
    const failure = await abortable(options, () => this.#deliveries.allSettled());
    this.#deliveries.throwFailure();
    if (failure !== null) throw failure;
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
      this.#hasCloseDeadline = true;
      // After `flush`, everything is in flight.
      this.#deliveries.shortenDeadlines(this.#context.world.clock.monotonicMs() + timeoutMs);
    }
    await this.#closing;
  }

  /** The same as `close`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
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
    if (this.#hasCloseDeadline && failedRecords > 0) failure ??= this.#deliveries.lastFailure;
    if (failedRecords > 0 && failure !== null) throw notAcknowledged(failedRecords, failure);
    if (failure !== null) throw failure;
  }

  /** Ends at once. Records that are not stored fail with `error`. */
  abort(error = closed('producer')): void {
    if (this.#isClosed) return;
    this.#accumulator.sealAll();
    this.#isClosed = true;
    this.#unlisten();
    this.#accumulator.stop(error);
    this.#onClose();
  }

  #toNewRecord(call: string, record: ProducerRecord<Value, Key>): WholeRecord {
    const { clock, tracer } = this.#context.world;
    const whole = toNewRecord(call, serializedRecord(record, this.#options), clock.wallMs());
    if (tracer?.isOn('send') === true) addTraceHeaders(tracer, this.#options.topic, whole);
    return whole;
  }

  #partitionOf(record: ProducerRecord<Value, Key>): number | null {
    return wantedPartition(record, this.#options.partition ?? null);
  }

  #backpressure(): Promise<void> | undefined {
    return this.#accumulator.isFull ? this.#untilDrained() : undefined;
  }

  async #untilDrained(): Promise<void> {
    while (this.#accumulator.isFull) await this.#deliveries.next();
    this.#deliveries.throwFailure();
  }

  #check(): void {
    if (this.#isClosed || this.#closing !== null) throw closed('producer');
    this.#deliveries.throwFailure();
  }
}
