/**
 * ShareGroupHeartbeat. Made by scripts/kafkaMessages.ts from Apache Kafka 4.4.0
 * (Apache-2.0, The Apache Software Foundation).
 */
import { kafkaApi } from '../api.ts';
import { int16, int32, list, nullable, nullableStruct, or, struct, text, uuid } from '../fields.ts';

export const shareGroupHeartbeat = kafkaApi({
  key: 76,
  versions: [1, 1],
  flexibleFrom: 0,
  request: {
    groupId: text,
    memberId: text,
    memberEpoch: int32,
    rackId: or(null, nullable(0, text)),
    subscribedTopicNames: or(null, nullable(0, list(text))),
  },
  response: {
    throttleTimeMs: int32,
    errorCode: int16,
    errorMessage: or(null, nullable(0, text)),
    memberId: or(null, nullable(0, text)),
    memberEpoch: int32,
    heartbeatIntervalMs: int32,
    assignment: or(
      null,
      nullableStruct(
        struct({ topicPartitions: list(struct({ topicId: uuid, partitions: list(int32) })) }),
      ),
    ),
  },
});
