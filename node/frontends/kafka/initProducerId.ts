/**
 * InitProducerId: a new id at epoch 0. As on Kafka, a producer without a transactional id gets a
 * new one even if it names its present one; it may also bump its epoch without asking (KIP-360).
 */
import type { RequestOf, ResponseOf } from '../../../protocol/kafka/api.ts';
import { KAFKA_ERROR } from '../../../protocol/kafka/errors.ts';
import type { initProducerId as api } from '../../../protocol/kafka/messages/initProducerId.ts';
import { failureOf } from './call.ts';
import type { KafkaCall } from './call.ts';

const NO_PRODUCER = { producerId: -1, producerEpoch: -1 };

export async function initProducerId(
  { transactionalId, producerId, producerEpoch }: RequestOf<typeof api>,
  call: KafkaCall,
): Promise<ResponseOf<typeof api>> {
  if (transactionalId === '' || (producerId === -1) !== (producerEpoch === -1)) {
    return { ...NO_PRODUCER, errorCode: KAFKA_ERROR.INVALID_REQUEST };
  }
  if (transactionalId !== null)
    return { ...NO_PRODUCER, errorCode: KAFKA_ERROR.UNSUPPORTED_VERSION };
  try {
    return await call.services.produce.newProducer(call.principal, 'kafka');
  } catch (error) {
    return { ...NO_PRODUCER, errorCode: failureOf(call, error).errorCode };
  }
}
