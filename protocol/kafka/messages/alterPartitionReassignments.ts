/**
 * AlterPartitionReassignments. Made by scripts/kafkaMessages.ts from Apache Kafka 4.4.0
 * (Apache-2.0, The Apache Software Foundation).
 */
import { kafkaApi } from '../api.ts';
import { bool, int16, int32, list, nullable, or, since, struct, text } from '../fields.ts';

export const alterPartitionReassignments = kafkaApi({
  key: 45,
  versions: [0, 1],
  flexibleFrom: 0,
  request: {
    timeoutMs: or(60000, int32),
    allowReplicationFactorChange: since(1, or(true, bool)),
    topics: list(
      struct({
        name: text,
        partitions: list(
          struct({ partitionIndex: int32, replicas: or(null, nullable(0, list(int32))) }),
        ),
      }),
    ),
  },
  response: {
    throttleTimeMs: int32,
    allowReplicationFactorChange: since(1, or(true, bool)),
    errorCode: int16,
    errorMessage: or(null, nullable(0, text)),
    responses: list(
      struct({
        name: text,
        partitions: list(
          struct({
            partitionIndex: int32,
            errorCode: int16,
            errorMessage: or(null, nullable(0, text)),
          }),
        ),
      }),
    ),
  },
});
