/** How an update changes the failed records of a share partition. */
import { hadFeature } from '../earlierLevels.ts';
import { MAX_FAILED_PER_SHARE, maxFailedRecordsAt } from '../limits.ts';
import { type OffsetRange, rangesOf, subtract, unite } from '../offsetRanges.ts';
import {
  type FailureChanges,
  type RangeChanges,
  type ShareProgress,
  failedRangesIn,
  keptIn,
} from '../shares.ts';
import type { Metadata } from '../types.ts';

/** How many failed records of a share partition can have their reasons at the moment. */
function keptCountMaxOf(metadata: Metadata, progress: ShareProgress): number {
  const freeCount = Math.max(0, maxFailedRecordsAt(metadata) - metadata.shares.keptCount);
  return Math.min(MAX_FAILED_PER_SHARE, keptIn(progress).length + freeCount);
}

/** At a limit, the oldest records join the ranges. Below feature level 10, they are dropped. */
export function withFailures(
  metadata: Metadata,
  progress: ShareProgress,
  changes: FailureChanges & Partial<RangeChanges>,
): ShareProgress {
  const { failedCount, kept: added, forgotten, forgottenRanges = [] } = changes;
  if (failedCount + forgotten.length + forgottenRanges.length === 0) return progress;
  const renewed = new Set(added.map(({ offset }) => offset));
  const gone = new Set(forgotten);
  const all = keptIn(progress)
    .filter(({ offset }) => !renewed.has(offset))
    .concat(added)
    .filter(({ offset }) => !gone.has(offset));
  const oldest = all.splice(0, Math.max(0, all.length - keptCountMaxOf(metadata, progress)));
  const count = (progress.failures?.count ?? 0) + failedCount;
  const next = { ...progress, failures: { count, kept: all } };
  if (!hadFeature(metadata, 'failedRanges')) return next;
  const removed = unite([...rangesOf([...renewed, ...gone]), ...forgottenRanges]);
  const older = rangesOf(oldest.map(({ offset }) => offset));
  return withFailedRanges(next, [...subtract(failedRangesIn(progress), removed), ...older]);
}

/** Replaces the ranges. A share partition without any lacks the field, as in a snapshot. */
export function withFailedRanges(
  progress: ShareProgress,
  ranges: readonly OffsetRange[],
): ShareProgress {
  if (ranges.length > 0) return { ...progress, failedRanges: unite(ranges) };
  const { failedRanges, ...rest } = progress;
  return failedRanges === undefined ? progress : rest;
}
