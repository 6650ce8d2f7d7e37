/**
 * ListPartitionReassignments. Made by scripts/kafkaMessages.ts from Apache Kafka 4.4.0
 * (Apache-2.0, The Apache Software Foundation).
 */
import { kafkaApi } from '../api.ts';
import { int16, int32, list, nullable, or, struct, text } from '../fields.ts';

export const listPartitionReassignments = kafkaApi({
  key: 46,
  versions: [0, 0],
  flexibleFrom: 0,
  request: {
    timeoutMs: or(60000, int32),
    topics: or(null, nullable(0, list(struct({ name: text, partitionIndexes: list(int32) })))),
  },
  response: {
    throttleTimeMs: int32,
    errorCode: int16,
    errorMessage: or(null, nullable(0, text)),
    topics: list(
      struct({
        name: text,
        partitions: list(
          struct({
            partitionIndex: int32,
            replicas: list(int32),
            addingReplicas: list(int32),
            removingReplicas: list(int32),
          }),
        ),
      }),
    ),
  },
});
