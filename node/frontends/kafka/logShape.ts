/**
 * Gives fetched batches a shape that Kafka's consumers can read. The log covers removed offsets
 * with empty batches, and has holes after a restore or a forced recovery. kafka-go, kafkajs and
 * librdkafka move only by records, so empty batches are left out. Where no record follows a gap,
 * the response has what takes that client over it:
 *
 * | Fetch version | clients                | gets                                                  |
 * |---------------|------------------------|-------------------------------------------------------|
 * | from 11       | all current ones       | a marker, as of a transaction without records         |
 * | 10            | kafka-go               | nothing, until a record follows: it delivers markers  |
 * | below 10      | kafka-python 2.0       | an empty batch, as Kafka keeps: it delivers them, too |
 */
import { offset } from '../../../base/units.ts';
import { writeInt64 } from '../../../protocol/bigEndian.ts';
import type { FetchedPartition } from '../../../protocol/client/fetch.ts';
import { emptyBatch } from '../../../protocol/logBatch.ts';
import { markerBatch } from '../../../protocol/marker.ts';
import { BATCH_FIELD, filterBatches, recordsCountOf } from '../../../protocol/recordBatch.ts';

export const KAFKA_GO_VERSION = 10;
/** No transaction has this producer id. Unlike an abort, a commit changes nothing in a consumer. */
const GAP_MARKER = {
  producerId: Number.MAX_SAFE_INTEGER,
  producerEpoch: 0,
  isCommitted: true,
  number: 0,
};

interface Reader {
  readonly fetchOffset: number;
  readonly version: number;
  readonly isCommitted: boolean;
}

/** Returns the batches of a partition's response. They are copied only if one is left out. */
export function servedBatches(result: FetchedPartition, reader: Reader): Uint8Array {
  const batches = filterBatches(result.batches, (bytes, at) => recordsCountOf(bytes, at) > 0);
  if (batches.length > 0 || result.nextOffset <= reader.fetchOffset) return batches;
  const last = offset(result.nextOffset - 1);
  if (reader.version < KAFKA_GO_VERSION) return emptyBatch(last, 1);
  if (reader.version === KAFKA_GO_VERSION && !hasGivenUp(result, reader)) return batches;
  const marker = markerBatch(GAP_MARKER, -1);
  writeInt64(marker, BATCH_FIELD.BASE_OFFSET, last);
  return marker;
}

/** Whether the fetch has stopped within a long gap, where the same fetch would stop again. */
function hasGivenUp(result: FetchedPartition, { isCommitted }: Reader): boolean {
  const { nextOffset, highWatermark, stableOffset = highWatermark, batches } = result;
  return isCommitted ? nextOffset < stableOffset : batches.length > 0;
}
