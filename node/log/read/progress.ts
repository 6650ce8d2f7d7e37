/**
 * Wakes requests that wait for a topic to advance: records were committed here, or segments sealed
 * or opened.
 */
import { firstOf } from '../../../base/scheduling/firstOf.ts';
import type { Clock } from '../../../base/system/clock.ts';
import type { NodeParts } from '../../start/nodeParts.ts';
import type { PartitionName } from '../router.ts';

/** Gets the partition that has committed records, or null for a change of the metadata. */
type Listener = (partition: number | null) => void;

export class LogProgress {
  readonly #listeners = new Map<string, Set<Listener>>();
  readonly #downloads = new WeakMap<Promise<void>, Set<string>>();

  constructor({ metadata, host }: Pick<NodeParts, 'metadata' | 'host'>) {
    host.onCommitted((segmentId) => {
      const segment = metadata.state.segments.get(segmentId);
      if (segment !== undefined) this.#wake(segment.topic, segment.partition);
    });
    metadata.onApplied((change) => {
      if (this.#listeners.size === 0) return;
      const topics = change.isRestored ? [...this.#listeners.keys()] : change.topics;
      for (const topic of topics) this.#wake(topic);
      for (const segmentId of change.segments) {
        const segment = metadata.state.segments.get(segmentId);
        if (segment !== undefined && !change.topics.has(segment.topic)) this.#wake(segment.topic);
      }
    });
  }

  /** Calls `listener` whenever a topic advances, until the returned function is called. */
  onMove(topic: string, listener: Listener): () => void {
    const listeners = this.#listeners.getOrInsertComputed(topic, () => new Set());
    listeners.add(listener);
    return () => {
      listeners.delete(listener);
      if (listeners.size === 0 && this.#listeners.get(topic) === listeners) {
        this.#listeners.delete(topic);
      }
    };
  }

  /** Resolves when the topic advances, or after `withinMs`. */
  async moved(topic: string, withinMs: number, clock: Clock): Promise<void> {
    await firstOf(clock, withinMs, [(wake) => this.onMove(topic, wake)]);
  }

  /** Wakes the readers of a partition after a download: once, however often they have looked. */
  wakeAfter(download: Promise<void>, { topic, partition }: PartitionName): void {
    const waiting = this.#downloads.get(download) ?? new Set();
    const key = `${topic}/${partition}`;
    if (!waiting.has(key)) void download.then(() => this.#wake(topic, partition));
    this.#downloads.set(download, waiting.add(key));
  }

  #wake(topic: string, partition: number | null = null): void {
    const listeners = this.#listeners.get(topic);
    if (listeners === undefined) return;
    for (const listener of [...listeners]) listener(partition);
  }
}
