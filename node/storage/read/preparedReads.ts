/**
 * Large reads of old records that are made off the event loop (docs/adr/0345). The thread pool
 * copies the frames into a buffer, another thread verifies and unpacks them, and the fetch that
 * starts over takes that buffer into its response.
 *
 * - Only verified batches come out. A frame names its block's epoch, its position and its offset,
 *   so a block that was reused or erased meanwhile yields none.
 * - A result belongs to one log. Its reader has checked the metadata and the replica again.
 * - This reports no damage, and tries a place only once. After a failure, or if the response was
 *   discarded, the ordinary read decides (replicaReader.ts). So does one that finds no space here.
 */
import { copyBytes } from '../../../base/binary/copy.ts';
import { assert, assertDefined } from '../../../base/assert.ts';
import type { BufferPool } from '../../../base/binary/bufferPool.ts';
import type { ResponseBuffers } from '../../../base/binary/responseBuffers.ts';
import type { Clock, Timer } from '../../../base/system/clock.ts';
import { KIB, MIB, type Offset, offset } from '../../../base/units.ts';
import { batchSizeOf, nextOffsetOf } from '../../../protocol/recordBatch.ts';
import { BLOCK_DATA_START } from '../blocks/blockHeader.ts';
import type { ReplicaRecord } from '../catalog/replicaRecord.ts';
import { blockBytes } from '../geometry.ts';
import type { ArenaSet } from '../space/arenaSet.ts';
import { unpackSlices, type Slice, type Unpacker } from './batchUnpacker.ts';
import type { PageLoader } from './pageLoader.ts';
import type { ByteRange } from './seek.ts';

/** Of the reads of one disk that are under way or wait for their reader. Half may be read ahead. */
export const PREPARED_BYTES_MAX = 16 * MIB;
/** A result that nobody has taken by then is dropped. */
export const PREPARED_MS_MAX = 5000;
/** For less, the event loop spends more on the threads than on the read. */
const BYTES_MIN = 128 * KIB;
/** How many places that have been tried are remembered. */
const TRIED_COUNT_MAX = 1024;

const ON_THIS_THREAD: Unpacker = { unpack: (job) => Promise.resolve(unpackSlices(job)) };

/** A position while reading frames. */
export interface LogCursor {
  blockIndex: number;
  position: number;
}

/** What a read needs of a `ReplicaLog`. */
interface ReadLog {
  readonly record: ReplicaRecord;
  readonly tail: number;
  readonly stagedRuns: readonly { readonly baseOffset: number }[];
}

export interface PreparedReadOptions {
  /** Default: the caller's thread unpacks. */
  readonly unpacker?: Unpacker | undefined;
  /** The smallest read that is prepared. */
  readonly bytesMin?: number | undefined;
}

/** A read for a response. */
export interface WantedRead {
  readonly log: ReadLog;
  readonly from: number;
  readonly limit: number;
  readonly maxBytes: number;
  readonly buffers: ResponseBuffers;
}

/** Verified batches that wait for their reader. */
export interface ReadyBatches {
  readonly buffer: Uint8Array;
  /** The part of it that has not been taken. */
  bytes: Uint8Array;
  readonly nextOffset: number;
  /** Behind the last batch. */
  readonly end: LogCursor;
  readonly expiry: Timer;
}

export interface PreparedRead {
  readonly log: ReadLog;
  from: number;
  readonly sizeBytes: number;
  readonly pool: BufferPool;
  /** Resolves once it is ready or has failed. */
  readonly done: Promise<unknown>;
  ready: ReadyBatches | null;
}

interface PlannedSlice extends Slice, ByteRange {
  readonly blockIndex: number;
}

export class PreparedReads {
  readonly #arenas: ArenaSet;
  readonly #loader: PageLoader;
  readonly #clock: Clock;
  readonly #unpacker: Unpacker;
  readonly #bytesMin: number;
  readonly #reads: PreparedRead[] = [];
  /** The oldest is first. */
  readonly #tried = new Set<string>();
  #sizeBytes = 0;

  constructor(arenas: ArenaSet, loader: PageLoader, clock: Clock, options: PreparedReadOptions) {
    this.#arenas = arenas;
    this.#loader = loader;
    this.#clock = clock;
    this.#unpacker = options.unpacker ?? ON_THIS_THREAD;
    this.#bytesMin = options.bytesMin ?? BYTES_MIN;
  }

  find(log: ReadLog, from: number): PreparedRead | undefined {
    return this.#reads.find((read) => read.from === from && read.log === log);
  }

