/** What nodes cost when nothing happens, and how long they take to serve. */
import fs from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import path from 'node:path';
import { connectText } from '../../client/index.ts';
import { Cluster } from '../cluster.ts';
import { idleFloor } from '../floor/floor.ts';
import { UNMERGED, addSegments } from '../manySegments.ts';
import {
  closed,
  occupiedMebibytes,
  processorMs,
  residentMebibytes,
  runNode,
  runQuietly,
  startProgram,
} from '../processes.ts';
import { manyPartitions } from './manyPartitions.ts';
import { years } from './years.ts';
import type { BenchContext, Figure, Measurement } from '../types.ts';

/** A cluster that has just started compiles code and fills its disks' reserve. */
const SETTLE_MS = 10_000;
/** Producers, consumers and partitions. */
const LOADED_CLIENTS = 16;
const SYNC_MS_MAX = 60_000;
const HEAP_SAMPLE_COUNT = 40;
const HEAP_SAMPLE_MS = 250;
/** Processor time is counted in steps of 10 ms. */
const IDLE_SECONDS_MIN = 20;
/** Node.js compiles code that runs five times a second only after minutes. */
const IDLE_WARM_UP_SECONDS = 170;
const IDLE_PARTITIONS = 12;
const RECORD = new Uint8Array(100).fill(7);
const TOPIC = 'bench-restart';

async function withCluster<T>(
  context: BenchContext,
  nodesCount: number,
  body: (cluster: Cluster) => Promise<T>,
  settings: readonly string[] = [],
): Promise<T> {
  const cluster = await Cluster.start(
    path.join(context.directory, 'own-cluster'),
    nodesCount,
    settings,
  );
  try {
    return await body(cluster);
  } finally {
    await cluster.end();
  }
}

/** An idle cluster has topics that were written to. */
async function fillIdleTopic(cluster: Cluster): Promise<void> {
  await cluster.client.admin.createTopic({ name: 'idle', partitions: IDLE_PARTITIONS });
  const producer = await cluster.client.producer({ topic: 'idle' });
  for (let key = 0; key < 10 * IDLE_PARTITIONS; key += 1) {
    await producer.send({ key: String(key), value: RECORD });
  }
  await producer.close();
}

/** What the nodes take in that time, in % of one core. */
async function idleShare(cluster: Cluster, seconds: number): Promise<number> {
  const startMs = performance.now();
  const before = usedMs(cluster);
  await delay(1000 * seconds);
  return (100 * (usedMs(cluster) - before)) / (performance.now() - startMs);
}

const idle: Measurement = {
  kind: 'measurement',
  name: 'idle',
  title: 'three idle nodes',
  measure: (context) =>
    withCluster(context, 3, async (cluster) => {
      await fillIdleTopic(cluster);
      await delay(SETTLE_MS);
      const early = await idleShare(cluster, IDLE_WARM_UP_SECONDS);
      const shares: number[] = [];
      for (let round = 0; round < context.rounds; round += 1) {
        shares.push(await idleShare(cluster, Math.max(IDLE_SECONDS_MIN, context.seconds)));
      }
      const memory = cluster.ids.map((id) => residentMebibytes(cluster.pidOf(id)));
      const floor = await idleFloor(context, context.rounds * IDLE_SECONDS_MIN);
      return [
        {
          label: 'processor, all three, in their first three minutes',
          unit: '% of one core',
          values: [early],
        },
        {
          label: 'processor, all three, after that',
          unit: '% of one core',
          values: shares,
        },
        {
          label: 'three processes that only wake up as often',
          unit: '% of one core',
          values: [floor],
        },
        { label: 'memory of a node', unit: 'MiB', values: memory, limit: 120 },
      ];
    }),
};

