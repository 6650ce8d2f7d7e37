/** Redrives, discards and lists the failed records that a share partition keeps. Pure. */
import { assert } from '../../../base/assert.ts';
import { WalrusError } from '../../../base/errors.ts';
import type { FailedAction, FailedResolution } from '../../../protocol/client/queues.ts';
import { type OffsetRange, below, rangesOf, sizeOf, subtract } from '../../state/offsetRanges.ts';
import {
  type FailedRecord,
  type ShareProgress,
  countRedrivable,
  failedRangesIn,
  keptIn,
} from '../../state/shares.ts';
import type { FailureNotes } from './failureNotes.ts';

const NO_REASON = { deliveryCount: 0, failedAtMs: 0, reason: 'The reason is no longer kept.' };

/** Identifies the failed records that a partition had at some moment. */
export interface Listed {
  readonly count: number;
  /** When the latest of them failed. */
  readonly latestAtMs: number;
}

/** Which failed records are resolved. Default: all. */
export interface FailedSelection {
  /** Only those before this offset. */
  readonly endOffset?: number;
  readonly listed?: Listed | undefined;
  readonly offsets?: readonly number[] | undefined;
}

export interface Resolution extends FailedSelection {
  readonly endOffset: number;
  readonly action: FailedAction;
  readonly logStartOffset: number;
  readonly notes: FailureNotes;
  /** Makes a record pending. @returns false if that is not possible yet. */
  readonly requeue: (offset: number) => boolean;
  /** Hears of records that are given up. */
  readonly onDiscarded: (range: OffsetRange) => void;
}

/** Describes the present failed records, so that they can be told from later ones. */
export function listedOf(stored: ShareProgress): Listed {
  const latestAtMs = keptIn(stored).reduce((max, each) => Math.max(max, each.failedAtMs), 0);
  return { count: countRedrivable(stored), latestAtMs };
}

/** @throws {WalrusError} CONFLICT if later failures have lost their times, and so blend in. */
function keptAmong(stored: ShareProgress, listed: Listed | undefined): readonly FailedRecord[] {
  if (listed === undefined) return keptIn(stored);
  const kept = keptIn(stored).filter(({ failedAtMs }) => failedAtMs <= listed.latestAtMs);
  if (kept.length + sizeOf(failedRangesIn(stored)) <= listed.count) return kept;
  throw new WalrusError(
    'CONFLICT',
    `Too many records of ${stored.topic}/${stored.partition} have failed since they were listed: list them again`,
  );
}

function chosenAmong(
  stored: ShareProgress,
  { listed, offsets }: FailedSelection,
): { kept: readonly FailedRecord[]; older: readonly OffsetRange[] } {
  const kept = keptAmong(stored, listed);
  const older = failedRangesIn(stored);
  if (offsets === undefined) return { kept, older };
  const chosen = new Set(offsets);
  return {
    kept: kept.filter(({ offset }) => chosen.has(offset)),
    older: subtract(older, subtract(older, rangesOf([...chosen]))),
  };
}

/**
 * Forgets a record only if it is pending again, deleted, or to be discarded.
 * @throws {WalrusError} CONFLICT, before any change.
 */
export function resolveFailed(stored: ShareProgress, resolution: Resolution): FailedResolution {
  const { action, endOffset, logStartOffset, notes, requeue, onDiscarded } = resolution;
  const { kept, older } = chosenAmong(stored, resolution);
  const wantedFrom = action === 'redrive' ? logStartOffset : endOffset;
  const ranges = below(older, endOffset);
  const unwanted = below(ranges, wantedFrom);
  for (const range of unwanted) {
    notes.forgetRange(range);
    onDiscarded(range);
  }
  const result = { redriven: 0, discarded: sizeOf(unwanted), left: 0 };
  for (const { from, count } of subtract(ranges, unwanted)) {
    let takenCount = 0;
    while (takenCount < count && requeue(from + takenCount)) takenCount += 1;
    if (takenCount > 0) notes.forgetRange({ from, count: takenCount });
    result.redriven += takenCount;
    result.left += count - takenCount;
  }
  for (const { offset } of kept.filter((each) => each.offset < endOffset)) {
    const isWanted = offset >= wantedFrom;
    if (isWanted && !requeue(offset)) result.left += 1;
    else {
      notes.forget(offset);
      if (!isWanted) onDiscarded({ from: offset, count: 1 });
      result[isWanted ? 'redriven' : 'discarded'] += 1;
    }
  }
  return result;
}

/** Whether any failed record is before an offset. */
export function hasFailedBefore(stored: ShareProgress, end: number): boolean {
  const [first] = failedRangesIn(stored);
  return (first?.from ?? end) < end || keptIn(stored).some(({ offset }) => offset < end);
}

/** Returns a page of the records in ranges, the highest offset first. */
export function listRanges(
  ranges: readonly OffsetRange[],
  skipCount: number,
  countMax: number,
): FailedRecord[] {
  assert(skipCount >= 0, 'A page begins within the ranges, or after them');
  const records: FailedRecord[] = [];
  let skipped = 0;
  for (const { from, count } of ranges.toReversed()) {
    const passed = Math.min(count, skipCount - skipped);
    skipped += passed;
    for (let at = count - passed - 1; at >= 0 && records.length < countMax; at -= 1)
      records.push({ offset: from + at, ...NO_REASON });
  }
  return records;
}
