/** Walrus beside Kafka: the same load by Kafka's own tools, by turns. */
import { KAFKA_CACHED, KAFKA_SYNCED } from '../kafkaBrokers.ts';
import type { KafkaDurability } from '../kafkaBrokers.ts';
import { KAFKA_NAME } from '../kafkaDriver.ts';
import type { KafkaDriver } from '../kafkaDriver.ts';
import { parseConsumed, parseProduced } from '../kafkaOutput.ts';
import type { Produced } from '../kafkaOutput.ts';
import { warmKafka } from '../peers/kafkaLegs.ts';
import { processorMs } from '../processes.ts';
import type { BenchContext, Comparison, Sample } from '../types.ts';

/**
 * What the first run of a load writes for each second that a leg should last. It says how much the
 * second one can write, which lasts as long as a leg and says what the side can do when it is warm.
 */
const TRIAL_BYTES_PER_SECOND = 5_000_000;
/** What a consumer reads for each second that a leg should last. */
const CONSUMED_BYTES_PER_SECOND = 50_000_000;
const CONSUMED_BYTES_MAX = 1_000_000_000;
/** Of the records of a run: with them, the tool and the nodes warm up, and they do not count. */
const WARM_UP_SHARE = 0.25;

type PeerName = 'walrus' | 'kafka';

/** Kafka's tools, and the nodes of the side that they are aimed at. */
interface Side {
  readonly driver: KafkaDriver;
  readonly addresses: readonly string[];
  readonly createTopic: () => Promise<string>;
}

interface Load {
  readonly recordBytes: number;
  readonly durability: KafkaDurability;
}

/** Does something with one side on a quiet machine, while the other one has nothing to do. */
async function alone<Result>(
  context: BenchContext,
  peer: PeerName,
  { durability }: Load,
  work: (side: Side) => Promise<Result>,
): Promise<Result> {
  const brokers = await context.kafka();
  const cluster = await context.cluster();
  await warmKafka(context);
  const { driver } = brokers;
  const addresses = peer === 'kafka' ? brokers.addresses : cluster.addresses;
  const settings = peer === 'kafka' ? durability.settings : [];
  const createTopic = (): Promise<string> =>
    driver.createTopic(addresses, context.partitions, settings);
  const others = peer === 'kafka' ? cluster.ids.map((id) => cluster.pidOf(id)) : brokers.pids;
  const othersMs = (): number => others.reduce((sum, pid) => sum + processorMs(pid), 0);
  const side = peer === 'kafka' ? KAFKA_NAME : 'Walrus';
  return await context.quietly("Kafka's tools", side, async () => {
    const startMs = performance.now();
    const beforeMs = othersMs();
    const result = await work({ driver, addresses, createTopic });
    const percent = (100 * (othersMs() - beforeMs)) / (performance.now() - startMs);
    context.say(`${peer} had its turn; the other side took ${percent.toFixed(1)} % of a core`);
    return result;
  });
}

/** @param pace - Records a second at most; without it, as many as there can be. */
async function produce(
  { driver, addresses }: Side,
  topic: string,
  { recordBytes, count }: { readonly recordBytes: number; readonly count: number },
  pace = -1,
): Promise<Produced> {
  const warmUpCount = Math.ceil(WARM_UP_SHARE * count);
  const countedCount = Math.ceil(count);
  const printed = await driver.tool('ProducerPerformance', addresses, [
    ...['--topic', topic, '--record-size', String(recordBytes), '--throughput', String(pace)],
    ...['--num-records', String(warmUpCount + countedCount)],
    ...['--warmup-records', String(warmUpCount), '--command-property', 'acks=all'],
  ]);
  const produced = parseProduced(printed);
  if (produced.count === countedCount) return produced;
  throw new Error(`${produced.count} of ${countedCount} records were acknowledged`);
}

