/**
 * ElectLeaders. Made by scripts/kafkaMessages.ts from Apache Kafka 4.4.0
 * (Apache-2.0, The Apache Software Foundation).
 */
import { kafkaApi } from '../api.ts';
import { int16, int32, int8, list, nullable, or, since, struct, text } from '../fields.ts';

export const electLeaders = kafkaApi({
  key: 43,
  versions: [0, 2],
  flexibleFrom: 2,
  request: {
    electionType: since(1, int8),
    topicPartitions: nullable(0, list(struct({ topic: text, partitions: list(int32) }))),
    timeoutMs: or(60000, int32),
  },
  response: {
    throttleTimeMs: int32,
    errorCode: since(1, int16),
    replicaElectionResults: list(
      struct({
        topic: text,
        partitionResult: list(
          struct({
            partitionId: int32,
            errorCode: int16,
            errorMessage: or(null, nullable(0, text)),
          }),
        ),
      }),
    ),
  },
});
