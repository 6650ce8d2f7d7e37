/**
 * DescribeClientQuotas. Made by scripts/kafkaMessages.ts from Apache Kafka 4.4.0
 * (Apache-2.0, The Apache Software Foundation).
 */
import { kafkaApi } from '../api.ts';
import { bool, float64, int16, int32, int8, list, nullable, or, struct, text } from '../fields.ts';

export const describeClientQuotas = kafkaApi({
  key: 48,
  versions: [0, 1],
  flexibleFrom: 1,
  request: {
    components: list(struct({ entityType: text, matchType: int8, match: nullable(0, text) })),
    strict: bool,
  },
  response: {
    throttleTimeMs: int32,
    errorCode: int16,
    errorMessage: or(null, nullable(0, text)),
    entries: nullable(
      0,
      list(
        struct({
          entity: list(struct({ entityType: text, entityName: nullable(0, text) })),
          values: list(struct({ key: text, value: float64 })),
        }),
      ),
    ),
  },
});
