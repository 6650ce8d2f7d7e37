/**
 * Reuses large buffers. A new buffer for each batch would cost its pages, the time to fill it with
 * zeros, and frequent garbage collections.
 *
 * Ownership: whoever takes a buffer is its only owner. It gives the buffer back exactly once, when
 * nothing reads it any more: no socket still sends it, and no view of it is left. If in doubt, do
 * not give it back: the garbage collector frees it. In the simulator and in tests, `spoils`
 * overwrites returned buffers, so that a later read is noticed.
 *
 * With I/O threads, buffers come from the region that those share, for as long as it has space. So
 * a buffer need not begin at the start of its memory, and is copied with copy.ts.
 */
import { assert } from '../assert.ts';
import { KIB } from '../units.ts';
import { copyBytes } from './copy.ts';
import type { SharedRegion } from './sharedRegion.ts';

/**
 * The sizes of buffers: powers of two, and slightly more for the headers around a batch of that
 * size.
 */
const SMALLEST_BYTES = 64 * KIB;
/**
 * A smaller buffer is allocated in its exact size: the smallest class would waste more than it
 * saves.
 */
const POOLED_BYTES_MIN = SMALLEST_BYTES / 2;
const MARGIN_BYTES = 4 * KIB;
/** Up to 4 MiB, the default of `maxFetchBytes`. */
const CLASS_COUNT = 7;
const CLASS_BYTES = Array.from(
  { length: CLASS_COUNT },
  (_, index) => SMALLEST_BYTES * 2 ** index + MARGIN_BYTES,
);
/** The sizes for `takeBriefly`, and the share of the pool's bound that each may have. */
const SMALL_CLASS_BYTES = [1, 2, 4, 8, 16, 32].map((size) => size * KIB);
const SMALL_CLASS_SHARE = 1 / 16;
/** Rounding up less than this would multiply the memory of a backlog. */
const SMALL_BYTES_MIN = 256;
const POISON = 0xdb;

/** Gives a buffer of at least a size. */
export interface BufferSource {
  take(sizeBytes: number): Uint8Array;
  /** Takes back a buffer that has not been used after all. */
  give?(buffer: Uint8Array): void;
}

/** New ones, in their exact size, for the garbage collector. */
export const NEW_BUFFERS: BufferSource = { take: (sizeBytes) => new Uint8Array(sizeBytes) };

export interface BufferPoolOptions {
  /** The most free buffers that are kept, in bytes. */
  readonly maxFreeBytes: number;
  /** Overwrites returned buffers. */
  readonly spoils?: boolean;
  readonly region?: SharedRegion | null;
}

/**
 * Free buffers by size. Those outside its sizes are allocated and dropped as if there were no pool.
 */
export class BufferPool implements BufferSource {
  readonly region: SharedRegion | null;
  readonly #options: BufferPoolOptions;
  readonly #free: Uint8Array[][] = CLASS_BYTES.map(() => []);
  readonly #freeSmall: Uint8Array[][] = SMALL_CLASS_BYTES.map(() => []);
  #freeBytes = 0;

  constructor(options: BufferPoolOptions) {
    this.#options = options;
    this.region = options.region ?? null;
  }

  get freeBytes(): number {
    return this.#freeBytes;
  }

  /**
   * A buffer of at least `sizeBytes`, usually larger. Its content is arbitrary.
   * @param isShared - false for one that is kept for long, and would crowd the shared region.
   */
  take(sizeBytes: number, isShared = true): Uint8Array {
    if (sizeBytes < POOLED_BYTES_MIN) return new Uint8Array(sizeBytes);
    const index = CLASS_BYTES.findIndex((bytes) => bytes >= sizeBytes);
    return this.#reuse(this.#free[index], CLASS_BYTES[index] ?? sizeBytes, isShared);
  }

  /** As `take`, for a batch in transit: a request can have thousands, so small ones are reused. */
  takeBriefly(sizeBytes: number): Uint8Array {
    if (sizeBytes < SMALL_BYTES_MIN || sizeBytes >= POOLED_BYTES_MIN) return this.take(sizeBytes);
    const index = SMALL_CLASS_BYTES.findIndex((bytes) => bytes >= sizeBytes);
    return this.#reuse(this.#freeSmall[index], SMALL_CLASS_BYTES[index] ?? sizeBytes);
  }

  #reuse(free: Uint8Array[] | undefined, sizeBytes: number, isShared = true): Uint8Array {
    const shared = free === undefined || !isShared ? null : this.region?.take(sizeBytes);
    if (shared) return shared;
    const found = free?.pop();
    if (found === undefined) return new Uint8Array(sizeBytes);
    this.#freeBytes -= found.length;
    return found;
  }

  /** Takes back a whole buffer. Nothing else may use it any more. */
  give(buffer: Uint8Array): void {
    const { length } = buffer;
    const isSmall = length <= POOLED_BYTES_MIN;
    const index = (isSmall ? SMALL_CLASS_BYTES : CLASS_BYTES).indexOf(length);
    const free = index < 0 ? undefined : (isSmall ? this.#freeSmall : this.#free)[index];
    const smallBytesMax = SMALL_CLASS_SHARE * this.#options.maxFreeBytes;
    const isFull = isSmall && (free?.length ?? 0) * length >= smallBytesMax;
    this.#keep(buffer, isFull ? undefined : free);
  }

  #keep(buffer: Uint8Array, free: Uint8Array[] | undefined): void {
    const { spoils, maxFreeBytes } = this.#options;
    if (spoils === true) buffer.fill(POISON);
    if (this.region?.give(buffer) === true) return;
    if (free === undefined || this.#freeBytes + buffer.length > maxFreeBytes) return;
    assert(!free.includes(buffer), 'A buffer is given back once');
    free.push(buffer);
    this.#freeBytes += buffer.length;
  }
}

/**
 * A copy of a batch with several readers. Each reader calls `release` when it is done, and the last
 * one returns the buffer. If one never does, the garbage collector frees it.
 */
export class SharedBytes {
  readonly bytes: Uint8Array;
  readonly #pool: BufferPool;
  readonly #buffer: Uint8Array;
  #userCount = 1;

  /** Starts with one user: the caller. */
  constructor(pool: BufferPool, source: Uint8Array) {
    this.#pool = pool;
    this.#buffer = pool.takeBriefly(source.length);
    this.bytes = this.#buffer.subarray(0, source.length);
    copyBytes(this.bytes, source);
  }

  get hasOtherUsers(): boolean {
    return this.#userCount > 1;
  }

  /** Adds a user. */
  retain(): void {
    assert(this.#userCount > 0, 'Bytes are shared while somebody has them');
    this.#userCount += 1;
  }

  release(): void {
    assert(this.#userCount > 0, 'Each user releases shared bytes once');
    this.#userCount -= 1;
    if (this.#userCount === 0) this.#pool.give(this.#buffer);
  }
}
