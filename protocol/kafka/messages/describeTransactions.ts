/**
 * DescribeTransactions. Made by scripts/kafkaMessages.ts from Apache Kafka 4.4.0
 * (Apache-2.0, The Apache Software Foundation).
 */
import { kafkaApi } from '../api.ts';
import { int16, int32, int64, list, struct, text } from '../fields.ts';

export const describeTransactions = kafkaApi({
  key: 65,
  versions: [0, 0],
  flexibleFrom: 0,
  request: { transactionalIds: list(text) },
  response: {
    throttleTimeMs: int32,
    transactionStates: list(
      struct({
        errorCode: int16,
        transactionalId: text,
        transactionState: text,
        transactionTimeoutMs: int32,
        transactionStartTimeMs: int64,
        producerId: int64,
        producerEpoch: int16,
        topics: list(struct({ topic: text, partitions: list(int32) })),
      }),
    ),
  },
});
