/**
 * ShareGroupDescribe. Made by scripts/kafkaMessages.ts from Apache Kafka 4.4.0
 * (Apache-2.0, The Apache Software Foundation).
 */
import { kafkaApi } from '../api.ts';
import { bool, int16, int32, list, nullable, or, struct, text, uuid } from '../fields.ts';

export const shareGroupDescribe = kafkaApi({
  key: 77,
  versions: [1, 1],
  flexibleFrom: 0,
  request: { groupIds: list(text), includeAuthorizedOperations: bool },
  response: {
    throttleTimeMs: int32,
    groups: list(
      struct({
        errorCode: int16,
        errorMessage: or(null, nullable(0, text)),
        groupId: text,
        groupState: text,
        groupEpoch: int32,
        assignmentEpoch: int32,
        assignorName: text,
        members: list(
          struct({
            memberId: text,
            rackId: or(null, nullable(0, text)),
            memberEpoch: int32,
            clientId: text,
            clientHost: text,
            subscribedTopicNames: list(text),
            assignment: struct({
              topicPartitions: list(
                struct({ topicId: uuid, topicName: text, partitions: list(int32) }),
              ),
            }),
          }),
        ),
        authorizedOperations: or(-2147483648, int32),
      }),
    ),
  },
});
