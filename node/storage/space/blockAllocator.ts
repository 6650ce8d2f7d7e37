/**
 * Knows which blocks are free. As long as any block of a chunk is used, the chunk is divided into
 * blocks of one class. When the last one is freed, the chunk can be used for anything. A block of
 * several chunks has them to itself. All of this is derived from the catalog at the start.
 */
import { assertDefined } from '../../../base/assert.ts';
import type { ArenaSet } from './arenaSet.ts';
import type { CatalogState } from '../catalog/catalog.ts';
import { ChunkTable } from './chunkTable.ts';
import { FreeBlocks } from './freeBlocks.ts';
import {
  BLOCK_CLASS_BYTES,
  blockBytes,
  CHUNK_BYTES,
  CHUNK_CLASS,
  type ByteRange,
} from '../geometry.ts';
import type { BlockRef } from '../catalog/replicaRecord.ts';

export type Block = Pick<BlockRef, 'address' | 'blockClass'>;

/**
 * Allocates blocks by size class. The most recently freed ones are used first, but on a shared disk
 * the lowest chunks, so that the ends of the files become free.
 */
export class BlockAllocator {
  readonly #arenas: ArenaSet;
  readonly #chunks = new ChunkTable();
  /** Of the classes below a whole chunk. */
  readonly #freeBlocks = BLOCK_CLASS_BYTES.slice(0, CHUNK_CLASS).map(() => new FreeBlocks());
  #usedBytes = 0;
  #pinCount = 0;
  readonly #freedWhilePinned: Block[] = [];
  /** The bytes of all blocks that this process has allocated. */
  takenBytes = 0;
  /** Called when a chunk was taken, so that new ones can be prepared. */
  onChunkTaken: () => void = () => undefined;
  /** Called when a block becomes free, with its old content. */
  onFreed: (block: Block) => void = () => undefined;

  /** @param used - Every block that is in use. */
  constructor(arenas: ArenaSet, used: readonly Block[]) {
    this.#arenas = arenas;
    const chunks = this.#chunks;
    const smallAddresses = new Set<number>();
    for (const { address, blockClass } of used) {
      if (blockClass < CHUNK_CLASS) smallAddresses.add(address);
      this.#use(address, blockClass);
    }
    for (const chunk of arenas.chunkAddresses().reverse()) {
      if (chunks.blockCount(chunk) === 0) chunks.addFree(chunk);
      else this.#divide(chunk, chunks.blockClass(chunk), smallAddresses);
    }
  }

  get usedBytes(): number {
    return this.#usedBytes;
  }

  get usedChunkCount(): number {
    return this.#chunks.usedCount;
  }

  /** Chunks that are written with zeros and free. */
  get freeChunkCount(): number {
    return this.#chunks.freeCount;
  }

