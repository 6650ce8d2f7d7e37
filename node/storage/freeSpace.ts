/**
 * The free space of a disk, and what the arenas take of it, as last measured. Asking the file
 * system can block, so the queue does it, and callers get the figures of the measurement before.
 *
 * Both are measured together. So the arenas' own growth never makes the spare space outdated: it
 * lowers what is free and what is promised alike. Only other writers do, and they may at any time.
 */
import type { Clock } from '../../base/system/clock.ts';
import type { DiskQueue, MeasureOperation } from '../../base/system/diskQueue.ts';

export interface FreeSpaceOptions {
  readonly queue: DiskQueue;
  readonly clock: Clock;
  /** Older figures are measured again when somebody uses them. */
  readonly ageMsMax: number;
  /** The file system cannot tell. */
  readonly onFailure: (error: unknown) => void;
}

export class FreeSpace {
  readonly #options: FreeSpaceOptions;
  #freeBytes = 0;
  readonly #takenBytes = new Map<string, number>();
  /** The files that were written since they were measured. */
  readonly #written = new Set<string>();
  /** When the next measurement is due; never while one is in flight, or after the end. */
  #dueMs = Infinity;
  #isStopped = false;

  constructor(options: FreeSpaceOptions) {
    this.#options = options;
  }

  get freeBytes(): number {
    if (!this.#isStopped && this.#options.clock.monotonicMs() >= this.#dueMs) this.#measure();
    return this.#freeBytes;
  }

  takenBytesOf(path: string): number {
    return this.#takenBytes.get(path) ?? 0;
  }

  /** A write of the file is in the queue, or done. */
  noteWritten(path: string): void {
    this.#written.add(path);
  }

  /** Takes the results of a measurement. The first one is made while the disk is opened. */
  adopt({ paths, takenBytes = [], freeBytes = 0 }: Omit<MeasureOperation, 'kind'>): void {
    this.#freeBytes = freeBytes;
    for (const [index, path] of paths.entries()) this.#takenBytes.set(path, takenBytes[index] ?? 0);
    this.#dueMs = this.#options.clock.monotonicMs() + this.#options.ageMsMax;
  }

  stop(): void {
    this.#isStopped = true;
  }

  #measure(): void {
    const operation: MeasureOperation = { kind: 'measure', paths: [...this.#written] };
    this.#written.clear();
    this.#dueMs = Infinity;
    this.#options.queue.commit([operation], [], ({ error }) => {
      this.adopt(operation);
      if (error) this.#options.onFailure(error);
    });
  }
}
