/** Finds when a topic of the source was last written, by the timestamps of its last batches. */
import { mapAtOnce } from '../../base/scheduling/atOnce.ts';
import { KIB } from '../../base/units.ts';
import {
  BATCH_FIELD,
  BATCH_HEADER_BYTES,
  BATCH_MAGIC,
  maxTimestampOf,
  recordsCountOf,
} from '../../protocol/recordBatch.ts';
import { isFailure } from '../source.ts';
import type { LedPartition, SourceClient, SourceTopic } from '../source.ts';
import type { Ends } from '../worker/sides.ts';

const PARTITIONS_AT_ONCE = 4;
/** Only a header is needed. A broker returns the first batch whole anyway. */
const FETCH_BYTES = KIB;

/**
 * @returns -Infinity if the topic has never had a record; null if a partition's last record is
 *   gone or has no timestamp.
 * @throws {WalrusError} if the source is unreachable.
 */
export async function readLastRecordMs(
  source: SourceClient,
  { partitions }: SourceTopic,
  ends: Ends,
): Promise<number | null> {
  const times = await mapAtOnce(partitions, PARTITIONS_AT_ONCE, (led) =>
    readLastBatchMs(source, led, ends[led.partition]),
  );
  const known = times.filter((each) => each !== null);
  return known.length === times.length ? Math.max(...known) : null;
}

/** A transaction's marker counts too, and has the broker's time. */
async function readLastBatchMs(
  source: SourceClient,
  led: LedPartition,
  end: number | undefined,
): Promise<number | null> {
  if (end === undefined) return null;
  if (end === 0) return -Infinity;
  const [fetched] = await source.fetch({
    partitions: [{ ...led, offset: end - 1, maxBytes: FETCH_BYTES }],
    maxBytes: FETCH_BYTES,
    maxWaitMs: 0,
  });
  if (fetched === undefined || isFailure(fetched)) return null;
  const { batches } = fetched;
  if (batches.length < BATCH_HEADER_BYTES || batches[BATCH_FIELD.MAGIC] !== BATCH_MAGIC)
    return null;
  const timeMs = maxTimestampOf(batches);
  return recordsCountOf(batches) > 0 && timeMs > 0 ? timeMs : null;
}
