/**
 * Finds places in the part of a log that is no longer in its own index: the blocks that a start has
 * skipped (skippedBlocks.ts), and everything up to the last mark. Only where each block starts is
 * kept permanently. The places within a block are in an index that may be dropped (blockIndex.ts).
 * Damage is found when the frames are read. An index says nothing about it (D2).
 */
import { assertDefined } from '../../../base/assert.ts';
import { KIB } from '../../../base/units.ts';
import { BLOCK_DATA_START } from '../blocks/blockHeader.ts';
import { BlockIndex } from '../blocks/blockIndex.ts';
import { BLOCK_SPAN, blockBytes, placeOf } from '../geometry.ts';
import type { BlockRef, ReplicaRecord } from '../catalog/replicaRecord.ts';
import { runSeek, type Seek, type SoughtLog } from '../read/seek.ts';
import { SegmentIndex, type EntryTest, type IndexEntry } from './segmentIndex.ts';
import { SkippedBlocks, type Skipped } from './skippedBlocks.ts';
import type { StorageContext } from '../storageContext.ts';

/**
 * The limit for one disk; the ones that were used last are kept. Each has at most 64 entries of 40
 * bytes: 20 MiB for 32 GiB that are written or read again and again.
 */
const INDEXED_BLOCKS_MAX = 8192;
/** A block of this size has no index: a search in it begins at its start. */
const UNINDEXED_BYTES_MAX = 128 * KIB;

type Context = Pick<StorageContext, 'arenas' | 'blockIndexes' | 'deviceReads'>;

interface Log extends SoughtLog {
  readonly record: ReplicaRecord;
}

export class EarlierBlocks {
  readonly #context: Context;
  readonly #log: Log;
  readonly #skipped: SkippedBlocks | null;
  /** The start of each later block. */
  readonly #starts = new SegmentIndex();
  #lastSequence: number;

  constructor(context: Context, log: Log, skipped: Skipped | null) {
    this.#context = context;
    this.#log = log;
    this.#skipped = skipped && new SkippedBlocks(log.record, skipped);
    this.#lastSequence = (skipped?.sequence ?? 0) - 1;
  }

  /** For a log of so many blocks and bytes, about which nothing else is known. */
  static skipping(context: Context, log: Log, all: Skipped): EarlierBlocks | null {
    const [first] = log.record.blocks;
    const isSmall = !first || (all.sequence === 1 && !isIndexed(first));
    return isSmall ? null : new EarlierBlocks(context, log, all);
  }

  /** Takes over all entries of the log's index. */
  take(index: SegmentIndex): void {
    for (const entry of index.takeAll()) {
      const block = this.#blockAt(entry);
      const sequence = sequenceOf(entry);
      if (sequence > this.#lastSequence) {
        this.#lastSequence = sequence;
        this.#starts.add(entry);
        if (isIndexed(block)) this.#keep(block, new BlockIndex(block, null));
      }
      this.#context.blockIndexes.get(block)?.add(entry);
    }
  }

  /** The last known batch boundary that passes a test. */
  floor(test: EntryTest): IndexEntry | undefined {
    return runSeek(this.#context, this.#log, this.#floor(test));
  }

  /** Makes sure that blocks from one on know their ends, until they have so many bytes. */
  findEnds(first: number, sizeBytes: number): void {
    if (this.#skipped)
      runSeek(this.#context, this.#log, this.#findEnds(this.#skipped, first, sizeBytes));
  }

  /** The size of all blocks before a skipped one; null if its header is wrong, or it is later. */
  sizeBefore(sequence: number): number | null {
    if (!this.#skipped || sequence >= this.#skipped.extent.sequence) return null;
    return runSeek(this.#context, this.#log, this.#skipped.header(sequence))?.sizeBefore ?? null;
  }

  *#floor(test: EntryTest): Seek<IndexEntry | undefined> {
    const start =
      this.#starts.floor(test) ??
      (this.#skipped ? yield* this.#skipped.floor(test) : firstEntry(this.#log.record));
    if (!start) return undefined;
    const block = this.#blockAt(start);
    if (!isIndexed(block)) return start;
    const index = this.#context.blockIndexes.get(block) ?? new BlockIndex(block, start);
    this.#keep(block, index);
    return (yield* index.floor(test)) ?? start;
  }

  *#findEnds(skipped: SkippedBlocks, first: number, sizeBytes: number): Seek<void> {
    const { blocks } = this.#log.record;
    for (let at = first, left = sizeBytes; left > 0 && at < skipped.extent.sequence; at += 1) {
      yield* skipped.findEnd(at);
      left -= blocks[at]?.end ?? left;
    }
  }

  #blockAt(entry: IndexEntry): BlockRef {
    return assertDefined(this.#log.record.blocks[sequenceOf(entry)], 'An entry is of a block');
  }

  /** Drops the index that was used least recently if there are too many. */
  #keep(block: BlockRef, index: BlockIndex): void {
    const { blockIndexes } = this.#context;
    blockIndexes.delete(block);
    blockIndexes.set(block, index);
    const [oldest] = blockIndexes.keys();
    if (blockIndexes.size > INDEXED_BLOCKS_MAX && oldest) blockIndexes.delete(oldest);
  }
}

/** The start of a log; undefined if it has no block. */
export function firstEntry({ blocks, baseOffset }: ReplicaRecord): IndexEntry | undefined {
  if (blocks.length === 0) return undefined;
  const place = placeOf(0, BLOCK_DATA_START);
  const maxTimestampBefore = -Infinity;
  return { offset: baseOffset, place, digestHigh: 0, digestLow: 0, maxTimestampBefore };
}

/** Whether searches in a block need more than its start. */
export function isIndexed(block: BlockRef): boolean {
  return blockBytes(block.blockClass) > UNINDEXED_BYTES_MAX;
}

function sequenceOf(entry: IndexEntry): number {
  return Math.floor(entry.place / BLOCK_SPAN);
}
