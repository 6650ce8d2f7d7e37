/**
 * The partitions that one consumer has read to their end. Its fetches leave them out until the
 * local replica commits more, or their topic's metadata changes.
 */
import { isMember, unsealedSegment } from '../../state/queries.ts';
import type { FetchPartition } from '../../../protocol/client/fetch.ts';
import type { PartitionName } from '../router.ts';
import type { FetchServices, WakeUp } from './fetchState.ts';
import type { Reservation } from './responseBudget.ts';

interface IdleTopic<Item> {
  readonly items: Map<number, Item>;
  readonly unsubscribe: () => void;
}

export class IdlePartitions<Item> implements WakeUp {
  readonly #services: FetchServices;
  readonly #topics = new Map<string, IdleTopic<Item>>();
  readonly #listeners = new Set<() => void>();
  readonly #woken: Item[] = [];

  constructor(services: FetchServices) {
    this.#services = services;
  }

  get isEmpty(): boolean {
    return this.#topics.size === 0 && !this.isWoken;
  }

  get isWoken(): boolean {
    return this.#woken.length > 0;
  }

  onWake(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** The long poll of a fetch that has only idle partitions. */
  async wait(timeoutMs: number, reservation: Reservation): Promise<void> {
    const { clock } = this.#services.context;
    if (!this.isWoken) await reservation.until(clock, timeoutMs, (wake) => this.onWake(wake));
  }

  /**
   * Whether a wake-up is likely to come with a confirmed end. A distant follower gets no notices,
   * so its fetches had better confirm while they wait than a round trip after the record.
   */
  wakesConfirmed(name: PartitionName): boolean {
    return this.#services.reader.watermarks.isConfirmedLocally(name);
  }

  /** @returns false unless a local replica ends at the offset, and so will see more. */
  add({ topic, partition, offset }: FetchPartition, item: Item): boolean {
    const { context, router, progress } = this.#services;
    const { host, self } = context;
    const segment = unsealedSegment(router.metadata, topic, partition);
    if (segment?.state !== 'OPEN' || !isMember(segment, self.diskId)) return false;
    if (host.highWatermark(segment) !== offset) return false;
    const idle = this.#topics.get(topic) ?? {
      items: new Map<number, Item>(),
      unsubscribe: progress.onMove(topic, (moved) => this.#wake(topic, moved)),
    };
    this.#topics.set(topic, idle);
    idle.items.set(partition, item);
    return true;
  }

  delete({ topic, partition }: PartitionName): void {
    const idle = this.#topics.get(topic);
    idle?.items.delete(partition);
    if (idle?.items.size !== 0) return;
    idle.unsubscribe();
    this.#topics.delete(topic);
  }

  /** The items that have stopped being idle since the last call. */
  takeWoken(): Item[] {
    return this.#woken.splice(0);
  }

  /** Also releases all subscriptions. */
  wakeAll(): void {
    for (const topic of this.#topics.keys()) this.#wake(topic, null);
  }

  #wake(topic: string, moved: number | null): void {
    const items = this.#topics.get(topic)?.items;
    if (items === undefined || (moved !== null && !items.has(moved))) return;
    for (const partition of moved === null ? items.keys() : [moved]) {
      this.#woken.push(items.get(partition) as Item);
      this.delete({ topic, partition });
    }
    for (const listener of [...this.#listeners]) listener();
  }
}