const loaded: Measurement = {
  kind: 'measurement',
  name: 'loaded',
  title: 'three nodes under more producers and consumers than they can serve',
  measure: (context) =>
    withCluster(context, 3, async (cluster) => {
      await cluster.client.admin.createTopic({ name: 'loaded', partitions: LOADED_CLIENTS });
      const common = [
        'loaded',
        '--addr',
        cluster.addresses.join(','),
        '--connections',
        String(LOADED_CLIENTS),
      ];
      const bench = (...args: string[]): Promise<string> =>
        runQuietly('cli/walrus.mjs', ['bench', ...args, ...common]);
      const produce = ['produce', '--duration', `${Math.ceil(context.seconds)}s`];
      await bench(...produce);
      await Promise.all([bench(...produce), bench('consume')]);
      const values = cluster.ids.map((id) => residentMebibytes(cluster.pidOf(id), 'VmHWM'));
      return [{ label: 'most memory of a node', unit: 'MiB', values }];
    }),
};

/** Without the garbage, as far as it is collected in a while. */
async function leastHeapMebibytes(cluster: Cluster): Promise<number> {
  let least = Infinity;
  for (let sample = 0; sample < HEAP_SAMPLE_COUNT; sample += 1) {
    least = Math.min(least, await cluster.heapMebibytes(1));
    await delay(HEAP_SAMPLE_MS);
  }
  return least;
}

function usedMs(cluster: Cluster): number {
  return cluster.ids.reduce((sum, id) => sum + processorMs(cluster.pidOf(id)), 0);
}

const fresh: Measurement = {
  kind: 'measurement',
  name: 'fresh',
  title: 'one node on an empty disk',
  async measure(context) {
    const times: number[] = [];
    const occupied: number[] = [];
    for (let round = 0; round < context.rounds; round += 1) {
      const startMs = performance.now();
      await withCluster(context, 1, async (cluster) => {
        times.push(performance.now() - startMs);
        await delay(SETTLE_MS / 10);
        occupied.push(occupiedMebibytes(cluster.dataDirOf(1)));
      });
    }
    return [
      {
        label: 'from the start of the process until it serves',
        unit: 'ms',
        values: times,
        limit: 1000,
      },
      { label: 'occupied on the disk', unit: 'MiB', values: occupied, limit: 64 },
    ];
  },
};

const restart: Measurement = {
  kind: 'measurement',
  name: 'restart',
  title: 'a node of three after kill -9, with much log and with none',
  measure: (context) =>
    withCluster(context, 3, async (cluster) => {
      const { admin } = cluster.client;
      await admin.createTopic({ name: TOPIC, replicationFactor: 3, ackQuorum: 2 });
      context.say('restart: without log');
      const without = await restarts(context, cluster);
      context.say(`restart: writing ${context.logMegabytes} MB`);
      await fill(context, cluster);
      const bytes = cluster.ids.map((id) => occupiedMebibytes(cluster.dataDirOf(id)));
      context.say('restart: with log');
      const withLog = await restarts(context, cluster);
      const log = `with ${context.logMegabytes} MB of log`;
      return [
        { label: 'serves, without log', unit: 'ms', values: without.serves },
        { label: 'first PUT through it, without log', unit: 'ms', values: without.puts },
        { label: `serves, ${log}`, unit: 'ms', values: withLog.serves, limit: 3000 },
        { label: `first PUT through it, ${log}`, unit: 'ms', values: withLog.puts },
        { label: 'disk of a node', unit: 'MiB', values: bytes },
      ];
    }),
};

/**
 * Kills one node after the other and starts it again at once; times in ms from the start of the
 * process.
 */
async function restarts(
  context: BenchContext,
  cluster: Cluster,
): Promise<{ serves: number[]; puts: number[] }> {
  const serves: number[] = [];
  const puts: number[] = [];
  for (let round = 0; round < context.rounds; round += 1) {
    const id = 1 + (round % cluster.ids.length);
    await cluster.kill(id);
    const startMs = performance.now();
    cluster.startNode(id);
    await cluster.untilReady(id);
    serves.push(performance.now() - startMs);
    await put(cluster, id);
    puts.push(performance.now() - startMs);
    for (const other of cluster.ids) await cluster.untilReady(other);
  }
  return { serves, puts };
}

