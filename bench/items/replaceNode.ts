/** A node's replicas move to a new node, and then refill its empty disk, beside a light writer. */
import { once } from 'node:events';
import fs from 'node:fs';
import path from 'node:path';
import process from 'node:process';
import { createInterface } from 'node:readline';
import { setTimeout as delay } from 'node:timers/promises';
import { installOne } from '../../e2e/kafka/install.ts';
import { cacheRoot } from '../../scripts/tools/cache.ts';
import { kill, occupiedMebibytes, startProgram } from '../processes.ts';
import { NODE_COUNT, type Side, type Topics, startKafka, startWalrus } from '../replace/sides.ts';
import type { BenchContext, Figure, Measurement } from '../types.ts';

const TOPICS: Topics = { history: 24, bystander: 6 };
const HISTORY_BYTES = 4e9;
const MIB = 2 ** 20;
/** A copy is timed between these parts of the history, so that no start of a process counts. */
const TIMED_PART = { from: 0.05, to: 0.95 };
const USUAL_MS = 15_000;
const SETTLE_MS = 15_000;
const COPY_MS_MAX = 15 * 60_000;
const POLL_MS = 100;

/** Fills the history. Then it writes a small record every 10 ms, and prints each latency. */
const CLIENT = `
const [modules, brokers, json] = process.argv.slice(1);
const { Kafka } = require(require.resolve('kafkajs', { paths: [modules] }));
const topics = JSON.parse(json);
const retry = { initialRetryTime: 50, multiplier: 1, maxRetryTime: 50, retries: 2000 };
const kafka = new Kafka({ brokers: brokers.split(','), logLevel: 0, retry });
(async () => {
  const admin = kafka.admin();
  await admin.createTopics({ timeout: 60000, topics: Object.entries(topics).map(([topic, count]) => ({
    topic, numPartitions: count, replicationFactor: ${NODE_COUNT},
    configEntries: [{ name: 'segment.bytes', value: '64000000' }],
  })) });
  const producer = kafka.producer({ retry });
  await producer.connect();
  const value = require('node:crypto').randomBytes(100_000);
  const messages = Array.from({ length: topics.history }, (_, partition) => ({ partition, value }));
  for (let bytes = 0; bytes < ${HISTORY_BYTES}; bytes += messages.length * value.length)
    await producer.send({ topic: 'history', messages, timeout: 60000 });
  for (let count = 0; ; count += 1) {
    const beganMs = performance.now();
    const message = { partition: count % topics.bystander, value: 'x'.repeat(100) };
    await producer.send({ topic: 'bystander', messages: [message] });
    console.log(performance.now() - beganMs);
    await new Promise((resolve) => setTimeout(resolve, 10));
  }
})();`;

type Add = (label: string, unit: string, value: number) => void;

function p99Of(latenciesMs: readonly number[]): number {
  return latenciesMs.toSorted((a, b) => a - b)[Math.floor(0.99 * latenciesMs.length)] ?? Number.NaN;
}

/** Waits until a directory takes this part of the history. */
async function untilStored(directory: string, part: number): Promise<number> {
  for (const beganMs = performance.now(); performance.now() - beganMs < COPY_MS_MAX;) {
    try {
      const bytes = MIB * occupiedMebibytes(directory);
      if (bytes >= part * HISTORY_BYTES) return bytes;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error; // it is changing
    }
    await delay(POLL_MS);
  }
  throw new Error(`${directory} has not received the history in time`);
}

async function measureSide(side: Side, add: Add): Promise<void> {
  const modules = installOne(path.join(cacheRoot(process.env), 'kafka'), 'node');
  const args = ['-e', CLIENT, modules, side.addresses.join(), JSON.stringify(TOPICS)];
  const client = startProgram([process.execPath, ...args], ['ignore', 'pipe', 'inherit']);
  const latenciesMs: number[] = [];
  const time = async (what: string): Promise<void> => {
    const beganBytes = await untilStored(side.dataDirectory, TIMED_PART.from);
    const beganMs = performance.now();
    latenciesMs.length = 0;
    const bytes = (await untilStored(side.dataDirectory, TIMED_PART.to)) - beganBytes;
    add(what, 'MB/s', bytes / 1000 / (performance.now() - beganMs));
    add(`p99 during the ${what}`, 'ms', p99Of(latenciesMs));
    await delay(SETTLE_MS);
  };
  try {
    if (client.stdout === null) throw new Error('the client has no output');
    const lines = createInterface(client.stdout).on('line', (ms) => latenciesMs.push(Number(ms)));
    await Promise.race([once(lines, 'line'), once(client, 'exit')]);
    if (client.exitCode !== null) throw new Error('the client has failed');
    await side.add();
    await delay(SETTLE_MS);
    latenciesMs.length = 0;
    await delay(USUAL_MS);
    add('usual p99', 'ms', p99Of(latenciesMs));
    await Promise.all([side.move(TOPICS), time('move')]);
    await side.replaceDisk();
    await time('refill');
  } finally {
    await kill(client);
  }
}

/** Writes a file of the history's size from what `fill` puts into each piece, and syncs it. */
function writeSynced(file: string, fill: (piece: Uint8Array) => void): void {
  const piece = new Uint8Array(MIB);
  const descriptor = fs.openSync(file, 'w');
  for (let bytes = 0; bytes < HISTORY_BYTES; bytes += MIB) {
    fill(piece);
    fs.writeSync(descriptor, piece);
  }
  fs.fdatasyncSync(descriptor);
  fs.closeSync(descriptor);
}

/** The MB/s of copying such a file on the same disk. */
function measurePlainCopy(directory: string): number {
  const source = path.join(directory, 'source');
  const target = path.join(directory, 'target');
  writeSynced(source, (piece) => piece.fill(1));
  const descriptor = fs.openSync(source, 'r');
  const beganMs = performance.now();
  writeSynced(target, (piece) => fs.readSync(descriptor, piece));
  const tookMs = performance.now() - beganMs;
  fs.closeSync(descriptor);
  for (const file of [source, target]) fs.rmSync(file);
  return HISTORY_BYTES / 1000 / tookMs;
}

export const REPLACE_NODE: Measurement = {
  kind: 'measurement',
  name: 'replace-node',
  title: 'moving 4 GB to a new node and refilling its disk, beside Kafka and a plain copy',
  async measure(context: BenchContext): Promise<Figure[]> {
    const figures: Figure[] = [];
    const add: Add = (label, unit, value) => {
      context.say(`${label}: ${value.toFixed(1)} ${unit}`);
      figures.push({ label, unit, values: [value] });
    };
    const starts = [null, ...context.sides].map(
      (other) => (directory: string) => startWalrus(directory, other),
    );
    for (const start of context.hasKafka ? [...starts, startKafka] : starts) {
      const side = await start(fs.mkdtempSync(path.join(context.directory, 'replace-')));
      try {
        await measureSide(side, (what, unit, value) => add(`${side.name}, ${what}`, unit, value));
      } finally {
        await side.end();
      }
    }
    add('plain synced copy', 'MB/s', measurePlainCopy(context.directory));
    return figures;
  },
};
