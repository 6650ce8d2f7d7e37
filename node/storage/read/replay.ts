/**
 * Reads records that are no longer in a log's memory, and has the next ones loaded unless the page
 * cache holds them (deviceReads.ts).
 */
import type { BufferSource } from '../../../base/binary/bufferPool.ts';
import { KIB, MIB } from '../../../base/units.ts';
import { frameBytes, type Frame } from '../blocks/frame.ts';
import type { LogCursor, ReplicaLog } from '../replica/replicaLog.ts';
import type { StorageContext } from '../storageContext.ts';
import { readBatches, type BatchesRead } from './replicaReader.ts';

/** What a walk from an index entry to a batch usually reads. */
export const WALK_BYTES = 128 * KIB;
/** The largest read that may need a load, so that other readers get their turn. */
const READ_BYTES_MAX = 4 * MIB;

export interface ReplayRequest {
  readonly from: number;
  readonly limit: number;
  readonly maxBytes: number;
  readonly buffers?: BufferSource;
}

/** Returns how much of a request one read covers. */
export function replayBytes({ deviceReads }: StorageContext, { maxBytes }: ReplayRequest): number {
  return deviceReads.canInterrupt ? Math.min(maxBytes, READ_BYTES_MAX) : maxBytes;
}

/** Reads from the first frame of a request, which a walk has just found. */
export function replay(
  context: StorageContext,
  log: ReplicaLog,
  { frame, cursor }: { readonly frame: Frame; readonly cursor: LogCursor },
  request: ReplayRequest,
): BatchesRead {
  const { deviceReads } = context;
  const { limit, buffers } = request;
  const maxBytes = replayBytes(context, request);
  // Frame headers are read too, but not returned.
  const frameCount = Math.max(1, maxBytes / frame.batchLength);
  const storedBytes = Math.ceil(frameCount * frameBytes(frame.batchLength));
  const readsAhead = deviceReads.canInterrupt && maxBytes > 1;
  // Also for what is read ahead, which may not be interrupted.
  log.findEnds(cursor, readsAhead ? WALK_BYTES + 2 * storedBytes : storedBytes);
  if (deviceReads.canInterrupt) deviceReads.expect(log.rangesFrom(cursor, storedBytes));
  const options = { cursor, baseOffset: frame.baseOffset, limit, maxBytes, buffers };
  const result = readBatches(context, log, frame, options);
  if (readsAhead && result.bytes.length > 0 && result.nextOffset < log.tail)
    deviceReads.readAhead(log.rangesFrom(result.cursor, WALK_BYTES + storedBytes));
  return result;
}
