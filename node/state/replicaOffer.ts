/** What a disk that returns after a forced recovery offers. */
import type { Offset, SegmentId } from '../../base/units.ts';

/** Consecutive intact batches on a returning disk. */
export interface ReplicaOffer {
  /** Identifies them: that of their segment, or a derived one if they must be copied. */
  readonly token: string;
  /** Their segment, if they begin at its base offset and the disk's metadata knew it. */
  readonly origin: OfferOrigin | null;
  readonly from: Offset;
  readonly to: Offset;
  readonly digest: string;
}

/** A segment, as an earlier generation of the cluster knew it. */
export interface OfferOrigin {
  readonly segmentId: SegmentId;
  readonly originId: SegmentId;
  readonly isCompacted: boolean;
  readonly topic: string;
  readonly topicId: number;
  readonly partition: number;
  readonly openedAtMs: number;
  readonly sealedAtMs: number | null;
}
