/**
 * AddPartitionsToTxn. Made by scripts/kafkaMessages.ts from Apache Kafka 4.4.0
 * (Apache-2.0, The Apache Software Foundation).
 */
import { kafkaApi } from '../api.ts';
import { bool, int16, int32, int64, list, since, struct, text, until } from '../fields.ts';

export const addPartitionsToTxn = kafkaApi({
  key: 24,
  versions: [0, 5],
  flexibleFrom: 3,
  request: {
    transactions: since(
      4,
      list(
        struct({
          transactionalId: text,
          producerId: int64,
          producerEpoch: int16,
          verifyOnly: bool,
          topics: list(struct({ name: text, partitions: list(int32) })),
        }),
      ),
    ),
    v3AndBelowTransactionalId: until(3, text),
    v3AndBelowProducerId: until(3, int64),
    v3AndBelowProducerEpoch: until(3, int16),
    v3AndBelowTopics: until(3, list(struct({ name: text, partitions: list(int32) }))),
  },
  response: {
    throttleTimeMs: int32,
    errorCode: since(4, int16),
    resultsByTransaction: since(
      4,
      list(
        struct({
          transactionalId: text,
          topicResults: list(
            struct({
              name: text,
              resultsByPartition: list(
                struct({ partitionIndex: int32, partitionErrorCode: int16 }),
              ),
            }),
          ),
        }),
      ),
    ),
    resultsByTopicV3AndBelow: until(
      3,
      list(
        struct({
          name: text,
          resultsByPartition: list(struct({ partitionIndex: int32, partitionErrorCode: int16 })),
        }),
      ),
    ),
  },
});