  /**
   * Free chunks and blocks. A chunk's worth of each small class does not count: every disk has
   * about that much left over, and would never be reported full while it rejects large batches.
   */
  get freeBytes(): number {
    return this.#freeBlocks.reduce(
      (sum, { count }, blockClass) =>
        sum + Math.max(0, count * blockBytes(blockClass) - CHUNK_BYTES),
      this.#chunks.freeCount * CHUNK_BYTES,
    );
  }

  /** Whether the space at an address may hold old data, which the page cache no longer has. */
  isReused(address: number): boolean {
    return !this.#chunks.isNew(chunkOf(address));
  }

  /** Whether a chunk is free, or has a free block. */
  hasFreeSpace(chunk: number): boolean {
    return this.#chunks.blockCount(chunk) === 0 || this.#freePositionsIn(chunk).length > 0;
  }

  /** How a chunk is divided. One that is free, or part of a larger block, counts as one block. */
  blocksOf(chunk: number): (ByteRange & { readonly isFree: boolean })[] {
    if (this.#chunks.blockCount(chunk) === 0)
      return [{ address: chunk, end: chunk + CHUNK_BYTES, isFree: true }];
    const size = Math.min(CHUNK_BYTES, blockBytes(this.#chunks.blockClass(chunk)));
    const free = new Set(this.#freePositionsIn(chunk));
    return Array.from({ length: CHUNK_BYTES / size }, (_, index) => {
      const address = chunk + index * size;
      return { address, end: address + size, isFree: free.has(index * size) };
    });
  }

  #freePositionsIn(chunk: number): readonly number[] {
    return this.#freeBlocks[this.#chunks.blockClass(chunk)]?.positionsIn(chunk) ?? [];
  }

  /** The largest class that has a free block of at least this size; null if there is none. */
  freeClassFor(sizeBytes: number): number | null {
    const blockClass = this.#freeBlocks.findLastIndex(({ count }) => count > 0);
    return blockClass >= 0 && blockBytes(blockClass) >= sizeBytes ? blockClass : null;
  }

  /**
   * The address of a free block.
   * @throws {WalrusError} DISK_FULL
   */
  allocate(blockClass: number): number {
    const address =
      blockClass < CHUNK_CLASS
        ? this.#takeSmall(blockClass)
        : this.#takeChunks(blockBytes(blockClass) / CHUNK_BYTES);
    this.#use(address, blockClass);
    try {
      if (this.#arenas.shared) this.#arenas.preallocate(address, blockBytes(blockClass));
    } catch (error) {
      this.#freeNow(address, blockClass);
      throw error;
    }
    this.takenBytes += blockBytes(blockClass);
    return address;
  }

  /** Keeps the content of all blocks that are in use, until the returned function is called. */
  pin(): () => void {
    this.#pinCount += 1;
    return () => {
      this.#pinCount -= 1;
      for (const { address, blockClass } of this.#freedWhilePinned.splice(0))
        this.free(address, blockClass);
    };
  }

  /** Gives up to `countMax` free chunks back, but not the lowest `keptCount`. Returns how many. */
  shrink(keptCount: number, countMax: number): number {
    const cut = this.#arenas.cutOff(this.#chunks.freeChunks().slice(keptCount), countMax);
    for (const chunk of cut) this.#chunks.take(chunk);
    return cut.length;
  }

  #takeSmall(blockClass: number): number {
    const free = assertDefined(this.#freeBlocks[blockClass], 'A block class must be known');
    const isShared = this.#arenas.shared !== undefined;
    let chunk = isShared ? free.lowestChunk() : free.nextChunk();
    if (chunk === undefined || (isShared && (this.#chunks.lowestRun(1) ?? Infinity) < chunk)) {
      chunk = this.#takeChunks(1);
      this.#divide(chunk, blockClass, new Set());
    }
    return free.take(chunk);
  }

  /** Free chunks side by side, or fresh ones. */
  #takeChunks(count: number): number {
    const chunks = this.#chunks;
    const isAny = count === 1 && !this.#arenas.shared;
    let first = isAny ? chunks.takeNext() : chunks.lowestRun(count);
    if (first === undefined) {
      first = this.#arenas.nextFreshChunk(count);
      this.#arenas.takeFreshChunk(first, count);
      if (count > 1) return first;
      chunks.markNew(first);
    } else if (!isAny) chunks.take(first, count);
    this.onChunkTaken();
    return first;
  }

  #use(address: number, blockClass: number): void {
    const end = address + blockBytes(blockClass);
    for (let chunk = chunkOf(address); chunk < end; chunk += CHUNK_BYTES)
      this.#chunks.addBlock(chunk, blockClass);
    this.#usedBytes += end - address;
  }

  free(address: number, blockClass: number): void {
    if (this.#pinCount > 0) this.#freedWhilePinned.push({ address, blockClass });
    else this.#freeNow(address, blockClass);
  }

  #freeNow(address: number, blockClass: number): void {
    const end = address + blockBytes(blockClass);
    const free = this.#freeBlocks[blockClass];
    this.#arenas.held.drop(address, end - address);
    for (let chunk = chunkOf(address); chunk < end; chunk += CHUNK_BYTES) {
      const leftCount = this.#chunks.removeBlock(chunk, blockClass);
      if (!this.#arenas.holds(address)) continue; // it is in a lost arena, which cannot be used
      if (leftCount > 0) free?.add(chunk, address - chunk);
      else {
        free?.removeChunk(chunk);
        this.#chunks.addFree(chunk);
      }
    }
    this.#usedBytes -= end - address;
    this.onFreed({ address, blockClass });
  }

  /** Adds a prepared chunk. It is used after the recycled ones. */
  addPreparedChunk(address: number): void {
    this.#chunks.addFree(address, true);
    this.#chunks.markNew(address);
  }

  /** Lists those blocks of a chunk that are not used. */
  #divide(chunk: number, blockClass: number, used: ReadonlySet<number>): void {
    const free = this.#freeBlocks[blockClass];
    const size = blockBytes(blockClass);
    for (let at = CHUNK_BYTES - size; free && at >= 0; at -= size) {
      if (!used.has(chunk + at)) free.add(chunk, at);
    }
  }
}

/** The address of the chunk that a block is in. */
export function chunkOf(address: number): number {
  return address - (address % CHUNK_BYTES);
}

/** The addresses of all chunks that a block has a part of. */
export function chunksOf({ address, blockClass }: Block): number[] {
  const length = Math.ceil(blockBytes(blockClass) / CHUNK_BYTES);
  return Array.from({ length }, (_, index) => chunkOf(address) + index * CHUNK_BYTES);
}

/** Moves the frontiers of the arenas beyond every block in the catalog. */
export function claimBlocks(arenas: ArenaSet, state: CatalogState): BlockRef[] {
  const blocks: BlockRef[] = [];
  for (const record of state.values()) {
    for (const block of record.blocks) {
      arenas.claim(block.address, blockBytes(block.blockClass));
      blocks.push(block);
    }
  }
  return blocks;
}
