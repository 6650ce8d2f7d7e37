/**
 * `npm run bench`: every target beside its baseline, by turns, in one run. See docs/benchmarks.md.
 */
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import process from 'node:process';
import { messageOf } from '../base/errors.ts';
import { SILENT } from '../base/system/log.ts';
import { installNativeCrc32c } from '../node/io/nativeCrc32c.ts';
import { Cluster } from './cluster.ts';
import { TIERING_ITEMS } from './items/tiering.ts';
import { METADATA_ITEMS } from './items/metadataLoad.ts';
import { QUEUE_ITEM } from './items/queues.ts';
import { KAFKA_IDLE_PERCENT, KafkaBrokers, PATIENT } from './kafkaBrokers.ts';
import { KAFKA_NAME } from './kafkaDriver.ts';
import { THREADS } from './floor/threads.ts';
import { runEveryday } from './everyday/everyday.ts';
import { runHeadline } from './headline/headline.ts';
import { ROOT, versionOf } from './headline/sides.ts';
import { ACCESS_ITEMS } from './items/access.ts';
import { COLD } from './items/cold.ts';
import { EMBEDDED_ITEMS } from './items/embedded.ts';
import { FIRST_RECORD } from './items/firstRecord.ts';
import { KAFKA_FEATURE_ITEMS } from './items/kafkaFeatures.ts';
import { LIFE_ITEMS } from './items/life.ts';
import { FLEET_ITEMS } from './items/fleet.ts';
import { MIRROR_ITEM } from './items/mirror.ts';
import { MOVE_ITEMS } from './items/moves.ts';
import { PEER_ITEMS } from './items/peers.ts';
import { RETENTION_ITEMS } from './items/retention.ts';
import { ScaleOut } from './items/scaleOut.ts';
import { SPOOL_ITEMS } from './items/spool.ts';
import { STREAM_ITEMS } from './items/stream.ts';
import { TEXT_GET_ITEMS } from './items/textGet.ts';
import { TEXT_PUT_ITEMS } from './items/textPut.ts';
import { TLS_ITEMS } from './items/tls.ts';
import { parseOptions, usage } from './options.ts';
import { writeDocuments } from './documents.ts';
import { NatsServers } from './peers/natsServers.ts';
import { showContests } from './peers/table.ts';
import { SEGMENTS_AS_KAFKA } from './peers/walrusLegs.ts';
import { stopAll } from './processes.ts';
import { QuietMachine } from './quiet.ts';
import { RAW_RECEIVER, runRawReceiver } from './rawReceiver.ts';
import { RAW_WRITER, runRawWriter } from './rawWriter.ts';
import type { BenchOptions } from './options.ts';
import { showResults } from './report.ts';
import { compare, contest, measure } from './run.ts';
import type { ComparisonResult, ContestResult, MeasurementResult } from './run.ts';
import { writeSpool } from './spool/document.ts';
import type { BenchContext, BenchItem } from './types.ts';

/** What runs when nothing is named. */
const DEFAULT_ITEMS: readonly BenchItem[] = [
  ...EMBEDDED_ITEMS,
  ...TEXT_PUT_ITEMS,
  ...STREAM_ITEMS,
  ...TEXT_GET_ITEMS,
  ...LIFE_ITEMS,
  ...MOVE_ITEMS,
  ...TIERING_ITEMS,
  ...RETENTION_ITEMS,
  COLD,
  THREADS,
  ...TLS_ITEMS,
  ...ACCESS_ITEMS,
];
const SCALE_OUT = new ScaleOut();
const ITEMS: readonly BenchItem[] = [
  ...DEFAULT_ITEMS,
  ...KAFKA_FEATURE_ITEMS,
  FIRST_RECORD,
  QUEUE_ITEM,
  MIRROR_ITEM,
  SCALE_OUT,
  ...FLEET_ITEMS,
  ...METADATA_ITEMS,
  ...SPOOL_ITEMS,
  ...PEER_ITEMS,
];

