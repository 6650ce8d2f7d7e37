/**
 * ShareAcknowledge. Made by scripts/kafkaMessages.ts from Apache Kafka 4.4.0
 * (Apache-2.0, The Apache Software Foundation).
 */
import { kafkaApi } from '../api.ts';
import {
  bool,
  int16,
  int32,
  int64,
  int8,
  list,
  nullable,
  or,
  since,
  struct,
  text,
  uuid,
} from '../fields.ts';

export const shareAcknowledge = kafkaApi({
  key: 79,
  versions: [1, 2],
  flexibleFrom: 0,
  request: {
    groupId: or(null, nullable(0, text)),
    memberId: nullable(0, text),
    shareSessionEpoch: int32,
    isRenewAck: since(2, bool),
    topics: list(
      struct({
        topicId: uuid,
        partitions: list(
          struct({
            partitionIndex: int32,
            acknowledgementBatches: list(
              struct({ firstOffset: int64, lastOffset: int64, acknowledgeTypes: list(int8) }),
            ),
          }),
        ),
      }),
    ),
  },
  response: {
    throttleTimeMs: int32,
    errorCode: int16,
    errorMessage: or(null, nullable(0, text)),
    acquisitionLockTimeoutMs: since(2, int32),
    responses: list(
      struct({
        topicId: uuid,
        partitions: list(
          struct({
            partitionIndex: int32,
            errorCode: int16,
            errorMessage: or(null, nullable(0, text)),
            currentLeader: struct({ leaderId: int32, leaderEpoch: int32 }),
          }),
        ),
      }),
    ),
    nodeEndpoints: list(
      struct({ nodeId: int32, host: text, port: int32, rack: or(null, nullable(0, text)) }),
    ),
  },
});
