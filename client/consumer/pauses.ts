/** Which partitions return no records for now. A pause also covers what is assigned later. */
import type { TopicPartition } from '../../protocol/client/fetchPositions.ts';
import { keyOf } from './readPartition.ts';

/** One partition or, without a number, all of a topic. */
export interface PartitionSelector {
  readonly topic: string;
  readonly partition?: number;
}

export class Pauses {
  /** By topic. A partition's own entry takes precedence. */
  readonly #topics = new Map<string, { isPaused: boolean; partitions: Map<number, boolean> }>();
  /** How many things each partition waits for, such as calls of `onAssigned`. */
  readonly #holds = new Map<string, number>();
  readonly #deferrals = new Map<string, number>();

  set({ topic, partition }: PartitionSelector, isPaused: boolean): void {
    const entry = this.#topics.getOrInsertComputed(topic, () => ({
      isPaused: false,
      partitions: new Map(),
    }));
    if (partition === undefined) {
      entry.isPaused = isPaused;
      entry.partitions.clear();
    } else entry.partitions.set(partition, isPaused);
  }

  /** Whether the program has paused a partition. */
  isPaused({ topic, partition }: TopicPartition): boolean {
    const entry = this.#topics.size === 0 ? undefined : this.#topics.get(topic);
    return entry !== undefined && (entry.partitions.get(partition) ?? entry.isPaused);
  }

  /** Adds a hold (1), or releases one (-1). */
  hold(name: TopicPartition, change: 1 | -1): void {
    count(this.#holds, name, change);
  }

  /** The same for a hold that lets fetches continue. */
  defer(name: TopicPartition, change: 1 | -1): void {
    count(this.#deferrals, name, change);
  }

  /** Whether a partition's records must not be returned. */
  blocks(name: TopicPartition): boolean {
    return this.blocksFetch(name) || (this.#deferrals.size > 0 && this.#deferrals.has(keyOf(name)));
  }

  blocksFetch(name: TopicPartition): boolean {
    return this.isPaused(name) || (this.#holds.size > 0 && this.#holds.has(keyOf(name)));
  }
}

function count(counts: Map<string, number>, name: TopicPartition, change: number): void {
  const sum = (counts.get(keyOf(name)) ?? 0) + change;
  if (sum === 0) counts.delete(keyOf(name));
  else counts.set(keyOf(name), sum);
}
