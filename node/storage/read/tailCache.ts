/**
 * Serves readers at the tail from the runs in which batches were staged, so that they cost no read
 * and no second checksum. A log that is being read keeps its last runs after they are written.
 */
import { copyBytes } from '../../../base/binary/copy.ts';
import type { BufferSource } from '../../../base/binary/bufferPool.ts';
import { MIB, type Offset } from '../../../base/units.ts';
import { batchSizeOf, nextOffsetOf } from '../../../protocol/recordBatch.ts';
import { FRAME_HEADER_BYTES, frameBytes } from '../blocks/frame.ts';
import type { ReadResult } from '../types.ts';
import type { WriteRun } from '../write/writeRun.ts';

/** Of written runs on one disk, and of one log. A slower reader falls back to the page cache. */
export const KEPT_BYTES_MAX = 16 * MIB;
export const KEPT_RUNS_MAX = 8;

/** The written runs that the logs of a disk keep. */
export class TailCache {
  #keptBytes = 0;

  /** Adds a log's next run to its list, and releases the oldest ones beyond the bounds. */
  keep(kept: WriteRun[], run: WriteRun): void {
    kept.push(run);
    this.#keptBytes += run.buffer.length;
    while (kept.length > (this.#keptBytes > KEPT_BYTES_MAX ? 0 : KEPT_RUNS_MAX)) this.drop(kept, 1);
  }

  drop(kept: WriteRun[], count = kept.length): void {
    for (const run of kept.splice(0, count)) {
      this.#keptBytes -= run.buffer.length;
      run.release();
    }
  }
}

export interface TailRead {
  readonly from: Offset;
  readonly limit: Offset;
  readonly maxBytes: number;
  readonly buffers: BufferSource;
}

/**
 * As `Replica.read`.
 * @param runs - The end of a log, without a gap.
 * @returns null if `from` lies before them.
 */
export function readRuns(
  runs: readonly WriteRun[],
  { from, limit, maxBytes, buffers }: TailRead,
): ReadResult | null {
  const first = runs.findLastIndex(({ baseOffset }) => baseOffset <= from);
  if (first < 0) return null;
  const batches: Uint8Array[] = [];
  let nextOffset = from;
  let sizeBytes = 0;
  let leftBytes = maxBytes;
  for (const { buffer, length, framesStart } of runs.slice(first)) {
    let at = framesStart;
    while (at < length) {
      const batchAt = at + FRAME_HEADER_BYTES;
      const size = batchSizeOf(buffer, batchAt);
      const end = nextOffsetOf(buffer, batchAt);
      if (end > limit || (sizeBytes > 0 && frameBytes(size) > leftBytes)) break;
      at += frameBytes(size);
      if (end <= from) continue;
      batches.push(buffer.subarray(batchAt, batchAt + size));
      nextOffset = end;
      sizeBytes += size;
      leftBytes -= size;
    }
    if (at < length) break;
  }
  const bytes = buffers.take(sizeBytes).subarray(0, sizeBytes);
  let at = 0;
  for (const batch of batches) {
    copyBytes(bytes, batch, at);
    at += batch.length;
  }
  return { bytes, nextOffset };
}
