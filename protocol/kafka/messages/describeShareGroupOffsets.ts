/**
 * DescribeShareGroupOffsets. Made by scripts/kafkaMessages.ts from Apache Kafka 4.4.0
 * (Apache-2.0, The Apache Software Foundation).
 */
import { kafkaApi } from '../api.ts';
import { int16, int32, int64, list, nullable, or, since, struct, text, uuid } from '../fields.ts';

export const describeShareGroupOffsets = kafkaApi({
  key: 90,
  versions: [0, 1],
  flexibleFrom: 0,
  request: {
    groups: list(
      struct({
        groupId: text,
        topics: nullable(0, list(struct({ topicName: text, partitions: list(int32) }))),
      }),
    ),
  },
  response: {
    throttleTimeMs: int32,
    groups: list(
      struct({
        groupId: text,
        topics: list(
          struct({
            topicName: text,
            topicId: uuid,
            partitions: list(
              struct({
                partitionIndex: int32,
                startOffset: int64,
                leaderEpoch: int32,
                lag: since(1, or(-1, int64)),
                errorCode: int16,
                errorMessage: or(null, nullable(0, text)),
              }),
            ),
          }),
        ),
        errorCode: int16,
        errorMessage: or(null, nullable(0, text)),
      }),
    ),
  },
});
