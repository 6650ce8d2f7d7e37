/** Finds the jobs that wait in the log: for a worker, or behind an earlier job of their key. */
import { JOB_PAGE_COUNT } from '../../../protocol/client/queues.ts';
import { runAtMsOf } from '../../../protocol/jobTime.ts';
import { shareConfigsOf } from '../../coordinators/groups/groupConfigs.ts';
import type { ChunkRecord } from '../../coordinators/shares/chunk.ts';
import { hashKey, shortHashOf } from '../../coordinators/shares/keyHash.ts';
import { statusOf } from '../../coordinators/shares/storedRanges.ts';
import { rangeWith } from '../../state/pendingRanges.ts';
import type { ShareProgress } from '../../state/shares.ts';
import type { Backend } from '../backend.ts';
import { hasKey } from './jobKeys.ts';

export interface JobSearch {
  readonly key: Uint8Array | undefined;
  /** On the monotonic clock. */
  readonly untilMs: number;
}

/**
 * Reads from the first offset at which one may wait, until it has a page or its time is up.
 * @throws {WalrusError} The failure of a read.
 */
export async function findWaiting(
  { context, router, shares }: Backend,
  share: ShareProgress,
  { key, untilMs }: JobSearch,
): Promise<{ found: { offset: number; atMs: number }[]; isPartial: boolean }> {
  const { mode, isCommitted } = shareConfigsOf(router.metadata, share.group);
  const markers = markersOf(share, key);
  const waits = (record: ChunkRecord): boolean => {
    const { offset, keyLength, hasValue } = record;
    if (key !== undefined && !hasKey(record, key)) return false;
    if (rangeWith(share.pending, offset) !== undefined) return false;
    if (offset < share.nextOffset)
      return keyLength >= 0 && offset > (markers.get(shortHashOf(hashKey(record))) ?? Infinity);
    // There, a job with a time is listed as scheduled, and a tombstone is no job.
    return mode !== 'scheduled' || ((hasValue || keyLength < 0) && !(runAtMsOf(record) > 0));
  };
  const { logStartOffset } = await router.findPartition(share);
  const first = markers.values().reduce((least, each) => Math.min(least, each), share.nextOffset);
  const found: { offset: number; atMs: number }[] = [];
  for (let from = Math.max(first, logStartOffset); context.clock.monotonicMs() < untilMs;) {
    const { chunk, end } = await shares.reads.read(share, from, isCommitted);
    for (const { offset, timestampMs } of chunk.records.filter(waits))
      found.push({ offset, atMs: Math.max(0, timestampMs) });
    if (chunk.to >= end) return { found, isPartial: false };
    if (chunk.to <= from || found.length >= JOB_PAGE_COUNT) break;
    from = chunk.to;
  }
  return { found, isPartial: true };
}

/** By the hash of its key: the job that stands for all later ones below `nextOffset` (Q7). */
function markersOf({ pending }: ShareProgress, key: Uint8Array | undefined): Map<number, number> {
  const wanted = key && shortHashOfKey(key);
  const markers = pending
    .flat()
    .filter((range) => statusOf(range).type === 'Behind' && range.key === (wanted ?? range.key));
  return new Map(markers.map((range) => [range.key ?? 0, range.from]));
}

export function shortHashOfKey(bytes: Uint8Array): number {
  return shortHashOf(hashKey({ bytes, keyStart: 0, keyLength: bytes.length }));
}
