/**
 * The public producer: validates records, applies backpressure, flushes and closes. Batches are
 * retried until the delivery timeout, without duplicates and in order within a partition.
 */
import { toBytes } from '../../base/arguments.ts';
import { WalrusError, isWalrusError } from '../../base/errors.ts';
import { checkRange, wantedPartition } from '../../protocol/outgoingRecord.ts';
import type { OutgoingRecord, WholeRecord } from '../../protocol/outgoingRecord.ts';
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
import {
  addTraceHeaders,
  checkNoJobOptions,
  serialized,
  serializedRecord,
  toTimedRecord,
} from './producerRecord.ts';
import type { ProducerRecord } from './producerRecord.ts';
import { deliveryTimeoutMsOf } from './producerOptions.ts';
import { SerializationQueue } from './serializationQueue.ts';
import { asSendResult } from './sendResults.ts';
import { WatchedPromise } from './watchedPromise.ts';
import { awaitRecord, awaitValue, awaitValues, withoutPending } from './pendingData.ts';
import { Pending, isPending } from '../serializers.ts';
import type { Data } from '../serializers.ts';

export class Producer<Value = Data, Key = Data> {
  readonly #options: AccumulatorOptions;
  readonly #unlisten: () => void;
  readonly #context: SenderContext;
  readonly #accumulator: RecordAccumulator;
  readonly #serializing: SerializationQueue;
  readonly #onClose: () => void;
  readonly #deliveries: Deliveries;
  #closing: Promise<void> | null = null;
  #closeDeadlineMs = Infinity;
  #isClosed = false;

  /** Created by `Client.producer`. */
  constructor(context: SenderContext, options: AccumulatorOptions, onClose: () => void) {
    options.signal?.throwIfAborted();
    this.#context = context;
    this.#options = options;
    const sent = context.transaction === undefined ? context.sent : undefined;
    this.#deliveries = new Deliveries(sent);
    this.#accumulator = new RecordAccumulator(context, options, this.#deliveries);
    const timeoutMs = deliveryTimeoutMsOf(options);
    this.#serializing = new SerializationQueue(context.world.clock, options.topic, timeoutMs);
    const unregister = sent?.add({
      settle: () => this.#settle(),
      unreported: () => this.#deliveries.unreported,
    });
    this.#onClose = () => {
      // After an abort, no call may be left to throw it.
      if (this.#deliveries.unreported !== null) sent?.report(this.#deliveries.unreported);
      unregister?.();
      onClose();
    };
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
   * @returns undefined or, under backpressure, a promise to await before the next call. With an
   *   asynchronous serializer it is always a promise, which rejects if the serializer does.
   * @throws {WalrusError} TOO_LARGE; or the failure of an earlier record that was not reported
   *   otherwise.
   */
  send(record: ProducerRecord<Value, Key>): Promise<void> | undefined;
  send(record: ProducerRecord<Value, Key>, options?: unknown): Promise<void> | undefined {
    this.#check();
    checkNoJobOptions('send()', options);
    const data = serializedRecord(record, this.#options);
    if (isPending(data) || !this.#serializing.isEmpty) return this.#sendRecordLater(data);
    this.#accumulator.add(this.#toNewRecord('send()', data), this.#partitionOf(record));
    return this.#backpressure();
  }

  /** The same for a record with only a value. This is faster. */
  sendValue(value: Value): Promise<void> | undefined {
    const { valueSerializer, topic } = this.#options;
    const data = serialized(value, valueSerializer, topic);
    if (data instanceof Pending) return this.#sendValueLater(data);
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
    const hasPending = isTyped && data.some((each) => each instanceof Pending);
    if (hasPending || !this.#serializing.isEmpty) return this.#sendValuesLater(data, hasPending);
    const checked = checkValues(data, this.maxValueBytes);
    this.#accumulator.addValues(checked, this.#context.world.clock.wallMs());
    return this.#backpressure();
  }

  #sendValue(value: Uint8Array): Promise<void> | undefined {
    if (!this.#serializing.isEmpty) return this.#sendValueLater(value);
    this.#check();
    this.#accumulator.addValue(value, this.#context.world.clock.wallMs());
    return this.#backpressure();
  }

  #sendRecordLater(data: OutgoingRecord): Promise<void> {
    const known = this.#toNewRecord('send()', withoutPending(data));
    const partition = this.#partitionOf(data);
    return this.#sendLater(awaitRecord(known, data, this.#options.topic), 1, (whole) =>
      this.#accumulator.add(whole, partition),
    );
  }

  #sendValueLater(data: Uint8Array | Pending): Promise<void> {
    this.#check();
    const timestampMs = this.#context.world.clock.wallMs();
    return this.#sendLater(awaitValue(data, this.#options.topic), 1, (value) =>
      this.#accumulator.addValue(value, timestampMs),
    );
  }

