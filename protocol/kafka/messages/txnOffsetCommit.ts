/**
 * TxnOffsetCommit. Made by scripts/kafkaMessages.ts from Apache Kafka 4.4.0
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
  until,
  uuid,
} from '../fields.ts';

export const txnOffsetCommit = kafkaApi({
  key: 28,
  versions: [0, 6],
  flexibleFrom: 3,
  request: {
    transactionalId: text,
    groupId: text,
    producerId: int64,
    producerEpoch: int16,
    generationIdOrMemberEpoch: since(3, or(-1, int32)),
    memberId: since(3, text),
    groupInstanceId: since(3, or(null, nullable(3, text))),
    topics: list(
      struct({
        name: until(5, text),
        topicId: since(6, uuid),
        partitions: list(
          struct({
            partitionIndex: int32,
            committedOffset: int64,
            committedLeaderEpoch: since(2, or(-1, int32)),
            committedMetadata: nullable(0, text),
          }),
        ),
      }),
    ),
  },
  response: {
    throttleTimeMs: int32,
    topics: list(
      struct({
        name: until(5, text),
        topicId: since(6, uuid),
        partitions: list(struct({ partitionIndex: int32, errorCode: int16 })),
      }),
    ),
  },
});
