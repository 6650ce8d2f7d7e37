/**
 * WriteTxnMarkers, which `kafka-transactions abort` sends. Leaders write markers unprompted, so
 * it aborts the producer's whole transaction, and never only its part in one partition.
 */
import type { RequestOf, ResponseOf } from '../../../protocol/kafka/api.ts';
import { KAFKA_ERROR } from '../../../protocol/kafka/errors.ts';
import type { writeTxnMarkers as api } from '../../../protocol/kafka/messages/writeTxnMarkers.ts';
import type { PartitionName } from '../../log/router.ts';
import { failureOf } from './call.ts';
import type { KafkaCall } from './call.ts';

type Marker = RequestOf<typeof api>['markers'][number];

export async function writeTxnMarkers(
  request: RequestOf<typeof api>,
  call: KafkaCall,
): Promise<ResponseOf<typeof api>> {
  const markers = [];
  for (const marker of request.markers) {
    const topics = [];
    for (const { name, partitionIndexes } of marker.topics) {
      const partitions = [];
      for (const partition of partitionIndexes) {
        const errorCode = await abort(marker, { topic: name, partition }, call);
        partitions.push({ partitionIndex: partition, errorCode });
      }
      topics.push({ name, partitions });
    }
    markers.push({ producerId: marker.producerId, topics });
  }
  return { markers };
}

async function abort(marker: Marker, name: PartitionName, call: KafkaCall): Promise<number> {
  if (marker.transactionResult) return KAFKA_ERROR.INVALID_REQUEST;
  try {
    await call.services.transactions.abortIn(call.principal, marker, name);
    return KAFKA_ERROR.NONE;
  } catch (error) {
    return failureOf(call, error).errorCode;
  }
}
