/**
 * Staging: the bytes of one replica that are accepted but not in their block yet. They are
 * contiguous, so one write takes them there. Buffers come from a small pool.
 */
import { KIB, MIB } from '../../base/units.ts';
import { BLOCK_SPAN } from './geometry.ts';

/** The usual buffer of a busy replica. replicaLog.ts decides when its bytes are written. */
export const RUN_BYTES_MAX = 512 * KIB;
/** The small ones double, because thousands of replicas may hold one each. */
const BUFFER_CLASS_BYTES = [
  ...[2, 4, 8, 16, 32, 64, 128].map((size) => size * KIB),
  ...[RUN_BYTES_MAX, 2 * MIB, BLOCK_SPAN],
];
/**
 * How many free buffers of each class are kept. Each replica that is written directly needs one of
 * 2 MiB at the same time, and V8 answers many new ones with full garbage collections.
 */
const POOL_COUNT_MAX = [256, 128, 128, 64, 32, 16, 16, 16, 16, 2] as const;

/** Free staging buffers by size. */
export class RunPool {
  readonly #free: Uint8Array[][] = BUFFER_CLASS_BYTES.map(() => []);

  /**
   * A buffer of at least `sizeBytes` with arbitrary content. One for a larger batch is not kept.
   */
  take(sizeBytes: number): Uint8Array {
    const bufferClass = BUFFER_CLASS_BYTES.findIndex((size) => size >= sizeBytes);
    const size = BUFFER_CLASS_BYTES[bufferClass] ?? sizeBytes;
    return this.#free[bufferClass]?.pop() ?? new Uint8Array(size);
  }

  give(buffer: Uint8Array): void {
    const bufferClass = BUFFER_CLASS_BYTES.findIndex((size) => size === buffer.length);
    const free = this.#free[bufferClass];
    if (free && free.length < (POOL_COUNT_MAX[bufferClass] ?? 0)) free.push(buffer);
  }
}

/** The staged bytes of one replica: `length` bytes that belong at `address` on the disk. */
export class WriteRun {
  readonly #pool: RunPool;
  buffer: Uint8Array;
  length = 0;
  address: number;
  /** How many of the first bytes are in the journal. */
  journaledBytes = 0;
  /** Whether a write to the block has begun. The rest does not go to the journal. */
  isLeaving = false;

  constructor(pool: RunPool, address: number, sizeBytes: number) {
    this.#pool = pool;
    this.address = address;
    this.buffer = pool.take(sizeBytes);
  }

  /** Makes room for `count` more bytes and returns where they go. */
  reserve(count: number): number {
    const at = this.length;
    if (at + count > this.buffer.length) {
      const larger = this.#pool.take(at + count);
      larger.set(this.buffer.subarray(0, at));
      this.#pool.give(this.buffer);
      this.buffer = larger;
    }
    this.length = at + count;
    return at;
  }

  /** Removes the first `count` bytes, because they are written. */
  drop(count: number): void {
    this.buffer.copyWithin(0, count, this.length);
    this.address += count;
    this.length -= count;
  }

  release(): void {
    this.#pool.give(this.buffer);
    this.buffer = new Uint8Array(0);
    this.length = 0;
  }
}