type Conditions = Readonly<
  Record<'date' | 'processor' | 'system' | 'node' | 'loadAverage', string> & { memoryGiB: number }
>;

/** Where and under which conditions the figures came about. */
function conditions(): Conditions {
  const [cpu] = os.cpus();
  return {
    date: new Date().toISOString().slice(0, 16),
    processor: `${os.cpus().length} x ${cpu?.model.trim() ?? 'unknown'}`,
    memoryGiB: Math.round(os.totalmem() / 2 ** 30),
    system: `${os.type()} ${os.release()}`,
    node: process.version,
    loadAverage: os.loadavg()[0]?.toFixed(1) ?? '',
  };
}

/** The same for the documents. */
function machineOf({ date, processor, memoryGiB, system, node }: Conditions): string {
  return `${date.slice(0, 10)}, ${processor}, ${memoryGiB} GiB, ${system}, Node ${node}`;
}

function settingOf(before: Conditions, { rounds, seconds, partitions }: BenchOptions): string {
  const command = `npm run bench -- --peers --rounds ${rounds} --seconds ${seconds} --partitions ${partitions}`;
  return `${machineOf(before)}, \`${command}\``;
}

function spoolHeadingOf(before: Conditions, { rounds, seconds }: BenchOptions): string {
  const command = `npm run bench -- --only spool --rounds ${rounds} --seconds ${seconds}`;
  return `Walrus ${versionOf(ROOT)}, ${machineOf(before)}, \`${command}\`.`;
}

/** What the items of a run share: the clusters, started when the first one asks, and the notes. */
function share(
  options: BenchOptions,
  settings: readonly string[],
): {
  readonly context: BenchContext;
  readonly endClusters: () => Promise<void>;
  readonly notes: () => string[];
} {
  const directory = fs.mkdtempSync(path.join(options.dataDir ?? os.tmpdir(), 'walrus-bench-'));
  let shared: Promise<Cluster> | null = null;
  let kafka: Promise<KafkaBrokers> | null = null;
  let nats: Promise<NatsServers> | null = null;
  const say = (line: string): void => void process.stderr.write(`bench: ${line}\n`);
  const notes = new Set<string>();
  const machine = new QuietMachine(say);
  const context: BenchContext = {
    ...options,
    directory,
    cluster: () => (shared ??= Cluster.start(path.join(directory, 'cluster'), 3, settings)),
    kafka: () => (kafka ??= KafkaBrokers.start(path.join(directory, 'kafka'), 3, PATIENT)),
    nats: () => (nats ??= NatsServers.start(path.join(directory, 'nats'), 3)),
    async quietly(item, side, leg) {
      const what = `${item}, ${side}`;
      if (side.startsWith(KAFKA_NAME)) return await machine.run(what, leg, KAFKA_IDLE_PERCENT);
      const brokers = await kafka?.catch(() => null);
      const run = (): ReturnType<typeof leg> => machine.run(what, leg);
      return await (brokers?.suspendedFor(run) ?? run());
    },
    say,
    note(line) {
      if (!notes.has(line)) say(line);
      notes.add(line);
    },
  };
  const endClusters = async (): Promise<void> => {
    const started = [shared, kafka, nats];
    shared = null;
    kafka = null;
    nats = null;
    // What did not start has ended itself, and the items that need it have failed.
    for (const each of started) await (await each?.catch(() => null))?.end();
  };
  return { context, endClusters, notes: () => [...machine.summary(), ...notes] };
}

