/**
 * The log of one replica: its blocks, its end, its digest, and the walk over its frames. Frames
 * follow each other in a block; a frame that does not fit begins the next block. Owned by one
 * StoredReplica.
 */
import { assertDefined } from '../../../base/assert.ts';
import { isWalrusError, type WalrusError } from '../../../base/errors.ts';
import type { SegmentId } from '../../../base/units.ts';
import {
  baseOffsetOf,
  crcOf,
  latestTimestampOf,
  isSparse,
  spanOf,
  isControl,
} from '../../../protocol/recordBatch.ts';
import {
  BLOCK_DATA_START,
  encodeBlockHeader,
  encodeMark,
  MARK_START,
} from '../blocks/blockHeader.ts';
import type { CommitMember } from '../write/commitMember.ts';
import type { CommitPlan } from '../write/commitPlan.ts';
import { chainDigest, emptyDigest, type Digest } from '../blocks/digest.ts';
import { EarlierBlocks, firstEntry, isIndexed } from './earlierBlocks.ts';
import { encodeFrame, FRAME_HEADER_BYTES, frameBytes, type Frame } from '../blocks/frame.ts';
import {
  BLOCK_SPAN,
  blockBytes,
  CHUNK_CLASS,
  LARGE_BLOCKS_FORMAT_VERSION,
  nextBlockClass,
  placeOf,
  SPARSE_FORMAT_VERSION,
  type ByteRange,
} from '../geometry.ts';
import type { JournalEntry } from '../journal/journalRecord.ts';
import { addBlock, type BlockRef, type ReplicaRecord } from '../catalog/replicaRecord.ts';
import type { ReplicaSummary } from '../checkpoint/replicaSummary.ts';
import { EntryTest, SegmentIndex, type IndexEntry } from './segmentIndex.ts';
import type { StorageContext } from '../storageContext.ts';
import { Staging } from '../write/staging.ts';
import { KEPT_RUNS_MAX, readRuns, type TailRead } from '../read/tailCache.ts';
import type { ReadResult } from '../types.ts';
import type { WriteRun } from '../write/writeRun.ts';

const NO_RUNS: readonly WriteRun[] = [];

/** A position while reading frames. */
export interface LogCursor {
  blockIndex: number;
  position: number;
}

export class ReplicaLog implements CommitMember {
  isEnlisted = false;
  isDiscarded = false;
  readonly record: ReplicaRecord;
  /** Of what was written since the last mark. */
  readonly index = new SegmentIndex();
  /** Finds what is before that; null if there is nothing. */
  earlier: EarlierBlocks | null = null;
  readonly digest: Digest = emptyDigest();
  tail: number;
  durableTail: number;
  /** The latest time of all batches; -Infinity in an empty log. */
  maxTimestamp = -Infinity;
  sizeBytes = 0;
  /** In the last block; 0 if that has no frame, or this log has not come across it. */
  lastFramePosition = 0;
  /** All of the log below this place is durable. */
  syncedPlace = 0;
  onDurable: ((durableTail: number) => void) | null = null;
  readonly #context: StorageContext;
  /** Null while the log is idle. */
  #staging: Staging | null = null;
  /** The first offset of the last group that this process has written. */
  #lastGroupFrom: number | null = null;
  /** For how many more groups the written runs are kept, since the last read. */
  #keptGroups = 0;
  #groupTail = 0;
  #groupPlace = 0;
  #groupSummary: ReplicaSummary | null = null;

  constructor(context: StorageContext, record: ReplicaRecord) {
    this.#context = context;
    this.record = record;
    this.tail = record.baseOffset;
    this.durableTail = record.baseOffset;
  }

  /** Whether nothing but its replica refers to it: no listener, group, journal or pending mark. */
  get isAtRest(): boolean {
    const isWritten = this.stagedRuns.length === 0 && this.durableTail === this.tail;
    return isWritten && this.onDurable === null && !this.#context.commit.owesMark(this);
  }

  /** What is not durable in its block yet. */
  get stagedRuns(): readonly WriteRun[] {
    return this.#staging?.runs ?? NO_RUNS;
  }

  /** The place behind the last frame. */
  get endPlace(): number {
    const { blocks } = this.record;
    const last = blocks.at(-1);
    return last ? placeOf(blocks.length - 1, last.end) : 0;
  }

  /** The bytes of all frames: unlike `sizeBytes`, the same wherever the blocks begin. */
  get framesBytes(): number {
    return this.sizeBytes - this.record.blocks.length * BLOCK_DATA_START;
  }

