/** The fetch that a consumer awaits from each node. */
import type { ReadPartition } from './readPartition.ts';

/** How many abandoned fetches may be unanswered. Beyond that, a seek waits for the long poll. */
const ABANDONED_COUNT_MAX = 32;

export class PendingFetches {
  readonly #byRoute = new Map<string, readonly ReadPartition[]>();
  #abandonedCount = 0;

  has(route: string): boolean {
    return this.#byRoute.has(route);
  }

  begin(route: string, partitions: readonly ReadPartition[]): void {
    this.#byRoute.set(route, partitions);
    for (const partition of partitions) partition.isBusy = true;
  }

  /** @returns whether the response counts. */
  end(route: string, partitions: readonly ReadPartition[]): boolean {
    if (this.#byRoute.get(route) === partitions) return this.#byRoute.delete(route);
    this.#abandonedCount -= 1;
    return false;
  }

  /** Stops waiting for what may be a long poll, so that a fetch with other offsets can leave. */
  abandon(route: string): void {
    const partitions = this.#byRoute.get(route);
    if (partitions === undefined || this.#abandonedCount >= ABANDONED_COUNT_MAX) return;
    this.#abandonedCount += 1;
    this.#byRoute.delete(route);
    for (const partition of partitions) partition.isBusy = false;
  }
}
