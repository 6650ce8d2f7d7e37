/**
 * Knows which blocks are free. As long as any block of a chunk is used, the chunk is divided into
 * blocks of one class. When the last one is freed, the chunk can be used for anything. A block of
 * several chunks has them to itself. All of this is derived from the catalog at the start.
 */
import { assert, assertDefined } from '../../base/assert.ts';
import type { ArenaSet } from './arenaSet.ts';
import {
  ARENA_BYTES,
  BLOCK_CLASS_BYTES,
  blockBytes,
  CHUNK_BYTES,
  CHUNK_CLASS,
} from './geometry.ts';
import type { CatalogState } from './catalog.ts';
import type { BlockRef } from './replicaRecord.ts';

interface Chunk {
  readonly blockClass: number;
  usedCount: number;
}

/**
 * Allocates blocks by size class. The most recently freed ones are used first, but on a shared disk
 * the lowest ones, so that the ends of the files become free.
 */
export class BlockAllocator {
  readonly #arenas: ArenaSet;
  readonly #chunks = new Map<number, Chunk>();
  readonly #freeBlocks: number[][] = BLOCK_CLASS_BYTES.map(() => []);
  #freeChunks: number[] = [];
  /** Chunks that this process has added, and of which nothing was freed yet. */
  readonly #newChunks = new Set<number>();
  #usedBytes = 0;
  #pinCount = 0;
  readonly #freedWhilePinned: { address: number; blockClass: number }[] = [];
  /** The bytes of all blocks that this process has allocated. */
  takenBytes = 0;
  /** Called when a chunk was taken, so that new ones can be prepared. */
  onChunkTaken: () => void = () => undefined;

  /** @param used - Address and class of every block that is in use. */
  constructor(arenas: ArenaSet, used: readonly { address: number; blockClass: number }[]) {
    this.#arenas = arenas;
    const addresses = new Set<number>();
    for (const { address, blockClass } of used) {
      addresses.add(address);
      this.#use(address, blockClass);
    }
    for (const address of arenas.chunkAddresses().reverse()) {
      const chunk = this.#chunks.get(address);
      if (!chunk) this.#freeChunks.push(address);
      else if (chunk.blockClass <= CHUNK_CLASS) {
        this.#addFreeBlocks(address, chunk.blockClass, addresses);
      }
    }
  }

  get usedBytes(): number {
    return this.#usedBytes;
  }

  get usedChunkCount(): number {
    return this.#chunks.size;
  }

  /** Chunks that are written with zeros and free. */
  get freeChunkCount(): number {
    return this.#freeChunks.length;
  }

