/** Counts work, so that one can wait for what has begun so far, without a promise for each. */
import { assert } from '../assert.ts';

interface Waiter {
  /** It waits for the tickets below this. */
  readonly begunCount: number;
  leftCount: number;
  readonly resolve: () => void;
}

export class InProgress {
  #begunCount = 0;
  #pendingCount = 0;
  #waiters: Waiter[] = [];

  get begunCount(): number {
    return this.#begunCount;
  }

  /** @returns the ticket for `end`. */
  begin(): number {
    this.#pendingCount += 1;
    this.#begunCount += 1;
    return this.#begunCount - 1;
  }

  /** Work may end in any order. */
  end(ticket: number): void {
    assert(this.#pendingCount > 0, 'Work ends once');
    this.#pendingCount -= 1;
    if (this.#waiters.length === 0) return;
    for (const waiter of this.#waiters) {
      if (ticket < waiter.begunCount) waiter.leftCount -= 1;
      if (waiter.leftCount === 0) waiter.resolve();
    }
    this.#waiters = this.#waiters.filter(({ leftCount }) => leftCount > 0);
  }

  /** Work that begins later neither delays this nor counts for it. */
  whenEnded(): Promise<void> {
    if (this.#pendingCount === 0) return Promise.resolve();
    return new Promise((resolve) => {
      this.#waiters.push({ begunCount: this.#begunCount, leftCount: this.#pendingCount, resolve });
    });
  }
}
