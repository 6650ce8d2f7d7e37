/** The legs of Kafka, with its own client (KafkaDriver.java). Every one has a new topic. */
import { KAFKA_CACHED, KAFKA_SYNCED } from '../kafkaBrokers.ts';
import type { KafkaBrokers, KafkaDurability } from '../kafkaBrokers.ts';
import type { BenchContext, Sample } from '../types.ts';
import { BATCH_BYTES, LINGER_MS, WARM_UP_MS, parseReport } from './batches.ts';
import type { Batches, Reader, Report } from './batches.ts';

type Side = Pick<KafkaBrokers, 'driver' | 'addresses'>;
type Options = Readonly<Record<string, string | number | undefined>>;

/** As Walrus's client has them. With -1, the system sizes the buffers of sockets. */
const SOCKETS = { 'send.buffer.bytes': -1, 'receive.buffer.bytes': -1 };
const PRODUCER = { ...SOCKETS, 'buffer.memory': 16 * 1024 * 1024, 'batch.size': BATCH_BYTES };
/** A poll returns all that a fetch has brought. */
const CONSUMER = {
  ...SOCKETS,
  'max.poll.records': 1_000_000,
  'max.partition.fetch.bytes': 2 * 1024 * 1024,
};
/**
 * Java compiles a method after some thousand calls. Large batches make too few requests for that,
 * so the warm-up uses small ones.
 */
const WARM_UP_BATCH_BYTES = 4096;
/** A large buffer of small batches would take long to empty. */
const WARM_UP_PRODUCER = {
  ...SOCKETS,
  'batch.size': WARM_UP_BATCH_BYTES,
  'buffer.memory': 64 * WARM_UP_BATCH_BYTES,
};
/** How long the warm-up writes to each kind of topic, in legs. It reads for a quarter of that. */
const WARM_UP_LEGS = 4;

const warmBrokers = new WeakSet<KafkaBrokers>();

/**
 * Starts the brokers, and lets Java compile them and the client. Node.js compiles in the same way,
 * so the nodes get the same load, for half as long. @throws {Unavailable}
 */
export async function warmKafka(context: BenchContext): Promise<void> {
  const brokers = await context.kafka();
  if (warmBrokers.has(brokers)) return;
  context.say('Kafka and Walrus warm up');
  const { driver } = brokers;
  const nodes = { driver, addresses: (await context.cluster()).addresses };
  await warmUp(context, brokers, KAFKA_CACHED.settings);
  await warmUp(context, brokers, KAFKA_SYNCED.settings);
  await warmUp(context, nodes, []);
  warmBrokers.add(brokers);
}

async function warmUp(
  context: BenchContext,
  side: Side,
  settings: readonly string[],
): Promise<void> {
  const { driver, addresses } = side;
  const durationMs = Math.round(WARM_UP_LEGS * 1000 * context.seconds);
  const topic = await driver.createTopic(addresses, context.partitions, settings);
  const small = { ...WARM_UP_PRODUCER, recordBytes: 100 };
  const { records } = await run(side, 'produce', { ...small, topic, durationMs });
  const fetches = { ...CONSUMER, 'max.partition.fetch.bytes': WARM_UP_BATCH_BYTES };
  await run(side, 'consume', {
    ...fetches,
    topic,
    records,
    durationMs: Math.round(durationMs / 4),
  });
  await driver.deleteTopic(addresses, topic);
}

/** Produces for the time of a leg. */
export async function produceToKafka(
  context: BenchContext,
  durability: KafkaDurability,
  { recordBytes, lingerMs, rate }: Batches,
): Promise<Sample> {
  const brokers = await context.kafka();
  const times = { warmUpMs: WARM_UP_MS, durationMs: Math.round(1000 * context.seconds) };
  return await withTopic(context, durability, (topic) =>
    run(brokers, 'produce', {
      ...PRODUCER,
      'linger.ms': lingerMs,
      ...times,
      topic,
      recordBytes,
      rate,
    }),
  );
}

/** Fills a topic, which Kafka's consumer then reads. */
export async function fillKafka(
  context: BenchContext,
  recordBytes: number,
  records: number,
): Promise<Reader> {
  const brokers = await context.kafka();
  const { driver, addresses } = brokers;
  const topic = await driver.createTopic(addresses, context.partitions, KAFKA_CACHED.settings);
  await run(brokers, 'produce', {
    ...PRODUCER,
    'linger.ms': LINGER_MS,
    topic,
    recordBytes,
    records,
  });
  return () => run(brokers, 'consume', { ...CONSUMER, topic, records });
}

async function withTopic(
  context: BenchContext,
  { settings }: KafkaDurability,
  work: (topic: string) => Promise<Sample>,
): Promise<Sample> {
  const { driver, addresses } = await context.kafka();
  const topic = await driver.createTopic(addresses, context.partitions, settings);
  const sample = await work(topic);
  await driver.deleteTopic(addresses, topic);
  return sample;
}

async function run(
  { driver, addresses }: Side,
  command: 'produce' | 'consume',
  options: Options,
): Promise<Report> {
  const all: Options = { ...options, 'bootstrap.servers': addresses.join(',') };
  const args = Object.entries(all).flatMap(([name, value]) =>
    value === undefined ? [] : `${name}=${value}`,
  );
  return parseReport(await driver.run(command, args));
}
