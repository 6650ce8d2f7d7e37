/**
 * A mirror worker beside MirrorMaker 2. Each copies the same backlog from one Kafka broker to one
 * new Walrus node, so that the servers leave most of the CPU to the program that copies.
 */
import type { ChildProcess } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { installOne } from '../../e2e/kafka/install.ts';
import { cacheRoot } from '../../scripts/tools/cache.ts';
import { pause } from '../../scripts/tools/wait.ts';
import { Cluster } from '../cluster.ts';
import { KafkaBrokers, PATIENT } from '../kafkaBrokers.ts';
import { MirrorLoad } from '../mirrorLoad.ts';
import {
  hasEnded,
  kill,
  processorMs,
  residentMebibytes,
  startNode,
  startProgram,
} from '../processes.ts';
import type { BenchContext, Figure, Measurement } from '../types.ts';

const PARTITION_COUNTS = [16, 1000];
const BACKLOG_RECORDS = 16_000_000;
/** The clock starts after so many, so that starting and compiling do not count. */
const WARM_UP_RECORDS = 2_000_000;
const COPY_MS = 15_000;
const LAG_MS = 10_000;
const POLL_MS = 200;
const WAIT_MS_MAX = 240_000;
const TARGET = { timeRatio: 0.5, mebibytes: 256, lagMs: 1000 };

interface Leg {
  readonly load: MirrorLoad;
  readonly address: string;
  readonly copier: ChildProcess;
}

interface Reading {
  readonly count: number;
  readonly lagMs: number;
  readonly atMs: number;
  readonly cpuMs: number;
}

type Start = (load: MirrorLoad, address: string, directory: string) => ChildProcess;

const startWorker: Start = ({ source, topic }, address) =>
  startNode(
    'cli/walrus.mjs',
    ['mirror', 'run', '--from', source, '--topics', topic, '--addr', address],
    ['ignore', 'ignore', 'inherit'],
  );

/** Tuned for throughput: at least once, a task for each core, and larger batches. */
const startMirrorMaker: Start = ({ source, topic }, address, directory) => {
  const file = path.join(directory, 'mirror-maker.properties');
  const internal = [
    'config.storage',
    'offset.storage',
    'status.storage',
    'offset-syncs.topic',
    'checkpoints.topic',
    'heartbeats.topic',
  ];
  const lines = [
    'clusters=a,b',
    `a.bootstrap.servers=${source}`,
    `b.bootstrap.servers=${address}`,
    'a->b.enabled=true',
    `a->b.topics=${topic}`,
    `tasks.max=${os.availableParallelism()}`,
    'replication.policy.class=org.apache.kafka.connect.mirror.IdentityReplicationPolicy',
    'replication.factor=1',
    ...internal.map((name) => `${name}.replication.factor=1`),
    'emit.heartbeats.enabled=false',
    'sync.topic.acls.enabled=false',
    'offset.lag.max=100000',
    'plugin.discovery=service_load',
    'a.consumer.isolation.level=read_committed',
    ...['compression.type=lz4', 'batch.size=65536', 'buffer.memory=134217728', 'linger.ms=20'].map(
      (each) => `b.producer.${each}`,
    ),
  ];
  fs.writeFileSync(file, lines.join('\n'));
  const folder = installOne(path.join(cacheRoot(process.env), 'kafka'), 'frameworks');
  const java = ['java', '-Xmx2g', '-cp', `${folder}${path.delimiter}${path.join(folder, 'lib')}/*`];
  return startProgram(
    [...java, 'org.apache.kafka.connect.mirror.MirrorMaker', file],
    ['ignore', 'ignore', 'inherit'],
  );
};

async function withLeg<T>(
  context: BenchContext,
  load: MirrorLoad,
  start: Start,
  use: (leg: Leg) => Promise<T>,
): Promise<T> {
  const directory = fs.mkdtempSync(path.join(context.directory, 'mirror-'));
  const cluster = await Cluster.start(directory, 1);
  try {
    // MirrorMaker gives up if it cannot create its compacted topics.
    await cluster.whenAvailable((admin) =>
      admin.createTopic({ name: 'probe', configs: { 'cleanup.policy': 'compact' } }),
    );
    const address = cluster.addressOf(1);
    const copier = start(load, address, directory);
    return await use({ load, address, copier }).finally(() => kill(copier));
  } finally {
    await cluster.end();
  }
}

