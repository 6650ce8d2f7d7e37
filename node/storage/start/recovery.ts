/**
 * Recovers one replica: reads its last frames, finds the end of the intact part, and decides
 * whether what follows is a torn write or damage (D1).
 *
 * Every frame and every mark states a synced place: all of the log below it was durable when it was
 * written. The highest of them, in the intact part and after it, is proven. If the intact part ends
 * below it, something durable is gone: this is damage. Otherwise, the rest was never known to be
 * durable. It is cut off, and the headers of whole frames in it are erased, so that they can never
 * be taken for later ones.
 *
 * Intact data that is not proven may only be in the page cache: a sync of it may have failed
 * before, and another sync would succeed without writing it. So it is written again
 * (docs/adr/0160).
 *
 * A part that cannot be read counts as damage of this replica (R3: unknown). The others are served
 * in any case.
 *
 * The checkpoint is one more proof, which survives if the end of a file is lost with its marks
 * (D3).
 *
 * The recovery begins where the replica's summary ends, or with a later block before which
 * everything is proven (docs/adr/0161). Record data is checked from the proven place on. Everything
 * else is checked when it is read, and by the scrub.
 */
import { assertDefined } from '../../../base/assert.ts';
import type { WalrusError } from '../../../base/errors.ts';
import { MIB } from '../../../base/units.ts';
import { computeBatchCrc, crcOf } from '../../../protocol/recordBatch.ts';
import { peekBlockStart, readBlockStart, type BlockStart } from '../blocks/blockCheck.ts';
import { BLOCK_DATA_START, type BlockHeader } from '../blocks/blockHeader.ts';
import { damageError, unreadable } from '../replica/damage.ts';
import { chainDigest } from '../blocks/digest.ts';
import { EarlierBlocks } from '../replica/earlierBlocks.ts';
import { FRAME_HEADER_BYTES, FRAME_PEEK_BYTES, frameBytes, type Frame } from '../blocks/frame.ts';
import { BLOCK_SPAN, blockBytes, placeOf } from '../geometry.ts';
import type { ReplicaLog } from '../replica/replicaLog.ts';
import type { BlockRef } from '../catalog/replicaRecord.ts';
import type { ReplicaSummary } from '../checkpoint/replicaSummary.ts';
import type { StorageContext } from '../storageContext.ts';
import { restoreSummary } from '../checkpoint/summaryCheck.ts';

export interface Recovered {
  readonly damage: WalrusError | null;
  /** Blocks that no longer have data of the log. They were removed from the record. */
  readonly removedBlocks: readonly BlockRef[];
  /** Whether anything after the intact part was erased. */
  readonly isTorn: boolean;
  /** Whether the mark on the disk says less than is known now. */
  readonly needsMark: boolean;
}

/** Unproven data is written again in pieces of this size. */
const REWRITE_BYTES = MIB;

type Tools = Pick<StorageContext, 'arenas' | 'peeker' | 'blockIndexes' | 'deviceReads'>;

/** The state of the recovery: the intact part so far. */
interface Walk {
  readonly log: ReplicaLog;
  /** Where it begins, and what the replica has before that. */
  first: number;
  sizeBefore: number;
  /** The block in which the intact part ends; -1 before the first. */
  blockIndex: number;
  position: number;
  proven: number;
  markedPlace: number;
}

export interface RecoverOptions {
  /** Whether unproven data is written again, for the sync that follows. */
  readonly rewrites: boolean;
  /** An offset up to which the log is known from elsewhere to have been durable. */
  readonly provenTail: number;
  /** The same for the headers of its first blocks. */
  readonly provenBlockCount: number;
  /** A summary that was checked. */
  readonly from: ReplicaSummary | null;
}

/**
 * Restores the state of a log from the disk. Its record must be known. The log is durable once the
 * arenas are synced.
 * @throws {WalrusError} DISK_FAILED, DISK_FULL if a write fails
 */
