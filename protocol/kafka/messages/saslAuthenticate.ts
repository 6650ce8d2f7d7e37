/**
 * SaslAuthenticate. Made by scripts/kafkaMessages.ts from Apache Kafka 4.4.0
 * (Apache-2.0, The Apache Software Foundation).
 */
import { kafkaApi } from '../api.ts';
import { bytes, int16, int64, nullable, or, since, text } from '../fields.ts';

export const saslAuthenticate = kafkaApi({
  key: 36,
  versions: [0, 2],
  flexibleFrom: 2,
  request: { authBytes: bytes },
  response: {
    errorCode: int16,
    errorMessage: or(null, nullable(0, text)),
    authBytes: bytes,
    sessionLifetimeMs: since(1, int64),
  },
});
