/** The two systems that the differential and acceptance tests run against. */
import fs from 'node:fs';
import path from 'node:path';
import { freePorts } from '../../base/testing/ports.ts';
import { Cluster } from '../chaos/cluster.ts';
import { reachLevel } from '../chaos/upgrade.ts';
import { waitFor } from '../../scripts/tools/wait.ts';
import { HOST, STARTED, newClusterId, settingsOf } from './brokerSettings.ts';
import { ClientProcess, outputOf } from './clientProcess.ts';
import { javaCommand } from './install.ts';

/** More nodes than replicas, so that some requests reach a node without the data. */
const NODES = 5;
const START_MS_MAX = 300_000;
const SINGLE_BROKER = [
  'offsets.topic.replication.factor=1',
  'offsets.topic.num.partitions=1',
  'transaction.state.log.replication.factor=1',
  'transaction.state.log.min.isr=1',
  'transaction.state.log.num.partitions=1',
  'listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT',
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

/** Starts five nodes whose segments roll over after this many records. */
export async function startWalrus(directory: string, segmentRecords: number): Promise<Cluster> {
  const cluster = await Cluster.start({
    nodesCount: NODES,
    directory,
    command: [path.resolve(import.meta.dirname, '../../cli/walrus.mjs'), 'node'],
    settings: [
      ...['--max-segment-entries', String(segmentRecords), '--auto-create-topics'],
      // An overloaded host must not look like a node failure. Kafka's default is 9 seconds.
      ...['--session-timeout', '10s'],
    ],
  });
  await reachLevel(cluster).catch(async (error: unknown) => {
    await cluster.end();
    throw error;
  });
  return cluster;
}

/** Starts one Kafka broker, which runs until `ClientProcess.killAll`. */
export async function startKafka(
  directory: string,
  javaFolder: string,
): Promise<{ readonly address: string; readonly saslAddress: string }> {
  const ports = await freePorts(3);
  const [address = '', controller = '', saslAddress = ''] = ports.map((port) => `${HOST}:${port}`);
  const listeners = `PLAINTEXT://${address},SASL_PLAINTEXT://${saslAddress}`;
  // Of two lines with the same key, the later one counts.
  const settings = [
    settingsOf(0, ports.slice(0, 2), directory),
    `listeners=${listeners},CONTROLLER://${controller}`,
    `advertised.listeners=${listeners}`,
    ...SINGLE_BROKER,
  ];
  const file = path.join(directory, 'kafka.properties');
  const logFile = path.join(directory, 'kafka.log');
  fs.writeFileSync(file, settings.join('\n'));
  const java = javaCommand(javaFolder);
  const format = ['format', '--cluster-id', newClusterId(), '--config', file];
  await outputOf([...java, 'kafka.tools.StorageTool', ...format], logFile);
  const broker = new ClientProcess([...java, 'kafka.Kafka', file], logFile, () => undefined);
  await waitFor('Kafka starts', START_MS_MAX, () => {
    if (broker.hasEnded) throw new Error(`Kafka exited, see ${logFile}`);
    return fs.readFileSync(logFile, 'utf8').includes(STARTED);
  });
  return { address, saslAddress };
}