export function recoverLog(tools: Tools, log: ReplicaLog, options: RecoverOptions): Recovered {
  const none = { first: 0, sizeBefore: 0, blockIndex: -1, position: 0 };
  const walk: Walk = { log, ...none, proven: 0, markedPlace: 0 };
  const { blocks } = log.record;
  const missing = blocks.findIndex(({ address }, at) =>
    at < options.provenBlockCount ? !tools.arenas.reaches(address) : !tools.arenas.holds(address),
  );
  const blockCount = missing < 0 ? blocks.length : missing;
  let rest: readonly number[];
  try {
    const next = beginWalk(tools, walk, { blockCount, from: options.from });
    walkBlocks(tools, walk, { next, blockCount });
    rest = scanRest(tools, walk, blockCount);
    const endPlace = goodPlace(walk);
    if (walk.proven < endPlace) checkBodies(tools, walk);
    if (goodPlace(walk) < endPlace) rest = scanRest(tools, walk, blockCount);
  } catch (error) {
    return unreadableResult(walk, unreadable(error));
  }
  const lost = blocks[missing];
  if (lost) return damagedResult(walk, missing, tools.arenas.whyLost(lost.address));
  if (walk.proven > goodPlace(walk)) return damagedResult(walk, -1, GONE);
  if (options.provenTail > log.tail) return damagedResult(walk, -1, GONE);
  const problem = options.rewrites ? rewriteUnproven(tools, walk) : null;
  if (problem !== null) return unreadableResult(walk, problem);
  return cutOff(tools, walk, rest);
}

/** Skips as much as the marks or the summary prove. @returns the next block to read */
function beginWalk(
  tools: Tools,
  walk: Walk,
  { blockCount, from }: { readonly blockCount: number; readonly from: ReplicaSummary | null },
): number {
  const isPassed = passOverProven(tools, walk, { blockCount, known: from?.blockCount ?? 1 });
  return from && !isPassed ? resume(tools, walk, from) : walk.first;
}

/** Shared by all replicas that keep their blocks. */
const NO_BLOCKS: readonly BlockRef[] = [];
const GONE = 'what was durable there is no longer valid';

function unreadableResult(walk: Walk, problem: string): Recovered {
  const { log, blockIndex } = walk;
  const block = log.record.blocks[blockIndex];
  if (block) block.end = walk.position;
  return damagedResult(walk, -1, problem);
}

/**
 * Writes the intact part again from the proven place on. @returns the first problem in reading it,
 * else null
 */
function rewriteUnproven(tools: Tools, walk: Walk): string | null {
  const { blocks } = walk.log.record;
  const first = Math.floor(walk.proven / BLOCK_SPAN);
  for (let i = first; i <= walk.blockIndex; i += 1) {
    const block = blocks[i];
    if (!block) break;
    const start = i === first ? walk.proven % BLOCK_SPAN : 0;
    if (start >= block.end) continue;
    const bytes = new Uint8Array(Math.min(REWRITE_BYTES, block.end - start));
    for (let at = start; at < block.end;) {
      const slice = bytes.subarray(0, Math.min(bytes.length, block.end - at));
      try {
        tools.arenas.read(slice, block.address + at);
      } catch (error) {
        return unreadable(error);
      }
      tools.arenas.restore(slice, block.address + at);
      at += slice.length;
    }
  }
  return null;
}

function goodPlace(walk: Walk): number {
  return walk.blockIndex < 0 ? 0 : placeOf(walk.blockIndex, walk.position);
}

/**
 * Continues from the last block before which everything was durable, unless that is one of the
 * first `known`. A log without marks has none. @returns whether there is such a block
 */
function passOverProven(
  tools: Tools,
  walk: Walk,
  { blockCount, known }: { readonly blockCount: number; readonly known: number },
): boolean {
  const { log } = walk;
  for (let i = blockCount - 1; i >= known; i -= 1) {
    const { header, markedPlace } = startOf(tools, log, i);
    walk.proven = Math.max(walk.proven, markedPlace);
    if (header === null || walk.proven <= i * BLOCK_SPAN) continue;
    walk.first = i;
    walk.sizeBefore = header.sizeBefore;
    walk.blockIndex = i;
    walk.position = BLOCK_DATA_START;
    log.tail = header.startOffset;
    log.digest.high = header.digestHigh;
    log.digest.low = header.digestLow;
    log.maxTimestamp = header.maxTimestampBefore;
    log.earlier = new EarlierBlocks(tools, log, header);
    return true;
  }
  return false;
}