async function until(
  { load, address, copier }: Leg,
  isDone: (reading: Reading) => boolean,
): Promise<Reading> {
  const endMs = performance.now() + WAIT_MS_MAX;
  while (performance.now() < endMs) {
    await pause(POLL_MS);
    const progress = await load.progressAt(address);
    if (hasEnded(copier)) throw new Error('the program that copies has ended');
    if (progress === null) continue;
    const reading = { ...progress, atMs: performance.now(), cpuMs: processorMs(copier.pid ?? 0) };
    if (isDone(reading)) return reading;
  }
  throw new Error(`the copy of ${load.topic} is not done within ${WAIT_MS_MAX} ms`);
}

async function copyRate(leg: Leg, name: string): Promise<{ rate: number; figures: Figure[] }> {
  const first = await until(leg, ({ count }) => count >= WARM_UP_RECORDS);
  const last = await until(
    leg,
    ({ count, atMs }) => count >= BACKLOG_RECORDS || atMs >= first.atMs + COPY_MS,
  );
  const count = last.count - first.count;
  const rate = (1000 * count) / (last.atMs - first.atMs);
  const figures = [
    { label: name, unit: 'records/s', values: [rate] },
    {
      label: `${name}, CPU`,
      unit: 'µs/record',
      values: [(1000 * (last.cpuMs - first.cpuMs)) / count],
    },
  ];
  return { rate, figures };
}

async function lagAt(leg: Leg, rate: number): Promise<Figure[]> {
  const { load } = leg;
  const start = await until(leg, ({ count }) => count === load.recordCount);
  const goesOn = (): boolean => performance.now() < start.atMs + LAG_MS;
  const lags: number[] = [];
  const sampling = until(leg, ({ lagMs }) => {
    lags.push(lagMs);
    return !goesOn();
  });
  await Promise.all([load.write(goesOn, rate), sampling]);
  return [
    { label: 'lag at half the rate', unit: 'ms', values: lags, limit: TARGET.lagMs },
    {
      label: 'written meanwhile',
      unit: 'records/s',
      values: [(1000 * (load.recordCount - start.count)) / LAG_MS],
    },
  ];
}

function peakMemory({ copier }: Leg, name: string): Figure {
  return {
    label: `${name}, peak RSS`,
    unit: 'MiB',
    values: [residentMebibytes(copier.pid ?? 0, 'VmHWM')],
  };
}

async function compare(context: BenchContext, load: MirrorLoad): Promise<Figure[]> {
  await load.create();
  await load.write(() => load.recordCount < BACKLOG_RECORDS);
  context.say(`${load.topic}: MirrorMaker`);
  const peer = await withLeg(context, load, startMirrorMaker, async (leg) => ({
    ...(await copyRate(leg, 'MirrorMaker')),
    memory: peakMemory(leg, 'MirrorMaker'),
  }));
  context.say(`${load.topic}: worker`);
  return withLeg(context, load, startWorker, async (leg) => {
    const { rate, figures } = await copyRate(leg, 'worker');
    return [
      ...peer.figures,
      peer.memory,
      ...figures,
      {
        label: "worker's share of MirrorMaker's time",
        unit: '',
        values: [peer.rate / rate],
        limit: TARGET.timeRatio,
      },
      ...(await lagAt(leg, rate / 2)),
      { ...peakMemory(leg, 'worker'), limit: TARGET.mebibytes },
    ];
  });
}

export const MIRROR_ITEM: Measurement = {
  kind: 'measurement',
  name: 'kafka-mirror',
  title: 'a mirror of lz4 records, beside MirrorMaker 2',
  async measure(context) {
    const brokers = await KafkaBrokers.start(path.join(context.directory, 'source'), 1, PATIENT);
    const figures: Figure[] = [];
    try {
      for (const partitions of PARTITION_COUNTS) {
        const load = new MirrorLoad(brokers.addresses.join(), partitions);
        const found = await compare(context, load).finally(() => load.close());
        figures.push(
          ...found.map((each) => ({ ...each, label: `${partitions} partitions: ${each.label}` })),
        );
      }
    } finally {
      await brokers.end();
    }
    return figures;
  },
};
