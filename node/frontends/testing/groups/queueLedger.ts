/** Checks a queue by what its workers see (Q1 to Q4). A record is named `partition/offset`. */
import { ok } from 'node:assert';

/** A time in which a worker could be sure to hold a record. */
export interface Tenure {
  readonly record: string;
  readonly fromMs: number;
  toMs: number;
}

export class QueueLedger {
  readonly produced = new Set<string>();
  /** Those that a worker has finished, whatever became of its acknowledgement. */
  readonly processed = new Set<string>();
  readonly #acceptedMs = new Map<string, number>();
  readonly #tenures: Tenure[] = [];

  delivered(record: string, requestedMs: number, nowMs: number): Tenure {
    ok(
      requestedMs <= (this.#acceptedMs.get(record) ?? Infinity),
      `${record} has returned after it was acknowledged`,
    );
    const tenure = { record, fromMs: nowMs, toMs: nowMs };
    this.#tenures.push(tenure);
    return tenure;
  }

  accepted(record: string, nowMs: number): void {
    if (!this.#acceptedMs.has(record)) this.#acceptedMs.set(record, nowMs);
  }

  checkEnd(deadLetters: ReadonlySet<string>): void {
    const held = this.#tenures.filter(({ fromMs, toMs }) => toMs > fromMs);
    for (const [record, tenures] of Map.groupBy(held, (each) => each.record)) {
      ok(
        tenures.every(({ fromMs }, at) => fromMs >= (tenures[at - 1]?.toMs ?? 0)),
        `${record} had two locks at once`,
      );
    }
    for (const record of this.produced) {
      ok(
        this.processed.has(record) || deadLetters.has(record),
        `${record} is neither processed nor a dead letter`,
      );
    }
    ok(this.#acceptedMs.size > 0 && deadLetters.size > 0, 'The run has shown nothing');
  }
}
