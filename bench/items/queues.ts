/**
 * Sixteen workers empty one partition of 100 B records, with three replicas and at most 2,000
 * records in flight. Only confirmed acknowledgements count, and each side warms up first.
 */
import { connect } from '../../client/index.ts';
import { KAFKA_CACHED } from '../kafkaBrokers.ts';
import type { KafkaDriver } from '../kafkaDriver.ts';
import { Unavailable } from '../peers/fetch.ts';
import { type BenchQueue, withWorkQueue } from '../peers/jetStreamQueue.ts';
import { JETSTREAM_NAME } from '../peers/natsServers.ts';
import type { BenchContext, Figure, Measurement } from '../types.ts';
import { processorMs, waitFor } from '../processes.ts';

const WORKER_COUNT = 16;
const RECORD_BYTES = 100;
/** A round's records for each second of `--seconds`. */
const RECORDS_PER_SECOND = 300_000;
const JETSTREAM_RECORDS_PER_SECOND = 5000;
/** A JVM needs this many times `--seconds` to compile its code. */
const WARM_UP_LEGS = 15;
const DRAIN_MS_MAX = 600_000;

async function figuresOf(
  context: BenchContext,
  name: string,
  pids: readonly number[],
  queue: BenchQueue,
): Promise<Figure[]> {
  const count = Math.round(
    context.seconds * (name === JETSTREAM_NAME ? JETSTREAM_RECORDS_PER_SECOND : RECORDS_PER_SECOND),
  );
  const cpuMs = (): number => pids.reduce((sum, pid) => sum + processorMs(pid), 0);
  const rates: number[] = [];
  const costs: number[] = [];
  const warmAtMs = performance.now() + 1000 * WARM_UP_LEGS * context.seconds;
  while (rates.length < context.rounds) {
    const isWarm = performance.now() >= warmAtMs;
    await queue.fill(count);
    const beforeMs = cpuMs();
    const rate = await queue.drain(count);
    context.say(`${name}: ${Math.round(rate)} records/s`);
    if (!isWarm) continue;
    rates.push(rate);
    costs.push((1000 * (cpuMs() - beforeMs)) / count);
  }
  return [
    { label: name, unit: 'records/s', values: rates },
    { label: `${name}, CPU of the servers`, unit: 'µs/record', values: costs },
  ];
}

async function javaQueue(
  driver: KafkaDriver,
  addresses: readonly string[],
): Promise<BenchQueue & { readonly topic: string }> {
  const topic = await driver.createTopic(addresses, 1, KAFKA_CACHED.settings);
  const run = (command: string, ...args: string[]): Promise<string> =>
    driver.run(command, [`topic=${topic}`, `bootstrap.servers=${addresses.join()}`, ...args]);
  await driver.tool('ConfigCommand', addresses, [
    '--group',
    topic,
    '--alter',
    '--add-config',
    'share.auto.offset.reset=earliest',
  ]);
  await run('join', `workers=${WORKER_COUNT}`, `group.id=${topic}`);
  return {
    topic,
    fill: (count) => run('produce', `records=${count}`, `recordBytes=${RECORD_BYTES}`),
    drain: async (count) =>
      (JSON.parse(await run('drain', `records=${count}`)) as { recordsPerSecond: number })
        .recordsPerSecond,
  };
}

/** Each worker is a client of its own, and all run in this process. */
async function drainWithLibrary(
  addresses: readonly string[],
  topic: string,
  count: number,
): Promise<number> {
  const clients = await Promise.all(
    Array.from({ length: WORKER_COUNT }, () => connect({ addresses })),
  );
  const queues = await Promise.all(clients.map((client) => client.queue({ topic, group: topic })));
  const startMs = performance.now();
  let doneCount = 0;
  const running = Promise.all(queues.map((queue) => queue.run(() => (doneCount += 1))));
  const isEmpty = async (): Promise<boolean> =>
    doneCount >= count &&
    (await clients[0]?.admin.describeQueue(topic))?.partitions[0]?.backlog === 0;
  await Promise.race([running, waitFor('the queue is empty', DRAIN_MS_MAX, isEmpty)]);
  const rate = (1000 * count) / (performance.now() - startMs);
  await Promise.all(clients.map((client) => client.close()));
  return rate;
}

async function ofWalrus(context: BenchContext, driver: KafkaDriver): Promise<Figure[]> {
  const cluster = await context.cluster();
  const pids = cluster.ids.map((id) => cluster.pidOf(id));
  const queue = await javaQueue(driver, cluster.addresses);
  const figures = await figuresOf(context, 'Walrus, Java client', pids, queue);
  await driver.run('leave', []);
  const drain = (count: number): Promise<number> =>
    drainWithLibrary(cluster.addresses, queue.topic, count);
  return [...figures, ...(await figuresOf(context, 'Walrus, library', pids, { ...queue, drain }))];
}

async function ofJetStream(context: BenchContext): Promise<Figure[]> {
  try {
    const servers = await context.nats();
    return await withWorkQueue(
      servers,
      { workerCount: WORKER_COUNT, recordBytes: RECORD_BYTES },
      (queue) => figuresOf(context, JETSTREAM_NAME, servers.pids, queue),
    );
  } catch (error) {
    if (!(error instanceof Unavailable)) throw error;
    context.note(error.message);
    return [];
  }
}

export const QUEUE_ITEM: Measurement = {
  kind: 'measurement',
  name: 'kafka-queues',
  title:
    "16 workers on one partition, beside Kafka's share groups and a synced JetStream work queue",
  async measure(context: BenchContext): Promise<Figure[]> {
    const [brokers] = await Promise.all([context.kafka(), context.cluster()]);
    const { driver, addresses, pids } = brokers;
    const kafka = await figuresOf(
      context,
      KAFKA_CACHED.name,
      pids,
      await javaQueue(driver, addresses),
    );
    await driver.run('leave', []);
    return await brokers.suspendedFor(async () => [
      ...(await ofWalrus(context, driver)),
      ...kafka,
      ...(await ofJetStream(context)),
    ]);
  },
};
