/**
 * ListConfigResources. Made by scripts/kafkaMessages.ts from Apache Kafka 4.4.0
 * (Apache-2.0, The Apache Software Foundation).
 */
import { kafkaApi } from '../api.ts';
import { int16, int32, int8, list, or, since, struct, text } from '../fields.ts';

export const listConfigResources = kafkaApi({
  key: 74,
  versions: [0, 1],
  flexibleFrom: 0,
  request: { resourceTypes: since(1, list(int8)) },
  response: {
    throttleTimeMs: int32,
    errorCode: int16,
    configResources: list(struct({ resourceName: text, resourceType: since(1, or(16, int8)) })),
  },
});
