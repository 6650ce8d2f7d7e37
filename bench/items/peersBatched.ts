/** Walrus beside Kafka and JetStream in bulk: producing, consuming, and latency at half load. */
import { streamFloorPeer } from '../floor/floor.ts';
import { KAFKA_CACHED, KAFKA_SYNCED } from '../kafkaBrokers.ts';
import type { KafkaDurability } from '../kafkaBrokers.ts';
import { KAFKA_NAME } from '../kafkaDriver.ts';
import { LINGER_MS } from '../peers/batches.ts';
import type { Batches, Reader } from '../peers/batches.ts';
import {
  CONSUMERS,
  IDLE_CLUSTERS,
  JETSTREAM_PIPELINE,
  JETSTREAM_SYNCS,
  KAFKA_CLIENT,
  KAFKA_SYNCS,
  PREPARED_FILES,
  SEGMENTS,
  SPARE_MEMBER,
} from '../peers/differences.ts';
import { publish } from '../peers/jetStreamLegs.ts';
import { fillKafka, produceToKafka, warmKafka } from '../peers/kafkaLegs.ts';
import { JETSTREAM_NAME } from '../peers/natsServers.ts';
import { fill, produce } from '../peers/walrusLegs.ts';
import { shortNumber, spreadOf } from '../stats.ts';
import type { BenchContext, Contest, Peer, Sample } from '../types.ts';

/** Publishes in flight for each stream of JetStream. */
const PIPELINE_DEPTH = 4000;
/** What a consumer reads for each second that a leg should last: whichever is less. */
const CONSUMED_BYTES_PER_SECOND = 200_000_000;
const CONSUMED_RECORDS_PER_SECOND = 1_500_000;
const CONSUMED_BYTES_MAX = 2_000_000_000;
/** A side that stays below this part of the rate has not reached it. */
const REACHED_SHARE = 0.9;
const SPREAD_PARTITIONS = 6;
/** In records a second: what a busy application writes. */
const STEADY_RATE = 10_000;
/** Single rounds differ by half. Those of consumers are short. */
const BATCHED_ROUNDS_FACTOR = 2;
const CONSUMING_ROUNDS_FACTOR = 3;

/**
 * How often each product takes each kind of load before anything counts. On two processors, Kafka's
 * brokers get faster for about twenty legs, and end at twice their first rate. Walrus needs ten.
 */
const WARM_UP_ROUNDS = 6;

const SIZES = [
  { name: '100', title: '100 B', recordBytes: 100 },
  { name: '1k', title: '1 KB', recordBytes: 1000 },
] as const;
type Size = (typeof SIZES)[number];

/** A product that takes records in bulk. */
interface Product {
  readonly name: string;
  produce(context: BenchContext, batches: Batches): Promise<Sample>;
}

interface Rival extends Product, Pick<Peer, 'prepare' | 'targetRatio'> {
  /** In the names of items. */
  readonly word: string;
  readonly lingerMs: number;
  readonly differences: readonly string[];
}

function kafka(word: string, durability: KafkaDurability, targetRatio: number): Rival {
  return {
    word,
    name: durability.name,
    targetRatio,
    lingerMs: LINGER_MS,
    differences: [PREPARED_FILES, SEGMENTS, KAFKA_SYNCS, KAFKA_CLIENT, IDLE_CLUSTERS],
    prepare: warmUp,
    produce: (context, batches) => produceToKafka(context, durability, batches),
  };
}

const WALRUS: Product = { name: 'Walrus', produce };
const SYNCED = kafka('synced', KAFKA_SYNCED, 5);
const KAFKAS = [SYNCED, kafka('cached', KAFKA_CACHED, 2)];
const RIVALS: readonly Rival[] = [
  ...KAFKAS,
  {
    word: 'jetstream',
    name: JETSTREAM_NAME,
    lingerMs: 0,
    differences: [JETSTREAM_SYNCS, PREPARED_FILES, SPARE_MEMBER, JETSTREAM_PIPELINE],
    prepare: (context) => context.nats(),
    async produce(context, { recordBytes, rate }) {
      const { partitions } = context;
      const load = { connections: partitions, streamsCount: partitions, depth: PIPELINE_DEPTH };
      const sample = await publish(context, { ...load, recordBytes, rate });
      // At full load, a latency only says how long the pipeline is.
      return rate === undefined ? { rate: sample.rate } : sample;
    },
  },
];

let isWarm = false;

/** Warms the brokers and the nodes up, once. @throws {Unavailable} */
async function warmUp(context: BenchContext): Promise<void> {
  if (isWarm) return;
  await warmKafka(context);
  const spread = { ...context, partitions: SPREAD_PARTITIONS };
  const products = Array.from({ length: WARM_UP_ROUNDS }, () => [...KAFKAS, WALRUS]).flat();
  for (const product of products) {
    for (const { title, recordBytes } of SIZES) {
      const { rate } = await product.produce(spread, { recordBytes, lingerMs: LINGER_MS });
      context.say(`warm-up, ${title}, ${product.name}: ${shortNumber(rate)} records/s`);
    }
  }
  isWarm = true;
}

/** The rates of all legs at full load so far, by product, size and partitions. */
const fullRates = new Map<string, number[]>();

function fullRatesOf({ partitions }: BenchContext, product: Product, size: Size): number[] {
  const key = `${product.name} ${size.name} ${partitions}`;
  const rates = fullRates.get(key) ?? [];
  fullRates.set(key, rates);
  return rates;
}

async function atFullLoad(context: BenchContext, product: Product, size: Size): Promise<Sample> {
  const sample = await product.produce(context, {
    recordBytes: size.recordBytes,
    lingerMs: LINGER_MS,
  });
  fullRatesOf(context, product, size).push(sample.rate);
  return sample;
}

