/** Which records replace or cancel an earlier job of their key in a scheduled queue (Q8). */
import { supports } from '../../../base/cluster/features.ts';
import { isCompacted } from '../../../base/configs/cleanupPolicy.ts';
import { runAtMsOf } from '../../../protocol/jobTime.ts';
import { topicConfigsOf } from '../../state/queries.ts';
import type { ShareProgress } from '../../state/shares.ts';
import type { Metadata } from '../../state/types.ts';
import type { ChunkRecord } from './chunk.ts';

/**
 * Below this offset, a record without a time replaces a job too. It does in all of a compacted
 * topic, where it could erase the cancellation that a new leader would have to find.
 */
export function untimedReplaceToOf(metadata: Metadata, share: ShareProgress): number {
  if (!supports(metadata, 'timedReplacement')) return Infinity;
  return isCompacted(topicConfigsOf(metadata, share.topic))
    ? Infinity
    : (share.untimedReplaceTo ?? 0);
}

export function isReplacement(record: ChunkRecord, untimedReplaceTo: number): boolean {
  if (record.keyLength < 0) return false;
  return !record.hasValue || record.offset < untimedReplaceTo || runAtMsOf(record) > 0;
}
