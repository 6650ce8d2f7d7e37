/**
 * AlterUserScramCredentials. Made by scripts/kafkaMessages.ts from Apache Kafka 4.4.0
 * (Apache-2.0, The Apache Software Foundation).
 */
import { kafkaApi } from '../api.ts';
import { bytes, int16, int32, int8, list, nullable, or, struct, text } from '../fields.ts';

export const alterUserScramCredentials = kafkaApi({
  key: 51,
  versions: [0, 0],
  flexibleFrom: 0,
  request: {
    deletions: list(struct({ name: text, mechanism: int8 })),
    upsertions: list(
      struct({
        name: text,
        mechanism: int8,
        iterations: int32,
        salt: bytes,
        saltedPassword: bytes,
      }),
    ),
  },
  response: {
    throttleTimeMs: int32,
    results: list(
      struct({ user: text, errorCode: int16, errorMessage: or(null, nullable(0, text)) }),
    ),
  },
});
