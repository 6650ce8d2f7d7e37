/** Reads whole batches of a replica on the caller's thread, in large slices from the page cache. */
import { assertDefined } from '../../../base/assert.ts';
import { NEW_BUFFERS } from '../../../base/binary/bufferPool.ts';
import type { BufferSource } from '../../../base/binary/bufferPool.ts';
import type { WalrusError } from '../../../base/errors.ts';
import { KIB } from '../../../base/units.ts';
import { FRAME_PEEK_BYTES, frameBytes, type Frame } from '../blocks/frame.ts';
import { blockBytes } from '../geometry.ts';
import { damageError, unreadable } from '../replica/damage.ts';
import type { LogCursor, ReplicaLog } from '../replica/replicaLog.ts';
import type { ArenaSet } from '../space/arenaSet.ts';
import type { StorageContext } from '../storageContext.ts';
import { BatchUnpacker } from './batchUnpacker.ts';

const JOINT_CHECK_BYTES_MIN = 32 * KIB;

export interface BatchesRead {
  readonly bytes: Uint8Array;
  readonly nextOffset: number;
  /** Behind the last batch. */
  readonly cursor: LogCursor;
  /** Why reading stopped early. */
  readonly damage: WalrusError | null;
}

export interface ReadOptions {
  /** At the batch to begin with. */
  readonly cursor: LogCursor;
  /** The base offset of that batch. */
  readonly baseOffset: number;
  /** No batch that reaches beyond this offset is read. */
  readonly limit: number;
  readonly maxBytes: number;
  readonly buffers: BufferSource | undefined;
}

/** @returns null if a joint check has found that any of the batches is damaged. */
function readInto(
  bytes: Uint8Array,
  { arenas, log }: { readonly arenas: ArenaSet; readonly log: ReplicaLog },
  options: ReadOptions,
  isJoint: boolean,
): BatchesRead | null {
  const unpacker = new BatchUnpacker(bytes, options, isJoint);
  const cursor = { ...options.cursor };
  let damage: WalrusError | null = null;
  while (!unpacker.isDone && damage === null) {
    const block = log.settle(cursor);
    const { position } = cursor;
    const start = unpacker.length;
    const length = Math.min(block.end - position, bytes.length - start);
    if (length < FRAME_PEEK_BYTES) break;
    let problem: string | null = null;
    try {
      const slice = bytes.subarray(start, start + length);
      // A response is charged for its batches, so it gets no buffer that is mostly empty.
      if (2 * start < bytes.length) arenas.read(slice, block.address + position);
      else if (!arenas.tryRead(slice, block.address + position)) break;
    } catch (error) {
      problem = unreadable(error);
    }
    if (problem === null) {
      const capacity = blockBytes(block.blockClass);
      cursor.position += unpacker.take({ epoch: block, capacity, position, length }, start);
      problem = unpacker.problem;
    }
    if (problem !== null) {
      const place = { segmentId: log.record.segmentId, block, position: cursor.position };
      damage = damageError({ ...place, offset: unpacker.nextOffset, problem });
    } else if (cursor.position === position) break;
  }
  if (!unpacker.isIntact()) return null;
  const { length, nextOffset } = unpacker;
  return { bytes: bytes.subarray(0, length), nextOffset, cursor, damage };
}

/**
 * Reads from a cursor on. Returns at least one batch, unless it is damaged or reaches beyond the
 * limit.
 */
export function readBatches(
  context: StorageContext,
  log: ReplicaLog,
  first: Frame,
  options: ReadOptions,
): BatchesRead {
  const firstBytes = frameBytes(first.batchLength);
  let available = 0;
  const { blocks } = log.record;
  const { blockIndex, position } = options.cursor;
  for (let i = blockIndex; i < blocks.length && available < options.maxBytes; i += 1) {
    available += blocks[i]?.end ?? 0;
    if (i === blockIndex) available -= position;
  }
  const capacity = Math.max(firstBytes, Math.min(options.maxBytes, available));
  const buffers = options.buffers ?? NEW_BUFFERS;
  const buffer = buffers.take(capacity);
  const bytes = buffer.subarray(0, capacity);
  const source = { arenas: context.arenas, log };
  try {
    const whole = capacity < JOINT_CHECK_BYTES_MIN ? null : readInto(bytes, source, options, true);
    const read = whole ?? readInto(bytes, source, options, false);
    return assertDefined(read, 'Batches that were verified one by one are intact');
  } catch (error) {
    // A fetch can be interrupted in each of its partitions.
    buffers.give?.(buffer);
    throw error;
  }
}
