/** What a client that relies on the high watermark may read while no leader confirms it. Pure. */
import { WalrusError } from '../../../base/errors.ts';
import type { FetchResult } from '../../../protocol/client/fetch.ts';
import { batchSizeOf, nextOffsetOf } from '../../../protocol/recordBatch.ts';
import type { PartitionName } from '../router.ts';

/** The retriable error for a partition whose end is unknown. */
export function endUnconfirmed({ topic, partition }: PartitionName): WalrusError {
  const why = 'it has no leader at the moment';
  return new WalrusError(
    'NOT_LEADER',
    `Cannot get the high watermark of ${topic}/${partition}: ${why}`,
  );
}

/** Withholds the last known batch, so that a lower bound is never taken for the end. */
export function beforeKnownEnd(name: PartitionName, result: FetchResult): FetchResult {
  if (result instanceof WalrusError) return result;
  const { batches, highWatermark } = result;
  let { nextOffset } = result;
  let length = 0;
  while (length < batches.length && nextOffsetOf(batches, length) < highWatermark) {
    nextOffset = nextOffsetOf(batches, length);
    length += batchSizeOf(batches, length);
  }
  if (length === 0) return endUnconfirmed(name);
  return { ...result, nextOffset, batches: batches.subarray(0, length) };
}
