/**
 * Memory for bodies and unsent responses. Most HTTP connections are new, and nothing is known of
 * their pace. So any client may fill the limit, and faster ones have some room above it.
 *
 * A grant needs only that its part is not full. Grants exceed the largest part by at most one
 * message and the overdraft.
 */
import { assert } from '../../../base/assert.ts';
import type { Pace } from '../../../base/scheduling/transferPace.ts';

const FILL_MAX: Readonly<Record<Pace, number>> = { slow: 1, unproven: 5 / 4, prompt: 3 / 2 };

export class MessageMemory {
  readonly #limitBytes: number;
  /** Oldest first, and at most one for each request. */
  readonly #waiting = new Set<() => boolean>();
  #usedBytes = 0;
  #overdrawnBy: object | null = null;

  constructor(limitBytes: number) {
    this.#limitBytes = limitBytes;
  }

  hasRoom(pace: Pace): boolean {
    return this.#usedBytes < FILL_MAX[pace] * this.#limitBytes;
  }

  /** One body may always grow. Otherwise partial bodies could all wait for each other. */
  tryOverdraw(body: object): boolean {
    this.#overdrawnBy ??= body;
    return this.#overdrawnBy === body;
  }

  /** Counts bytes of a message, or releases them and its overdraft if `bytes` is negative. */
  add(message: object, bytes: number): void {
    this.#usedBytes += bytes;
    assert(this.#usedBytes >= 0, 'Memory is released only once');
    if (bytes >= 0) return;
    if (this.#overdrawnBy === message) this.#overdrawnBy = null;
    for (const tryTake of this.#waiting) if (tryTake()) this.#waiting.delete(tryTake);
  }

  /** Calls `tryTake` after each release, until it succeeds. @returns how to stop waiting. */
  wait(tryTake: () => boolean): () => void {
    this.#waiting.add(tryTake);
    return () => void this.#waiting.delete(tryTake);
  }
}