async function run(options: BenchOptions, items: readonly BenchItem[]): Promise<void> {
  const hasPeers = PEER_ITEMS.some((item) => items.includes(item));
  const { context, endClusters, notes } = share(options, hasPeers ? SEGMENTS_AS_KAFKA : []);
  for (const signal of ['SIGINT', 'SIGTERM'] as const) {
    process.once(signal, () => {
      stopAll();
      context.say(`interrupted; data are left in ${context.directory}`);
      process.exit(1);
    });
  }
  const before = conditions();
  const comparisons: ComparisonResult[] = [];
  const contests: ContestResult[] = [];
  const measurements: MeasurementResult[] = [];
  const failures: string[] = [];
  const runItem = async (item: BenchItem): Promise<void> => {
    // Nothing else runs beside what is measured by itself.
    if (item.kind === 'measurement' || (item.kind === 'contest' && item.isAlone === true)) {
      await endClusters();
    }
    if (item.kind === 'comparison') comparisons.push(await compare(item, context));
    else if (item.kind === 'contest') contests.push(await contest(item, context));
    else measurements.push(await measure(item, context));
  };
  try {
    for (const item of items) {
      await runItem(item).catch((error: unknown) => {
        failures.push(`${item.name}: ${messageOf(error)}`);
        context.say(`FAILED: ${failures.at(-1) ?? ''}`);
      });
    }
  } finally {
    await endClusters();
    fs.rmSync(context.directory, { recursive: true });
  }
  const all = { ...before, loadAverageAfter: conditions().loadAverage };
  const results = { conditions: all, comparisons, contests, measurements, notes: notes() };
  const tables = showResults(comparisons, measurements) + showContests(contests, results.notes);
  process.stdout.write(
    options.json
      ? `${JSON.stringify({ ...results, failures })}\n`
      : `${JSON.stringify(all)}\n\n${tables}`,
  );
  if (failures.length > 0) process.exitCode = 1;
  else if (options.writesSpool) writeSpool(ROOT, contests, spoolHeadingOf(before, options));
  else if (options.writesScaleOut)
    SCALE_OUT.writeDocuments(`Walrus ${versionOf(ROOT)}, ${machineOf(before)}`);
  if (!options.writesDocuments) return;
  const failed = failures.map((failure) => `Failed: ${failure.split('\n', 1).join('')}`);
  const written = writeDocuments(ROOT, {
    contests,
    notes: [...results.notes, ...failed],
    setting: settingOf(before, options),
  });
  context.say(written.length === 0 ? 'nothing was measured' : `wrote ${written.join(', ')}`);
}

/** Whether one of the words names an item, or begins its name and names no other item. */
function isMeant(name: string, words: readonly string[]): boolean {
  const isName = (word: string): boolean => ITEMS.some((item) => item.name === word);
  return words.some((word) => (isName(word) ? name === word : name.startsWith(word)));
}

async function main(argv: readonly string[]): Promise<void> {
  const options = parseOptions(argv);
  if (typeof options === 'string') {
    const items = ITEMS.map(({ name, title }) => `${name.padEnd(20)} ${title}`);
    const isHelp = argv.includes('--help');
    process[isHelp ? 'stdout' : 'stderr'].write(`${options}${usage(items)}`);
    process.exitCode = isHelp ? 0 : 2;
    return;
  }
  const { only } = options;
  const unknown = only.filter((start) => !ITEMS.some(({ name }) => name.startsWith(start)));
  if (unknown.length > 0) {
    process.stderr.write(`no item has a name that begins with ${unknown.join(' or ')}\n`);
    process.exitCode = 2;
    return;
  }
  await installNativeCrc32c(SILENT);
  const unnamed = options.peers ? PEER_ITEMS : DEFAULT_ITEMS;
  await run(options, only.length === 0 ? unnamed : ITEMS.filter(({ name }) => isMeant(name, only)));
}

const [word, ...rest] = process.argv.slice(2);
if (word === RAW_WRITER) await runRawWriter(rest);
else if (word === RAW_RECEIVER) await runRawReceiver(rest);
else if (word === '--headline') await runHeadline(rest, machineOf(conditions()));
else if (word === '--everyday') await runEveryday(rest, machineOf(conditions()));
else await main(process.argv.slice(2));
