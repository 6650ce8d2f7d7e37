/**
 * AddOffsetsToTxn. Made by scripts/kafkaMessages.ts from Apache Kafka 4.4.0
 * (Apache-2.0, The Apache Software Foundation).
 */
import { kafkaApi } from '../api.ts';
import { int16, int32, int64, text } from '../fields.ts';

export const addOffsetsToTxn = kafkaApi({
  key: 25,
  versions: [0, 4],
  flexibleFrom: 3,
  request: { transactionalId: text, producerId: int64, producerEpoch: int16, groupId: text },
  response: { throttleTimeMs: int32, errorCode: int16 },
});
