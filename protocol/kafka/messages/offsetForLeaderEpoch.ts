/**
 * OffsetForLeaderEpoch. Made by scripts/kafkaMessages.ts from Apache Kafka 4.4.0
 * (Apache-2.0, The Apache Software Foundation).
 */
import { kafkaApi } from '../api.ts';
import { int16, int32, int64, list, or, since, struct, text } from '../fields.ts';

export const offsetForLeaderEpoch = kafkaApi({
  key: 23,
  versions: [2, 4],
  flexibleFrom: 4,
  request: {
    replicaId: since(3, or(-2, int32)),
    topics: list(
      struct({
        topic: text,
        partitions: list(
          struct({ partition: int32, currentLeaderEpoch: or(-1, int32), leaderEpoch: int32 }),
        ),
      }),
    ),
  },
  response: {
    throttleTimeMs: int32,
    topics: list(
      struct({
        topic: text,
        partitions: list(
          struct({
            errorCode: int16,
            partition: int32,
            leaderEpoch: or(-1, int32),
            endOffset: or(-1, int64),
          }),
        ),
      }),
    ),
  },
});
