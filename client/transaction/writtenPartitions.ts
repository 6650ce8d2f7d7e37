/**
 * The partitions that a transaction's commit names. In return, their leaders store its batches
 * without first adding the partition in the metadata (T7).
 */
import { assertDefined } from '../../base/assert.ts';
import type { Offset } from '../../base/units.ts';
import type { CommitTransactionRequest } from '../../protocol/client/transactions.ts';

/** Further partitions are enlisted before their first batch, so that the commit stays small. */
export const NAMED_COUNT_MAX = 256;

interface Name {
  readonly topic: string;
  readonly partition: number;
}

export class WrittenPartitions {
  readonly #byKey = new Map<string, Name & { firstOffset: Offset | null }>();

  /** @returns whether the commit will name the partition. */
  add({ topic, partition }: Name): boolean {
    const key = keyOf({ topic, partition });
    if (!this.#byKey.has(key) && this.#byKey.size < NAMED_COUNT_MAX)
      this.#byKey.set(key, { topic, partition, firstOffset: null });
    return this.#byKey.has(key);
  }

  noteStored(name: Name, baseOffset: Offset): void {
    const named = this.#byKey.get(keyOf(name));
    if (named !== undefined && baseOffset < (named.firstOffset ?? Infinity))
      named.firstOffset = baseOffset;
  }

  /** Once all batches are acknowledged. */
  list(): CommitTransactionRequest['written'] {
    return [...this.#byKey.values()].map(({ firstOffset, ...name }) => ({
      ...name,
      firstOffset: assertDefined(firstOffset, 'A transaction commits only what is stored'),
    }));
  }
}

function keyOf({ topic, partition }: Name): string {
  return `${topic}/${partition}`;
}
