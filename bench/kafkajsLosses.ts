/**
 * `node bench/kafkajsLosses.ts walrus|kafka`: counts what kafkajs loses and doubles on three nodes
 * or three brokers, while segments end, and through a rolling restart
 * (docs/reference/kafka-clients.md).
 */
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import process from 'node:process';
import { setTimeout as delay } from 'node:timers/promises';
import { assertDefined } from '../base/assert.ts';
import { checkHistory } from '../e2e/history/check.ts';
import { isAcknowledged } from '../e2e/history/history.ts';
import type { Anomaly, Outcome, ReadEvent } from '../e2e/history/history.ts';
import { ClientProcess } from '../e2e/kafka/clientProcess.ts';
import { install } from '../e2e/kafka/install.ts';
import { Cluster } from '../e2e/launcher/cluster.ts';
import { cacheRoot } from '../scripts/tools/cache.ts';
import { waitFor } from '../scripts/tools/wait.ts';
import { startBrokers } from './kafkaBrokers.ts';

const ROOT = path.resolve(import.meta.dirname, '..');
const NODES = 3;
const QUIET_MS = 15_000;
const BETWEEN_RESTARTS_MS = 3000;
const WAIT_MS_MAX = 120_000;
const ASK_EVERY_MS = 500;

interface Servers {
  readonly addresses: readonly string[];
  readonly topicSettings: readonly string[];
  /** Stops one with SIGTERM, and waits until it is back. */
  restart(index: number): Promise<void>;
  end(): Promise<void>;
}

async function startWalrus(directory: string): Promise<Servers> {
  const cluster = await Cluster.start({ nodesCount: NODES, directory });
  const restart = async (index: number): Promise<void> => {
    const node = cluster.nodes[index];
    if (node === undefined) throw new Error(`there is no node ${index + 1}`);
    await node.stop();
    cluster.startNode(node);
    await cluster.waitUntilReady();
  };
  return { addresses: cluster.addresses, topicSettings: [], restart, end: () => cluster.end() };
}

async function startKafka(directory: string): Promise<Servers> {
  const { cluster, driver, remove } = await startBrokers(path.join(directory, 'brokers'), NODES);
  const { addresses, brokers } = cluster;
  const restart = async (index: number): Promise<void> => {
    await assertDefined(brokers[index], 'The broker exists').restart();
    await waitFor('all replicas are in sync', WAIT_MS_MAX, async () => {
      await delay(ASK_EVERY_MS);
      const lacking = ['--describe', '--under-replicated-partitions'];
      return !(await driver.tool('TopicCommand', addresses, lacking)).includes('Partition:');
    });
  };
  return { addresses, topicSettings: ['min.insync.replicas=2'], restart, end: remove };
}

interface Trial {
  readonly name: string;
  readonly settings: readonly string[];
  readonly during: (servers: Servers) => Promise<void>;
}

async function restartAll(servers: Servers): Promise<void> {
  for (let index = 0; index < NODES; index += 1) {
    await delay(BETWEEN_RESTARTS_MS);
    await servers.restart(index);
  }
  await delay(BETWEEN_RESTARTS_MS);
}

const SHORT_SEGMENTS = ['segment.ms=2000'];
const TRIALS: readonly Trial[] = [
  { name: 'short-segments', settings: SHORT_SEGMENTS, during: () => delay(QUIET_MS) },
  { name: 'restarts', settings: [], during: restartAll },
];

/** What the program prints about one way of sending. */
interface Way {
  readonly name: string;
  readonly outcomes: readonly Outcome[];
  readonly events: readonly ReadEvent[];
}

function summarize({ name, outcomes, events }: Way): string {
  const writers = [{ id: 0, outcomes }];
  const findings = checkHistory({ topic: name, writers, readers: [{ name, events }] });
  const count = (anomaly: Anomaly): number =>
    findings.find((finding) => finding.anomaly === anomaly)?.count ?? 0;
  const acknowledged = outcomes.filter(isAcknowledged).length;
  const failed = outcomes.length - acknowledged;
  const counts = `${count('lost')} lost, ${count('duplicate')} duplicated, ${failed} failed`;
  return `${name}: ${acknowledged} acknowledged, ${counts}`;
}

async function run(
  { name, settings, during }: Trial,
  servers: Servers,
  log: string,
): Promise<void> {
  const cache = path.join(cacheRoot(process.env), 'kafka');
  const { node: modules } = install(cache, (_, why) => process.stderr.write(`${why}\n`), ['node']);
  if (modules === undefined) throw new Error('kafkajs cannot be fetched');
  const script = path.join(ROOT, 'e2e/kafka/programs/kafkajsSends.mjs');
  const args = [modules, servers.addresses.join(), name, ...servers.topicSettings, ...settings];
  let hasBegun = false;
  const program = new ClientProcess([process.execPath, script, ...args], log, (line) => {
    if (hasBegun) process.stdout.write(`${name}: ${summarize(JSON.parse(line) as Way)}\n`);
    hasBegun = true;
  });
  try {
    await waitFor('kafkajs sends', WAIT_MS_MAX, () =>
      Promise.resolve(hasBegun || program.hasEnded),
    );
    if (!program.hasEnded) await during(servers);
    const ended = program.finish();
    await waitFor('kafkajs has read all', WAIT_MS_MAX, () => Promise.resolve(program.hasEnded));
    if ((await ended) !== 0) throw new Error(`kafkajs failed: see ${log}`);
  } finally {
    await program.stop('SIGKILL');
  }
}

const [, , what] = process.argv;
if (what === 'walrus' || what === 'kafka') {
  const directory = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-kafkajs-'));
  const servers = await (what === 'walrus' ? startWalrus : startKafka)(directory);
  try {
    for (const trial of TRIALS) await run(trial, servers, path.join(directory, 'kafkajs.log'));
  } finally {
    await servers.end();
  }
  fs.rmSync(directory, { recursive: true });
} else {
  process.stderr.write('Usage: node bench/kafkajsLosses.ts walrus|kafka\n');
  process.exitCode = 2;
}
