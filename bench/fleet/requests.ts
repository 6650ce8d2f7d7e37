/** What a crowd and its bystander send. */
import { MIB } from '../../base/units.ts';
import { batchOf } from '../../e2e/kafka/batches.ts';
import type { Request } from '../../e2e/kafka/wire.ts';

/** The size of a greedy client's batch. */
export const BULK_BYTES = 250_000;

/** One record for each partition. */
export function produceOf(
  name: string,
  partitions: readonly number[],
  sizeBytes: number,
): Request<'Produce'> {
  const records = batchOf([{ timestampMs: Date.now(), value: 'v'.repeat(sizeBytes) }]);
  const partitionData = partitions.map((index) => ({ index, records }));
  return {
    transactionalId: null,
    acks: -1,
    timeoutMs: 30_000,
    topicData: [{ name, partitionData }],
  };
}

/** With the defaults of Kafka's consumer. */
export function fetchOf(
  topic: string,
  numbers: readonly number[],
  fetchOffset: number,
): Request<'Fetch'> {
  const partitions = numbers.map((partition) => ({
    partition,
    fetchOffset,
    partitionMaxBytes: MIB,
  }));
  return { maxWaitMs: 500, minBytes: 1, maxBytes: 50 * MIB, topics: [{ topic, partitions }] };
}
