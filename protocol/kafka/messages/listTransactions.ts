/**
 * ListTransactions. Made by scripts/kafkaMessages.ts from Apache Kafka 4.4.0
 * (Apache-2.0, The Apache Software Foundation).
 */
import { kafkaApi } from '../api.ts';
import { int16, int32, int64, list, nullable, or, since, struct, text } from '../fields.ts';

export const listTransactions = kafkaApi({
  key: 66,
  versions: [0, 2],
  flexibleFrom: 0,
  request: {
    stateFilters: list(text),
    producerIdFilters: list(int64),
    durationFilter: since(1, or(-1, int64)),
    transactionalIdPattern: since(2, or(null, nullable(2, text))),
  },
  response: {
    throttleTimeMs: int32,
    errorCode: int16,
    unknownStateFilters: list(text),
    transactionStates: list(
      struct({ transactionalId: text, producerId: int64, transactionState: text }),
    ),
  },
});
