/** Transactions and compaction beside Kafka, with its Java client and default node settings. */
import type { Cluster } from '../cluster.ts';
import { KAFKA_CACHED } from '../kafkaBrokers.ts';
import { KAFKA_NAME } from '../kafkaDriver.ts';
import { residentMebibytes } from '../processes.ts';
import type { BenchContext, Figure, Measurement } from '../types.ts';

const WALRUS = 'Walrus';
const PRODUCER_COUNTS = [1, 16];
/** The warm-up of each load lasts this many legs. */
const WARM_UP_LEGS = 2;
const KEY_COUNT = 10_000_000;
const MEMORY_POLL_MS = 250;

interface Side {
  readonly name: string;
  readonly pids: readonly number[];
  readonly createTopic: (settings?: readonly string[]) => Promise<string>;
  /** Runs a command of KafkaDriver.java. @returns the figures that it prints. */
  readonly run: (command: string, options: object) => Promise<Record<string, number>>;
}

async function sidesOf(context: BenchContext): Promise<[walrus: Side, kafka: Side]> {
  const [brokers, cluster] = await Promise.all([context.kafka(), context.cluster()]);
  const { driver } = brokers;
  const sideOf = (name: string, addresses: string[], pids: readonly number[]): Side => ({
    name,
    pids,
    createTopic: (settings = []) =>
      driver.createTopic(addresses, 1, [...KAFKA_CACHED.settings, ...settings]),
    async run(command, options) {
      const all = { ...options, 'bootstrap.servers': addresses.join(',') };
      const args = Object.entries(all).map((pair) => pair.join('='));
      const printed = await driver.run(command, args);
      context.say(`${name}, ${command}: ${printed.trim()}`);
      return JSON.parse(printed.slice(printed.lastIndexOf('{'))) as Record<string, number>;
    },
  });
  const pids = cluster.ids.map((id) => cluster.pidOf(id));
  return [
    sideOf(WALRUS, cluster.addresses, pids),
    sideOf(KAFKA_NAME, brokers.addresses, brokers.pids),
  ];
}

function figure(label: string, unit: string, value = NaN): Figure {
  return { label, unit, values: [value] };
}

/** Each transaction has one record of 100 B. */
async function transactionRates(context: BenchContext, side: Side): Promise<Figure[]> {
  const topic = await side.createTopic();
  const durationMs = Math.round(1000 * context.seconds);
  const figures: Figure[] = [];
  for (const producers of PRODUCER_COUNTS.toReversed()) {
    const load = { topic, producers, durationMs, warmUpMs: WARM_UP_LEGS * durationMs };
    const { recordsPerSecond } = await side.run('transact', load);
    figures.push(figure(`${side.name}, ${producers} at a time`, 'commits/s', recordsPerSecond));
  }
  return figures;
}

/**
 * Times writes that each need a seal and a new segment, beside 16 producers without and with
 * transactions. Both loads keep the CPU busy, but only the second one uses the metadata log.
 */
async function sealDelays(context: BenchContext, side: Side, cluster: Cluster): Promise<Figure[]> {
  const topic = await side.createTopic();
  const rolling = await side.createTopic();
  await cluster.client.admin.alterTopic(rolling, { configs: { 'segment.entries': 1 } });
  const producer = await cluster.client.producer({ topic: rolling });
  const durationMs = Math.round(1000 * context.seconds);
  const figures: Figure[] = [];
  for (const [what, plain] of Object.entries({ 'plain writes': 1, transactions: 0 })) {
    const startMs = performance.now();
    const startIndex = await cluster.metric(1, COMMIT_INDEX);
    const load = { isOver: false };
    const running = side.run('transact', { topic, producers: 16, durationMs, plain });
    const ended = running.finally(() => (load.isOver = true));
    ended.catch(() => undefined); // thrown below
    const delays: number[] = [];
    while (!load.isOver) {
      const sentMs = performance.now();
      await producer.send({ value: 'x' });
      await producer.flush();
      delays.push(performance.now() - sentMs);
    }
    await ended;
    const entryCount = (await cluster.metric(1, COMMIT_INDEX)) - startIndex;
    const seconds = (performance.now() - startMs) / 1000;
    delays.sort((a, b) => a - b);
    figures.push(
      figure(`median rollover beside ${what}`, 'ms', delays[Math.floor(delays.length / 2)]),
      figure(`slowest rollover beside ${what}`, 'ms', delays.at(-1)),
      figure(`metadata log beside ${what}`, 'entries/s', entryCount / seconds),
    );
  }
  await producer.close();
  const recoveries = await Promise.all(cluster.ids.map((id) => cluster.metric(id, RECOVERIES)));
  return [...figures, figure('failovers, as after a lost lease', '', Math.max(...recoveries))];
}

const COMMIT_INDEX = 'walrus_raft_commit_index';
const RECOVERIES = 'walrus_segment_recovery_seconds_count';

async function compaction(side: Side): Promise<Figure[]> {
  const topic = await side.createTopic(['min.cleanable.dirty.ratio=0.001']);
  const beside = await side.createTopic();
  await side.run('fill', { topic, keys: KEY_COUNT });
  const before = side.pids.map((pid) => residentMebibytes(pid));
  let extra = 0;
  const poll = setInterval(() => {
    const growths = side.pids.map((pid, at) => residentMebibytes(pid) - (before[at] ?? 0));
    extra = Math.max(extra, ...growths);
  }, MEMORY_POLL_MS);
  const { seconds, p99BeforeMs, p99DuringMs } = await side
    .run('compact', { topic, beside, keys: KEY_COUNT })
    .finally(() => clearInterval(poll));
  return [
    figure(`${side.name}, time`, 's', seconds),
    figure(`${side.name}, most extra memory of a node`, 'MiB', extra),
    figure(`${side.name}, producer's p99 before`, 'ms', p99BeforeMs),
    figure(`${side.name}, producer's p99 meanwhile`, 'ms', p99DuringMs),
  ];
}

export const KAFKA_FEATURE_ITEMS: readonly Measurement[] = [
  {
    kind: 'measurement',
    name: 'kafka-transactions',
    title: 'transactions of one record, and rollovers beside them',
    async measure(context: BenchContext): Promise<Figure[]> {
      const [walrus, kafka] = await sidesOf(context);
      const brokers = await context.kafka();
      const cluster = await context.cluster();
      const theirs = await transactionRates(context, kafka);
      const ours = await brokers.suspendedFor(async () => [
        ...(await transactionRates(context, walrus)),
        ...(await sealDelays(context, walrus, cluster)),
      ]);
      return [...theirs, ...ours];
    },
  },
  {
    kind: 'measurement',
    name: 'kafka-compaction',
    title: 'compaction of ten million keys',
    async measure(context: BenchContext): Promise<Figure[]> {
      const [walrus, kafka] = await sidesOf(context);
      const ours = await (await context.kafka()).suspendedFor(() => compaction(walrus));
      return [...ours, ...(await compaction(kafka))];
    },
  },
];
