/**
 * AlterShareGroupOffsets. Made by scripts/kafkaMessages.ts from Apache Kafka 4.4.0
 * (Apache-2.0, The Apache Software Foundation).
 */
import { kafkaApi } from '../api.ts';
import { int16, int32, int64, list, nullable, or, struct, text, uuid } from '../fields.ts';

export const alterShareGroupOffsets = kafkaApi({
  key: 91,
  versions: [0, 0],
  flexibleFrom: 0,
  request: {
    groupId: text,
    topics: list(
      struct({
        topicName: text,
        partitions: list(struct({ partitionIndex: int32, startOffset: int64 })),
      }),
    ),
  },
  response: {
    throttleTimeMs: int32,
    errorCode: int16,
    errorMessage: or(null, nullable(0, text)),
    responses: list(
      struct({
        topicName: text,
        topicId: uuid,
        partitions: list(
          struct({
            partitionIndex: int32,
            errorCode: int16,
            errorMessage: or(null, nullable(0, text)),
          }),
        ),
      }),
    ),
  },
});
