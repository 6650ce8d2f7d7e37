/** The partitions that wait for a pass on this node, in the order in which they get one. */
import { Backoff } from '../../base/scheduling/backoff.ts';
import type { Clock } from '../../base/system/clock.ts';
import type { CompactionBacklog } from '../metrics/metrics.ts';
import { partitionKey } from '../state/partitionKey.ts';
import type { PartitionIdentity } from '../state/partitionKey.ts';

/** The pause after a failed pass. */
const RETRY_BACKOFF = new Backoff({ minMs: 500, maxMs: 300_000 });

interface Due {
  readonly at: PartitionIdentity;
  readonly dirtyBytes: number;
  readonly sinceMs: number;
  readonly retryAtMs: number;
  readonly delayMs: number;
}

export class DuePartitions {
  readonly #clock: Clock;
  readonly #due = new Map<string, Due>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Takes what a round has found, with the dirty bytes. Those that were due keep their turn. */
  replace(found: ReadonlyMap<PartitionIdentity, number>): void {
    const keys = new Set([...found.keys()].map(partitionKey));
    for (const key of this.#due.keys()) if (!keys.has(key)) this.#due.delete(key);
    const fresh = {
      sinceMs: this.#clock.monotonicMs(),
      retryAtMs: 0,
      delayMs: RETRY_BACKOFF.minMs,
    };
    for (const [at, dirtyBytes] of found) {
      const key = partitionKey(at);
      this.#due.set(key, { ...(this.#due.get(key) ?? fresh), at, dirtyBytes });
    }
  }

  /** The partition whose turn it is; null if none can have a pass now. */
  next(running: ReadonlySet<string>): PartitionIdentity | null {
    const nowMs = this.#clock.monotonicMs();
    for (const [key, { at, retryAtMs }] of this.#due)
      if (retryAtMs <= nowMs && !running.has(key)) return at;
    return null;
  }

  /** After a failure, the partition waits behind all others. */
  ended(at: PartitionIdentity, isDone: boolean): void {
    const key = partitionKey(at);
    const due = this.#due.get(key);
    this.#due.delete(key);
    if (isDone || due === undefined) return;
    const retryAtMs = this.#clock.monotonicMs() + due.delayMs;
    this.#due.set(key, { ...due, retryAtMs, delayMs: RETRY_BACKOFF.after(due.delayMs) });
  }

  backlog(): CompactionBacklog {
    const nowMs = this.#clock.monotonicMs();
    const backlog = { sizeBytes: 0, delayMs: 0 };
    for (const { dirtyBytes, sinceMs } of this.#due.values()) {
      backlog.sizeBytes += dirtyBytes;
      backlog.delayMs = Math.max(backlog.delayMs, nowMs - sinceMs);
    }
    return backlog;
  }
}