  /** Those of the frames from a cursor on, which a lookup has moved to a frame. */
  framesBytesFrom({ blockIndex, position }: LogCursor): number {
    const blocks = this.record.blocks.slice(blockIndex);
    const sizeBefore = this.earlier?.sizeBefore(blockIndex) ?? null;
    if (sizeBefore !== null)
      return this.sizeBytes - sizeBefore - position - (blocks.length - 1) * BLOCK_DATA_START;
    this.earlier?.findEnds(blockIndex, Infinity);
    return blocks.reduce(
      (sum, { end }) => sum + end - BLOCK_DATA_START,
      BLOCK_DATA_START - position,
    );
  }

  /**
   * Adds a batch that has been checked.
   * @throws {WalrusError} DISK_FULL, DISK_FAILED; then nothing has been accepted
   */
  push(batch: Uint8Array): void {
    if (isSparse(batch)) this.#context.raiseFormat(SPARSE_FORMAT_VERSION);
    const size = frameBytes(batch.length);
    let block = this.record.blocks.at(-1);
    if (!block || !hasCapacity(block, size)) block = this.#addBlock(size, isControl(batch));
    const baseOffset = baseOffsetOf(batch);
    const span = spanOf(batch);
    const place = placeOf(this.record.blocks.length - 1, block.end);
    this.noteBatch(place, baseOffset);
    chainDigest(this.digest, baseOffset, span, crcOf(batch));
    this.maxTimestamp = Math.max(this.maxTimestamp, latestTimestampOf(batch));
    this.#stage(block, size, batch);
    this.lastFramePosition = block.end;
    block.end += size;
    this.sizeBytes += size;
    this.tail = baseOffset + span;
    this.#context.commit.enlist(this, size);
  }

  /**
   * Takes the space for a batch ahead of `push`, which then cannot fail for lack of it.
   * @throws {WalrusError} DISK_FULL, DISK_FAILED
   */
  reserve(batchBytes: number): void {
    if (batchBytes > this.reservedBytes) this.#addBlock(frameBytes(batchBytes), false);
  }

  /** The size of the largest batch that needs no new block. */
  get reservedBytes(): number {
    const block = this.record.blocks.at(-1);
    if (!block || !hasCapacity(block, FRAME_HEADER_BYTES)) return 0;
    return blockBytes(block.blockClass) - block.end - FRAME_HEADER_BYTES;
  }

  /** Adds an index entry for the next batch if one is due. Called before its digest is chained. */
  noteBatch(place: number, baseOffset: number): void {
    if (!this.index.wants(place)) return;
    this.index.add({
      offset: baseOffset,
      place,
      digestHigh: this.digest.high,
      digestLow: this.digest.low,
      maxTimestampBefore: this.maxTimestamp,
    });
  }

  /** Keeps only where the blocks start. The places in them are found again when they are wanted. */
  restIndex(): void {
    if (this.index.count === 0) return;
    const [first, second] = this.record.blocks;
    if (first && !second && !isIndexed(first)) {
      this.index.clear(); // of a small log nothing needs to be kept
      return;
    }
    this.earlier ??= new EarlierBlocks(this.#context, this, null);
    this.earlier.take(this.index);
  }

  /**
   * A batch boundary at or slightly below an offset; undefined in an empty log, and if the header
   * of its first block is damaged.
   */
  floorByOffset(at: number): IndexEntry | undefined {
    return this.#floor(EntryTest.atOrBelow(at));
  }

  /** A boundary before which every batch is older than `timestampMs`. */
  floorByTime(timestampMs: number): IndexEntry | undefined {
    return this.#floor(EntryTest.olderThan(timestampMs));
  }

  #floor(test: EntryTest): IndexEntry | undefined {
    const entry = this.index.floor(test);
    if (entry) return entry;
    this.prepareWalk();
    return this.earlier ? this.earlier.floor(test) : firstEntry(this.record);
  }

