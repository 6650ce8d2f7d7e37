/**
 * Memory that is granted in order of arrival. A grant needs only that the pool is not full, so any
 * size gets its turn, and grants exceed the limit by at most one.
 */
import { assert } from '../assert.ts';

export class MemoryPool {
  readonly limitBytes: number;
  /** Oldest first. Empty unless the pool is full. */
  readonly #waiting = new Set<() => void>();
  #usedBytes = 0;

  constructor(limitBytes: number) {
    this.limitBytes = limitBytes;
  }

  get usedBytes(): number {
    return this.#usedBytes;
  }

  get isFull(): boolean {
    return this.#usedBytes >= this.limitBytes;
  }

  get waitingCount(): number {
    return this.#waiting.size;
  }

  /** Counts memory as used, or as free again if `bytes` is negative. */
  add(bytes: number): void {
    this.#usedBytes += bytes;
    assert(this.#usedBytes >= 0, 'Memory is released only once');
    if (bytes < 0 && this.#waiting.size > 0) this.#serve();
  }

  /** Joins the line of a full pool. @param grant - Adds what it needs before it returns. */
  enqueue(grant: () => void): void {
    assert(this.isFull, 'Only a full pool has a line');
    this.#waiting.add(grant);
  }

  leave(grant: () => void): void {
    this.#waiting.delete(grant);
  }

  #serve(): void {
    for (const grant of this.#waiting) {
      if (this.isFull) return;
      this.#waiting.delete(grant);
      grant();
    }
  }
}
