/**
 * UpdateFeatures. Made by scripts/kafkaMessages.ts from Apache Kafka 4.4.0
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
  text,
  until,
} from '../fields.ts';

export const updateFeatures = kafkaApi({
  key: 57,
  versions: [0, 2],
  flexibleFrom: 0,
  request: {
    timeoutMs: or(60000, int32),
    featureUpdates: list(
      struct({
        feature: text,
        maxVersionLevel: int16,
        allowDowngrade: until(0, bool),
        upgradeType: since(1, or(1, int8)),
      }),
    ),
    validateOnly: since(1, bool),
  },
  response: {
    throttleTimeMs: int32,
    errorCode: int16,
    errorMessage: or(null, nullable(0, text)),
    results: until(
      1,
      list(struct({ feature: text, errorCode: int16, errorMessage: or(null, nullable(0, text)) })),
    ),
  },
});
