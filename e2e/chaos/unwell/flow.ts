/** When each number went into one path through the cluster, and when it came out. Pure. */
import type { Anomaly, ReadRecord, Reader } from '../../history/history.ts';
import { parseNumber } from '../../history/numbers.ts';

/** Number N goes to partition N modulo this. The applications have the same constant. */
export const PARTITION_COUNT = 6;

export class Flow {
  readonly #sentMs: readonly number[];
  readonly #isOrdered: boolean;
  /** The first arrival of each number. Groups and queues may deliver it again. */
  readonly #arrivedMs = new Map<number, number>();
  readonly #events: ReadRecord[] = [];

  /** @param sentMs - By number. Its owner appends to it. */
  constructor(sentMs: readonly number[], isOrdered: boolean) {
    this.#sentMs = sentMs;
    this.#isOrdered = isOrdered;
  }

  toReader(name: string): Reader {
    // Without offsets, a redelivery looks like a duplicate. `checkStored` finds real ones.
    const allowed: Anomaly[] = this.#isOrdered ? ['duplicate'] : ['duplicate', 'reordered'];
    return { name, events: this.#events, allowed };
  }

  get missingCount(): number {
    return this.#sentMs.length - this.#arrivedMs.size;
  }

  arrived(number: number, atMs: number): void {
    this.#events.push(identifyNumber(number, this.#sentMs.length));
    if (this.#sentMs[number] === undefined) return;
    this.#arrivedMs.getOrInsert(number, atMs);
  }

  /** A quantile of the latency of what was sent in a period. What is missing takes forever. */
  latencyMs(share: number, fromMs: number, toMs: number): number {
    const sorted = this.#sentMs
      .flatMap((atMs, number) => (atMs >= fromMs && atMs < toMs ? this.#endOf(number) - atMs : []))
      .sort((a, b) => a - b);
    return sorted[Math.ceil(share * sorted.length) - 1] ?? Infinity;
  }

  #endOf(number: number): number {
    return this.#arrivedMs.get(number) ?? Infinity;
  }
}

/** Turns a number that was read into an event of a history. */
export function identifyNumber(number: number, sentCount: number): ReadRecord {
  return { ...parseNumber(String(number), sentCount), partition: number % PARTITION_COUNT };
}
