/**
 * Keeps readers from stalling the node (docs/adr/0345). The event loop reads only what the kernel
 * can take from the page cache. Any other read is interrupted, the thread pool loads what it needs,
 * and it starts over. A load only fills the page cache, so nothing has to stay valid meanwhile.
 */
import { assert } from '../../../base/assert.ts';
import type { Clock } from '../../../base/system/clock.ts';
import type { Disk } from '../../../base/system/disk.ts';
import type { ByteRange } from '../geometry.ts';
import type { ArenaSet, ReadGuard } from '../space/arenaSet.ts';
import { PageLoader } from './pageLoader.ts';
import type { Line } from './pageLoader.ts';
import type { Seek, SoughtLog } from './seek.ts';

/**
 * A read needs up to six loads: a seek, the ends of blocks, records, a large batch. Beyond this,
 * the first ones are evicted before the last has ended, and the read goes ahead.
 */
const LOAD_COUNT_MAX = 16;

/** The result of a read that has to start over. */
export class Loading {
  /** Never rejects. */
  readonly done: Promise<unknown>;

  constructor(done: Promise<unknown>) {
    this.done = done;
  }
}

/** Shared, because a stack trace would cost more than the read. */
const INTERRUPTION = new Error('A read would wait for the device');

/** The loads of a background reader give way to those of clients. */
export type Reader = 'client' | 'background';

interface DeviceReadsOptions {
  readonly disk: Disk;
  readonly clock: Clock;
}

export class DeviceReads implements ReadGuard {
  readonly #arenas: ArenaSet;
  readonly #canWait: boolean;
  readonly #loader: PageLoader;
  #isAttempting = false;
  #isOptional = false;
  #reader: Reader = 'client';
  #isWalkUrgent = false;
  /** What the present walk will probably read. */
  #expected: readonly ByteRange[] = [];
  /** Resolves once the interrupted read has what it needs. */
  #loaded: Promise<unknown> = Promise.resolve();

  constructor(arenas: ArenaSet, { disk, clock }: DeviceReadsOptions) {
    this.#arenas = arenas;
    this.#canWait = disk.isCached !== true;
    this.#loader = new PageLoader(arenas, clock);
    arenas.guard = this;
  }

  /**
   * Runs `read` unless it would wait for the device.
   * @param read - It must have no effects before its last read, and rethrow unknown errors.
   * @param isOptional - The caller has other loads to wait for, so a full queue loads nothing.
   */
  attempt<Result>(read: () => Result, isOptional = false): Result | Loading {
    assert(!this.#isAttempting, 'Attempts to read are not nested');
    this.#isAttempting = true;
    this.#isOptional = isOptional;
    try {
      return read();
    } catch (error) {
      if (error !== INTERRUPTION) throw error;
      return new Loading(this.#loaded);
    } finally {
      this.#isAttempting = false;
      this.#reader = 'client';
    }
  }

  /** Repeats `attempt` until it has a result. */
  async run<Result>(read: () => Result, reader: Reader = 'client'): Promise<Result> {
    for (let count = 0; count < LOAD_COUNT_MAX; count += 1) {
      this.#reader = reader;
      const result = this.attempt(read);
      if (!(result instanceof Loading)) return result;
      await result.done;
    }
    return read();
  }

  /**
   * Comes before each series of reads from the arenas.
   * @param isUrgent - It is for the records that were written last.
   */
  beginWalk(isUrgent: boolean): void {
    this.#isWalkUrgent = isUrgent;
    this.#expected = [];
  }

  /** A load for the present walk covers these ranges too, so that it starts over only once. */
  expect(ranges: readonly ByteRange[]): void {
    this.#expected = ranges;
  }

  get canInterrupt(): boolean {
    return this.#isAttempting && this.#canWait;
  }

  hasJustLoaded(range: ByteRange): boolean {
    return this.#loader.has(range);
  }

  load(missed: ByteRange): never {
    const loader = this.#loader;
    const isSkipped = this.#isOptional && loader.isFull;
    const ranges = isSkipped ? [] : [missed, ...this.#expected];
    const line = this.#lineOf(this.#isWalkUrgent ? 'urgent' : 'usual');
    // A reader that is faster than the disk mostly finds what it has asked to be read ahead.
    this.interrupt(() => loader.loadOf(missed.address) ?? loader.load(ranges, line));
  }

  /** Interrupts the present attempt, and finishes a seek in the thread pool. */
  seekAside(log: SoughtLog, range: ByteRange, seek: Seek<unknown>): never {
    const loader = this.#loader;
    const isSkipped = this.#isOptional && loader.isFull;
    this.interrupt(() => (isSkipped ? loader.load([]) : loader.seek(log, range, seek)));
  }

  /** Ends the present attempt. It starts over after `load`, unless the disk is closed by then. */
  interrupt(load: () => Promise<unknown>): never {
    assert(this.canInterrupt, 'Only an attempt is interrupted');
    const loader = this.#loader;
    this.#loaded = new Promise<void>((resolve) => {
      if (loader.isStopped) return;
      void load().then(() => {
        if (!loader.isStopped) resolve();
      });
    });
    throw INTERRUPTION;
  }

  /** A direct write has dropped these pages from the page cache. */
  forget(range: ByteRange): void {
    this.#loader.forget(range);
  }

  /** Loads what a reader will probably want next, unless it is cached or the queue is half full. */
  readAhead(ranges: readonly ByteRange[]): void {
    const line = this.#lineOf('usual');
    const last = ranges.at(-1);
    if (last === undefined || !this.#loader.mayReadAhead(line)) return;
    if (this.#arenas.stagedFrom(last.end - 1) > 0 || this.#arenas.isCached(last.end - 1)) return;
    void this.#loader.load(ranges, line);
  }

  #lineOf(clientLine: Line): Line {
    return this.#reader === 'background' ? 'background' : clientLine;
  }

  /** The arenas are about to be closed. */
  stop(): void {
    this.#loader.stop();
  }
}
