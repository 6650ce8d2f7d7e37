/**
 * What becomes of a producer's batches: which are in flight, how many records are stored or have
 * failed, and the failure that nobody has been told yet.
 */
import { assertDefined } from '../../base/assert.ts';
import type { WalrusError } from '../../base/errors.ts';
import type { ProducedBatch } from '../../protocol/client/produce.ts';
import type { OutgoingBatch, Waiter } from './partitionSender.ts';
import type { SentRecords } from './sentRecords.ts';

/** The results of a producer so far. */
export interface ProducerCounts {
  readonly acknowledgedRecords: number;
  readonly acknowledgedBytes: number;
  readonly failedRecords: number;
}

export class Deliveries {
  /** Batches in flight by their numbers, oldest first. */
  readonly #unsettled = new Map<number, OutgoingBatch>();
  #lastNumber = 0;
  #waiters: (() => void)[] = [];
  #acknowledgedRecords = 0;
  #acknowledgedBytes = 0;
  #failedRecords = 0;
  #failure: WalrusError | null = null;
  #lastFailure: WalrusError | null = null;
  /** The flushes that wait, each with its last batch and the first failure up to that one. */
  readonly #flushes = new Set<{ last: number; failure: WalrusError | null }>();

  readonly #sent: SentRecords | undefined;

  /** @param sent - Hears when a buffered record fails, and when `throwFailure` throws. */
  constructor(sent: SentRecords | undefined) {
    this.#sent = sent;
  }

  /** The failure that `throwFailure` would throw. */
  get unreported(): WalrusError | null {
    return this.#failure;
  }

  get counts(): ProducerCounts {
    return {
      acknowledgedRecords: this.#acknowledgedRecords,
      acknowledgedBytes: this.#acknowledgedBytes,
      failedRecords: this.#failedRecords,
    };
  }

  /** Of any record, whether somebody was told or not. */
  get lastFailure(): WalrusError | null {
    return this.#lastFailure;
  }

  begin(batch: Omit<OutgoingBatch, 'number'>): OutgoingBatch {
    this.#lastNumber += 1;
    const begun = { ...batch, number: this.#lastNumber };
    this.#unsettled.set(begun.number, begun);
    return begun;
  }

  settled(batch: OutgoingBatch, error: WalrusError | null, outcome: ProducedBatch | null): void {
    this.#unsettled.delete(batch.number);
    if (error === null) {
      this.#acknowledgedRecords += batch.recordsCount;
      this.#acknowledgedBytes += batch.sizeBytes;
      for (const waiter of batch.waiters) {
        waiter.resolve(
          assertDefined(outcome, 'An awaited batch has an offset').baseOffset + waiter.index,
        );
      }
    } else this.#failed(batch, batch.recordsCount, batch.waiters, error);
    batch.onSettled?.(error, outcome);
    const waiters = this.#waiters;
    this.#waiters = [];
    for (const wake of waiters) wake();
  }

  /** Fails the records of a batch that have no new index. */
  reduced(batch: OutgoingBatch, indexes: ReadonlyMap<number, number>, error: WalrusError): void {
    const { recordsCount, waiters } = batch;
    batch.recordsCount = indexes.size;
    batch.waiters = waiters.flatMap((waiter) => {
      const index = indexes.get(waiter.index);
      return index === undefined ? [] : { ...waiter, index };
    });
    const removed = waiters.filter(({ index }) => !indexes.has(index));
    this.#failed(batch, recordsCount - indexes.size, removed, error);
  }

  /** If callers wait for all of the records, only they get the failure. */
  #failed(
    batch: OutgoingBatch,
    recordsCount: number,
    waiters: readonly Waiter[],
    error: WalrusError,
  ): void {
    this.#failedRecords += recordsCount;
    this.#lastFailure = error;
    if (waiters.length < recordsCount) {
      this.#failure ??= error;
      this.#sent?.fail(error);
      for (const flush of this.#flushes) if (batch.number <= flush.last) flush.failure ??= error;
    }
    for (const waiter of waiters) waiter.reject(error);
  }

  /** Fails records that have reached no batch. @param isReported - Their caller gets the error. */
  failedEarly(recordsCount: number, error: WalrusError, isReported: boolean): void {
    this.#failedRecords += recordsCount;
    this.#lastFailure = error;
    if (isReported) return;
    this.#failure ??= error;
    this.#sent?.fail(error);
    for (const flush of this.#flushes) if (flush.last === Infinity) flush.failure ??= error;
  }

  /** Reduces the time for batches in flight. */
  shortenDeadlines(untilMs: number): void {
    for (const batch of this.#unsettled.values()) {
      batch.deadlineMs = Math.min(batch.deadlineMs, untilMs);
    }
  }

  /** Resolves when a batch has been stored or has failed. */
  next(): Promise<void> {
    return new Promise((resolve) => this.#waiters.push(resolve));
  }

  /**
   * Resolves when that has happened to all batches from before the call.
   * @param sealing - Resolves when the records that are still being serialized are in batches.
   * @returns their first failure that was unreported at the call, even if another call has thrown
   *   it since.
   */
  async allSettled(sealing: Promise<void> | null): Promise<WalrusError | null> {
    const flush = { last: Infinity, failure: this.#failure };
    this.#flushes.add(flush);
    if (sealing !== null) await sealing;
    flush.last = this.#lastNumber;
    while (this.#oldest <= flush.last) await this.next();
    this.#flushes.delete(flush);
    return flush.failure;
  }

  get #oldest(): number {
    for (const number of this.#unsettled.keys()) return number;
    return Number.POSITIVE_INFINITY;
  }

  /** @throws {WalrusError} The failure of a record that was not reported otherwise; once. */
  throwFailure(): void {
    const failure = this.#failure;
    if (failure === null) return;
    this.#failure = null;
    this.#sent?.report(failure);
    throw failure;
  }
}
