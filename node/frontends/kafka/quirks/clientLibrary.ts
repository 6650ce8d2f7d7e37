/** Recognizes the libraries that have quirks, by the requests of one connection. */
import type { RequestOf } from '../../../../protocol/kafka/api.ts';
import type { KafkaHeader } from '../../../../protocol/kafka/frames.ts';
import type { produce } from '../../../../protocol/kafka/messages/produce.ts';
import {
  BATCH_HEADER_BYTES,
  producerEpochOf,
  producerIdOf,
} from '../../../../protocol/recordBatch.ts';

export type ClientLibrary = 'Java' | 'Kafka Streams' | 'librdkafka' | 'kafka-python' | 'kafkajs';

/** Its name in ApiVersions requests, and the start of its default client id. */
const KAFKA_PYTHON = 'kafka-python';
/** What it sends where it gives no name. aiokafka sends an older version, kafka-go a newer one. */
const KAFKA_PYTHON_END_TXN_VERSIONS: readonly number[] = [1, 2];
const KAFKAJS_PRODUCE_VERSION = 7;

/** @param software - The name and version that it gives in its ApiVersions request (KIP-511). */
export function identifyByName(software: string, clientId: string): ClientLibrary | null {
  if (software.startsWith('apache-kafka-java '))
    return clientId.includes('-StreamThread-') ? 'Kafka Streams' : 'Java';
  if (software.startsWith(`${KAFKA_PYTHON} `)) return 'kafka-python';
  return /^confluent-kafka-|rdkafka/.test(software) ? 'librdkafka' : null;
}

/**
 * Whether the EndTxn request of a client without a name is kafka-python's. Version 3 names itself
 * on each connection, unless its `api_version` is below 2.4. Version 2 does so only on its first,
 * and then differs from kafkajs only in how it numbers its requests. A client that is mistaken for
 * it only retries each commit once.
 */
export function isEndTxnOfKafkaPython(header: KafkaHeader, firstCorrelationId: number): boolean {
  if (header.clientId.startsWith(KAFKA_PYTHON)) return true;
  return KAFKA_PYTHON_END_TXN_VERSIONS.includes(header.version) && firstCorrelationId === 1;
}

/** Without a producer id, the other clients of that version write the epoch as -1. */
export function isProduceOfKafkajs(
  { version }: KafkaHeader,
  { topicData }: RequestOf<typeof produce>,
): boolean {
  if (version !== KAFKAJS_PRODUCE_VERSION) return false;
  const batch = topicData[0]?.partitionData[0]?.records ?? null;
  if (batch === null || batch.length < BATCH_HEADER_BYTES) return false;
  return producerIdOf(batch) < 0 && producerEpochOf(batch) === 0;
}
