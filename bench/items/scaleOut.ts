/** Three nodes become six under an uneven load, beside Kafka with a reassignment. */
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { KafkaDriver, javaWithKafka } from '../kafkaDriver.ts';
import { threadMs } from '../processes.ts';
import { type Side, startKafka, startWalrus } from '../scaleOut/sides.ts';
import { type Interval, NODES_AFTER, type Timeline, sum, summarize } from '../scaleOut/timeline.ts';
import type { BenchContext, Figure, Measurement } from '../types.ts';

const DRIVER_SOURCE = path.resolve(import.meta.dirname, '../scaleOut/ScaleOutDriver.java');
const TOPICS = Array.from({ length: 12 }, (_, index) => `service-${index + 1}`);
const PARTITIONS = 4;
/** Small enough for batches to grow: otherwise, cold JVMs on two cores never catch up. */
const RECORD_BYTES = 1500;
const RECORDS_PER_SECOND = 200;
const WARM_UP_SECONDS = 40;
const BEFORE_SECONDS = 30;
const AFTER_SECONDS = 120;
const INTERVAL_SECONDS = 5;

/** Totals so far, by node, and the p99 since the last reading. */
interface Reading {
  readonly atMs: number;
  readonly sentBytes: readonly number[];
  readonly threads: readonly Map<string, number>[];
  readonly p99Ms: number;
}

export class ScaleOut implements Measurement {
  readonly kind = 'measurement';
  readonly name = 'kafka-scale-out';
  readonly title = 'three nodes become six under an uneven load, beside a reassignment in Kafka';

  async measure(context: BenchContext): Promise<Figure[]> {
    const java = javaWithKafka();
    const timelines: Timeline[] = [];
    for (const start of [startWalrus, startKafka]) {
      const side = await start(path.join(context.directory, 'scale-out'));
      const driver = new KafkaDriver(java, DRIVER_SOURCE);
      context.say(`${this.name}: ${side.name}`);
      try {
        timelines.push({ name: side.name, intervals: await runSide(side, driver) });
      } finally {
        await driver.end();
        await side.end();
      }
    }
    return timelines.flatMap((timeline) =>
      summarize(timeline).map((each) => ({ ...each, label: `${timeline.name}: ${each.label}` })),
    );
  }
}

async function runSide(side: Side, driver: KafkaDriver): Promise<Interval[]> {
  // Zipf's law: the Nth topic gets 1/N of the first one's records.
  const firstRate = RECORDS_PER_SECOND / sum(TOPICS.map((_, index) => 1 / (index + 1)));
  const rates = TOPICS.map((topic, index) => `${topic}=${firstRate / (index + 1)}`);
  await driver.run('start', [side.addresses.join(), `${PARTITIONS}`, `${RECORD_BYTES}`, ...rates]);
  await delay(1000 * WARM_UP_SECONDS);
  const before = await record(side, driver, -BEFORE_SECONDS, 0);
  const [after] = await Promise.all([record(side, driver, 0, AFTER_SECONDS), side.grow(TOPICS)]);
  await driver.run('stop', []);
  return [...before, ...after];
}

async function record(
  side: Side,
  driver: KafkaDriver,
  fromSeconds: number,
  toSeconds: number,
): Promise<Interval[]> {
  const intervals: Interval[] = [];
  let last = await read(side, driver);
  const zeroMs = last.atMs - 1000 * fromSeconds;
  for (let at = fromSeconds + INTERVAL_SECONDS; at <= toSeconds; at += INTERVAL_SECONDS) {
    await delay(Math.max(0, zeroMs + 1000 * at - performance.now()));
    const next = await read(side, driver);
    intervals.push(subtract(next, last, at));
    last = next;
  }
  return intervals;
}

async function read(side: Side, driver: KafkaDriver): Promise<Reading> {
  const printed = await driver.run('sample', [`${NODES_AFTER}`]);
  const sample = JSON.parse(printed) as Pick<Reading, 'sentBytes' | 'p99Ms'>;
  const threads = side.listPids().map((pid) => threadMs([pid]));
  return { ...sample, threads, atMs: performance.now() };
}

function subtract(next: Reading, last: Reading, atSeconds: number): Interval {
  const durationMs = next.atMs - last.atMs;
  const cpuMs = next.threads.map((threads, node) =>
    sum([...threads].map(([thread, usedMs]) => usedMs - (last.threads[node]?.get(thread) ?? 0))),
  );
  return {
    atSeconds,
    producedMegabytesPerSecond: next.sentBytes.map(
      (bytes, node) => (bytes - (last.sentBytes[node] ?? 0)) / 1000 / durationMs,
    ),
    cpuPercent: cpuMs.map((usedMs) => (100 * usedMs) / durationMs),
    p99Ms: next.p99Ms,
  };
}
