/**
 * FindCoordinator. Made by scripts/kafkaMessages.ts from Apache Kafka 4.4.0
 * (Apache-2.0, The Apache Software Foundation).
 */
import { kafkaApi } from '../api.ts';
import { int16, int32, int8, list, nullable, or, since, struct, text, until } from '../fields.ts';

export const findCoordinator = kafkaApi({
  key: 10,
  versions: [0, 6],
  flexibleFrom: 3,
  request: { key: until(3, text), keyType: since(1, int8), coordinatorKeys: since(4, list(text)) },
  response: {
    throttleTimeMs: since(1, int32),
    errorCode: until(3, int16),
    errorMessage: until(3, since(1, or(null, nullable(1, text)))),
    nodeId: until(3, int32),
    host: until(3, text),
    port: until(3, int32),
    coordinators: since(
      4,
      list(
        struct({
          key: text,
          nodeId: int32,
          host: text,
          port: int32,
          errorCode: int16,
          errorMessage: or(null, nullable(4, text)),
        }),
      ),
    ),
  },
});
