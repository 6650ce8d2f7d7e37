/**
 * Decides when the idempotent producer on one connection is sent to a partition's leader (KIP-951).
 * That saves a hop but costs a retry, so it happens only after much has been forwarded. Pure.
 */
import { MIB } from '../../../base/units.ts';
import type { SegmentId } from '../../../base/units.ts';
import { SEQUENCE_MODULUS, baseSequenceOf, recordsCountOf } from '../../../protocol/recordBatch.ts';

/** How much a connection forwards to one segment before its producer is redirected. */
export const REDIRECT_AFTER_BYTES = 16 * MIB;
/** How many segments a connection tracks. Beyond that, it starts counting again. */
const SEGMENT_COUNT_MAX = 1024;

interface Forwarded {
  sizeBytes: number;
  /** The sequence that follows the last redirected batch; null if the last one was forwarded. */
  gapAt: number | null;
}

export class Redirects {
  readonly #segments = new Map<SegmentId, Forwarded>();

  /** Whether a batch for a segment on another node is to be redirected instead of forwarded. */
  isDue(segmentId: SegmentId, batch: Uint8Array): boolean {
    const forwarded = this.#segments.get(segmentId) ?? this.#track(segmentId);
    const sequence = baseSequenceOf(batch, 0);
    // The batches in flight behind a redirected one follow it. A client that stays is served.
    const isDue = forwarded.sizeBytes >= REDIRECT_AFTER_BYTES || sequence === forwarded.gapAt;
    forwarded.sizeBytes = isDue ? 0 : forwarded.sizeBytes + batch.length;
    forwarded.gapAt = isDue ? (sequence + recordsCountOf(batch)) % SEQUENCE_MODULUS : null;
    return isDue;
  }

  #track(segmentId: SegmentId): Forwarded {
    if (this.#segments.size >= SEGMENT_COUNT_MAX) this.#segments.clear();
    const forwarded = { sizeBytes: 0, gapAt: null };
    this.#segments.set(segmentId, forwarded);
    return forwarded;
  }
}
