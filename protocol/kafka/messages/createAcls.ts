/**
 * CreateAcls. Made by scripts/kafkaMessages.ts from Apache Kafka 4.4.0
 * (Apache-2.0, The Apache Software Foundation).
 */
import { kafkaApi } from '../api.ts';
import { int16, int32, int8, list, nullable, or, struct, text } from '../fields.ts';

export const createAcls = kafkaApi({
  key: 30,
  versions: [1, 3],
  flexibleFrom: 2,
  request: {
    creations: list(
      struct({
        resourceType: int8,
        resourceName: text,
        resourcePatternType: or(3, int8),
        principal: text,
        host: text,
        operation: int8,
        permissionType: int8,
      }),
    ),
  },
  response: {
    throttleTimeMs: int32,
    results: list(struct({ errorCode: int16, errorMessage: or(null, nullable(0, text)) })),
  },
});
