/**
 * Finds markers in this disk's replicas. A scan begins where a reader needs it and goes only as far
 * as it must, so short transactions cost next to nothing. What it has found stays in memory, so a
 * long transaction is scanned once. Nothing is stored (D2).
 */
import { sleep } from '../../../base/system/clock.ts';
import type { Clock } from '../../../base/system/clock.ts';
import type { BufferPool } from '../../../base/binary/bufferPool.ts';
import { ResponseBuffers } from '../../../base/binary/responseBuffers.ts';
import { KIB } from '../../../base/units.ts';
import type { Offset, SegmentId } from '../../../base/units.ts';
import { markerOf } from '../../../protocol/marker.ts';
import type { MarkerFinding } from '../../../protocol/peer/markers.ts';
import { baseOffsetOf, batchSizeOf, producerIdOf } from '../../../protocol/recordBatch.ts';
import type { ReplicaHost } from '../../replication/replicaHost.ts';
import type { SegmentRecord } from '../../state/types.ts';

/** Bytes that are read in one turn. */
const SLICE_BYTES = 256 * KIB;
/** A search gives up after this long. The next one continues its scan. */
export const SEARCH_MS_MAX = 1000;
/** Scans that are kept: for readers at different places of a segment, and of how many segments. */
const SCANS_PER_SEGMENT_MAX = 4;
const SEGMENT_COUNT_MAX = 1024;
/** The markers that all scans together keep. */
const MARKER_COUNT_MAX = 200_000;

/** The markers from `from` to before `to`. */
class Scan {
  readonly from: Offset;
  to: Offset;
  markerCount = 0;
  /** By producer id. Of markers in a row with the same outcome, only the last is kept. */
  readonly #markers = new Map<number, { offset: number; readonly isCommitted: boolean }[]>();

  constructor(from: Offset) {
    this.from = this.to = from;
  }

  add(batches: Uint8Array, nextOffset: Offset): void {
    for (let at = 0; at < batches.length; at += batchSizeOf(batches, at)) {
      const marker = markerOf(batches, at);
      if (marker !== null)
        this.#note(producerIdOf(batches, at), baseOffsetOf(batches, at), marker.isCommitted);
    }
    this.to = nextOffset;
  }

  #note(producerId: number, offset: number, isCommitted: boolean): void {
    const markers = this.#markers.get(producerId) ?? [];
    const last = markers.at(-1);
    if (last?.isCommitted === isCommitted) {
      last.offset = offset;
      return;
    }
    markers.push({ offset, isCommitted });
    this.#markers.set(producerId, markers);
    this.markerCount += 1;
  }

  next(producerId: number, from: Offset): 'Commit' | 'Abort' | null {
    const marker = this.#markers.get(producerId)?.find(({ offset }) => offset >= from);
    if (marker === undefined) return null;
    return marker.isCommitted ? 'Commit' : 'Abort';
  }
}

export interface MarkerScansOptions {
  readonly clock: Clock;
  readonly host: ReplicaHost;
  readonly buffers: BufferPool;
}

export class MarkerScans {
  readonly #options: MarkerScansOptions;
  /** The segment that was used last comes last. */
  readonly #scans = new Map<SegmentId, Scan[]>();
  /** At least what the kept scans have. */
  #markerCount = 0;

  constructor(options: MarkerScansOptions) {
    this.#options = options;
  }

  /**
   * Each producer's first committed marker from an offset on.
   * @throws {WalrusError} Those of ReplicaHost.read.
   */
  async search(
    segment: SegmentRecord,
    from: Offset,
    producerIds: readonly number[],
  ): Promise<MarkerFinding[]> {
    const { clock, host } = this.#options;
    const deadlineMs = clock.monotonicMs() + SEARCH_MS_MAX;
    const scan = this.#scanAt(segment.segmentId, from);
    const isFound = (): boolean => producerIds.every((id) => scan.next(id, from) !== null);
    for (let count = 0; !isFound() && clock.monotonicMs() < deadlineMs; count += 1) {
      if (count > 0) await sleep(clock, 0);
      if (!(await host.deviceReads.run(() => this.#extend(segment, scan)))) break;
    }
    const rest = scan.to === segment.endOffset ? 'None' : 'Unknown';
    return producerIds.map((id) => scan.next(id, from) ?? rest);
  }

  /** @returns false at the end of what is committed here. */
  #extend(segment: SegmentRecord, scan: Scan): boolean {
    const { host } = this.#options;
    if (scan.to >= host.highWatermark(segment)) return false;
    const buffers = new ResponseBuffers(this.#options.buffers);
    try {
      const { bytes, nextOffset } = host.read(segment, scan.to, { maxBytes: SLICE_BYTES, buffers });
      const before = scan.markerCount;
      scan.add(bytes, nextOffset);
      this.#markerCount += scan.markerCount - before;
      return bytes.length > 0;
    } finally {
      buffers.release();
    }
  }

  #scanAt(segmentId: SegmentId, from: Offset): Scan {
    if (this.#markerCount > MARKER_COUNT_MAX) {
      this.#scans.clear();
      this.#markerCount = 0;
    }
    const known = this.#scans.get(segmentId) ?? [];
    const scan = known.find((each) => each.from <= from && from <= each.to) ?? new Scan(from);
    this.#scans.delete(segmentId);
    this.#scans.set(
      segmentId,
      [scan, ...known.filter((each) => each !== scan)].slice(0, SCANS_PER_SEGMENT_MAX),
    );
    const [oldest] = this.#scans.keys();
    if (oldest !== undefined && this.#scans.size > SEGMENT_COUNT_MAX) this.#scans.delete(oldest);
    return scan;
  }
}