  #stage(block: BlockRef, size: number, batch: Uint8Array): void {
    const run = this.#runAt(block.address + block.end, size);
    const at = run.reserve(size);
    if (run.baseOffset > this.tail) run.baseOffset = this.tail;
    const header = this.#context.frameHeader;
    header.epoch = block;
    header.position = block.end;
    header.syncedPlace = this.syncedPlace;
    header.digestHigh = this.digest.high;
    header.digestLow = this.digest.low;
    encodeFrame(run.buffer, at, header, batch);
  }

  #runAt(address: number, size: number): WriteRun {
    this.#staging ??= new Staging(this.#context);
    return this.#staging.runFor(this.record.blocks.length - 1, address, size);
  }

  #addBlock(frameSize: number, isMarker: boolean): BlockRef {
    const { catalog, nextBlockEpoch } = this.#context;
    const { blocks, segmentId } = this.record;
    this.restIndex();
    const { address, blockClass } = this.#allocate(BLOCK_DATA_START + frameSize, isMarker);
    if (blockClass > CHUNK_CLASS) this.#context.raiseFormat(LARGE_BLOCKS_FORMAT_VERSION);
    const { boot, count } = nextBlockEpoch();
    const block = { address, blockClass, boot, count, end: BLOCK_DATA_START };
    catalog.append({ kind: 'ALLOCATE', segmentId, block });
    const sequence = blocks.length;
    addBlock(this.record, block);
    this.lastFramePosition = 0;
    const run = this.#runAt(address, BLOCK_DATA_START + frameSize);
    run.framesStart = BLOCK_DATA_START;
    encodeBlockHeader(run.buffer, run.reserve(BLOCK_DATA_START), {
      epoch: block,
      segmentId,
      sequence,
      sizeBytes: blockBytes(blockClass),
      startOffset: this.tail,
      digestHigh: this.digest.high,
      digestLow: this.digest.low,
      sizeBefore: this.sizeBytes,
      maxTimestampBefore: this.maxTimestamp,
    });
    this.sizeBytes += BLOCK_DATA_START;
    return block;
  }

  /** Takes a block of the next class or, on a full disk, any free one that is large enough. */
  #allocate(sizeBytes: number, isMarker: boolean): Pick<BlockRef, 'address' | 'blockClass'> {
    const { allocator } = this.#context;
    const { blocks, fenceEpoch } = this.record;
    const blockClass = nextBlockClass(
      { blockCount: blocks.length, heldBytes: this.sizeBytes, isCopy: fenceEpoch > 0 },
      sizeBytes,
    );
    if (!isMarker)
      this.#context.checkReserve(this.record.segmentId as SegmentId, blockBytes(blockClass));
    try {
      return { address: allocator.allocate(blockClass), blockClass };
    } catch (error) {
      const other = isWalrusError(error, 'DISK_FULL') ? allocator.freeClassFor(sizeBytes) : null;
      if (other !== null) return { address: allocator.allocate(other), blockClass: other };
      throw error;
    }
  }

  get journalBytes(): number {
    return this.#staging?.journalBytes ?? 0;
  }

  journalEntry(): JournalEntry {
    const { buffer, length, journaledBytes } = assertDefined(
      this.stagedRuns[0],
      'New bytes are staged',
    );
    const block = assertDefined(this.record.blocks.at(-1), 'Staged bytes have a block');
    const bytes = buffer.subarray(journaledBytes, length);
    return { epoch: block, position: block.end - bytes.length, bytes };
  }

  onJournaled(): void {
    const run = assertDefined(this.stagedRuns[0], 'Journaled bytes stay staged');
    run.journaledBytes = run.length;
    this.isEnlisted = false;
  }

  get #isHolder(): boolean {
    return this.#staging?.isHolder === true;
  }

  planWrites(plan: CommitPlan): void {
    this.#staging?.plan(plan, this.record.blocks);
  }

  endWrites(abort: WalrusError | null): WalrusError | null {
    const wasHolder = this.#isHolder;
    const problem = this.#staging?.end(abort, this.#keptGroups > 0) ?? null;
    if (this.#keptGroups > 0) this.#keptGroups -= 1;
    if (wasHolder && this.#staging?.isHolder === false) {
      this.#context.journal.release(this);
      this.#context.commit.markLater(this);
    }
    return problem;
  }

  beginGroup(): void {
    this.#groupTail = this.tail;
    this.#groupPlace = this.endPlace;
    this.#groupSummary = this.summarize();
  }

  /** Describes all that is accepted; null without a block. */
  summarize(): ReplicaSummary | null {
    const { blocks, segmentId } = this.record;
    const last = blocks.at(-1);
    if (!last) return null;
    return {
      state: 'open',
      segmentId,
      blockCount: blocks.length,
      boot: last.boot,
      count: last.count,
      end: last.end,
      lastFramePosition: this.lastFramePosition,
      digestHigh: this.digest.high,
      digestLow: this.digest.low,
      tail: this.tail,
      sizeBytes: this.sizeBytes,
      maxTimestamp: this.maxTimestamp,
    };
  }

  endGroup(isSynced: boolean): void {
    if (isSynced) this.syncedPlace = this.#groupPlace;
    if (this.#groupSummary) this.#context.onWritten(this.#groupSummary, isSynced);
    this.#groupSummary = null;
    if (this.#groupTail <= this.durableTail) return;
    this.#lastGroupFrom = this.durableTail;
    this.durableTail = this.#groupTail;
    this.onDurable?.(this.durableTail);
  }

  planMark(plan: CommitPlan): void {
    this.#staging?.dropKept(); // its readers have had their time
    const last = this.record.blocks.at(-1);
    if (!last) return; // nothing was written, or it has been deleted
    if (this.#isHolder) return; // the journal has the proof
    if (this.stagedRuns.length === 0) this.#staging = null;
    this.restIndex();
    // A mark would prove nothing in a block whose own header is not durable yet.
    if (this.syncedPlace <= (this.record.blocks.length - 1) * BLOCK_SPAN) return;
    const mark = encodeMark(last, this.syncedPlace);
    plan.operations.push(this.#context.arenas.writeOf([mark], last.address + MARK_START));
  }

  /** Releases the written runs that it keeps for readers. */
  dropKept(): void {
    this.#staging?.dropKept();
  }

  /**
   * Ends a log that is deleted or replaced: drops what is staged, ends its seeks, and takes its
   * blocks, so that no late mark is written into them.
   * @returns those blocks, which the caller frees.
   */
  discard(): BlockRef[] {
    this.#context.commit.dismiss(this);
    if (this.#isHolder) this.#context.journal.releaseDeleted(this);
    this.isDiscarded = true;
    this.#groupSummary = null;
    this.#staging?.discard();
    return this.record.blocks.splice(0);
  }

  /** Reads from memory; null if the offset is only on the disk. */
  readTail(read: TailRead): ReadResult | null {
    this.#keptGroups = KEPT_RUNS_MAX;
    this.#leaveStream();
    const staging = this.#staging;
    return staging && readRuns(staging.kept.concat(staging.runs), read);
  }

  /** A reader wants the next frames in the page cache. */
  #leaveStream(): void {
    const last = this.record.blocks.at(-1);
    if (last) this.#context.writer.leave(last);
  }

  /** Makes sure that the blocks with so many bytes from a cursor on know their ends. */
  findEnds({ blockIndex, position }: LogCursor, sizeBytes: number): void {
    this.earlier?.findEnds(blockIndex, position + sizeBytes);
  }

  /** Where so many bytes from a cursor on are stored, as far as the blocks know their ends. */
  rangesFrom({ blockIndex, position }: LogCursor, sizeBytes: number): ByteRange[] {
    const ranges: ByteRange[] = [];
    for (let index = blockIndex, start = position, left = sizeBytes; left > 0; index += 1) {
      const block = this.record.blocks[index];
      if (block === undefined || block.end === 0) break;
      const end = Math.min(block.end, start + left);
      ranges.push({ address: block.address + start, end: block.address + end });
      left -= end - start;
      start = 0;
    }
    return ranges;
  }

  /** A cursor at the batch that an index entry names, or at the first batch. */
  cursorAt(place: number): LogCursor {
    const position = Math.max(place % BLOCK_SPAN, BLOCK_DATA_START);
    return { blockIndex: Math.floor(place / BLOCK_SPAN), position };
  }

  /**
   * Moves a cursor from the end of a block to the next frame. A block is empty if its only frame
   * was torn.
   */
  settle(cursor: LogCursor): BlockRef {
    const { blocks } = this.record;
    for (;;) {
      const block = assertDefined(blocks[cursor.blockIndex], 'A cursor is within the log');
      if (block.end === 0) this.earlier?.findEnds(cursor.blockIndex, 1);
      if (cursor.position < block.end || cursor.blockIndex === blocks.length - 1) return block;
      cursor.blockIndex += 1;
      cursor.position = BLOCK_DATA_START;
    }
  }

  /** The frame at a cursor; null when it is damaged. Valid until the next call. */
  peek(cursor: LogCursor): Frame | null {
    const block = this.settle(cursor);
    const { peeker } = this.#context;
    return peeker.peek(block, cursor.position) ? peeker.frame : null;
  }

  /**
   * Makes everything readable through the arenas. Call it before reading frames.
   * @param target - The offset that the reader wants.
   */
  prepareWalk(target = -1): void {
    this.#context.deviceReads.beginWalk(target >= (this.#lastGroupFrom ?? this.durableTail));
    this.#leaveStream();
    this.#context.arenas.overlay(this.stagedRuns);
    this.#context.peeker.reset();
  }
}

/** A frame begins within BLOCK_SPAN, so there is nothing after a larger one in its block. */
function hasCapacity(block: BlockRef, frameSize: number): boolean {
  return block.end < BLOCK_SPAN && block.end + frameSize <= blockBytes(block.blockClass);
}
