/** Empty files in the data directory that a serving node changes, beside its event loop. */
import type { Clock } from '../../base/system/clock.ts';
import type { DiskOperation, DiskQueue, QueuedDisk } from '../../base/system/diskQueue.ts';

export class MarkerSet {
  readonly #disk: QueuedDisk;
  readonly #clock: Clock;
  #present: readonly string[];
  /** A queue takes a thread, so it is open only during changes. */
  #queue: DiskQueue | null = null;
  #commitCount = 0;
  #closed: Promise<unknown> = Promise.resolve();

  /** Reads which of these files exist. */
  constructor({ disk, clock }: { disk: QueuedDisk; clock: Clock }, names: readonly string[]) {
    this.#disk = disk;
    this.#clock = clock;
    this.#present = names.filter((name) => disk.exists(name));
  }

  has(name: string): boolean {
    return this.#present.includes(name);
  }

  /** A full or failed disk must not stop a node that still serves reads. The next start retries. */
  set(names: readonly string[]): void {
    const added = names.filter((name) => !this.has(name));
    const removed = this.#present.filter((name) => !names.includes(name));
    this.#present = names;
    if (added.length + removed.length === 0) return;
    const operations: DiskOperation[] = [
      ...added.map((path) => ({ kind: 'create', path }) as const),
      ...removed.map((path) => ({ kind: 'remove', path }) as const),
      { kind: 'syncDirectory', path: '' },
    ];
    this.#queue ??= this.#disk.openQueue(this.#clock);
    this.#commitCount += 1;
    this.#queue.commit(operations, [], () => {
      this.#commitCount -= 1;
      if (this.#commitCount === 0) void this.settle();
    });
  }

  /** Resolves once no earlier change can reach the disk any more. */
  settle(): Promise<unknown> {
    const queue = this.#queue;
    this.#queue = null;
    if (queue !== null) this.#closed = Promise.all([this.#closed, queue.close()]);
    return this.#closed;
  }
}