async function put(cluster: Cluster, id: number): Promise<void> {
  const client = connectText(cluster.addressOf(id));
  try {
    const reply = await client.send({ type: 'PUT', topic: TOPIC, payload: RECORD });
    if (reply.type !== 'OK') throw new Error(`a PUT got ${JSON.stringify(reply)}`);
  } finally {
    client.close();
  }
}

async function fill(context: BenchContext, cluster: Cluster): Promise<void> {
  const producer = await cluster.client.producer({ topic: TOPIC, batchBytes: 512 * 1024 });
  const value = new Uint8Array(1000).fill(7);
  for (let i = 0; i < 1000 * context.logMegabytes; i += 1) {
    const room = producer.sendRange(value, 0, value.length);
    if (room !== undefined) await room;
  }
  await producer.close();
}

const segments: Measurement = {
  kind: 'measurement',
  name: 'segments',
  title: 'the start of a node with 5,000 topics and 50,000 segments',
  measure: (context) =>
    withCluster(
      context,
      1,
      async (cluster) => {
        const emptyMebibytes = residentMebibytes(cluster.pidOf(1));
        const emptyHeapMebibytes = await leastHeapMebibytes(cluster);
        await cluster.kill(1);
        context.say('segments: writing them');
        const dataDir = cluster.dataDirOf(1);
        await addSegments(dataDir, { topics: 5000, segmentsPerTopic: 10 });
        // A start adds segments of its own.
        const filledDir = `${dataDir}-filled`;
        fs.cpSync(dataDir, filledDir, { recursive: true });
        const serves: number[] = [];
        const processor: number[] = [];
        const memory: number[] = [];
        const heap: number[] = [];
        for (let round = 0; round < context.rounds; round += 1) {
          const startMs = performance.now();
          cluster.startNode(1);
          await cluster.untilReady(1);
          serves.push(performance.now() - startMs);
          processor.push(usedMs(cluster));
          await delay(SETTLE_MS);
          heap.push((await leastHeapMebibytes(cluster)) - emptyHeapMebibytes);
          memory.push(residentMebibytes(cluster.pidOf(1)) - emptyMebibytes);
          await cluster.kill(1);
          fs.rmSync(dataDir, { recursive: true });
          fs.cpSync(filledDir, dataDir, { recursive: true });
          await closed(startProgram(['sync'], 'ignore', SYNC_MS_MAX), 'sync');
        }
        return [
          { label: 'serves', unit: 'ms', values: serves, limit: 5000 },
          { label: 'CPU time until then', unit: 'ms', values: processor },
          { label: 'heap for them', unit: 'MiB', values: heap, limit: 200 },
          { label: 'resident memory for them', unit: 'MiB', values: memory },
        ];
      },
      UNMERGED,
    ),
};

interface FailoverTimes {
  readonly count: number;
  readonly p50: number;
  readonly p90: number;
  readonly max: number;
}

/** The kills are those of `npm run chaos`, whose report has the times. */
const failover: Measurement = {
  kind: 'measurement',
  name: 'failover',
  title: "from kill -9 of a partition's leader until its writers are served again",
  async measure(context) {
    const args = ['--scenario', 'failover', '--kills', String(context.kills), '--json'];
    const dataDir = path.join(context.directory, 'failover');
    const printed = await runNode('e2e/chaos/main.ts', [...args, '--data-dir', dataDir], [0, 1]);
    const report = JSON.parse(printed) as {
      readonly binary: FailoverTimes;
      readonly problems: readonly string[];
    };
    for (const problem of report.problems) context.say(`failover: ${problem}`);
    const { count, p50, p90, max } = report.binary;
    const figure = (label: string, value: number): Figure => ({
      label: `${label} of ${count} kills`,
      unit: 'ms',
      values: [value],
      limit: 3000,
    });
    return [figure('p50', p50), figure('p90', p90), figure('longest', max)];
  },
};

export const LIFE_ITEMS: readonly Measurement[] = [
  idle,
  loaded,
  fresh,
  restart,
  segments,
  failover,
  manyPartitions,
  years,
];
