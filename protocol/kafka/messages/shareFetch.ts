/**
 * ShareFetch. Made by scripts/kafkaMessages.ts from Apache Kafka 4.4.0
 * (Apache-2.0, The Apache Software Foundation).
 */
import { kafkaApi } from '../api.ts';
import {
  bool,
  bytes,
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
  until,
  uuid,
} from '../fields.ts';

export const shareFetch = kafkaApi({
  key: 78,
  versions: [1, 2],
  flexibleFrom: 0,
  request: {
    groupId: or(null, nullable(0, text)),
    memberId: nullable(0, text),
    shareSessionEpoch: int32,
    maxWaitMs: int32,
    minBytes: int32,
    maxBytes: or(2147483647, int32),
    maxRecords: int32,
    batchSize: int32,
    shareAcquireMode: since(2, int8),
    isRenewAck: since(2, bool),
    topics: list(
      struct({
        topicId: uuid,
        partitions: list(
          struct({
            partitionIndex: int32,
            partitionMaxBytes: until(0, int32),
            acknowledgementBatches: list(
              struct({ firstOffset: int64, lastOffset: int64, acknowledgeTypes: list(int8) }),
            ),
          }),
        ),
      }),
    ),
    forgottenTopicsData: list(struct({ topicId: uuid, partitions: list(int32) })),
  },
  response: {
    throttleTimeMs: int32,
    errorCode: int16,
    errorMessage: or(null, nullable(0, text)),
    acquisitionLockTimeoutMs: int32,
    responses: list(
      struct({
        topicId: uuid,
        partitions: list(
          struct({
            partitionIndex: int32,
            errorCode: int16,
            errorMessage: or(null, nullable(0, text)),
            acknowledgeErrorCode: int16,
            acknowledgeErrorMessage: or(null, nullable(0, text)),
            currentLeader: struct({ leaderId: int32, leaderEpoch: int32 }),
            records: nullable(0, bytes),
            acquiredRecords: list(
              struct({ firstOffset: int64, lastOffset: int64, deliveryCount: int16 }),
            ),
          }),
        ),
      }),
    ),
    nodeEndpoints: list(
      struct({ nodeId: int32, host: text, port: int32, rack: or(null, nullable(0, text)) }),
    ),
  },
});