/** Half the rate of the slowest product. One that has had no leg at full load gets one now. */
async function halfRate(
  context: BenchContext,
  products: readonly Product[],
  size: Size,
): Promise<number> {
  let slowest = Infinity;
  for (const product of products) {
    const rates = fullRatesOf(context, product, size);
    if (rates.length === 0) await atFullLoad(context, product, size);
    slowest = Math.min(slowest, spreadOf(rates.slice(-context.rounds)).median); // without the warm-up
  }
  return Math.ceil(slowest / 2);
}

/** @param partitions - Instead of those of the run, so that all nodes lead. */
function batched(size: Size, rivals: readonly Rival[], partitions?: number): Contest {
  const leg = (context: BenchContext, product: Product): Promise<Sample> =>
    atFullLoad({ ...context, partitions: partitions ?? context.partitions }, product, size);
  const peerOf = (rival: Rival): Peer => ({
    baselineName: rival.name,
    ...(rival.targetRatio === undefined ? {} : { targetRatio: rival.targetRatio }),
    prepare: (context) => rival.prepare(context),
    baseline: (context) => leg(context, rival),
  });
  return {
    kind: 'contest',
    unit: 'records/s',
    figure: 'rate',
    hasWarmUp: true,
    name: `peers-${partitions === undefined ? 'batched' : 'spread'}-${size.name}`,
    title: `batched, ${size.title}${partitions === undefined ? '' : `, ${partitions} partitions`}`,
    roundsFactor: BATCHED_ROUNDS_FACTOR,
    differences: rivals.flatMap(({ differences }) => differences),
    subject: (context) => leg(context, WALRUS),
    peers: [...rivals.map(peerOf), streamFloorPeer('produce', size.recordBytes)],
  };
}

function steady({ name, title, recordBytes }: Size): Contest {
  const batches = { recordBytes, lingerMs: LINGER_MS, rate: STEADY_RATE };
  return {
    kind: 'contest',
    unit: 'records/s',
    figure: 'p99Ms',
    hasWarmUp: false,
    name: `peers-steady-${name}`,
    title: `${STEADY_RATE.toLocaleString('en-US')} records/s, ${title}`,
    differences: SYNCED.differences,
    subject: (context) => WALRUS.produce(context, batches),
    peers: [
      {
        baselineName: SYNCED.name,
        prepare: (context) => SYNCED.prepare(context),
        baseline: (context) => SYNCED.produce(context, batches),
      },
    ],
  };
}

function halfLoad(size: Size, rival: Rival): Contest {
  const name = `peers-half-${size.name}-${rival.word}`;
  let rate = 0;
  const leg = async (context: BenchContext, product: Product): Promise<Sample> => {
    const sample = await product.produce(context, {
      recordBytes: size.recordBytes,
      lingerMs: rival.lingerMs,
      rate,
    });
    if (sample.rate < REACHED_SHARE * rate) {
      context.note(`In a leg of \`${name}\`, ${product.name} did not reach ${rate} records/s.`);
    }
    return sample;
  };
  return {
    kind: 'contest',
    name,
    unit: 'records/s',
    figure: 'p99Ms',
    hasWarmUp: false,
    title: `half load, ${size.title}`,
    differences: rival.differences,
    subject: (context) => leg(context, WALRUS),
    peers: [
      {
        baselineName: rival.name,
        targetP99Ratio: 1,
        async prepare(context) {
          await rival.prepare(context);
          rate = await halfRate(context, [rival, WALRUS], size);
        },
        baseline: (context) => leg(context, rival),
      },
    ],
  };
}

/** The first leg of a side, which does not count, fills the topic that all its legs read. */
function consuming(size: Size): Contest {
  let records = 0;
  const reading = (fillTopic: typeof fill): ((context: BenchContext) => Promise<Sample>) => {
    let read: Reader | undefined;
    return async (context) => {
      read ??= await fillTopic(context, size.recordBytes, records);
      await read(); // the system may have dropped the topic from its cache since the last leg
      const report = await read();
      if (report.records !== records) throw new Error(`${report.records} of ${records} were read`);
      return report;
    };
  };
  return {
    kind: 'contest',
    unit: 'records/s',
    figure: 'rate',
    hasWarmUp: true,
    name: `peers-consume-${size.name}`,
    title: `consuming, ${size.title}`,
    roundsFactor: CONSUMING_ROUNDS_FACTOR,
    differences: [SEGMENTS, KAFKA_CLIENT, IDLE_CLUSTERS, CONSUMERS],
    subject: reading(fill),
    peers: [
      {
        baselineName: KAFKA_NAME,
        targetRatio: 2,
        prepare(context) {
          const bytes = Math.min(CONSUMED_BYTES_MAX, context.seconds * CONSUMED_BYTES_PER_SECOND);
          records = Math.ceil(
            Math.min(bytes / size.recordBytes, context.seconds * CONSUMED_RECORDS_PER_SECOND),
          );
          return warmUp(context);
        },
        baseline: reading(fillKafka),
      },
      streamFloorPeer('consume', size.recordBytes),
    ],
  };
}

/** Consumers come last: their topics stay until the clusters end. */
export const BATCHED_ITEMS: readonly Contest[] = [
  ...SIZES.map((size) => batched(size, RIVALS)),
  ...SIZES.map((size) => batched(size, KAFKAS, SPREAD_PARTITIONS)),
  ...RIVALS.map((rival) => halfLoad(SIZES[0], rival)),
  steady(SIZES[0]),
  ...SIZES.map(consuming),
];
