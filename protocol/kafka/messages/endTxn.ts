/**
 * EndTxn. Made by scripts/kafkaMessages.ts from Apache Kafka 4.4.0
 * (Apache-2.0, The Apache Software Foundation).
 */
import { kafkaApi } from '../api.ts';
import { bool, int16, int32, int64, or, since, text } from '../fields.ts';

export const endTxn = kafkaApi({
  key: 26,
  versions: [0, 5],
  flexibleFrom: 3,
  request: { transactionalId: text, producerId: int64, producerEpoch: int16, committed: bool },
  response: {
    throttleTimeMs: int32,
    errorCode: int16,
    producerId: since(5, or(-1, int64)),
    producerEpoch: since(5, or(-1, int16)),
  },
});
