/**
 * DescribeConfigs. Made by scripts/kafkaMessages.ts from Apache Kafka 4.4.0
 * (Apache-2.0, The Apache Software Foundation).
 */
import { kafkaApi } from '../api.ts';
import { bool, int16, int32, int8, list, nullable, or, since, struct, text } from '../fields.ts';

export const describeConfigs = kafkaApi({
  key: 32,
  versions: [1, 4],
  flexibleFrom: 4,
  request: {
    resources: list(
      struct({
        resourceType: int8,
        resourceName: text,
        configurationKeys: nullable(0, list(text)),
      }),
    ),
    includeSynonyms: bool,
    includeDocumentation: since(3, bool),
  },
  response: {
    throttleTimeMs: int32,
    results: list(
      struct({
        errorCode: int16,
        errorMessage: or(null, nullable(0, text)),
        resourceType: int8,
        resourceName: text,
        configs: list(
          struct({
            name: text,
            value: nullable(0, text),
            readOnly: bool,
            configSource: or(-1, int8),
            isSensitive: bool,
            synonyms: list(struct({ name: text, value: nullable(0, text), source: int8 })),
            configType: since(3, int8),
            documentation: since(3, nullable(0, text)),
          }),
        ),
      }),
    ),
  },
});
