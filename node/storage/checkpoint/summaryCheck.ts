/** Lets a start take a replica from its summary, instead of reading its last block. */
import { assertDefined } from '../../../base/assert.ts';
import { failureOf } from '../../../base/system/operationRunner.ts';
import { firstBadHeader } from '../blocks/blockCheck.ts';
import { EarlierBlocks } from '../replica/earlierBlocks.ts';
import { decodeFrame, FRAME_PEEK_BYTES, newFrame } from '../blocks/frame.ts';
import { blockBytes } from '../geometry.ts';
import type { ReplicaLog } from '../replica/replicaLog.ts';
import type { BlockRef, ReplicaRecord } from '../catalog/replicaRecord.ts';
import type { ReplicaSummary } from './replicaSummary.ts';
import type { StorageContext } from '../storageContext.ts';

type Tools = Pick<StorageContext, 'arenas' | 'peeker' | 'blockIndexes' | 'deviceReads'>;

/**
 * Whether the arenas still have what a summary describes, as far as their sizes tell. Of a replica
 * that may be fenced or continued, this also reads the headers of the last block and frame. Other
 * damage is found by readers and the scrub, and the tail is right all the same.
 */
export function checkSummary(
  tools: Tools,
  record: ReplicaRecord,
  summary: ReplicaSummary,
): boolean {
  const { arenas } = tools;
  const last = lastBlock(record, summary);
  const isThere =
    summary.state !== 'damaged' &&
    arenas.reaches(last.address + summary.end - 1) &&
    record.blocks.every(({ address }, at) => at >= summary.blockCount || arenas.reaches(address));
  return isThere && (summary.state === 'sealed' || hasLastHeaders(tools, record, summary));
}

function hasLastHeaders(tools: Tools, record: ReplicaRecord, summary: ReplicaSummary): boolean {
  const { arenas } = tools;
  const block = lastBlock(record, summary);
  const sequence = summary.blockCount - 1;
  if (firstBadHeader(tools, record, { first: sequence, last: sequence })) return false;
  const position = summary.lastFramePosition;
  const bytes = new Uint8Array(FRAME_PEEK_BYTES);
  if (position === 0 || failureOf(() => arenas.read(bytes, block.address + position))) return false;
  const view = new DataView(bytes.buffer);
  const capacity = blockBytes(block.blockClass);
  const frame = newFrame();
  return (
    decodeFrame({ bytes, view, at: 0, epoch: block, position, capacity }, frame) &&
    frame.baseOffset + frame.span === summary.tail &&
    frame.digestHigh === summary.digestHigh &&
    frame.digestLow === summary.digestLow
  );
}

/** Gives a new log the state that a summary describes. */
export function restoreSummary(tools: Tools, log: ReplicaLog, summary: ReplicaSummary): void {
  const { blockCount, sizeBytes } = summary;
  const last = lastBlock(log.record, summary);
  last.end = summary.end;
  log.lastFramePosition = summary.lastFramePosition;
  log.tail = summary.tail;
  log.digest.high = summary.digestHigh;
  log.digest.low = summary.digestLow;
  log.maxTimestamp = summary.maxTimestamp;
  log.sizeBytes = sizeBytes;
  log.earlier = EarlierBlocks.skipping(tools, log, {
    sequence: blockCount,
    sizeBefore: sizeBytes,
  });
}

function lastBlock({ blocks }: ReplicaRecord, { blockCount }: ReplicaSummary): BlockRef {
  return assertDefined(blocks[blockCount - 1], 'A summary describes blocks of its replica');
}