  /**
   * Free chunks and blocks. A chunk's worth of each small class does not count: every disk has
   * about that much left over, and would never be reported full while it rejects large batches.
   */
  get freeBytes(): number {
    return this.#freeBlocks.reduce(
      (sum, { length }, blockClass) =>
        sum + Math.max(0, length * blockBytes(blockClass) - CHUNK_BYTES),
      this.#freeChunks.length * CHUNK_BYTES,
    );
  }

  /** Whether the space at an address may hold old data, which the page cache no longer has. */
  isReused(address: number): boolean {
    return !this.#newChunks.has(chunkOf(address));
  }

  /** The largest class that has a free block of at least this size; null if there is none. */
  freeClassFor(sizeBytes: number): number | null {
    const blockClass = this.#freeBlocks.findLastIndex(({ length }) => length > 0);
    return blockClass >= 0 && blockBytes(blockClass) >= sizeBytes ? blockClass : null;
  }

  /**
   * The address of a free block.
   * @throws {WalrusError} DISK_FULL
   */
  allocate(blockClass: number): number {
    const address =
      blockClass > CHUNK_CLASS ? this.#takeRun(blockClass) : this.#takeBlock(blockClass);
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
    const free = this.#freeChunks.toSorted((a, b) => a - b);
    assert(
      free.every((address) => !this.#chunks.has(address)),
      'A free chunk has no blocks',
    );
    this.#freeChunks = [
      ...free.slice(0, keptCount),
      ...this.#arenas.cutOff(free.slice(keptCount), countMax),
    ];
    return free.length - this.#freeChunks.length;
  }

  /** Puts the lowest addresses next in line. Returns whether a free chunk lies below the blocks. */
  #preferLowest(freeBlocks: number[]): boolean {
    for (const list of [freeBlocks, this.#freeChunks]) list.sort((a, b) => b - a);
    return (this.#freeChunks.at(-1) ?? Infinity) < (freeBlocks.at(-1) ?? 0);
  }

  #takeBlock(blockClass: number): number {
    const free = assertDefined(this.#freeBlocks[blockClass], 'A block class must be known');
    const hasLowerChunk = this.#arenas.shared !== undefined && this.#preferLowest(free);
    if (free.length === 0 || hasLowerChunk) {
      const chunk = this.#takeChunk();
      this.#chunkAt(chunk, blockClass);
      this.#addFreeBlocks(chunk, blockClass, new Set());
    }
    return assertDefined(free.pop(), 'A new chunk has free blocks');
  }

  /** Free chunks side by side, or fresh ones. */
  #takeRun(blockClass: number): number {
    const count = blockBytes(blockClass) / CHUNK_BYTES;
    const found = firstRun(this.#freeChunks, count);
    if (found === undefined) {
      const address = this.#arenas.nextFreshChunk(count);
      this.#arenas.takeFreshChunk(address, count);
      return address;
    }
    const end = found + blockBytes(blockClass);
    this.#freeChunks = this.#freeChunks.filter((chunk) => chunk < found || chunk >= end);
    this.onChunkTaken();
    return found;
  }

  #use(address: number, blockClass: number): void {
    const end = address + blockBytes(blockClass);
    for (let chunk = chunkOf(address); chunk < end; chunk += CHUNK_BYTES) {
      this.#chunkAt(chunk, blockClass).usedCount += 1;
    }
    this.#usedBytes += end - address;
  }

  free(address: number, blockClass: number): void {
    if (this.#pinCount > 0) this.#freedWhilePinned.push({ address, blockClass });
    else this.#freeNow(address, blockClass);
  }

  #freeNow(address: number, blockClass: number): void {
    this.#arenas.held.drop(address, blockBytes(blockClass));
    const end = address + blockBytes(blockClass);
    for (let chunk = chunkOf(address); chunk < end; chunk += CHUNK_BYTES) {
      this.#freeIn(chunk, address, blockClass);
    }
    this.#usedBytes -= end - address;
  }

  /** Frees what a block has of a chunk. */
  #freeIn(chunkAddress: number, address: number, blockClass: number): void {
    const chunk = this.#chunkAt(chunkAddress, blockClass);
    assert(chunk.usedCount > 0, 'A block is freed once');
    chunk.usedCount -= 1;
    this.#newChunks.delete(chunkAddress);
    if (!this.#arenas.holds(address)) return; // it is in a lost arena, which cannot be used
    const free = this.#freeBlocks[blockClass] ?? [];
    if (chunk.usedCount > 0) {
      free.push(address);
      return;
    }
    if (blockClass <= CHUNK_CLASS) {
      this.#freeBlocks[blockClass] = free.filter((block) => chunkOf(block) !== chunkAddress);
    }
    this.#chunks.delete(chunkAddress);
    this.#freeChunks.push(chunkAddress);
  }

  /** Adds a prepared chunk. It is used after the recycled ones. */
  addPreparedChunk(address: number): void {
    this.#freeChunks.unshift(address);
    this.#newChunks.add(address);
  }

  #takeChunk(): number {
    let address = this.#freeChunks.pop();
    if (address === undefined) {
      address = this.#arenas.nextFreshChunk();
      this.#arenas.takeFreshChunk(address);
      this.#newChunks.add(address);
    }
    this.onChunkTaken();
    return address;
  }

  #chunkAt(address: number, blockClass: number): Chunk {
    let chunk = this.#chunks.get(address);
    if (!chunk) {
      chunk = { blockClass, usedCount: 0 };
      this.#chunks.set(address, chunk);
    }
    assert(chunk.blockClass === blockClass, 'The blocks of a chunk are of one class');
    return chunk;
  }

  #addFreeBlocks(chunk: number, blockClass: number, used: ReadonlySet<number>): void {
    const free = assertDefined(this.#freeBlocks[blockClass], 'A block class must be known');
    const size = blockBytes(blockClass);
    for (let at = CHUNK_BYTES - size; at >= 0; at -= size) {
      if (!used.has(chunk + at)) free.push(chunk + at);
    }
  }
}

/** The address of the chunk that a block is in. */
export function chunkOf(address: number): number {
  return address - (address % CHUNK_BYTES);
}

/**
 * The first of `count` chunks that lie side by side in one arena; undefined when there are none.
 */
function firstRun(chunks: readonly number[], count: number): number | undefined {
  const sorted = chunks.toSorted((a, b) => a - b);
  let start = 0;
  for (const [index, address] of sorted.entries()) {
    const isNext = address % ARENA_BYTES !== 0 && sorted[index - 1] === address - CHUNK_BYTES;
    if (!isNext) start = index;
    if (index - start + 1 === count) return sorted[start];
  }
  return undefined;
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
