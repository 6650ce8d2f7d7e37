/**
 * How many unsettled and failed records a share partition may have. At either limit, it delivers
 * only retries.
 */
import type { LimitUsage } from '../../../protocol/admin/limits.ts';
import { PENDING_COUNT_MAX } from '../../../protocol/client/queues.ts';
import {
  MAX_FAILED_RANGES_PER_SHARE,
  maxFailedRangesAt,
  maxShareRangesAt,
  maxTopicWaitingJobsAt,
} from '../../state/limits.ts';
import { sizeOf } from '../../state/offsetRanges.ts';
import { type ShareProgress, failedRangesIn } from '../../state/shares.ts';
import type { Metadata } from '../../state/types.ts';

/** While half of the cluster's ranges are free. So one failing queue cannot starve the others. */
const AMPLE_PENDING_COUNT_MAX = 100_000;
/** While the metadata has as many ranges as it can afford. */
const SCARCE_PENDING_COUNT_MAX = 10;
/** Scheduled jobs that may be pending long before their time, while ranges are plentiful. */
const EARLY_COUNT_MAX = 1000;
const EARLY_RANGES_RATIO = 0.25;
/** Responses count failed records in 32 bits. */
const FAILED_COUNT_MAX = 1_000_000_000;

/** The limit at the moment. */
export function pendingCountMaxOf(metadata: Metadata): number {
  const usedRatio = metadata.shares.rangeCount / maxShareRangesAt(metadata);
  if (usedRatio >= 1) return SCARCE_PENDING_COUNT_MAX;
  return usedRatio < 0.5 ? AMPLE_PENDING_COUNT_MAX : PENDING_COUNT_MAX;
}

/** How many jobs of a scheduled share partition may become pending before their time. */
export function earlyCountMaxOf(metadata: Metadata): number {
  const usedRatio = metadata.shares.rangeCount / maxShareRangesAt(metadata);
  return usedRatio < EARLY_RANGES_RATIO ? EARLY_COUNT_MAX : 0;
}

/** The share partition that is closest to the limit. */
export function pendingUsageOf(metadata: Metadata): LimitUsage {
  return largestShare(metadata, pendingCountMaxOf(metadata), ({ pending }) =>
    pending.flat().reduce((sum, { count }) => sum + count, 0),
  );
}

/** The topic with the most scheduled jobs. */
export function waitingUsageOf(metadata: Metadata): LimitUsage {
  let usage: LimitUsage = { used: 0, max: maxTopicWaitingJobsAt(metadata) };
  for (const [largest, used] of metadata.shares.waitingCounts)
    if (used > usage.used) usage = { ...usage, used, largest };
  return usage;
}

/** The share partition that has the most ranges of failed records. */
export function failedUsageOf(metadata: Metadata): LimitUsage {
  return largestShare(
    metadata,
    MAX_FAILED_RANGES_PER_SHARE,
    (share) => failedRangesIn(share).length,
  );
}

/**
 * Whether a share partition must deliver no new records, because it could not keep their failures.
 * Those that are pending may still add ranges. The cluster's limit spares partitions without any.
 */
export function isFullOfFailures(metadata: Metadata, share: ShareProgress): boolean {
  const ranges = failedRangesIn(share);
  if (ranges.length === 0) return false;
  return (
    ranges.length >= MAX_FAILED_RANGES_PER_SHARE ||
    metadata.shares.failedRangeCount >= maxFailedRangesAt(metadata) ||
    sizeOf(ranges) >= FAILED_COUNT_MAX
  );
}

function largestShare(
  { shares }: Metadata,
  max: number,
  usedBy: (share: ShareProgress) => number,
): LimitUsage {
  let usage: LimitUsage = { used: 0, max };
  for (const share of shares.all()) {
    const used = usedBy(share);
    if (used > usage.used)
      usage = { used, max, largest: `${share.group} in ${share.topic}/${share.partition}` };
  }
  return usage;
}
