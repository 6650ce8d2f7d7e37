/** How the Kafka suites configure Walrus and Kafka. */
import { writeAdminToken } from '../launcher/adminToken.ts';
import { Cluster } from '../launcher/cluster.ts';
import { reachLevel } from '../chaos/upgrade.ts';
import { KafkaCluster, NO_DELAYS, placeOnLoopback } from '../launcher/kafkaCluster.ts';
import type { KafkaBroker } from '../launcher/kafkaCluster.ts';
import { javaCommand } from './install.ts';

/** More nodes than replicas, so that some requests reach a node without the data. */
const NODES = 5;
const KAFKA_SETTINGS = [
  'offsets.topic.num.partitions=1',
  'transaction.state.log.replication.factor=1',
  'transaction.state.log.min.isr=1',
  'transaction.state.log.num.partitions=1',
  'transaction.abort.timed.out.transaction.cleanup.interval.ms=1000',
  'log.cleaner.backoff.ms=1000',
  'share.coordinator.state.topic.replication.factor=1',
  'share.coordinator.state.topic.min.isr=1',
  'share.coordinator.state.topic.num.partitions=1',
  // Otherwise the timing of a heartbeat decides whether it gets the new assignment.
  'group.consumer.assignment.interval.ms=0',
  'group.consumer.assignor.offload.enable=false',
  'listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT,SSL:SSL,SASL_SSL:SASL_SSL',
  'sasl.enabled.mechanisms=SCRAM-SHA-256',
  'listener.name.sasl_plaintext.scram-sha-256.sasl.jaas.config=' +
    'org.apache.kafka.common.security.scram.ScramLoginModule required;',
  // Test records have fixed timestamps, which retention would soon delete.
  'log.initial.task.delay.ms=86400000',
  // They also span decades. Kafka would roll segments, and then its search by timestamp misses
  // records that follow a segment of deleted ones.
  'log.roll.ms=9223372036854775807',
  'offsets.retention.check.interval.ms=86400000',
];

/** How a cluster differs from the usual one. */
export interface Variant {
  readonly count?: number;
  /** Nodes of Walrus that may join later. */
  readonly spareCount?: number;
  readonly settings?: readonly string[];
  readonly autoCreate?: boolean;
  /** Further listeners of Kafka. */
  readonly protocols?: readonly ('SSL' | 'SASL_SSL')[];
}

/** Starts nodes, by default five, whose segments roll over after this many records. */
export async function startWalrus(
  directory: string,
  segmentRecords: number,
  { count = NODES, spareCount = 0, settings = [], autoCreate = true }: Variant = {},
): Promise<Cluster> {
  const isSecured = settings.join(' ').includes('--access-control on');
  const cluster = await Cluster.start({
    nodesCount: count,
    spareCount,
    directory,
    settings: [
      ['--max-segment-entries', String(segmentRecords)],
      autoCreate ? ['--auto-create-topics'] : [],
      // An overloaded host must not look like a node failure. Kafka's default is 9 seconds.
      ['--session-timeout', '10s'],
      isSecured ? writeAdminToken(directory) : [],
      settings,
    ].flat(),
  });
  // The admin API would need a token. A new cluster also reaches its level unasked, a little later.
  if (isSecured) return cluster;
  await reachLevel(cluster).catch(async (error: unknown) => {
    await cluster.end();
    throw error;
  });
  return cluster;
}

/** Starts Kafka brokers, by default one. Their SASL listener accepts SCRAM-SHA-256. */
export async function startKafka(
  directory: string,
  javaFolder: string,
  { count = 1, settings = [], protocols = [], autoCreate = true }: Variant = {},
): Promise<KafkaBroker[]> {
  const listeners = ['PLAINTEXT', 'SASL_PLAINTEXT', ...protocols, 'CONTROLLER'];
  const { brokers } = await KafkaCluster.start(await placeOnLoopback(count, listeners), {
    directory,
    java: javaCommand(javaFolder),
    settings: [
      ...NO_DELAYS,
      `offsets.topic.replication.factor=${count}`,
      `auto.create.topics.enable=${autoCreate}`,
      ...KAFKA_SETTINGS,
      ...settings,
    ],
  });
  return brokers;
}
