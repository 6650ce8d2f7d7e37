/**
 * What a `read_committed` fetch may return (T6). Aborted batches are removed here, so no client
 * needs a list of them.
 */
import { WalrusError } from '../../../base/errors.ts';
import { offset } from '../../../base/units.ts';
import type { FetchResult } from '../../../protocol/client/fetch.ts';
import { isOfTransaction } from '../../../protocol/marker.ts';
import { someBatch } from '../../../protocol/recordBatch.ts';
import { NO_BATCHES, partitionAt } from './fetchState.ts';
import type { FetchServices, FetchSpec, PartitionFetch } from './fetchState.ts';

export interface CommittedRead {
  readonly results: readonly FetchResult[];
  /** Whether records were left out, because their transaction is open or was aborted. */
  readonly isHeldBack: boolean;
}

/** Whether a partition's offset is in an open transaction. */
function isBlocked({ offset: at, end }: PartitionFetch): boolean {
  return (
    end !== undefined &&
    end !== null &&
    end.stableOffset < end.highWatermark &&
    at >= end.stableOffset
  );
}

/** Makes blocked partitions wait for their next batch, which may be the marker. */
export function watchForMarkers(confirmed: FetchSpec): FetchSpec {
  if (!confirmed.partitions.some(isBlocked)) return confirmed;
  const watch = (wanted: PartitionFetch): PartitionFetch => ({
    ...wanted,
    offset: offset(Math.max(wanted.offset, wanted.end?.highWatermark ?? 0)),
    maxBytes: 1,
  });
  return {
    ...confirmed,
    partitions: confirmed.partitions.map((each) => (isBlocked(each) ? watch(each) : each)),
    minBytes: Math.min(1, confirmed.minBytes),
  };
}

/** @param raw - The results of `watchForMarkers(confirmed)`. */
export async function dropUncommitted(
  { context, reader }: FetchServices,
  confirmed: FetchSpec,
  raw: readonly FetchResult[],
): Promise<CommittedRead> {
  let isHeldBack = confirmed.partitions.some(isBlocked);
  const results = [...raw];
  const lookups: Promise<void>[] = [];
  for (const [at, result] of raw.entries()) {
    if (result instanceof WalrusError) continue;
    const wanted = partitionAt(confirmed, at);
    if (isBlocked(wanted))
      results[at] = { ...result, batches: NO_BATCHES, nextOffset: wanted.offset };
    else if (someBatch(result.batches, isOfTransaction)) {
      const read = { bytes: result.batches, nextOffset: result.nextOffset };
      const lookup = context.outcomes
        .committedOf(wanted, read, wanted.end?.stableOffset)
        .then((kept) => {
          isHeldBack ||= kept !== read;
          const nextOffset = offset(Math.max(wanted.offset, kept.nextOffset));
          // The transaction may have begun since the end was confirmed.
          const stableOffset = offset(Math.max(nextOffset, wanted.end?.stableOffset ?? 0));
          const loss =
            nextOffset === wanted.offset ? reader.losses.errorAfter(wanted, nextOffset) : null;
          results[at] = loss ?? { ...result, batches: kept.bytes, nextOffset, stableOffset };
        });
      lookups.push(lookup);
    }
  }
  await Promise.all(lookups);
  return { results, isHeldBack };
}
