/**
 * WriteTxnMarkers. Made by scripts/kafkaMessages.ts from Apache Kafka 4.4.0
 * (Apache-2.0, The Apache Software Foundation).
 */
import { kafkaApi } from '../api.ts';
import { bool, int16, int32, int64, int8, list, since, struct, text } from '../fields.ts';

export const writeTxnMarkers = kafkaApi({
  key: 27,
  versions: [1, 2],
  flexibleFrom: 1,
  request: {
    markers: list(
      struct({
        producerId: int64,
        producerEpoch: int16,
        transactionResult: bool,
        topics: list(struct({ name: text, partitionIndexes: list(int32) })),
        coordinatorEpoch: int32,
        transactionVersion: since(2, int8),
      }),
    ),
  },
  response: {
    markers: list(
      struct({
        producerId: int64,
        topics: list(
          struct({
            name: text,
            partitions: list(struct({ partitionIndex: int32, errorCode: int16 })),
          }),
        ),
      }),
    ),
  },
});