  /** Leaves the next read at this place to the ordinary way. */
  skip(log: ReadLog, from: number): void {
    this.#tried.add(placeKey(log, from));
    const [oldest] = this.#tried;
    if (oldest !== undefined && this.#tried.size > TRIED_COUNT_MAX) this.#tried.delete(oldest);
  }

  /**
   * Starts a read that a fetch is waiting for.
   * @param cursor - At the frame that begins with `wanted.from`.
   * @returns undefined if the ordinary read should be used.
   */
  start(wanted: WantedRead, cursor: LogCursor): PreparedRead | undefined {
    if (this.#tried.has(placeKey(wanted.log, wanted.from))) return undefined;
    const slices = planSlices(wanted, cursor);
    if (this.#loader.has(slices)) return undefined;
    return this.#begin(wanted, slices, PREPARED_BYTES_MAX);
  }

  /** Starts the read that will probably be next. @returns false if it is not being prepared. */
  startAhead(wanted: WantedRead, cursor: LogCursor): boolean {
    if (this.find(wanted.log, wanted.from)) return true;
    if (!this.#loader.mayReadAhead('usual')) return false;
    return this.#begin(wanted, planSlices(wanted, cursor), PREPARED_BYTES_MAX / 2) !== undefined;
  }

  /**
   * Returns as many batches of a ready read as the limits allow, and at least one unless it reaches
   * beyond `limit`. The others wait for the next call.
   */
  take(read: PreparedRead, wanted: WantedRead): { bytes: Uint8Array; nextOffset: Offset } {
    const ready = assertDefined(read.ready, 'Only a ready read is taken');
    const { length, nextOffset } = prefixWithin(ready, wanted);
    let bytes = ready.bytes.subarray(0, length);
    const isAll = length === ready.bytes.length;
    // A response is charged for its batches, so it gets no buffer that is mostly empty.
    const isHandedOver = isAll && 4 * length >= ready.buffer.length;
    if (isHandedOver) wanted.buffers.adopt(ready.buffer);
    else {
      const copy = wanted.buffers.take(length).subarray(0, length);
      copyBytes(copy, bytes);
      bytes = copy;
    }
    this.skip(read.log, read.from);
    read.from = nextOffset;
    ready.bytes = ready.bytes.subarray(length);
    if (isAll) this.#remove(read, isHandedOver ? null : ready.buffer);
    return { bytes, nextOffset: offset(nextOffset) };
  }

  /** Drops the results. The loader, which has stopped, finishes no further read. */
  stop(): void {
    for (const read of [...this.#reads]) if (read.ready) this.#remove(read, read.ready.buffer);
  }

  #begin(wanted: WantedRead, slices: PlannedSlice[], bytesMax: number): PreparedRead | undefined {
    const { log, from, buffers } = wanted;
    const sizeBytes = slices.reduce((sum, { length }) => sum + length, 0);
    // The disk does not have the staged batches yet, and the pages that a full disk has held back.
    const limit = Math.min(wanted.limit, log.stagedRuns[0]?.baseOffset ?? log.tail);
    if (from >= limit || this.#arenas.held.problem !== null) return undefined;
    if (sizeBytes < this.#bytesMin || this.#sizeBytes + sizeBytes > bytesMax) return undefined;
    if (slices.some(({ address, end }) => this.#arenas.unreadable.find(address, end)))
      return undefined;
    const { promise: done, resolve } = Promise.withResolvers<unknown>();
    const read: PreparedRead = { log, from, sizeBytes, pool: buffers.pool, done, ready: null };
    this.#reads.push(read);
    this.#sizeBytes += sizeBytes;
    resolve(this.#run(read, slices, limit));
    return read;
  }

  async #run(read: PreparedRead, slices: PlannedSlice[], limit: number): Promise<void> {
    const buffer = read.pool.takeMovable(read.sizeBytes);
    const isRead = await this.#loader.readInto(buffer, slices);
    const job = { buffer, slices, baseOffset: read.from, limit };
    const unpacked = isRead ? await this.#unpacker.unpack(job) : null;
    if (unpacked === null || unpacked.length === 0 || this.#loader.isStopped) {
      this.skip(read.log, read.from);
      this.#remove(read, unpacked?.buffer ?? null);
      return;
    }
    const { blockIndex } = assertDefined(slices[unpacked.sliceIndex], 'A batch ends in a slice');
    read.ready = {
      buffer: unpacked.buffer,
      bytes: unpacked.buffer.subarray(0, unpacked.length),
      nextOffset: unpacked.nextOffset,
      end: { blockIndex, position: unpacked.position },
      expiry: this.#clock.setTimer(PREPARED_MS_MAX, () => {
        // Otherwise, a slow reader that does not wait for the disk would never find a result.
        this.skip(read.log, read.from);
        this.#remove(read, unpacked.buffer);
      }),
    };
  }

  /** @param buffer - Goes back to its pool. */
  #remove(read: PreparedRead, buffer: Uint8Array | null): void {
    const at = this.#reads.indexOf(read);
    assert(at >= 0, 'A prepared read ends once');
    this.#reads.splice(at, 1);
    this.#sizeBytes -= read.sizeBytes;
    read.ready?.expiry.cancel();
    if (buffer) read.pool.giveMovable(buffer);
  }
}

function placeKey(log: ReadLog, from: number): string {
  return `${log.record.segmentId}/${from}`;
}

/** Where `maxBytes` of frames from a cursor on are stored, as far as the blocks know their ends. */
function planSlices({ log, maxBytes }: WantedRead, cursor: LogCursor): PlannedSlice[] {
  const slices: PlannedSlice[] = [];
  let { blockIndex, position } = cursor;
  for (let left = maxBytes; left > 0; blockIndex += 1, position = BLOCK_DATA_START) {
    const block = log.record.blocks[blockIndex];
    if (block === undefined || block.end === 0) break;
    const length = Math.min(block.end - position, left);
    if (length <= 0) continue;
    const address = block.address + position;
    const epoch = { boot: block.boot, count: block.count };
    const capacity = blockBytes(block.blockClass);
    slices.push({ blockIndex, epoch, capacity, position, length, address, end: address + length });
    left -= length;
  }
  return slices;
}

function prefixWithin(
  { bytes, nextOffset: end }: ReadyBatches,
  { from, limit, maxBytes }: WantedRead,
): { length: number; nextOffset: number } {
  if (bytes.length <= maxBytes && end <= limit) return { length: bytes.length, nextOffset: end };
  let length = 0;
  let nextOffset = from;
  while (length < bytes.length && nextOffsetOf(bytes, length) <= limit) {
    const sizeBytes = batchSizeOf(bytes, length);
    if (length > 0 && length + sizeBytes > maxBytes) break;
    nextOffset = nextOffsetOf(bytes, length);
    length += sizeBytes;
  }
  return { length, nextOffset };
}
