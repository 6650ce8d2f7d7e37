/**
 * DescribeUserScramCredentials. Made by scripts/kafkaMessages.ts from Apache Kafka 4.4.0
 * (Apache-2.0, The Apache Software Foundation).
 */
import { kafkaApi } from '../api.ts';
import { int16, int32, int8, list, nullable, or, struct, text } from '../fields.ts';

export const describeUserScramCredentials = kafkaApi({
  key: 50,
  versions: [0, 0],
  flexibleFrom: 0,
  request: { users: nullable(0, list(struct({ name: text }))) },
  response: {
    throttleTimeMs: int32,
    errorCode: int16,
    errorMessage: or(null, nullable(0, text)),
    results: list(
      struct({
        user: text,
        errorCode: int16,
        errorMessage: or(null, nullable(0, text)),
        credentialInfos: list(struct({ mechanism: int8, iterations: int32 })),
      }),
    ),
  },
});
