/**
 * Finds places in the part of a log that is no longer in its own index: the blocks that a start has
 * skipped because everything in them is proven durable (docs/adr/0161), and everything up to the
 * last mark. Only where each block starts is kept permanently. The places within a block are in an
 * index that may be dropped and is made again from the frames. Damage is found when the frames are
 * read. An index says nothing about it (D2).
 */
import { assertDefined } from '../../base/assert.ts';
import { KIB } from '../../base/units.ts';
import { readBlockStart } from './blockCheck.ts';
import { BLOCK_DATA_START, type BlockHeader } from './blockHeader.ts';
import { unreadable } from './damage.ts';
import { frameBytes } from './frame.ts';
import { BLOCK_SPAN, blockBytes, placeOf } from './geometry.ts';
import type { BlockRef, ReplicaRecord } from './replicaRecord.ts';
import { SegmentIndex, type IndexEntry } from './segmentIndex.ts';
import type { StorageContext } from './storageContext.ts';

/**
 * The limit for one disk; the ones that were used last are kept. Each has at most 64 entries of 40
 * bytes: 20 MiB for 32 GiB that are written or read again and again.
 */
const INDEXED_BLOCKS_MAX = 8192;
/** A block of this size has no index: a search in it begins at its start. */
const UNINDEXED_BYTES_MAX = 128 * KIB;

type Context = Pick<StorageContext, 'arenas' | 'peeker' | 'blockIndexes' | 'deviceReads'>;

type NextHeader = Pick<BlockHeader, 'sequence' | 'sizeBefore'>;

export class EarlierBlocks {
  readonly #context: Context;
  readonly #record: ReplicaRecord;
  /** How many blocks the start has skipped, and their size then; null if there are none. */
  readonly #next: NextHeader | null;
  /** The start of each skipped block with a valid header; null until somebody looks there. */
  #skipped: SegmentIndex | null = null;
  /** The start of each later block. */
  readonly #starts = new SegmentIndex();
  #lastSequence: number;

  constructor(context: Context, record: ReplicaRecord, next: NextHeader | null) {
    this.#context = context;
    this.#record = record;
    this.#next = next;
    this.#lastSequence = (next?.sequence ?? 0) - 1;
  }

  /** Appends what `unpack` reads. */
  pack(numbers: number[]): void {
    numbers.push(this.#next?.sequence ?? -1, this.#next?.sizeBefore ?? 0, this.#lastSequence);
    this.#starts.pack(numbers);
  }

  static unpack(context: Context, record: ReplicaRecord, next: () => number): EarlierBlocks {
    const header = { sequence: next(), sizeBefore: next() };
    const earlier = new EarlierBlocks(context, record, header.sequence < 0 ? null : header);
    earlier.#lastSequence = next();
    earlier.#starts.unpack(next);
    return earlier;
  }

  /** Takes over all entries of the log's index. */
  take(index: SegmentIndex): void {
    const { blockIndexes } = this.#context;
    for (const entry of index.takeAll()) {
      const block = this.#blockAt(entry);
      const sequence = sequenceOf(entry);
      if (sequence > this.#lastSequence) {
        this.#lastSequence = sequence;
        this.#starts.add(entry);
        if (isIndexed(block)) this.#keep(block, new SegmentIndex());
      }
      const known = blockIndexes.get(block);
      if (known?.wants(entry.place) === true) known.add(entry);
    }
  }

  floorByOffset(offset: number): IndexEntry | undefined {
    return this.#floor((index) => index.floorByOffset(offset));
  }

  floorByTime(timestampMs: number): IndexEntry | undefined {
    return this.#floor((index) => index.floorByTime(timestampMs));
  }

  #floor(lookup: (index: SegmentIndex) => IndexEntry | undefined): IndexEntry | undefined {
    const start = lookup(this.#starts) ?? this.#before(lookup);
    if (!start) return undefined;
    const block = this.#blockAt(start);
    return isIndexed(block) ? (lookup(this.#indexOf(block, start)) ?? start) : start;
  }

  #before(lookup: (index: SegmentIndex) => IndexEntry | undefined): IndexEntry | undefined {
    return this.#next ? lookup(this.#skippedStarts(this.#next)) : firstEntry(this.#record);
  }

  #blockAt(entry: IndexEntry): BlockRef {
    return assertDefined(this.#record.blocks[sequenceOf(entry)], 'An entry is of a block');
  }

  /** Reads where the skipped blocks begin and end. */
  #skippedStarts(behind: NextHeader): SegmentIndex {
    if (this.#skipped) return this.#skipped;
    const { deviceReads } = this.#context;
    const blocks = this.#record.blocks.slice(0, behind.sequence);
    const ranges = blocks.map(({ address }) => ({ address, end: address + BLOCK_DATA_START }));
    if (deviceReads.isGuarded) deviceReads.require(ranges);
    const headers = blocks.map((_, i) => this.#header(i));
    this.#skipped = new SegmentIndex();
    for (const [i, header] of headers.entries()) {
      const block = assertDefined(this.#record.blocks[i], 'There is a header for each block');
      const next = i + 1 < headers.length ? headers[i + 1] : behind;
      // Nothing is found between the last frame and a wrong header: that is where the damage is.
      // A block that a summary ends in knows its end, and may have grown since.
      block.end ||=
        header && next ? next.sizeBefore - header.sizeBefore : blockBytes(block.blockClass);
      if (header) this.#skipped.add(entryOf(header));
    }
    return this.#skipped;
  }

  #header(sequence: number): BlockHeader | null {
    try {
      return readBlockStart(this.#context, this.#record, sequence).header;
    } catch (error) {
      unreadable(error);
      return null;
    }
  }

  #indexOf(block: BlockRef, start: IndexEntry): SegmentIndex {
    const index = this.#context.blockIndexes.get(block) ?? this.#readIndex(block, start);
    this.#keep(block, index);
    return index;
  }

  /** Drops the index that was used least recently if there are too many. */
  #keep(block: BlockRef, index: SegmentIndex): void {
    const { blockIndexes } = this.#context;
    blockIndexes.delete(block);
    blockIndexes.set(block, index);
    const [oldest] = blockIndexes.keys();
    if (blockIndexes.size > INDEXED_BLOCKS_MAX && oldest) blockIndexes.delete(oldest);
  }

  /** Stops at the first damage, if there is any. */
  #readIndex(block: BlockRef, start: IndexEntry): SegmentIndex {
    const { peeker, deviceReads } = this.#context;
    if (deviceReads.isGuarded)
      deviceReads.require([{ address: block.address, end: block.address + block.end }]);
    const index = new SegmentIndex();
    const next = { ...start };
    let position = start.place % BLOCK_SPAN;
    peeker.reset();
    try {
      while (position < block.end) {
        if (!peeker.peek(block, position)) break;
        const { frame } = peeker;
        if (frame.baseOffset !== next.offset) break;
        next.place = placeOf(sequenceOf(start), position);
        if (index.wants(next.place)) index.add(next);
        next.offset += frame.span;
        next.digestHigh = frame.digestHigh;
        next.digestLow = frame.digestLow;
        next.maxTimestampBefore = Math.max(next.maxTimestampBefore, frame.maxTimestamp);
        position += frameBytes(frame.batchLength);
      }
    } catch (error) {
      unreadable(error);
    }
    return index;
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

function entryOf(header: BlockHeader): IndexEntry {
  return {
    offset: header.startOffset,
    place: placeOf(header.sequence, BLOCK_DATA_START),
    digestHigh: header.digestHigh,
    digestLow: header.digestLow,
    maxTimestampBefore: header.maxTimestampBefore,
  };
}
