/**
 * InitProducerId. As on Kafka, a producer without a transactional id gets a new id at epoch 0,
 * even if it names its present one; it may also bump its epoch without asking (KIP-360).
 */
import type { RequestOf, ResponseOf } from '../../../protocol/kafka/api.ts';
import { KAFKA_ERROR } from '../../../protocol/kafka/errors.ts';
import type { initProducerId as api } from '../../../protocol/kafka/messages/initProducerId.ts';
import { failureOf } from './call.ts';
import type { KafkaCall } from './call.ts';
import { transactionFailureOf } from './transactions.ts';

const NO_PRODUCER = { producerId: -1, producerEpoch: -1 };

export async function initProducerId(
  {
    transactionalId,
    transactionTimeoutMs: timeoutMs,
    producerId,
    producerEpoch,
  }: RequestOf<typeof api>,
  call: KafkaCall,
): Promise<ResponseOf<typeof api>> {
  if (transactionalId === '' || (producerId === -1) !== (producerEpoch === -1)) {
    return { ...NO_PRODUCER, errorCode: KAFKA_ERROR.INVALID_REQUEST };
  }
  const { services, principal } = call;
  try {
    if (transactionalId === null) return await services.produce.newProducer(principal, 'kafka');
    const producer = producerId === -1 ? null : { producerId, producerEpoch };
    return await services.transactions.init(principal, { transactionalId, timeoutMs }, producer);
  } catch (error) {
    const errorCode =
      transactionalId === null
        ? failureOf(call, error).errorCode
        : transactionFailureOf(call, error);
    return { ...NO_PRODUCER, errorCode };
  }
}
