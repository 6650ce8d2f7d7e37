/**
 * When tombstones may go (A3). A node with stale metadata may still serve a replaced segment, and
 * with it a deleted value. So a tombstone's time begins only once every disk has confirmed that its
 * replaced segments are gone. The times belong to offsets, so merging does not restart them. Pure.
 */
import type { CompactionConfigs } from '../../base/configs/cleanupPolicy.ts';
import { offset } from '../../base/units.ts';
import type { Offset } from '../../base/units.ts';
import { MAX_SETTLED_TIMES } from '../state/limits.ts';
import { partitionKey } from '../state/partitionKey.ts';
import type { IndexedMetadata } from '../state/mutableMetadata.ts';
import type { CompactionProgress } from '../state/types.ts';

/** Times are this far apart, as a share of `delete.retention.ms`. A tombstone may be that late. */
const SETTLE_SHARE = 0.25;

/** The progress of a partition that was never compacted. */
export const NOT_COMPACTED: CompactionProgress = {
  cleanOffset: offset(0),
  firstTombstone: null,
  settled: [],
};

/** The offset below which tombstones have had their time. */
export function purgeBelowOf(
  { settled }: CompactionProgress,
  { deleteRetentionMs }: CompactionConfigs,
  nowMs: number,
): Offset {
  return settled.findLast(({ atMs }) => nowMs - atMs >= deleteRetentionMs)?.offset ?? offset(0);
}

/**
 * Starts the time of the tombstones that have none, in a partition without pending deletions.
 * @returns null if nothing is to be recorded now.
 */
export function withSettled(
  progress: CompactionProgress,
  { deleteRetentionMs }: CompactionConfigs,
  nowMs: number,
): CompactionProgress | null {
  const { cleanOffset, firstTombstone, settled } = progress;
  const { offset: known = 0, atMs = -Infinity } = settled.at(-1) ?? {};
  if (firstTombstone === null || known >= cleanOffset) return null;
  if (settled.length >= MAX_SETTLED_TIMES || nowMs - atMs < SETTLE_SHARE * deleteRetentionMs) {
    return null;
  }
  const time = { offset: cleanOffset, atMs: Math.ceil(nowMs) };
  return { cleanOffset, firstTombstone, settled: [...settled, time] };
}

/**
 * The progress after a pass that has filtered everything below `endOffset`.
 * @param kept - The first tombstone that it has kept.
 */
export function afterPass(
  before: CompactionProgress,
  endOffset: Offset,
  kept: Offset | null,
): CompactionProgress {
  const cleanOffset = offset(Math.max(before.cleanOffset, endOffset));
  // A longer `min.compaction.lag.ms` can end a pass before tombstones that an earlier one has kept.
  const unseen = endOffset < cleanOffset && before.firstTombstone !== null ? endOffset : null;
  const firstTombstone = kept !== null && kept < cleanOffset ? kept : unseen;
  const settled = before.settled.filter((each) => each.offset > (firstTombstone ?? Infinity));
  return { cleanOffset, firstTombstone, settled };
}

/** The partitions of which some disk may still have a deleted segment, by `partitionKey`. */
export function withPendingDeletions({ formerByDisk, segments }: IndexedMetadata): Set<string> {
  const keys = new Set<string>();
  for (const ids of formerByDisk.values()) {
    for (const id of ids) {
      const segment = segments.get(id);
      if (segment?.state === 'DELETED') keys.add(partitionKey(segment));
    }
  }
  return keys;
}
