/** The legs of Walrus beside other products. Every one has a new topic. */
import type { Cluster } from '../cluster.ts';
import { runQuietly, waitFor } from '../processes.ts';
import { runTextLoad } from '../textLoad.ts';
import type { BenchContext, Sample } from '../types.ts';
import { BATCH_BYTES, WARM_UP_MS, parseReport } from './batches.ts';
import type { Batches, Reader, Report } from './batches.ts';
import { oneAtATime } from './oneAtATime.ts';

/** Settings of the nodes: only their size of 1 GiB ends segments, as it does in Kafka. */
export const SEGMENTS_AS_KAFKA = ['--max-segment-entries', '1000000000'];

const LEADER_MS_MAX = 30_000;

/** How long each node leads during the warm-up, in legs, and for how many connections. */
const WARM_UP_LEGS = 2;
const WARM_UP_CONNECTIONS = 8;

let topicsCount = 0;
const warmClusters = new WeakSet<Cluster>();

/** @returns the name of a new topic of three copies, of which two are synced before an answer. */
async function createTopic(cluster: Cluster, partitions: number): Promise<string> {
  topicsCount += 1;
  const name = `bench-peers-${topicsCount}`;
  await cluster.client.admin.createTopic({ name, partitions, replicationFactor: 3, ackQuorum: 2 });
  return name;
}

async function withTopic(
  context: BenchContext,
  partitions: number,
  work: (cluster: Cluster, topic: string) => Promise<Sample>,
): Promise<Sample> {
  const cluster = await context.cluster();
  const topic = await createTopic(cluster, partitions);
  const sample = await work(cluster, topic);
  await cluster.client.admin.deleteTopic(topic);
  return sample;
}

/** The node that leads the first partition. */
async function leaderOf(cluster: Cluster, topic: string): Promise<number> {
  let leader = 0;
  await waitFor(`${topic} has a leader`, LEADER_MS_MAX, async () => {
    const { partitions } = await cluster.client.admin.describeTopic(topic);
    leader = partitions[0]?.segments.at(-1)?.leader.nodeId ?? 0;
    return leader !== 0;
  });
  return leader;
}

/**
 * Node.js compiles a function after some thousand calls, and most of a leader's run only once for
 * each sync. So each node leads a topic for a while, as it would have in a cluster that is in use.
 * @returns the seconds of all nodes together.
 */
async function warmLeaders(
  context: BenchContext,
  work: (cluster: Cluster, topic: string, seconds: number) => Promise<Sample>,
): Promise<number> {
  context.say('Walrus warms up');
  const cluster = await context.cluster();
  const seconds = WARM_UP_LEGS * context.seconds;
  const topics: string[] = [];
  while (topics.length < cluster.ids.length) topics.push(await createTopic(cluster, 1));
  for (const topic of topics) await work(cluster, topic, seconds);
  for (const topic of topics) await cluster.client.admin.deleteTopic(topic);
  return topics.length * seconds;
}

/** Warms the nodes up for `put`, once. */
export async function warmPuts(context: BenchContext, payload: Uint8Array): Promise<void> {
  const shared = await context.cluster();
  if (warmClusters.has(shared)) return;
  warmClusters.add(shared);
  await warmLeaders(context, (cluster, topic, seconds) =>
    putTo(cluster, topic, payload, { connections: WARM_UP_CONNECTIONS, seconds }),
  );
}

/** Warms the nodes and the library up for `deliver`. @returns for how many seconds. */
export function warmDeliveries(context: BenchContext, value: Uint8Array): Promise<number> {
  return warmLeaders(context, (cluster, topic, seconds) =>
    deliverTo(cluster, topic, value, seconds),
  );
}

async function putTo(
  cluster: Cluster,
  topic: string,
  payload: Uint8Array,
  load: { readonly connections: number; readonly seconds: number },
): Promise<Sample> {
  const addresses = [cluster.addressOf(await leaderOf(cluster, topic))];
  const command = { type: 'PUT', topic, payload } as const;
  return await runTextLoad({ ...load, addresses, command, depth: 1, reply: 'OK' });
}

/** Text `PUT`s to the leader of a partition, one in flight on each connection. */
export function put(
  context: BenchContext,
  payload: Uint8Array,
  connections: number,
): Promise<Sample> {
  return withTopic(context, 1, async (cluster, topic) => {
    const leader = await leaderOf(cluster, topic);
    const sample = await putTo(cluster, topic, payload, { connections, seconds: context.seconds });
    if ((await leaderOf(cluster, topic)) !== leader) {
      context.note(
        `With ${connections} connections, Walrus's leader changed in a leg, so PUTs were forwarded.`,
      );
    }
    return sample;
  });
}

/** Delivers with the client library, and awaits each acknowledgement. */
export function deliver(context: BenchContext, value: Uint8Array): Promise<Sample> {
  return withTopic(context, 1, (cluster, topic) =>
    deliverTo(cluster, topic, value, context.seconds),
  );
}

async function deliverTo(
  { client }: Cluster,
  topic: string,
  value: Uint8Array,
  seconds: number,
): Promise<Sample> {
  const producer = await client.producer({ topic, lingerMs: 0 });
  const sample = await oneAtATime(seconds, () => producer.deliver({ value }));
  await producer.close();
  return sample;
}

/** `walrus bench produce`, as a process. */
export function produce(context: BenchContext, batches: Batches): Promise<Sample> {
  const { recordBytes, lingerMs, rate } = batches;
  return withTopic(context, context.partitions, (cluster, topic) =>
    runCommand(cluster, [
      'produce',
      topic,
      '--record-bytes',
      recordBytes,
      '--batch-bytes',
      BATCH_BYTES,
      '--duration',
      `${Math.round(1000 * context.seconds)}ms`,
      '--warm-up',
      `${WARM_UP_MS}ms`,
      '--linger',
      `${lingerMs}ms`,
      ...(rate === undefined ? [] : ['--rate', rate]),
    ]),
  );
}

/** Fills a topic, which `walrus bench consume` then reads. */
export async function fill(
  context: BenchContext,
  recordBytes: number,
  records: number,
): Promise<Reader> {
  const cluster = await context.cluster();
  const topic = await createTopic(cluster, context.partitions);
  await runCommand(cluster, [
    'produce',
    topic,
    '--record-bytes',
    recordBytes,
    '--batch-bytes',
    BATCH_BYTES,
    '--records',
    records,
    '--warm-up',
    '0',
  ]);
  return () => runCommand(cluster, ['consume', topic, '--warm-up', `${WARM_UP_MS}ms`]);
}

async function runCommand(cluster: Cluster, args: readonly (string | number)[]): Promise<Report> {
  const all = ['bench', ...args.map(String), '--addr', cluster.addresses.join(','), '--json'];
  return parseReport(await runQuietly('cli/walrus.mjs', all));
}
