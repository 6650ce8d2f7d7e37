/** InitProducerId: the id of an idempotent producer. */
import type { RequestOf, ResponseOf } from '../../../protocol/kafka/api.ts';
import { KAFKA_ERROR } from '../../../protocol/kafka/errors.ts';
import type { initProducerId as api } from '../../../protocol/kafka/messages/initProducerId.ts';
import { failureOf } from './call.ts';
import type { KafkaCall } from './call.ts';

export async function initProducerId(
  { transactionalId }: RequestOf<typeof api>,
  call: KafkaCall,
): Promise<ResponseOf<typeof api>> {
  if (transactionalId !== null) return { errorCode: KAFKA_ERROR.UNSUPPORTED_VERSION };
  const { guard, services } = call;
  try {
    const { producerId, producerEpoch } = await guard.serve(
      { name: 'InitProducer', request: {} },
      () => services.producerIds.take(),
    );
    return { producerId, producerEpoch };
  } catch (error) {
    return { errorCode: failureOf(call, error).errorCode };
  }
}
