/**
 * DescribeQuorum. Made by scripts/kafkaMessages.ts from Apache Kafka 4.4.0
 * (Apache-2.0, The Apache Software Foundation).
 */
import { kafkaApi } from '../api.ts';
import {
  int16,
  int32,
  int64,
  list,
  nullable,
  or,
  since,
  struct,
  text,
  uint16,
  uuid,
} from '../fields.ts';

export const describeQuorum = kafkaApi({
  key: 55,
  versions: [0, 2],
  flexibleFrom: 0,
  request: {
    topics: list(struct({ topicName: text, partitions: list(struct({ partitionIndex: int32 })) })),
  },
  response: {
    errorCode: int16,
    errorMessage: since(2, or(null, nullable(2, text))),
    topics: list(
      struct({
        topicName: text,
        partitions: list(
          struct({
            partitionIndex: int32,
            errorCode: int16,
            errorMessage: since(2, or(null, nullable(2, text))),
            leaderId: int32,
            leaderEpoch: int32,
            highWatermark: int64,
            currentVoters: list(
              struct({
                replicaId: int32,
                replicaDirectoryId: since(2, uuid),
                logEndOffset: int64,
                lastFetchTimestamp: since(1, or(-1, int64)),
                lastCaughtUpTimestamp: since(1, or(-1, int64)),
              }),
            ),
            observers: list(
              struct({
                replicaId: int32,
                replicaDirectoryId: since(2, uuid),
                logEndOffset: int64,
                lastFetchTimestamp: since(1, or(-1, int64)),
                lastCaughtUpTimestamp: since(1, or(-1, int64)),
              }),
            ),
          }),
        ),
      }),
    ),
    nodes: since(
      2,
      list(
        struct({
          nodeId: int32,
          listeners: list(struct({ name: text, host: text, port: uint16 })),
        }),
      ),
    ),
  },
});
