/** `--everyday` and `--capacity`: many small producers, and consumers that wait at the tail. */
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import process from 'node:process';
import { parseArgs } from 'node:util';
import { messageOf } from '../../base/errors.ts';
import { hasLevelledOff } from '../headline/levelRates.ts';
import { parseAmount } from '../headline/options.ts';
import { ROOT, type Side, startKafka, startWalrus, versionOf } from '../headline/sides.ts';
import { KafkaDriver, javaWithKafka } from '../kafkaDriver.ts';
import { readDeviceWrites } from '../machine.ts';
import { rewriteMarked } from '../documents.ts';
import { stopAll, threadMs } from '../processes.ts';
import { USUAL_RATE, capacityTable, everydayTable, summarizeStep } from './tables.ts';
import type { Round, SideResults, Step } from './tables.ts';

const USAGE = `npm run bench -- --everyday|--capacity [options]: 30 services on Walrus, and then on Kafka

  --everyday         at ${USUAL_RATE} records a second
  --capacity         at rising rates, until latency bends
  --seconds N        of a round, default 30, or 5 with --capacity
  --warm-up N        the most seconds of load until a cluster's costs are level, default 400
  --data-dir DIR     a directory on the disk to be measured, default: the temporary one
  --no-write         with --everyday: leaves docs/reference/benchmarks.md alone
`;
const SETUP = { nodeCount: 3, hasTls: false };
/** In shorter rounds, noise hides that a JVM is still gaining. */
const WARM_UP_ROUND_SECONDS = 30;
/** No higher rate follows a step with such a median latency. */
const BENT_P50_MS = 250;
const PAGE = path.join(ROOT, 'docs/reference/benchmarks.md');

interface Load {
  readonly recordBytes: number;
  readonly lingerMs: number;
  /** Records per second. */
  readonly warmUpRate: number;
  readonly rates: readonly number[];
  readonly roundsPerRate: number;
  readonly defaultSeconds: number;
  tabulate(sides: readonly SideResults[]): string;
  /** The marked part of the manual that gets the results; null if they are only printed. */
  readonly section: string | null;
}

const LOADS = {
  '--everyday': {
    recordBytes: 1000,
    lingerMs: 5,
    warmUpRate: 1500,
    rates: [USUAL_RATE],
    roundsPerRate: 1,
    defaultSeconds: 30,
    tabulate: everydayTable,
    section: 'everyday',
  },
  '--capacity': {
    recordBytes: 200,
    lingerMs: 0,
    warmUpRate: 4000,
    rates: Array.from({ length: 12 }, (_, step) => 500 * 2 ** step),
    roundsPerRate: 3,
    defaultSeconds: 5,
    tabulate: capacityTable,
    section: null,
  },
} satisfies Record<string, Load>;

interface Options {
  readonly load: Load;
  readonly seconds: number;
  readonly warmUpSeconds: number;
  readonly dataDir: string;
  readonly writesDocuments: boolean;
}

/** @param machine - The day and the machine, for the documents. */
export async function runServices(
  flag: keyof typeof LOADS,
  argv: readonly string[],
  machine: string,
): Promise<void> {
  if (argv.includes('--help')) {
    process.stdout.write(USAGE);
    return;
  }
  let options;
  try {
    options = parseOptions(LOADS[flag], argv);
    javaWithKafka();
  } catch (error) {
    process.stderr.write(`${messageOf(error)}\n${USAGE}`);
    process.exitCode = 2;
    return;
  }
  const directory = fs.mkdtempSync(path.join(options.dataDir, 'walrus-bench-'));
  for (const signal of ['SIGINT', 'SIGTERM'] as const) {
    process.once(signal, () => {
      stopAll();
      process.stderr.write(`bench: interrupted; data are left in ${directory}\n`);
      process.exit(1);
    });
  }
  const walrus = await startWalrus(directory, null, SETUP, { profileDir: null, nodeArgs: [] });
  const ours = await measure(walrus, options);
  const sides = [ours, await measure(await startKafka(directory, SETUP), options)];
  const command = ['npm run bench --', flag, ...argv].join(' ');
  const heading = `Walrus ${versionOf(ROOT)}, ${machine}, \`${command}\`.`;
  const warnings = sides
    .filter(({ isWarm }) => !isWarm)
    .map(({ name }) => `The warm-up of ${name} hit its limit, so it may be faster than shown.`);
  const paragraphs = [options.load.tabulate(sides), heading, ...warnings];
  process.stdout.write(`${paragraphs.join('\n\n')}\n`);
  const { section } = options.load;
  if (options.writesDocuments && section !== null) rewriteMarked(PAGE, section, paragraphs);
}

