/**
 * Contiguous bytes of one replica that are accepted but not in their block yet. Buffers come from a
 * pool.
 */
import { copyBytes } from '../../../base/binary/copy.ts';
import type { SharedRegion } from '../../../base/binary/sharedRegion.ts';
import { KIB, MIB } from '../../../base/units.ts';
import { BLOCK_SPAN } from '../geometry.ts';

/** The usual buffer of a busy replica. A run only outgrows it for one large batch. */
export const RUN_BYTES_MAX = 512 * KIB;
/** The small ones double, because thousands of replicas may hold one each. */
const BUFFER_CLASS_BYTES = [
  ...[2, 4, 8, 16, 32, 64, 128].map((size) => size * KIB),
  RUN_BYTES_MAX,
  MIB + 4 * KIB,
  2 * MIB,
  BLOCK_SPAN,
];
/**
 * How many bytes of free buffers are kept. Two groups are staged at a time, and V8 answers many new
 * buffers with full garbage collections.
 */
const POOL_BYTES_MAX = 48 * MIB;

/** Smaller runs usually wait behind the journal, and would cut the shared region into pieces. */
const SHARED_RUN_BYTES_MIN = 16 * KIB;

const NO_BYTES = new Uint8Array(0);

/** Free staging buffers by size. */
export class RunPool {
  readonly #free: Uint8Array[][] = BUFFER_CLASS_BYTES.map(() => []);
  readonly #region: SharedRegion | null;
  #freeBytes = 0;

  /** @param region - The disk's thread writes from its buffers without a copy. */
  constructor(region: SharedRegion | null = null) {
    this.#region = region;
  }

  /**
   * A buffer of at least `sizeBytes` with arbitrary content. One for a larger batch is not kept.
   */
  take(sizeBytes: number): Uint8Array {
    const bufferClass = BUFFER_CLASS_BYTES.findIndex((size) => size >= sizeBytes);
    const classBytes = BUFFER_CLASS_BYTES[bufferClass] ?? 0;
    const shared = classBytes < SHARED_RUN_BYTES_MIN ? null : this.#region?.take(classBytes);
    if (shared) return shared;
    const buffer = this.#free[bufferClass]?.pop();
    this.#freeBytes -= buffer?.length ?? 0;
    if (buffer) return buffer;
    // The load has changed, and buffers of other sizes must not fill the pool for ever.
    if (this.#freeBytes > POOL_BYTES_MAX / 2) this.#drop(sizeBytes);
    return new Uint8Array(BUFFER_CLASS_BYTES[bufferClass] ?? sizeBytes);
  }

  give(buffer: Uint8Array): void {
    if (this.#region?.give(buffer) === true) return;
    const free = this.#free[BUFFER_CLASS_BYTES.indexOf(buffer.length)];
    if (!free || this.#freeBytes + buffer.length > POOL_BYTES_MAX) return;
    free.push(buffer);
    this.#freeBytes += buffer.length;
  }

  /** Leaves all free buffers to the garbage collector. */
  clear(): void {
    this.#drop(this.#freeBytes);
  }

  #drop(sizeBytes: number): void {
    const keptBytes = this.#freeBytes - sizeBytes;
    for (const free of this.#free) {
      while (free.length > 0 && this.#freeBytes > keptBytes)
        this.#freeBytes -= free.pop()?.length ?? 0;
    }
  }
}

/** The staged bytes of one replica: `length` bytes that belong at `address` on the disk. */
export class WriteRun {
  readonly #pool: RunPool;
  buffer: Uint8Array;
  length = 0;
  readonly address: number;
  /** Which of its replica's blocks that is. */
  readonly blockIndex: number;
  /** The offset and the position of its first frame, which may follow a block's header. */
  baseOffset = Infinity;
  framesStart = 0;
  /** How many of the first bytes are in the journal. */
  journaledBytes = 0;
  /** Whether a write of it has been planned. From then on, it never changes. */
  isClosed = false;

  constructor(pool: RunPool, blockIndex: number, address: number, sizeBytes: number) {
    this.blockIndex = blockIndex;
    this.#pool = pool;
    this.address = address;
    this.buffer = pool.take(sizeBytes);
  }

  /** Makes room for `count` more bytes and returns where they go. */
  reserve(count: number): number {
    const at = this.length;
    if (at + count > this.buffer.length) {
      const larger = this.#pool.take(at + count);
      copyBytes(larger, this.buffer.subarray(0, at));
      this.#pool.give(this.buffer);
      this.buffer = larger;
    }
    this.length = at + count;
    return at;
  }

  release(): void {
    this.#pool.give(this.buffer);
    this.buffer = NO_BYTES;
    this.length = 0;
  }
}
