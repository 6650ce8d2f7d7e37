/**
 * DescribeLogDirs. Made by scripts/kafkaMessages.ts from Apache Kafka 4.4.0
 * (Apache-2.0, The Apache Software Foundation).
 */
import { kafkaApi } from '../api.ts';
import { bool, int16, int32, int64, list, nullable, or, since, struct, text } from '../fields.ts';

export const describeLogDirs = kafkaApi({
  key: 35,
  versions: [1, 5],
  flexibleFrom: 2,
  request: { topics: nullable(0, list(struct({ topic: text, partitions: list(int32) }))) },
  response: {
    throttleTimeMs: int32,
    errorCode: since(3, int16),
    results: list(
      struct({
        errorCode: int16,
        logDir: text,
        topics: list(
          struct({
            name: text,
            partitions: list(
              struct({
                partitionIndex: int32,
                partitionSize: int64,
                offsetLag: int64,
                isFutureKey: bool,
              }),
            ),
          }),
        ),
        totalBytes: since(4, or(-1, int64)),
        usableBytes: since(4, or(-1, int64)),
        isCordoned: since(5, bool),
      }),
    ),
  },
});
