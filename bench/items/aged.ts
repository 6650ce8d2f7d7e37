/** A cluster with thousands of sealed segments and large open ones restarts and fails over. */
import fs from 'node:fs';
import path from 'node:path';
import process from 'node:process';
import { setTimeout as delay } from 'node:timers/promises';
import { installOne } from '../../e2e/kafka/install.ts';
import { Cluster } from '../../e2e/launcher/cluster.ts';
import { cacheRoot } from '../../scripts/tools/cache.ts';
import { run } from '../../scripts/tools/commands.ts';
import { startBrokers } from '../kafkaBrokers.ts';
import { KAFKA_NAME } from '../kafkaDriver.ts';
import { readBytes } from '../processes.ts';
import type { BenchContext, Figure, Measurement } from '../types.ts';

const NODE_COUNT = 3;
/**
 * Each node stores both: 3.2 GB in 1,600 sealed segments, and 0.8 GB that are written to open ones
 * before each kill.
 */
const TOPICS = [
  { topic: 'history', partitions: 200, megabytes: 16, segmentBytes: 2_000_000 },
  { topic: 'busy', partitions: 16, megabytes: 50, segmentBytes: 1024 ** 3 },
];
/** For the cluster to become whole again, and for what a node does every ten seconds. */
const SETTLE_MS = 12_000;
const FILL_MS_MAX = 30 * 60_000;

/**
 * `fill` creates the topics and writes the first, and `refill` the second. `probe` connects, kills
 * a process if it is given one, and prints the ms until every partition has acknowledged a record.
 */
const CLIENT = `
const { Kafka } = require('kafkajs');
const [command, brokers, json, pid] = process.argv.slice(1);
const topics = JSON.parse(json);
const retry = { initialRetryTime: 50, multiplier: 1, maxRetryTime: 50, retries: 2000 };
const kafka = new Kafka({ brokers: brokers.split(','), logLevel: 0, retry });
const toAll = (value, partitions) =>
  Array.from({ length: partitions }, (_, partition) => ({ partition, value }));
async function fill(producer) {
  const admin = kafka.admin();
  await admin.createTopics({ timeout: 60000, topics: topics.map((each) => ({
    topic: each.topic, numPartitions: each.partitions, replicationFactor: ${NODE_COUNT},
    configEntries: [{ name: 'segment.bytes', value: String(each.segmentBytes) }],
  })) });
  await admin.disconnect();
  await write(producer, topics[0]);
}
async function write(producer, { topic, partitions, megabytes }) {
  const value = require('node:crypto').randomBytes(100_000);
  for (let round = 0; round < 10 * megabytes; round += 1)
    await producer.send({ topic, messages: toAll(value, partitions), timeout: 60000 });
}
const refill = (producer) => write(producer, topics[1]);
async function probe(producer) {
  const topicMessages = topics.map(({ topic, partitions }) =>
    ({ topic, messages: toAll('probe', partitions) }));
  if (pid) await producer.sendBatch({ topicMessages });
  const beganMs = Date.now();
  if (pid) process.kill(Number(pid), 'SIGKILL');
  for (;;) if (await producer.sendBatch({ topicMessages }).catch(() => null)) break;
  console.log(Date.now() - beganMs);
}
(async () => {
  const producer = kafka.producer({ retry });
  await producer.connect();
  await ({ fill, refill, probe })[command](producer);
  process.exit(0);
})();`;

interface Server {
  pid(): number;
  stop(signal: 'SIGTERM' | 'SIGKILL'): Promise<unknown>;
  /** Resolves once it says that it is ready. */
  start(): Promise<void>;
}

interface Side {
  readonly addresses: readonly string[];
  readonly servers: readonly Server[];
  remove(): Promise<void>;
}

async function startWalrus(directory: string): Promise<Side> {
  const cluster = await Cluster.start({ nodesCount: NODE_COUNT, directory });
  const servers = cluster.nodes.map((node): Server => ({
    pid: () => node.pid ?? 0,
    stop: (signal) => (signal === 'SIGKILL' ? node.kill() : node.stop()),
    async start() {
      cluster.startNode(node);
      while (!(await node.isReady())) await delay(20);
    },
  }));
  const remove = (): Promise<void> =>
    cluster.remove().catch((error: unknown) => {
      // The launcher takes the probe's kills for crashes.
      const { failures } = cluster;
      if (failures.length === 0 || failures.some((each) => !each.includes('SIGKILL'))) throw error;
    });
  return { addresses: cluster.addresses, servers, remove };
}

async function startKafka(directory: string): Promise<Side> {
  const { cluster, remove } = await startBrokers(directory, NODE_COUNT);
  const servers = cluster.brokers.map((broker): Server => ({
    pid: () => broker.process.pid ?? 0,
    stop: (signal) => broker.process.stop(signal),
    start: () => broker.restart(),
  }));
  return { addresses: cluster.addresses, servers, remove };
}

/** Adds the figures of one side, by their labels and units. */
async function measureSide(
  side: Side,
  rounds: number,
  add: (label: string, unit: string, value: number) => void,
): Promise<void> {
  const cwd = installOne(path.join(cacheRoot(process.env), 'kafka'), 'node');
  const client = async (command: string, ...more: string[]): Promise<number> => {
    const args = ['-e', CLIENT, command, side.addresses.join(), JSON.stringify(TOPICS), ...more];
    return Number(await run(process.execPath, args, { cwd, timeoutMs: FILL_MS_MAX }));
  };
  const start = async (what: string, servers: readonly Server[]): Promise<void> => {
    const beganMs = performance.now();
    await Promise.all(servers.map((server) => server.start()));
    if (servers.length > 1) await client('probe');
    add(what, 's', (performance.now() - beganMs) / 1000);
    const bytes = Math.max(...servers.map((server) => readBytes(server.pid())));
    add(`${what}, read by a node`, 'MB', bytes / 1e6);
    await delay(SETTLE_MS);
  };
  await client('fill');
  await delay(SETTLE_MS);
  for (let round = 0; round < rounds; round += 1) {
    const [server] = side.servers.slice(round % NODE_COUNT);
    if (server === undefined) break;
    await client('refill');
    add('failover', 's', (await client('probe', String(server.pid()))) / 1000);
    await server.stop('SIGKILL');
    await start('start after a kill', [server]);
    await server.stop('SIGTERM');
    await start('start after a stop', [server]);
    await client('refill');
    await Promise.all(side.servers.map((each) => each.stop('SIGKILL')));
    await start('all killed, until writes resume', side.servers);
  }
}

export const AGED: Measurement = {
  kind: 'measurement',
  name: 'aged',
  title: 'restarts and failovers of three nodes with over 4 GB each, beside Kafka',
  async measure(context: BenchContext): Promise<Figure[]> {
    const figures = new Map<string, Figure & { values: number[] }>();
    for (const [name, start] of [
      ['Walrus', startWalrus],
      [KAFKA_NAME, startKafka],
    ] as const) {
      const side = await start(fs.mkdtempSync(path.join(context.directory, 'aged-')));
      try {
        await measureSide(side, context.rounds, (what, unit, value) => {
          const label = `${name}, ${what}`;
          context.say(`${label}: ${value.toFixed(1)} ${unit}`);
          figures.set(label, {
            label,
            unit,
            values: [...(figures.get(label)?.values ?? []), value],
          });
        });
      } finally {
        await side.remove();
      }
    }
    return [...figures.values()];
  },
};
