/**
 * The producers that follow a redirect without harm. Others are never redirected: on
 * NOT_LEADER_OR_FOLLOWER, kafkajs for example can lose records (ADR 0450).
 */
import type { Principal } from '../../../security/principal.ts';

export type ClientLibrary = 'java' | 'franz-go' | 'librdkafka';

/** Recognizes a library by the name that it gives in its ApiVersions request (KIP-511). */
export function identifyLibrary({ client: { software } }: Principal): ClientLibrary | null {
  if (software.startsWith('apache-kafka-java ')) return 'java';
  if (software.startsWith('kgo ')) return 'franz-go';
  return /^confluent-kafka-|rdkafka/.test(software) ? 'librdkafka' : null;
}