  #sendValuesLater(data: readonly unknown[], hasPending: boolean): Promise<void> {
    const timestampMs = this.#context.world.clock.wallMs();
    const list = hasPending ? data : checkValues(data, this.maxValueBytes);
    return this.#sendLater(awaitValues(list, this.#options.topic), list.length, (values) =>
      this.#accumulator.addValues(checkValues(values, this.maxValueBytes), timestampMs),
    );
  }

  /**
   * Adds records in their turn. A caller that awaits the result gets their failure, as it would get
   * the exception of a synchronous serializer. Otherwise, the next call reports it.
   */
  #sendLater<Result>(
    serializing: Promise<Result>,
    recordsCount: number,
    add: (result: Result) => void,
  ): Promise<void> {
    return WatchedPromise.create((sent) =>
      this.#serializing.add(serializing, {
        append: (result) => {
          add(result);
          sent.resolve(sent.isWatched() ? this.#backpressure() : undefined);
        },
        fail: (error) => {
          this.#deliveries.failedEarly(recordsCount, error, sent.isWatched());
          sent.reject(error);
        },
      }),
    );
  }

  /**
   * Sends a record and resolves when it is stored. It applies no backpressure, so limit concurrent
   * calls.
   * @throws {WalrusError} Why it is not stored. After TIMED_OUT, it may still be stored;
   *   `details.cause` has the code of the cause. The same is true after an abort.
   */
  async deliver(record: ProducerRecord<Value, Key>, options?: AbortOptions): Promise<StoredRecord> {
    this.#check();
    checkNoJobOptions('deliver()', options);
    return await abortable(options, () => this.#deliver(serializedRecord(record, this.#options)));
  }

  #deliver(data: OutgoingRecord): Promise<StoredRecord> {
    const known = this.#toNewRecord('deliver()', withoutPending(data));
    const partition = this.#partitionOf(data);
    if (!isPending(data) && this.#serializing.isEmpty)
      return this.#accumulator.deliver(known, partition);
    return new Promise((resolve, reject) =>
      this.#serializing.add(awaitRecord(known, data, this.#options.topic), {
        append: (whole) => resolve(this.#accumulator.deliver(whole, partition)),
        fail: (error) => {
          this.#deliveries.failedEarly(1, error, true);
          reject(error);
        },
      }),
    );
  }

  /**
   * Sends everything that is waiting, and resolves when all records from before the call are
   * stored.
   * @throws {WalrusError} The failure of a record that was not reported before the call. Calls that
   *   overlap all get it.
   */
  async flush(options?: AbortOptions): Promise<void> {
    const sealing = this.#sealAll();
    const failure = await abortable(options, () => this.#deliveries.allSettled(sealing));
    this.#deliveries.throwFailure();
    if (failure !== null) throw failure;
  }

  /** Like `flush`, but leaves failures to the program's next call. */
  #settle(): Promise<unknown> | null {
    if (this.bufferedBytes === 0 && this.#serializing.isEmpty) return null;
    return this.#deliveries.allSettled(this.#sealAll());
  }

  /** @returns a promise if that has to wait for serializers. */
  #sealAll(): Promise<void> | null {
    this.#accumulator.sealAll();
    if (this.#serializing.isEmpty) return null;
    return new Promise((resolve) =>
      this.#serializing.add(Promise.resolve(), {
        append: () => {
          this.#accumulator.sealAll();
          this.#deliveries.shortenDeadlines(this.#closeDeadlineMs);
          resolve();
        },
        fail: () => resolve(), // the records have failed too
      }),
    );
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
      const untilMs = this.#context.world.clock.monotonicMs() + timeoutMs;
      this.#closeDeadlineMs = Math.min(this.#closeDeadlineMs, untilMs);
      // After `flush`, everything is in flight, or being serialized.
      this.#deliveries.shortenDeadlines(untilMs);
      this.#serializing.shortenDeadlines(untilMs);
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
    if (this.#closeDeadlineMs < Infinity && failedRecords > 0)
      failure ??= this.#deliveries.lastFailure;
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
    this.#serializing.stop(error);
    this.#onClose();
  }

  #toNewRecord(call: string, data: OutgoingRecord): WholeRecord {
    const { clock, tracer } = this.#context.world;
    const whole = toTimedRecord(call, data, clock.wallMs());
    if (tracer?.isOn('send') === true) addTraceHeaders(tracer, this.#options.topic, whole);
    return whole;
  }

  #partitionOf(record: object): number | null {
    return wantedPartition(record, this.#options.partition ?? null);
  }

  #backpressure(): Promise<undefined> | undefined {
    return this.#accumulator.isFull ? asSendResult(this.#untilDrained()) : undefined;
  }

  async #untilDrained(): Promise<undefined> {
    while (this.#accumulator.isFull) await this.#deliveries.next();
    this.#deliveries.throwFailure();
  }

  #check(): void {
    if (this.#isClosed || this.#closing !== null) throw closed('producer');
    this.#deliveries.throwFailure();
  }
}
