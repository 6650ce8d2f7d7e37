/** Checks what a group received from a topic against the numbers 0, 1, 2... that were produced. */

export type Anomaly = 'lost' | 'duplicated' | 'reordered' | 'redelivered' | 'corrupt';

interface Delivery {
  readonly partition: number;
  readonly offset: number;
  readonly value: string;
}

export class Ledger {
  #producedCount = 0;
  readonly #pending = new Set<number>();
  /** The value at each offset, by partition. */
  readonly #logs = new Map<number, number[]>();
  readonly #found = new Map<Anomaly, { count: number; readonly first: string }>();

  get producedCount(): number {
    return this.#producedCount;
  }

  /** Produced, and not yet received. */
  get pendingCount(): number {
    return this.#pending.size;
  }

  /** Returns the next number to produce. */
  next(): number {
    this.#pending.add(this.#producedCount);
    return this.#producedCount++;
  }

  receive(delivery: Delivery): void {
    const { partition, offset, value } = delivery;
    const anomaly = this.#check(delivery);
    if (anomaly !== null)
      this.#note(anomaly, `${value} at offset ${offset} of partition ${partition}`);
  }

  /** Returns the anomalies since the last call. What is still pending counts as lost. */
  settle(): { readonly anomaly: Anomaly; readonly text: string }[] {
    for (const value of this.#pending) this.#note('lost', String(value));
    const found = [...this.#found].map(([anomaly, { count, first }]) => ({
      anomaly,
      text: `${count} ${anomaly}, first ${first}`,
    }));
    this.#pending.clear();
    this.#found.clear();
    return found;
  }

  #check({ partition, offset, value }: Delivery): Anomaly | null {
    const number = Number(value);
    if (!/^\d+$/.test(value) || number >= this.#producedCount) return 'corrupt';
    const log = this.#logs.get(partition) ?? [];
    this.#logs.set(partition, log);
    if (log[offset] !== undefined) return log[offset] === number ? 'redelivered' : 'corrupt';
    const isInOrder = offset >= log.length && number > (log.at(-1) ?? -1);
    log[offset] = number;
    if (!this.#pending.delete(number)) return 'duplicated';
    return isInOrder ? null : 'reordered';
  }

  #note(anomaly: Anomaly, first: string): void {
    const entry = this.#found.get(anomaly) ?? { count: 0, first };
    entry.count += 1;
    this.#found.set(anomaly, entry);
  }
}
