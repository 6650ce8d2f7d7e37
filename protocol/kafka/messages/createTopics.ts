/**
 * CreateTopics. Made by scripts/kafkaMessages.ts from Apache Kafka 4.4.0
 * (Apache-2.0, The Apache Software Foundation).
 */
import { kafkaApi } from '../api.ts';
import {
  bool,
  int16,
  int32,
  int8,
  list,
  nullable,
  or,
  since,
  struct,
  tagged,
  text,
  uuid,
} from '../fields.ts';

export const createTopics = kafkaApi({
  key: 19,
  versions: [2, 7],
  flexibleFrom: 5,
  request: {
    topics: list(
      struct({
        name: text,
        numPartitions: int32,
        replicationFactor: int16,
        assignments: list(struct({ partitionIndex: int32, brokerIds: list(int32) })),
        configs: list(struct({ name: text, value: nullable(0, text) })),
      }),
    ),
    timeoutMs: or(60000, int32),
    validateOnly: bool,
  },
  response: {
    throttleTimeMs: int32,
    topics: list(
      struct({
        name: text,
        topicId: since(7, uuid),
        errorCode: int16,
        errorMessage: or(null, nullable(0, text)),
        topicConfigErrorCode: since(5, tagged(0, int16)),
        numPartitions: since(5, or(-1, int32)),
        replicationFactor: since(5, or(-1, int16)),
        configs: since(
          5,
          nullable(
            5,
            list(
              struct({
                name: text,
                value: nullable(5, text),
                readOnly: bool,
                configSource: or(-1, int8),
                isSensitive: bool,
              }),
            ),
          ),
        ),
      }),
    ),
  },
});
