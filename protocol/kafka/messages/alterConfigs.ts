/**
 * AlterConfigs. Made by scripts/kafkaMessages.ts from Apache Kafka 4.4.0
 * (Apache-2.0, The Apache Software Foundation).
 */
import { kafkaApi } from '../api.ts';
import { bool, int16, int32, int8, list, nullable, or, struct, text } from '../fields.ts';

export const alterConfigs = kafkaApi({
  key: 33,
  versions: [0, 2],
  flexibleFrom: 2,
  request: {
    resources: list(
      struct({
        resourceType: int8,
        resourceName: text,
        configs: list(struct({ name: text, value: nullable(0, text) })),
      }),
    ),
    validateOnly: bool,
  },
  response: {
    throttleTimeMs: int32,
    responses: list(
      struct({
        errorCode: int16,
        errorMessage: or(null, nullable(0, text)),
        resourceType: int8,
        resourceName: text,
      }),
    ),
  },
});
