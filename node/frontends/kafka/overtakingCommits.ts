/**
 * A race in the sender threads of Java and kafka-python can send a commit before the transaction's
 * last records, and nothing in the request shows it. A repeated commit always follows them
 * (ADR 0221). A client that is mistaken for one of these only retries each commit once.
 */
import type { KafkaCall } from './call.ts';
import { identifyLibrary } from './redirects/clientLibrary.ts';

/** Its name in ApiVersions requests, and the start of its default client id. */
const KAFKA_PYTHON = 'kafka-python';
/** What it sends where it gives no name. aiokafka sends an older version, kafka-go a newer one. */
const UNNAMED_END_TXN_VERSIONS: readonly number[] = [1, 2];

/** Whether the commit of an EndTxn request may have overtaken its records. */
export function mayOvertake(call: KafkaCall): boolean {
  // Kafka Streams flushes before it commits.
  if (identifyLibrary(call.principal) === 'java') return !call.client.id.includes('-StreamThread-');
  return isKafkaPython(call);
}

/**
 * Version 3 names itself on each connection, unless its `api_version` is below 2.4. Version 2 does
 * so only on its first, and then differs from kafkajs only in how it numbers its requests.
 */
function isKafkaPython({ principal, session, client, version }: KafkaCall): boolean {
  const { software } = principal.client;
  if (software.trim() !== '') return software.startsWith(`${KAFKA_PYTHON} `);
  if (client.id.startsWith(KAFKA_PYTHON)) return true;
  return UNNAMED_END_TXN_VERSIONS.includes(version) && session.firstCorrelationId === 1;
}
