/**
 * What becomes of a producer's batches: which are in flight, how many records are stored or have
 * failed, and the failure that nobody has been told yet.
 */
import type { WalrusError } from '../../base/errors.ts';
import type { ProducedBatch } from '../../protocol/client/produce.ts';
import type { OutgoingBatch } from './partitionSender.ts';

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
    } else {
      this.#failedRecords += batch.recordsCount;
      this.#lastFailure = error;
      if (!batch.isWatched) this.#failure ??= error;
    }
    batch.done?.(error, outcome);
    const waiters = this.#waiters;
    this.#waiters = [];
    for (const wake of waiters) wake();
  }

  /** Reduces the time for batches in flight. */
  hurry(untilMs: number): void {
    for (const batch of this.#unsettled.values()) {
      batch.deadlineMs = Math.min(batch.deadlineMs, untilMs);
    }
  }

  /** Resolves when a batch has been stored or has failed. */
  next(): Promise<void> {
    return new Promise((resolve) => this.#waiters.push(resolve));
  }

  /** Resolves when that has happened to all batches from before the call. */
  async allSettled(): Promise<void> {
    const last = this.#lastNumber;
    while (this.#oldest <= last) await this.next();
  }

  get #oldest(): number {
    for (const number of this.#unsettled.keys()) return number;
    return Number.POSITIVE_INFINITY;
  }

  /** @throws {WalrusError} The failure of a record that was not reported otherwise; once. */
  throwFailure(): void {
    const failure = this.#failure;
    this.#failure = null;
    if (failure !== null) throw failure;
  }
}
