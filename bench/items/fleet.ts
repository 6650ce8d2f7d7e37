/** A crowd of greedy clients on three servers, beside a bystander that passes small records. */
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import path from 'node:path';
import { Wire } from '../../e2e/kafka/wire.ts';
import { Cluster } from '../../e2e/launcher/cluster.ts';
import { pause, waitFor } from '../../scripts/tools/wait.ts';
import type { Crowd } from '../fleet/crowdMain.ts';
import { BULK_BYTES, fetchOf, produceOf } from '../fleet/requests.ts';
import { startBrokers } from '../kafkaBrokers.ts';
import { kill, residentMebibytes, startProgram } from '../processes.ts';
import type { BenchContext, Figure, Measurement } from '../types.ts';

/** The last has ten times as many writers as keep the servers busy. */
const LOADS = [
  ['replay', 100],
  ['backfill', 20],
  ['backfill', 200],
] as const;
const CROWD_MAIN = path.resolve(import.meta.dirname, '../fleet/crowdMain.ts');
const WARM_UP_MS = 3000;
const MEASURED_MS = 6000;
const BYSTANDER_EVERY_MS = 50;
const TIMEOUT_MS = 60_000;

type Topic = Pick<Crowd, 'topic' | 'leaders'>;

/** Creates a topic, and fills a fetch for each partition. */
async function prepare(
  wire: Wire,
  address: string,
  topic: string,
  numPartitions: number,
): Promise<Topic> {
  const configs = [{ name: 'min.insync.replicas', value: '2' }];
  const topics = [{ name: topic, numPartitions, replicationFactor: 3, configs }];
  let leaders: Crowd['leaders'] = [];
  await waitFor(`${topic} takes records`, TIMEOUT_MS, async () => {
    await wire.send(address, 'CreateTopics', 4, { topics, timeoutMs: TIMEOUT_MS });
    await pause(1000);
    const metadata = await wire.send(address, 'Metadata', 9, {
      topics: [{ name: topic }],
      allowAutoTopicCreation: false,
    });
    leaders = metadata.brokers.flatMap(({ nodeId, host, port }) => {
      const led = metadata.topics[0]?.partitions.filter((each) => each.leaderId === nodeId) ?? [];
      return led.length === 0
        ? []
        : [[`${host}:${port}`, led.map((each) => each.partitionIndex)] as const];
    });
    const writes = [...leaders, ...leaders, ...leaders, ...leaders].map(([leader, partitions]) =>
      wire.send(leader, 'Produce', 9, produceOf(topic, partitions, BULK_BYTES)),
    );
    const results = (await Promise.all(writes)).flatMap(
      ({ responses }) => responses[0]?.partitionResponses ?? [],
    );
    return results.filter(({ errorCode }) => errorCode === 0).length === 4 * numPartitions;
  });
  return { topic, leaders };
}

/** @returns how long it takes to write a small record and read it back; Infinity if that fails. */
async function pass(wire: Wire, { topic, leaders }: Topic, turn: number): Promise<number> {
  const [address, [partition = 0]] = leaders[turn % leaders.length] ?? ['', []];
  const startMs = performance.now();
  try {
    const written = await wire.send(address, 'Produce', 9, produceOf(topic, [partition], 500));
    const result = written.responses[0]?.partitionResponses[0];
    if (result?.errorCode !== 0) return Infinity;
    const read = await wire.send(
      address,
      'Fetch',
      11,
      fetchOf(topic, [partition], result.baseOffset),
    );
    return read.responses[0]?.partitions[0]?.errorCode === 0
      ? performance.now() - startMs
      : Infinity;
  } catch {
    return Infinity;
  }
}

async function doneBytesOf(crowd: ChildProcess): Promise<number> {
  crowd.send('?');
  const [bytes] = (await once(crowd, 'message', { signal: AbortSignal.timeout(TIMEOUT_MS) })) as [
    number,
  ];
  return bytes;
}

async function beside(crowd: Crowd, wire: Wire, small: Topic): Promise<Figure[]> {
  const child = startProgram(
    [process.execPath, CROWD_MAIN, JSON.stringify(crowd)],
    ['ignore', 'ignore', 'inherit', 'ipc'],
  );
  try {
    await doneBytesOf(child);
    await pause(WARM_UP_MS);
    const beforeBytes = await doneBytesOf(child);
    const startMs = performance.now();
    const passes: Promise<number>[] = [];
    while (performance.now() - startMs < MEASURED_MS) {
      passes.push(pass(wire, small, passes.length));
      await pause(BYSTANDER_EVERY_MS);
    }
    const rate = ((await doneBytesOf(child)) - beforeBytes) / (performance.now() - startMs) / 1000;
    const times = (await Promise.all(passes)).sort((a, b) => a - b);
    const at = (share: number): number[] => [times[Math.floor(share * times.length)] ?? NaN];
    return [
      { label: 'throughput', unit: 'MB/s', values: [rate] },
      { label: "bystander's p50", unit: 'ms', values: at(0.5) },
      { label: "bystander's p99", unit: 'ms', values: at(0.99) },
    ];
  } finally {
    await kill(child);
  }
}

async function measureOn(
  [address = '']: readonly string[],
  pids: readonly number[],
): Promise<Figure[]> {
  const wire = new Wire();
  const figures: Figure[] = [];
  try {
    const small = await prepare(wire, address, 'bystander', 3);
    for (const [load, clientCount] of LOADS) {
      const bulk = await prepare(wire, address, `${load}-${clientCount}`, 12);
      const found = await beside({ ...bulk, load, clientCount }, wire, small);
      figures.push(...found.map((each) => ({ ...each, label: `${bulk.topic}: ${each.label}` })));
    }
  } finally {
    wire.close();
  }
  const values = pids.map((pid) => residentMebibytes(pid, 'VmHWM'));
  return [...figures, { label: "a server's peak RSS", unit: 'MiB', values }];
}

export const FLEET_ITEMS: readonly Measurement[] = [
  {
    kind: 'measurement',
    name: 'fleet-walrus',
    title: 'hundreds of greedy clients beside a small one',
    async measure({ directory }: BenchContext): Promise<Figure[]> {
      const cluster = await Cluster.start({
        directory: path.join(directory, 'fleet'),
        nodesCount: 3,
      });
      return await measureOn(cluster.addresses, cluster.pids).finally(() => cluster.remove());
    },
  },
  {
    kind: 'measurement',
    name: 'fleet-kafka',
    title: 'the same on Kafka, which does not sync',
    async measure({ directory }: BenchContext): Promise<Figure[]> {
      const { cluster, remove } = await startBrokers(path.join(directory, 'fleet'), 3);
      return await measureOn(cluster.addresses, cluster.pids).finally(remove);
    },
  },
];
