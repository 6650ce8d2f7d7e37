/**
 * Q10: a queue may lock a record before it is committed. If a seal cuts that record off, another
 * takes its offset, and must inherit nothing: no lock, no attempt and no outcome.
 */
import type { MutableMetadata } from '../mutableMetadata.ts';
import { toPages } from '../pendingRanges.ts';
import { nextBaseOffset } from '../queries.ts';
import { type EarlyLock, type ShareProgress, keptIn } from '../shares.ts';
import type { Metadata, SegmentRecord } from '../types.ts';
import { withFailures } from './shareFailures.ts';

/** Whether a lock comes after a seal that may have given its offsets to other records. */
export function wasCutOff({ segments }: Metadata, { segmentId, endOffset }: EarlyLock): boolean {
  const segment = segments.get(segmentId);
  return segment === undefined || (segment.endOffset ?? Infinity) < endOffset;
}

/** Returns progress that no update in flight applies to, and that its leader loads again (Q4). */
export function fenced(state: Metadata, share: ShareProgress): ShareProgress {
  return { ...share, changedAt: state.lastApplied, writeId: '' };
}

/**
 * At a seal, takes the queues back that have locked records beyond it. Such a lock may have expired
 * or failed its job since, so the note on the progress decides. A queue without it may be ahead of
 * the log on purpose, after a reset.
 */
export function withdrawCutJobs(state: MutableMetadata, sealed: SegmentRecord): void {
  if (!state.shares.isConsumed(sealed)) return;
  const end = nextBaseOffset(sealed);
  for (const share of state.shares.ofPartition(sealed)) {
    if (share.earlyIn === sealed.segmentId && share.nextOffset > end)
      state.shares.set(share, fenced(state, endingAt(state, share, end)));
  }
}

function endingAt(state: Metadata, share: ShareProgress, end: number): ShareProgress {
  const pending = share.pending
    .flat()
    .filter(({ from }) => from < end)
    .map((range) => ({ ...range, count: Math.min(range.count, end - range.from) }));
  // The queue may have changed its mode since.
  const waiting = share.waiting && {
    ...share.waiting,
    fromOffset: Math.min(share.waiting.fromOffset, end),
    countedTo: Math.min(share.waiting.countedTo, end),
  };
  const kept = {
    ...share,
    nextOffset: end,
    pending: toPages(pending),
    ...(waiting && { waiting }),
  };
  if (share.failures === undefined) return kept;
  return withFailures(state, kept, {
    failedCount: 0,
    kept: [],
    forgotten: keptIn(share).flatMap(({ offset }) => (offset < end ? [] : offset)),
    forgottenRanges: [{ from: end, count: share.nextOffset - end }],
  });
}
