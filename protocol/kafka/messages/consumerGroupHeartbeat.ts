/**
 * ConsumerGroupHeartbeat. Made by scripts/kafkaMessages.ts from Apache Kafka 4.4.0
 * (Apache-2.0, The Apache Software Foundation).
 */
import { kafkaApi } from '../api.ts';
import {
  int16,
  int32,
  list,
  nullable,
  nullableStruct,
  or,
  since,
  struct,
  text,
  uuid,
} from '../fields.ts';

export const consumerGroupHeartbeat = kafkaApi({
  key: 68,
  versions: [0, 1],
  flexibleFrom: 0,
  request: {
    groupId: text,
    memberId: text,
    memberEpoch: int32,
    instanceId: or(null, nullable(0, text)),
    rackId: or(null, nullable(0, text)),
    rebalanceTimeoutMs: or(-1, int32),
    subscribedTopicNames: or(null, nullable(0, list(text))),
    subscribedTopicRegex: since(1, or(null, nullable(1, text))),
    serverAssignor: or(null, nullable(0, text)),
    topicPartitions: or(
      null,
      nullable(0, list(struct({ topicId: uuid, partitions: list(int32) }))),
    ),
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
