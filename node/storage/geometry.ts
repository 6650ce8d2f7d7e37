/**
 * Where things are on the disk. All files are under `storage/`, except the lock of the whole data
 * directory.
 *
 * - An arena is a file of up to 64 chunks of 4 MiB. A chunk is one block, or is divided into equal
 *   smaller ones. A batch that is larger gets a block of several chunks side by side.
 * - A block belongs to one replica. Its address is `arena number * ARENA_BYTES + position in the
 *   file`.
 * - A place is a position in a replica's log: `index of its block * BLOCK_SPAN + position in that
 *   block`, where a position beyond BLOCK_SPAN counts as BLOCK_SPAN. Frames begin before it, so
 *   each has a place of its own.
 */
import { KIB, MIB } from '../../base/units.ts';

export const STORAGE_DIRECTORY = 'storage';
/** Held by the process that uses the data directory. */
export const LOCK_PATH = 'lock';
/** In the superblocks of an embedded store, which belongs to no cluster. */
export const EMBEDDED_CLUSTER_ID = '0'.repeat(32);
export const FORMAT_VERSION = 2;
/**
 * Marks a disk that has had a block of several chunks. Versions that do not know such blocks would
 * take the batch in one for a torn write and cut off acknowledged data, so they have to refuse the
 * disk.
 */
export const LARGE_BLOCKS_FORMAT_VERSION = 3;
/** Marks a disk that has had a sparse batch, whose offsets earlier versions would miscount. */
export const SPARSE_FORMAT_VERSION = 4;
/** Marks a disk for as long as it has a journal. Afterwards it has the version before. */
export const JOURNAL_FORMAT_VERSION = 5;
/** Marks an embedded store that has had a note, or a topic of several segments. No node has it. */
export const NOTES_FORMAT_VERSION = 6;

export const CHUNK_BYTES = 4 * MIB;
export const ARENA_CHUNKS = 64;
export const ARENA_BYTES = ARENA_CHUNKS * CHUNK_BYTES;
export const ARENAS_MAX = 2 ** 16;

/** Sizes of blocks, in the order in which a growing replica takes them. */
export const BLOCK_CLASS_BYTES = [16 * KIB, 128 * KIB, MIB, CHUNK_BYTES] as const;
/** The distance between a replica's blocks in places. */
export const BLOCK_SPAN = BLOCK_CLASS_BYTES[3];
/**
 * The largest class of blocks that a growing replica uses. The next class has two chunks, and so
 * on.
 */
export const CHUNK_CLASS = BLOCK_CLASS_BYTES.length - 1;

/** How many chunks a new disk writes before it serves. */
export const FRESH_CHUNKS = 2;
/** Space that appends leave free, so that metadata can be written on a full disk. */
export const BALLAST_BYTES = 32 * MIB;

/** The size of blocks of a class. */
export function blockBytes(blockClass: number): number {
  return BLOCK_CLASS_BYTES[blockClass] ?? (blockClass - CHUNK_CLASS + 1) * CHUNK_BYTES;
}

/** A replica's next block is at most this part of what it holds. Less takes more blocks. */
const GROWTH_FACTOR = 1 / 2;
/**
 * From this size on, it takes blocks of 128 KiB anyway, as each block costs a write to the catalog.
 * A copy does not, since a merged segment may keep its unused space for years.
 */
const SMALLEST_BLOCKS_BYTES = 64 * KIB;
/** Smaller blocks would lose more at their ends than they save. */
const FRAMES_PER_BLOCK_MIN = 4;

interface GrowingReplica {
  readonly blockCount: number;
  readonly heldBytes: number;
  readonly isCopy: boolean;
}

/** The class of a replica's next block, which must have `neededBytes` for its first frame. */
export function nextBlockClass(replica: GrowingReplica, neededBytes: number): number {
  const { heldBytes, isCopy } = replica;
  const floorClass = isCopy || heldBytes < SMALLEST_BLOCKS_BYTES ? 0 : 1;
  let blockClass = Math.min(replica.blockCount, CHUNK_CLASS);
  // Large batches are usually part of a stream, which only chunks let bypass the page cache.
  const isStream = !isCopy && neededBytes > blockBytes(1);
  while (
    !isStream &&
    blockClass > floorClass &&
    blockBytes(blockClass) > heldBytes * GROWTH_FACTOR &&
    blockBytes(blockClass - 1) >= FRAMES_PER_BLOCK_MIN * neededBytes
  )
    blockClass -= 1;
  while (blockBytes(blockClass) < neededBytes) blockClass += 1;
  return blockClass;
}

/** What a replica of small batches holds with each block that is smaller than a chunk. */
function listSmallSizes(): number[] {
  const sizes: number[] = [];
  for (let heldBytes = 0; ; sizes.push(heldBytes)) {
    const blockClass = nextBlockClass({ blockCount: sizes.length, heldBytes, isCopy: false }, 0);
    if (blockClass === CHUNK_CLASS) return sizes;
    heldBytes += blockBytes(blockClass);
  }
}

const SMALL_SIZES = listSmallSizes();
const SMALL_BYTES = Math.max(...SMALL_SIZES);

/** About what a replica with so many bytes of small batches takes on its disk. */
export function replicaBytes(sizeBytes: number): number {
  if (sizeBytes <= SMALL_BYTES) return SMALL_SIZES.find((each) => each >= sizeBytes) ?? SMALL_BYTES;
  return SMALL_BYTES + Math.ceil((sizeBytes - SMALL_BYTES) / CHUNK_BYTES) * CHUNK_BYTES;
}

/** The place of a position in a replica's log. */
export function placeOf(blockIndex: number, position: number): number {
  return blockIndex * BLOCK_SPAN + Math.min(position, BLOCK_SPAN);
}

/** The path of an arena's file. */
export function arenaPath(number: number): string {
  return `${STORAGE_DIRECTORY}/${arenaName(number)}`;
}

/** The name of an arena's file: `arena-00007`. */
export function arenaName(number: number): string {
  return `arena-${String(number).padStart(5, '0')}`;
}

/** Addresses in the arenas. */
export interface ByteRange {
  readonly address: number;
  readonly end: number;
}
