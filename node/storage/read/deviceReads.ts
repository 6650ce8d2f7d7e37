/**
 * Keeps readers from stalling the node (docs/adr/0345). Reads are blocking calls, so they may only
 * touch pages that this process has just written or loaded. Any other read is interrupted, the
 * thread pool loads what it needs, and it starts over.
 *
 * A load only fills the page cache, so nothing has to stay valid meanwhile. The large reads of a
 * fetch are made by threads as a whole (preparedReads.ts).
 */
import { assert } from '../../../base/assert.ts';
import type { Clock } from '../../../base/system/clock.ts';
import type { Disk } from '../../../base/system/disk.ts';
import type { ArenaSet } from '../space/arenaSet.ts';
import { PageLoader } from './pageLoader.ts';
import type { Line } from './pageLoader.ts';
import { PreparedReads, type PreparedReadOptions } from './preparedReads.ts';
import type { ByteRange, Seek, SoughtLog } from './seek.ts';

/** While a commit takes this long, a page that was evicted early could block for as long. */
const SUSPECT_COMMIT_MS = 200;
/**
 * A read needs up to six loads: a seek, the ends of blocks, records, a large batch. Beyond this,
 * the disk is so slow that the first ones expire before the last, and the read goes ahead.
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

/** Where a walk over frames begins, and where it is going: among recent writes, or before them. */
export interface Walk {
  readonly isStartRecent: boolean;
  readonly isTargetRecent: boolean;
}

interface DeviceReadsOptions {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly preparedReads?: PreparedReadOptions | undefined;
}

export class DeviceReads {
  readonly prepared: PreparedReads;
  readonly #canWait: boolean;
  readonly #loader: PageLoader;
  readonly #commits: { readonly ageMs: number };
  #isAttempting = false;
  #isOptional = false;
  #reader: Reader = 'client';
  #isWalkCached = false;
  #isWalkUrgent = false;
  /** Resolves once the interrupted read has what it needs. */
  #loaded: Promise<unknown> = Promise.resolve();

  constructor(
    arenas: ArenaSet,
    commits: { readonly ageMs: number },
    { disk, clock, preparedReads = {} }: DeviceReadsOptions,
  ) {
    this.#canWait = disk.isCached !== true;
    this.#commits = commits;
    this.#loader = new PageLoader(arenas, clock);
    this.prepared = new PreparedReads(arenas, this.#loader, clock, preparedReads);
    arenas.beforeRead = (address, end) => {
      if (this.isGuarded) this.require([{ address, end }]);
    };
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

  /** As `PageLoader.cacheTimeMs`. */
  get cacheTimeMs(): number {
    return this.#loader.cacheTimeMs;
  }

  /** Comes before each series of reads from the arenas. */
  beginWalk({ isStartRecent, isTargetRecent }: Walk): void {
    this.#isWalkCached = isStartRecent && this.#commits.ageMs <= SUSPECT_COMMIT_MS;
    this.#isWalkUrgent = isTargetRecent;
  }

  get canInterrupt(): boolean {
    return this.#isAttempting && this.#canWait;
  }

  /**
   * Whether the present walk may only read loaded pages. Each read checks that, but a walk that
   * can `require` all its ranges up front starts over only once.
   */
  get isGuarded(): boolean {
    return this.canInterrupt && !this.#isWalkCached;
  }

  /**
   * Whether a client's read is being attempted. Prepared reads never give way, so only it has them.
   */
  get isClientAttempt(): boolean {
    return this.canInterrupt && this.#reader === 'client';
  }

  /** Whether the present walk is a replay that may have its read prepared now. */
  get mayPrepare(): boolean {
    return this.isGuarded && !this.#isWalkUrgent && !this.#loader.isFull;
  }

  /** Interrupts a guarded walk unless these ranges have just been loaded. */
  require(ranges: readonly ByteRange[]): void {
    const loader = this.#loader;
    if (loader.has(ranges)) return;
    const isSkipped = this.#isOptional && loader.isFull;
    const line = this.#lineOf(this.#isWalkUrgent ? 'urgent' : 'usual');
    this.interrupt(() => loader.load(isSkipped ? [] : ranges, line));
  }

  /** Interrupts a guarded walk, and finishes a seek in the thread pool. */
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

  /** Loads what a reader will probably want next, unless the queue is half full. */
  readAhead(ranges: readonly ByteRange[]): void {
    const line = this.#lineOf('usual');
    if (this.#loader.mayReadAhead(line)) void this.#loader.load(ranges, line);
  }

  #lineOf(clientLine: Line): Line {
    return this.#reader === 'background' ? 'background' : clientLine;
  }

  /** The arenas are about to be closed. */
  stop(): void {
    this.#loader.stop();
    this.prepared.stop();
  }
}
