/** DescribeProducers: the idempotent producers of partitions, as their leaders know them. */
import type { RequestOf, ResponseOf } from '../../../protocol/kafka/api.ts';
import { KAFKA_ERROR } from '../../../protocol/kafka/errors.ts';
import type { describeProducers as api } from '../../../protocol/kafka/messages/describeProducers.ts';
import { nextSequenceOf, sequenceAfter } from '../../replication/producerEntry.ts';
import type { PartitionName } from '../../log/router.ts';
import { failureOf } from './call.ts';
import type { KafkaCall } from './call.ts';

type Response = ResponseOf<typeof api>;
type Topic = NonNullable<Response['topics']>[number];
type Partition = NonNullable<Topic['partitions']>[number];

/** After this many producers or this long, the remaining partitions are left to a retry. */
const PRODUCER_COUNT_MAX = 100_000;
const DURATION_MS_MAX = 5000;
/** Kafka's admin client retries on this code. */
const DEFERRED: Partition = {
  errorCode: KAFKA_ERROR.NOT_LEADER_OR_FOLLOWER,
  errorMessage: 'The response has reached its limit: request this partition again',
};

export async function describeProducers(
  request: RequestOf<typeof api>,
  call: KafkaCall,
): Promise<Response> {
  const { clock } = call.services.context;
  const deadlineMs = clock.monotonicMs() + DURATION_MS_MAX;
  const topics: Topic[] = [];
  let producerCount = 0;
  for (const { name, partitionIndexes } of request.topics) {
    const partitions: Partition[] = [];
    for (const partition of partitionIndexes) {
      const isFull = producerCount >= PRODUCER_COUNT_MAX || clock.monotonicMs() >= deadlineMs;
      const described = isFull ? DEFERRED : await describe({ topic: name, partition }, call);
      producerCount += described.activeProducers?.length ?? 0;
      partitions.push({ partitionIndex: partition, ...described });
    }
    topics.push({ name, partitions });
  }
  return { topics };
}

async function describe(name: PartitionName, call: KafkaCall): Promise<Partition> {
  try {
    const producers = await call.services.fetch.producers(call.principal, name);
    const activeProducers = producers.map((entry) => ({
      producerId: entry.producerId,
      producerEpoch: entry.epoch,
      lastSequence: sequenceAfter(nextSequenceOf(entry), -1),
      lastTimestamp: entry.lastTimestampMs,
      // The metadata is the only coordinator. Tools pass its epoch on to abort a transaction.
      coordinatorEpoch: entry.isTransactional ? 0 : -1,
      currentTxnStartOffset: entry.openSince ?? -1,
    }));
    return { activeProducers };
  } catch (error) {
    return failureOf(call, error);
  }
}
