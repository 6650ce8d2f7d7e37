/**
 * The exception in C2: a store that has been full for a whole retention may lose the records that
 * were deleted at least that long ago.
 */
import type { RecordsEnd } from '../../testing/tiering/storeChecker.ts';
import type { Metadata } from '../../state/types.ts';
import type { SimCluster } from '../simCluster.ts';
import { SIM_TIERING } from '../simStore.ts';

interface LogStarts {
  readonly atMs: number;
  readonly index: number;
  readonly nextTopicId: number;
  readonly byTopicId: ReadonlyMap<number, readonly number[]>;
}

export class FullStoreRule {
  readonly #cluster: SimCluster;
  /** Since the store was first full. */
  readonly #history: LogStarts[] = [];
  #lastFullMs = -Infinity;

  constructor(cluster: SimCluster) {
    this.#cluster = cluster;
    cluster.onOpened((_, { metadata }) =>
      metadata.onApplied(() => {
        if (this.#history.length > 0) this.#note(metadata.state);
      }),
    );
  }

  /** The store has rejected a request as full. */
  noteFull(): void {
    this.#lastFullMs = this.#cluster.scheduler.nowMs;
    for (const { parts } of this.#cluster.machines) if (parts) this.#note(parts.metadata.state);
  }

  /** Whether a backup may now lose an object with these records. */
  allows(ends: readonly RecordsEnd[]): boolean {
    const thenMs = this.#cluster.scheduler.nowMs - SIM_TIERING.backupRetentionMs;
    const then = this.#history.findLast(({ atMs }) => atMs <= thenMs);
    if (then === undefined || this.#lastFullMs < thenMs) return false;
    return ends.every(({ topicId, partition, to }) => {
      const starts = then.byTopicId.get(topicId);
      return starts === undefined ? topicId < then.nextTopicId : to <= (starts[partition] ?? 0);
    });
  }

  #note({ lastApplied: index, nextTopicId, topics }: Metadata): void {
    if (index <= (this.#history.at(-1)?.index ?? 0)) return;
    const byTopicId = new Map<number, number[]>();
    for (const { topicId, partitions } of topics.values())
      byTopicId.set(
        topicId,
        partitions.map(({ logStartOffset }) => logStartOffset),
      );
    this.#history.push({ atMs: this.#cluster.scheduler.nowMs, index, nextTopicId, byTopicId });
  }
}