/** Both sides as fast as they can, then both at half the rate of the slower one. */
function produceItem(name: string, targetRatio: number, load: Load): Comparison {
  const { recordBytes } = load;
  const onNewTopic = async <Result>(
    context: BenchContext,
    peer: PeerName,
    work: (side: Side, topic: string) => Promise<Result>,
  ): Promise<Result> =>
    await alone(context, peer, load, async (side) => {
      const topic = await side.createTopic();
      const result = await work(side, topic);
      await side.driver.deleteTopic(side.addresses, topic);
      return result;
    });
  const tryOut = async (context: BenchContext, peer: PeerName): Promise<number> =>
    await onNewTopic(context, peer, async (side, topic) => {
      let rate = TRIAL_BYTES_PER_SECOND / recordBytes;
      for (let run = 0; run < 2; run += 1) {
        const tried = { recordBytes, count: context.seconds * rate };
        rate = (await produce(side, topic, tried)).recordsPerSecond;
      }
      return rate;
    });
  const tryOutBoth = async (context: BenchContext): Promise<Record<PeerName, number>> => {
    const rates = {
      kafka: await tryOut(context, 'kafka'),
      walrus: await tryOut(context, 'walrus'),
    };
    const pace = Math.round(Math.min(rates.kafka, rates.walrus) / 2);
    context.say(`${name}: latencies are those at ${pace} records/s`);
    return rates;
  };
  let rates: Promise<Record<PeerName, number>> | undefined;
  const leg = async (context: BenchContext, peer: PeerName): Promise<Sample> => {
    const { kafka, walrus } = await (rates ??= tryOutBoth(context));
    const pace = Math.round(Math.min(kafka, walrus) / 2);
    return await onNewTopic(context, peer, async (side, topic) => {
      const count = context.seconds * (peer === 'kafka' ? kafka : walrus);
      const { recordsPerSecond: rate } = await produce(side, topic, { recordBytes, count });
      const paced = { recordBytes, count: context.seconds * pace };
      const { p50Ms, p99Ms } = await produce(side, topic, paced, pace);
      const latency = `p50 ${p50Ms} ms, p99 ${p99Ms} ms`;
      context.say(`${name}: ${peer} takes ${Math.round(rate)} records/s; ${latency}`);
      return { rate, p50Ms, p99Ms };
    });
  };
  return {
    kind: 'comparison',
    name,
    unit: 'records/s',
    baselineName: load.durability.name,
    targetRatio,
    targetP99Ratio: 1,
    title: `Kafka's producer, ${recordBytes} B`,
    baseline: (context) => leg(context, 'kafka'),
    subject: (context) => leg(context, 'walrus'),
  };
}

/** Reads a topic from its begin; the first leg of each side writes it. */
function consumeItem(name: string, load: Load): Comparison {
  const { recordBytes } = load;
  const topics = new Map<PeerName, string>();
  const leg = async (context: BenchContext, peer: PeerName): Promise<Sample> =>
    await alone(context, peer, load, async (side) => {
      const bytes = Math.min(CONSUMED_BYTES_MAX, context.seconds * CONSUMED_BYTES_PER_SECOND);
      const count = Math.ceil(bytes / recordBytes);
      const topic = topics.get(peer) ?? (await side.createTopic());
      if (!topics.has(peer)) await produce(side, topic, { recordBytes, count });
      topics.set(peer, topic);
      const args = ['--topic', topic, '--num-records', String(count)];
      const consumed = parseConsumed(
        await side.driver.tool('ConsumerPerformance', side.addresses, args),
      );
      if (consumed.count < count) throw new Error(`${consumed.count} of ${count} were read`);
      return { rate: consumed.recordsPerSecond };
    });
  return {
    kind: 'comparison',
    name,
    unit: 'records/s',
    baselineName: KAFKA_NAME,
    title: `Kafka's consumer, ${recordBytes} B`,
    baseline: (context) => leg(context, 'kafka'),
    subject: (context) => leg(context, 'walrus'),
  };
}

export const KAFKA_ITEMS: readonly Comparison[] = [
  { size: '100', recordBytes: 100 },
  { size: '1k', recordBytes: 1000 },
].flatMap(({ size, recordBytes }) => {
  const cached = { recordBytes, durability: KAFKA_CACHED };
  const synced = { recordBytes, durability: KAFKA_SYNCED };
  return [
    produceItem(`kafka-produce-${size}`, 1.5, cached),
    produceItem(`kafka-synced-${size}`, 4, synced),
    consumeItem(`kafka-consume-${size}`, cached),
  ];
});
