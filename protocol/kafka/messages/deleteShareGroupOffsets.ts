/**
 * DeleteShareGroupOffsets. Made by scripts/kafkaMessages.ts from Apache Kafka 4.4.0
 * (Apache-2.0, The Apache Software Foundation).
 */
import { kafkaApi } from '../api.ts';
import { int16, int32, list, nullable, or, struct, text, uuid } from '../fields.ts';

export const deleteShareGroupOffsets = kafkaApi({
  key: 92,
  versions: [0, 0],
  flexibleFrom: 0,
  request: { groupId: text, topics: list(struct({ topicName: text })) },
  response: {
    throttleTimeMs: int32,
    errorCode: int16,
    errorMessage: or(null, nullable(0, text)),
    responses: list(
      struct({
        topicName: text,
        topicId: uuid,
        errorCode: int16,
        errorMessage: or(null, nullable(0, text)),
      }),
    ),
  },
});