/** @throws {Error} with what is wrong. */
function parseOptions(load: Load, argv: readonly string[]): Options {
  const { values } = parseArgs({
    args: [...argv],
    options: {
      seconds: { type: 'string', default: String(load.defaultSeconds) },
      'warm-up': { type: 'string', default: '400' },
      'data-dir': { type: 'string', default: os.tmpdir() },
      'no-write': { type: 'boolean', default: false },
    },
  });
  return {
    load,
    seconds: parseAmount('seconds', values.seconds),
    warmUpSeconds: parseAmount('warm-up', values['warm-up']),
    dataDir: values['data-dir'],
    writesDocuments: !values['no-write'],
  };
}

/** Warms a side up, measures it, and ends it. */
async function measure(
  side: Side,
  { load, seconds, warmUpSeconds }: Options,
): Promise<SideResults> {
  const driver = new KafkaDriver(
    javaWithKafka(),
    path.join(import.meta.dirname, 'EverydayDriver.java'),
  );
  try {
    await driver.run('open', [side.addresses, load.recordBytes, load.lingerMs].map(String));
    const scores: number[] = [];
    while (!hasLevelledOff(scores) && scores.length * WARM_UP_ROUND_SECONDS < warmUpSeconds) {
      // On a full machine, a warmer side first serves more requests, and only then takes less CPU.
      const { requestCount, cpuMs } = await runRound(
        side,
        driver,
        WARM_UP_ROUND_SECONDS,
        load.warmUpRate,
      );
      scores.push(requestCount / cpuMs);
    }
    const steps: Step[] = [];
    for (const rate of load.rates) {
      const rounds: Round[] = [];
      while (rounds.length < load.roundsPerRate)
        rounds.push(await runRound(side, driver, seconds, rate));
      const step = summarizeStep(rate, rounds);
      steps.push(step);
      if (step.p50Ms > BENT_P50_MS) break;
    }
    return { name: side.name, isWarm: hasLevelledOff(scores), steps };
  } finally {
    await driver.end();
    await side.end();
  }
}

async function runRound(
  { name, pids, directory }: Side,
  driver: KafkaDriver,
  seconds: number,
  rate: number,
): Promise<Round> {
  const threadsBefore = threadMs(pids);
  const deviceBefore = readDeviceWrites(directory);
  const printed = await driver.run('run', [(1000 * seconds).toFixed(0), String(rate)]);
  const threads = [...threadMs(pids)].map(([id, ms]) => ms - (threadsBefore.get(id) ?? 0));
  const device = readDeviceWrites(directory);
  const round = {
    ...(JSON.parse(/\{"count".*/.exec(printed)?.[0] ?? '') as Round),
    cpuMs: threads.reduce((sum, ms) => sum + ms, 0),
    busiestThreadMs: Math.max(...threads),
    diskWriteCount: (device.count - deviceBefore.count) / pids.length,
    diskBytes: (device.bytes - deviceBefore.bytes) / pids.length,
  };
  process.stderr.write(`bench: ${name} at ${rate}/s: ${JSON.stringify(round)}\n`);
  return round;
}
