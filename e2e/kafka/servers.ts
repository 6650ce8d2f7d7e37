/** The two systems that the differential and acceptance tests run against. */
import fs from 'node:fs';
import path from 'node:path';
import { freePorts } from '../../base/testing/ports.ts';
import { Cluster } from '../launcher/cluster.ts';
import { reachLevel } from '../chaos/upgrade.ts';
import { waitFor } from '../../scripts/tools/wait.ts';
import { HOST, STARTED, newClusterId, settingsOf } from './brokerSettings.ts';
import { ClientProcess, outputOf } from './clientProcess.ts';
import { javaCommand } from './install.ts';

/** More nodes than replicas, so that some requests reach a node without the data. */
const NODES = 5;
const START_MS_MAX = 300_000;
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

export interface KafkaBroker {
  readonly address: string;
  /** Accepts SCRAM-SHA-256 without TLS. */
  readonly saslAddress: string;
  process: ClientProcess;
  addressOf(protocol: string): string;
  /** Starts the broker again after its process has ended. */
  restart(): Promise<void>;
}

/** Starts nodes, by default five, whose segments roll over after this many records. */
export async function startWalrus(
  directory: string,
  segmentRecords: number,
  { count = NODES, spareCount = 0, settings = [], autoCreate = true }: Variant = {},
): Promise<Cluster> {
  const cluster = await Cluster.start({
    nodesCount: count,
    spareCount,
    directory,
    command: [path.resolve(import.meta.dirname, '../../cli/walrus.mjs'), 'node'],
    settings: [
      ['--max-segment-entries', String(segmentRecords)],
      autoCreate ? ['--auto-create-topics'] : [],
      // An overloaded host must not look like a node failure. Kafka's default is 9 seconds.
      ['--session-timeout', '10s'],
      settings,
    ].flat(),
  });
  // The admin API would need a token. A new cluster also reaches its level unasked, a little later.
  if (settings.includes('--access-control')) return cluster;
  await reachLevel(cluster).catch(async (error: unknown) => {
    await cluster.end();
    throw error;
  });
  return cluster;
}

/** Starts Kafka brokers, by default one. They run until they are stopped or all are killed. */
export async function startKafka(
  directory: string,
  javaFolder: string,
  { count = 1, settings = [], protocols = [], autoCreate = true }: Variant = {},
): Promise<KafkaBroker[]> {
  const names = ['PLAINTEXT', 'CONTROLLER', 'SASL_PLAINTEXT', ...protocols];
  const ports = await freePorts(names.length * count);
  const clusterId = newClusterId();
  const java = javaCommand(javaFolder);
  const start = async (index: number): Promise<KafkaBroker> => {
    const at = (group: number): string => `${HOST}:${ports[group * count + index] ?? 0}`;
    const address = at(0);
    const controller = at(1);
    const saslAddress = at(2);
    const addressOf = (name: string): string => at(names.indexOf(name));
    const listeners = names
      .filter((name) => name !== 'CONTROLLER')
      .map((name) => `${name}://${addressOf(name)}`)
      .join();
    // Of two lines with the same key, the later one counts.
    const lines = [
      settingsOf(index, ports.slice(0, 2 * count), directory),
      `listeners=${listeners},CONTROLLER://${controller}`,
      `advertised.listeners=${listeners}`,
      `offsets.topic.replication.factor=${count}`,
      `auto.create.topics.enable=${autoCreate}`,
      ...KAFKA_SETTINGS,
      ...settings,
    ];
    const file = path.join(directory, `kafka-${index + 1}.properties`);
    const logFile = path.join(directory, `kafka-${index + 1}.log`);
    fs.writeFileSync(file, lines.join('\n'));
    const format = ['format', '--cluster-id', clusterId, '--config', file];
    await outputOf([...java, 'kafka.tools.StorageTool', ...format], logFile);
    const launch = async (): Promise<ClientProcess> => {
      const logged = fs.statSync(logFile).size;
      const process = new ClientProcess([...java, 'kafka.Kafka', file], logFile, () => undefined);
      await waitFor('Kafka starts', START_MS_MAX, () => {
        if (process.hasEnded) throw new Error(`Kafka exited, see ${logFile}`);
        return fs.readFileSync(logFile).includes(STARTED, logged);
      });
      return process;
    };
    return {
      address,
      saslAddress,
      addressOf,
      process: await launch(),
      async restart(this: KafkaBroker) {
        this.process = await launch();
      },
    };
  };
  return await Promise.all(Array.from({ length: count }, (_, index) => start(index)));
}
