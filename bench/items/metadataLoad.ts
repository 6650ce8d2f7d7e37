/** What offset commits cost as a cluster grows, and whether a storm of them delays a failover. */
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { connect, isWalrusError } from '../../client/index.ts';
import type { Client } from '../../client/index.ts';
import { Cluster } from '../cluster.ts';
import { processorMs } from '../processes.ts';
import type { BenchContext, Figure, Measurement } from '../types.ts';

const NODE_COUNTS = [3, 12, 24];
const COMMITS_PER_SECOND = 50;
const WARM_UP_COMMITS = 3000;
const ROUND_SECONDS = 5;
/** Each commits offsets, commits transactions and works off jobs, all without a pause. */
const STORM_CLIENTS = 32;
const STORM_MS = 5000;
const PROBED_PARTITIONS = 30;

async function withCluster<Result>(
  { directory }: BenchContext,
  nodeCount: number,
  work: (cluster: Cluster) => Promise<Result>,
): Promise<Result> {
  const cluster = await Cluster.start(path.join(directory, 'metadata'), nodeCount);
  try {
    const topic = { name: 'events', partitions: 3, configs: { 'retention.ms': '3600000' } };
    await cluster.whenAvailable((admin) => admin.createTopic(topic));
    await (
      await cluster.client.producer({ topic: 'events', partition: 0 })
    ).deliver({ value: 'x' });
    return await work(cluster);
  } finally {
    await cluster.end();
  }
}

async function committer(client: Client, group: string): Promise<() => Promise<unknown>> {
  const consumer = await client.consumer({
    topic: 'events',
    group,
    autoCommit: false,
    until: 'latest',
  });
  let offset = 0;
  return () => consumer.commit([{ partition: 0, offset: (offset = 1 - offset) }]);
}

/** The CPU time of all nodes per commit, beyond what they use when idle. */
async function commitCosts(cluster: Cluster, rounds: number): Promise<number[]> {
  const cpuMs = (): number =>
    cluster.ids.reduce((sum, id) => sum + processorMs(cluster.pidOf(id)), 0);
  const costOf = async (act: () => Promise<unknown>): Promise<number> => {
    const beforeMs = cpuMs();
    const count = ROUND_SECONDS * COMMITS_PER_SECOND;
    for (let i = 0; i < count; i += 1) await Promise.all([act(), delay(1000 / COMMITS_PER_SECOND)]);
    return (cpuMs() - beforeMs) / count;
  };
  // The last node does not lead the metadata, and in a large cluster it is a learner.
  const client = await connect({ addresses: cluster.addresses.slice(-1) });
  try {
    const commit = await committer(client, 'light');
    for (let i = 0; i < WARM_UP_COMMITS; i += 1) await commit();
    const costs: number[] = [];
    while (costs.length < rounds)
      costs.push((await costOf(commit)) - (await costOf(() => Promise.resolve())));
    return costs;
  } finally {
    client.abort();
  }
}

async function storm(client: Client, index: number, signal: AbortSignal): Promise<void> {
  const queue = await client.queue({ topic: 'events', group: 'workers', onError: () => undefined });
  const loads = [
    await committer(client, `storm-${index}`),
    () => client.transaction((transaction) => transaction.send('events', { value: 'job' })),
    () => queue.run(() => undefined),
  ];
  await Promise.all(
    loads.map(async (load) => {
      while (!signal.aborted) {
        await load().catch((error: unknown) => {
          if (!isWalrusError(error)) throw error;
          return delay(1);
        });
      }
    }),
  );
}

/** From the kill of a node until every partition has acknowledged a record. */
async function failoverMs(cluster: Cluster, clientCount: number): Promise<number> {
  await cluster.client.admin.createTopic({ name: 'probe', partitions: PROBED_PARTITIONS });
  const producers = await Promise.all(
    Array.from({ length: PROBED_PARTITIONS }, (_, partition) =>
      cluster.client.producer({ topic: 'probe', partition }),
    ),
  );
  const touch = (): Promise<unknown> =>
    Promise.all(producers.map((each) => each.deliver({ value: 'x' })));
  const clients = await Promise.all(
    Array.from({ length: clientCount }, () => connect({ addresses: cluster.addresses })),
  );
  const end = new AbortController();
  const storms = Promise.all(clients.map((client, index) => storm(client, index, end.signal)));
  try {
    await delay(STORM_MS);
    await touch();
    const startMs = performance.now();
    await cluster.kill(3);
    await touch();
    return performance.now() - startMs;
  } finally {
    end.abort();
    for (const client of clients) client.abort();
    await storms;
  }
}

export const METADATA_ITEMS: readonly Measurement[] = [
  {
    kind: 'measurement',
    name: 'metadata-light',
    title: `CPU per offset commit, at ${COMMITS_PER_SECOND} a second`,
    async measure(context: BenchContext): Promise<Figure[]> {
      const figures: Figure[] = [];
      for (const count of NODE_COUNTS) {
        const values = await withCluster(context, count, (cluster) =>
          commitCosts(cluster, context.rounds),
        );
        context.say(`${count} nodes: ${values.map((each) => each.toFixed(1)).join(', ')} ms`);
        figures.push({ label: `${count} nodes`, unit: 'ms', values });
      }
      return figures;
    },
  },
  {
    kind: 'measurement',
    name: 'metadata-storm',
    title: 'Failover during a storm of commits, transactions and acknowledgements',
    async measure(context: BenchContext): Promise<Figure[]> {
      const idle: number[] = [];
      const stormy: number[] = [];
      while (idle.length < context.rounds) {
        idle.push(await withCluster(context, 3, (cluster) => failoverMs(cluster, 0)));
        stormy.push(await withCluster(context, 3, (cluster) => failoverMs(cluster, STORM_CLIENTS)));
      }
      return [
        { label: 'idle', unit: 'ms', values: idle },
        { label: 'in the storm', unit: 'ms', values: stormy },
      ];
    },
  },
];
