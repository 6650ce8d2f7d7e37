/** What 10,000 open partitions cost three nodes with the default settings. */
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import type { Producer } from '../../client/index.ts';
import { Cluster } from '../cluster.ts';
import { processorMs, residentMebibytes } from '../processes.ts';
import type { BenchContext, Figure, Measurement } from '../types.ts';

const TOPICS = 10;
const PARTITIONS = 1000;
const RECORD = new Uint8Array(100).fill(7);
/** Until the grace that busy nodes request has run out. */
const SETTLE_MS = 10_000;
const IDLE_MS = 5000;
const FAILOVER_MS_MAX = 5000;

async function timed(label: string, work: () => Promise<unknown>): Promise<Figure> {
  const startMs = performance.now();
  await work();
  return { label, unit: 'ms', values: [performance.now() - startMs] };
}

async function createProducers({ client }: Cluster): Promise<Producer[]> {
  const producers: Promise<Producer>[] = [];
  for (let index = 0; index < TOPICS; index += 1) {
    const topic = `many-${index}`;
    await client.admin.createTopic({ name: topic, partitions: PARTITIONS });
    for (let partition = 0; partition < PARTITIONS; partition += 1) {
      producers.push(client.producer({ topic, partition }));
    }
  }
  return Promise.all(producers);
}

async function idleCosts(cluster: Cluster): Promise<Figure[]> {
  const pids = cluster.ids.map((id) => cluster.pidOf(id));
  await delay(SETTLE_MS);
  const before = pids.map(processorMs);
  await delay(IDLE_MS);
  const shares = pids.map((pid, at) => (100 * (processorMs(pid) - (before[at] ?? 0))) / IDLE_MS);
  return [
    { label: 'CPU of an idle node', unit: '% of a core', values: shares },
    { label: 'memory of a node', unit: 'MiB', values: pids.map((pid) => residentMebibytes(pid)) },
  ];
}

async function live(context: BenchContext, cluster: Cluster): Promise<Figure[]> {
  let producers: Producer[] = [];
  const writeAll = (): Promise<unknown> =>
    Promise.all(producers.map((producer) => producer.deliver({ value: RECORD })));
  const figures = [
    await timed('create, and write to every partition', async () => {
      producers = await createProducers(cluster);
      await writeAll();
    }),
    await timed('write to every partition again', writeAll),
    ...(await idleCosts(cluster)),
  ];
  const leader = (await cluster.status(1)).leader.nodeId ?? 1;
  context.say(`many-partitions: killing node ${leader}`);
  await cluster.kill(leader);
  const pids = cluster.ids.filter((id) => id !== leader).map((id) => cluster.pidOf(id));
  const before = pids.map(processorMs);
  const failover = await timed('kill the metadata leader, and write to every partition', writeAll);
  const values = pids.map((pid, at) => processorMs(pid) - (before[at] ?? 0));
  return [
    ...figures,
    { ...failover, limit: FAILOVER_MS_MAX },
    { label: 'CPU time of a survivor meanwhile', unit: 'ms', values },
  ];
}

export const manyPartitions: Measurement = {
  kind: 'measurement',
  name: 'many-partitions',
  title: 'three nodes with ten topics of 1,000 partitions',
  async measure(context) {
    const cluster = await Cluster.start(path.join(context.directory, 'many-partitions'), 3);
    try {
      return await live(context, cluster);
    } finally {
      await cluster.end();
    }
  },
};
