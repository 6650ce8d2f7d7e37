/** Kafka requests for the topic of a SecuredNode. */
import { MIB } from '../../base/units.ts';
import { RecordBatchBuilder } from '../../protocol/recordBatchBuilder.ts';

/** A Produce request with one record of this size. */
export function produceOf(sizeBytes: number) {
  const builder = new RecordBatchBuilder({ maxBytes: MIB });
  builder.appendValue(new Uint8Array(sizeBytes), 0);
  const partitionData = [{ index: 0, records: builder.finish() }];
  return { acks: -1, timeoutMs: 1000, topicData: [{ name: 'orders', partitionData }] };
}

/** A Fetch request that waits up to 500 ms for a record. */
export function fetchFrom(fetchOffset: number) {
  const partitions = [{ partition: 0, fetchOffset, partitionMaxBytes: MIB }];
  return { maxWaitMs: 500, minBytes: 1, maxBytes: MIB, topics: [{ topic: 'orders', partitions }] };
}