/** Continues from the end of a summary, through the rest of its block. @returns the next block */
function resume(tools: Tools, walk: Walk, summary: ReplicaSummary): number {
  const { log } = walk;
  restoreSummary(tools, log, summary);
  walk.first = summary.blockCount - 1;
  walk.sizeBefore = summary.sizeBytes - summary.end;
  walk.blockIndex = walk.first;
  walk.position = summary.end;
  walk.markedPlace = readBlockStart(tools, log.record, walk.first).markedPlace;
  walk.proven = Math.max(walk.proven, walk.markedPlace, goodPlace(walk));
  walkFrames(tools, walk);
  return summary.blockCount;
}

/** If a block cannot be read, this is noticed later, if the recovery gets there. */
function startOf(tools: Tools, log: ReplicaLog, sequence: number): BlockStart {
  try {
    return peekBlockStart(tools, log.record, sequence);
  } catch (error) {
    unreadable(error);
    return { header: null, markedPlace: 0 };
  }
}

function walkBlocks(
  tools: Tools,
  walk: Walk,
  { next, blockCount }: { readonly next: number; readonly blockCount: number },
): void {
  const { log } = walk;
  for (let i = next; i < blockCount && openBlock(tools, walk, i); i += 1) {
    walk.blockIndex = i;
    walk.position = BLOCK_DATA_START;
    log.lastFramePosition = 0;
    log.noteBatch(goodPlace(walk), log.tail);
    walkFrames(tools, walk);
  }
}

function walkFrames({ peeker }: Tools, walk: Walk): void {
  const block = assertDefined(walk.log.record.blocks[walk.blockIndex], 'A walk is in a block');
  while (peeker.peek(block, walk.position) && acceptFrame(walk, peeker.frame))
    walk.position += frameBytes(peeker.frame.batchLength);
  block.end = walk.position;
}

/** Whether the header of a block continues the intact part. */
function openBlock(tools: Tools, walk: Walk, sequence: number): boolean {
  const { header, markedPlace } = peekBlockStart(tools, walk.log.record, sequence);
  walk.markedPlace = markedPlace;
  walk.proven = Math.max(walk.proven, markedPlace);
  return header !== null && continuesLog(header, walk.log);
}

function continuesLog(header: BlockHeader, log: ReplicaLog): boolean {
  return (
    header.startOffset === log.tail &&
    header.digestHigh === log.digest.high &&
    header.digestLow === log.digest.low
  );
}

/** Adds a frame to the intact part if it continues it. */
function acceptFrame(walk: Walk, frame: Frame): boolean {
  const { log } = walk;
  if (frame.baseOffset !== log.tail) return false;
  const digest = { high: log.digest.high, low: log.digest.low };
  chainDigest(digest, frame.baseOffset, frame.span, frame.crc);
  if (digest.high !== frame.digestHigh || digest.low !== frame.digestLow) return false;
  log.noteBatch(goodPlace(walk), frame.baseOffset);
  log.lastFramePosition = walk.position;
  log.digest.high = digest.high;
  log.digest.low = digest.low;
  log.tail += frame.span;
  log.maxTimestamp = Math.max(log.maxTimestamp, frame.maxTimestamp);
  walk.proven = Math.max(walk.proven, frame.syncedPlace);
  return true;
}

/**
 * Looks for frames and marks after the intact part, because they may prove something. Returns the
 * addresses of the frames.
 */
function scanRest(tools: Tools, walk: Walk, blockCount: number): number[] {
  const found: number[] = [];
  for (let i = Math.max(0, walk.blockIndex); i < blockCount; i += 1) {
    const block = walk.log.record.blocks[i];
    if (!block) continue;
    const isEndBlock = i === walk.blockIndex;
    if (!isEndBlock) {
      const { markedPlace } = peekBlockStart(tools, walk.log.record, i);
      walk.proven = Math.max(walk.proven, markedPlace);
    }
    scanBlock(tools, walk, block, { from: isEndBlock ? walk.position : BLOCK_DATA_START, found });
  }
  return found;
}

