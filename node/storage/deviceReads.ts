/**
 * Keeps readers of old data from stalling the node (docs/adr/0345). Reads are blocking calls, which
 * is fastest for what the page cache has. Unless that has lately served all of them, a reader of
 * old data is interrupted before it might block, the thread pool loads what it needs, and the
 * reader starts over.
 *
 * A load only fills the page cache. What it reads is dropped, and the real read finds any failure.
 */
import { assert } from '../../base/assert.ts';
import type { Clock } from '../../base/system/clock.ts';
import type { Disk } from '../../base/system/disk.ts';
import { KIB, MIB } from '../../base/units.ts';
import type { ArenaSet } from './arenaSet.ts';
import { PageLoader } from './pageLoader.ts';
import type { ByteRange } from './pageLoader.ts';

/** The disk is cold again once this much has come from the device... */
const MISSED_BYTES_MIN = 16 * KIB;
/** ...or nobody has read old data for this long, or a commit has taken this long. */
const WARM_IDLE_MS = 2000;
const SUSPECT_COMMIT_MS = 200;
/** It is warm once the page cache has served this much in a row: a load costs a copy. */
const WARM_BYTES = 64 * MIB;
/** A read needs block headers, an index, records and perhaps a large batch. Then it blocks. */
const LOAD_COUNT_MAX = 6;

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

export class DeviceReads {
  readonly #disk: Disk;
  readonly #clock: Clock;
  readonly #loader: PageLoader;
  #isAttempting = false;
  /** What the interrupted read needs. */
  #needed: readonly ByteRange[] = [];
  #deviceBytes: number;
  readonly #commits: { readonly ageMs: number };
  #readMs = Number.NEGATIVE_INFINITY;
  #loadedBytesAtMiss = 0;

  constructor(disk: Disk, arenas: ArenaSet, clock: Clock, commits: { readonly ageMs: number }) {
    this.#commits = commits;
    this.#disk = disk;
    this.#clock = clock;
    this.#loader = new PageLoader(arenas, clock);
    this.#deviceBytes = disk.deviceReadBytes?.() ?? 0;
  }

  /**
   * Runs `read` unless it would wait for the device.
   * @param read - It must have no effects before its last read, and rethrow unknown errors.
   * @param isOptional - The caller has other loads to wait for, so a full queue loads nothing.
   */
  attempt<Result>(read: () => Result, isOptional = false): Result | Loading {
    assert(!this.#isAttempting, 'Attempts to read are not nested');
    this.#isAttempting = true;
    try {
      return read();
    } catch (error) {
      if (error !== INTERRUPTION) throw error;
      const isSkipped = isOptional && this.#loader.isFull;
      return new Loading(this.#loader.load(isSkipped ? [] : this.#needed));
    } finally {
      this.#isAttempting = false;
    }
  }

  /** Repeats `attempt` until it has a result. */
  async run<Result>(read: () => Result): Promise<Result> {
    for (let count = 0; count < LOAD_COUNT_MAX; count += 1) {
      const result = this.attempt(read);
      if (!(result instanceof Loading)) return result;
      await result.done;
    }
    return read();
  }

  /** Whether the present read can be interrupted, and should `require` what it reads. */
  get isGuarded(): boolean {
    const deviceBytes = this.#isAttempting ? this.#disk.deviceReadBytes?.() : undefined;
    if (deviceBytes === undefined) return false;
    const nowMs = this.#clock.monotonicMs();
    const { loadedBytes } = this.#loader;
    const hasMissed = deviceBytes - this.#deviceBytes >= MISSED_BYTES_MIN;
    if (
      hasMissed ||
      nowMs - this.#readMs > WARM_IDLE_MS ||
      this.#commits.ageMs > SUSPECT_COMMIT_MS
    ) {
      this.#deviceBytes = deviceBytes;
      this.#loadedBytesAtMiss = loadedBytes;
    }
    this.#readMs = nowMs;
    return loadedBytes - this.#loadedBytesAtMiss < WARM_BYTES;
  }

  /** Interrupts a guarded read unless these ranges have just been loaded. */
  require(ranges: readonly ByteRange[]): void {
    if (this.#loader.has(ranges)) return;
    this.#needed = ranges;
    throw INTERRUPTION;
  }

  /** Loads what a reader will probably want next, if the device has nothing else to do. */
  readAhead(ranges: readonly ByteRange[]): void {
    if (this.#loader.isIdle) void this.#loader.load(ranges);
  }

  /** The arenas are about to be closed. */
  stop(): void {
    this.#loader.stop();
  }
}
