/**
 * OffsetForLeaderEpoch (KIP-320). Any node serves any partition, so a request is never fenced for
 * its `currentLeaderEpoch`.
 */
import type { RequestOf, ResponseOf } from '../../../protocol/kafka/api.ts';
import type { offsetForLeaderEpoch as api } from '../../../protocol/kafka/messages/offsetForLeaderEpoch.ts';
import type { PartitionName } from '../../log/router.ts';
import { failureOf } from './call.ts';
import type { KafkaCall } from './call.ts';

type Response = ResponseOf<typeof api>;
type EpochEnd = NonNullable<NonNullable<Response['topics']>[number]['partitions']>[number];

/** OffsetForLeaderEpoch: a consumer takes an end below its position for a truncated log. */
export async function offsetForLeaderEpoch(
  { topics }: RequestOf<typeof api>,
  call: KafkaCall,
): Promise<Response> {
  const results = topics.map(async ({ topic, partitions }) => ({
    topic,
    partitions: await Promise.all(
      partitions.map(async ({ partition, leaderEpoch }) => ({
        partition,
        ...(await endOfEpoch({ topic, partition }, leaderEpoch, call)),
      })),
    ),
  }));
  return { topics: await Promise.all(results) };
}

async function endOfEpoch(name: PartitionName, epoch: number, call: KafkaCall): Promise<EpochEnd> {
  try {
    return (await call.services.fetch.offsets(call.principal, name).endOfEpoch(epoch)) ?? {};
  } catch (error) {
    return { errorCode: failureOf(call, error).errorCode };
  }
}
