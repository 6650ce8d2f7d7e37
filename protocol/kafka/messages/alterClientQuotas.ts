/**
 * AlterClientQuotas. Made by scripts/kafkaMessages.ts from Apache Kafka 4.4.0
 * (Apache-2.0, The Apache Software Foundation).
 */
import { kafkaApi } from '../api.ts';
import { bool, float64, int16, int32, list, nullable, or, struct, text } from '../fields.ts';

export const alterClientQuotas = kafkaApi({
  key: 49,
  versions: [0, 1],
  flexibleFrom: 1,
  request: {
    entries: list(
      struct({
        entity: list(struct({ entityType: text, entityName: nullable(0, text) })),
        ops: list(struct({ key: text, value: float64, remove: bool })),
      }),
    ),
    validateOnly: bool,
  },
  response: {
    throttleTimeMs: int32,
    entries: list(
      struct({
        errorCode: int16,
        errorMessage: or(null, nullable(0, text)),
        entity: list(struct({ entityType: text, entityName: nullable(0, text) })),
      }),
    ),
  },
});
