/**
 * DescribeProducers. Made by scripts/kafkaMessages.ts from Apache Kafka 4.4.0
 * (Apache-2.0, The Apache Software Foundation).
 */
import { kafkaApi } from '../api.ts';
import { int16, int32, int64, list, nullable, or, struct, text } from '../fields.ts';

export const describeProducers = kafkaApi({
  key: 61,
  versions: [0, 0],
  flexibleFrom: 0,
  request: { topics: list(struct({ name: text, partitionIndexes: list(int32) })) },
  response: {
    throttleTimeMs: int32,
    topics: list(
      struct({
        name: text,
        partitions: list(
          struct({
            partitionIndex: int32,
            errorCode: int16,
            errorMessage: or(null, nullable(0, text)),
            activeProducers: list(
              struct({
                producerId: int64,
                producerEpoch: int32,
                lastSequence: or(-1, int32),
                lastTimestamp: or(-1, int64),
                coordinatorEpoch: int32,
                currentTxnStartOffset: or(-1, int64),
              }),
            ),
          }),
        ),
      }),
    ),
  },
});