function scanBlock(
  tools: Tools,
  walk: Walk,
  block: BlockRef,
  scan: { readonly from: number; readonly found: number[] },
): void {
  const { peeker } = tools;
  const last = blockBytes(block.blockClass) - FRAME_PEEK_BYTES;
  let position = scan.from;
  while (position <= last) {
    let at = peeker.load(block, position, FRAME_PEEK_BYTES);
    const loaded = peeker.loadedUntil - (block.address + position) - FRAME_PEEK_BYTES;
    const end = at + Math.min(loaded, last - position);
    const first = at;
    at = peeker.nextFrameAt(at, end);
    position += at - first;
    if (at > end || position > last) continue;
    if (peeker.peek(block, position)) {
      walk.proven = Math.max(walk.proven, peeker.frame.syncedPlace);
      scan.found.push(block.address + position);
    }
    position += 8;
  }
}

/** Checks record data from the proven place on. The intact part ends before the first error. */
function checkBodies(tools: Tools, walk: Walk): void {
  const { log } = walk;
  // Nothing is proven before the first sync. In that case, all record data is checked, from the
  // first batch on.
  const entry = log.index.floorByPlace(walk.proven) ?? log.index.first;
  if (!entry) return; // a log without blocks
  const endPlace = goodPlace(walk);
  const cursor = log.cursorAt(entry.place);
  const state = { tail: entry.offset, high: entry.digestHigh, low: entry.digestLow };
  let maxTimestamp = entry.maxTimestampBefore;
  while (state.tail < log.tail) {
    const block = log.settle(cursor);
    const place = placeOf(cursor.blockIndex, cursor.position);
    if (!tools.peeker.peek(block, cursor.position) || place >= endPlace) break;
    const { frame } = tools.peeker;
    if (place >= walk.proven && !isBodyRight(tools, block, cursor.position, frame.batchLength)) {
      walk.blockIndex = cursor.blockIndex;
      walk.position = cursor.position;
      block.end = cursor.position;
      log.tail = state.tail;
      log.lastFramePosition = 0; // unknown, so the next start reads this block again
      Object.assign(log.digest, { high: state.high, low: state.low });
      log.maxTimestamp = maxTimestamp;
      log.index.truncate(place);
      return;
    }
    state.tail = frame.baseOffset + frame.span;
    state.high = frame.digestHigh;
    state.low = frame.digestLow;
    maxTimestamp = Math.max(maxTimestamp, frame.maxTimestamp);
    cursor.position += frameBytes(frame.batchLength);
  }
}

function isBodyRight(tools: Tools, block: BlockRef, position: number, length: number): boolean {
  const batch = new Uint8Array(length);
  tools.arenas.read(batch, block.address + position + FRAME_HEADER_BYTES);
  return computeBatchCrc(batch, 0, length) === crcOf(batch);
}

function damagedResult(walk: Walk, missing: number, problem: string): Recovered {
  const { log } = walk;
  noteSize(walk);
  const index = missing >= 0 ? missing : Math.max(0, walk.blockIndex);
  const damage = damageError({
    segmentId: log.record.segmentId,
    offset: log.tail,
    block: log.record.blocks[index],
    position: missing >= 0 ? 0 : walk.position,
    problem,
  });
  return { damage, removedBlocks: [], isTorn: false, needsMark: false };
}

function noteSize({ log, first, sizeBefore }: Walk): void {
  log.sizeBytes = sizeBefore;
  const { blocks } = log.record;
  for (let i = first; i < blocks.length; i += 1) log.sizeBytes += blocks[i]?.end ?? 0;
}

/** Erases everything after the intact part. None of it was ever known to be durable. */
function cutOff(tools: Tools, walk: Walk, rest: readonly number[]): Recovered {
  const { log } = walk;
  const { blocks } = log.record;
  for (const address of rest) tools.arenas.restore(new Uint8Array(FRAME_HEADER_BYTES), address);
  if (rest.length > 0) tools.peeker.reset();
  const goodCount = walk.blockIndex + 1;
  const removedBlocks = goodCount < blocks.length ? blocks.splice(goodCount) : NO_BLOCKS;
  noteSize(walk);
  const needsMark = blocks.length > 0 && walk.markedPlace !== goodPlace(walk);
  const isTorn = rest.length > 0 || removedBlocks.length > 0;
  return { damage: null, removedBlocks, isTorn, needsMark };
}
