/** `npm run bench -- --everyday`: many small producers, and consumers that wait at the tail. */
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
import { writeReadmeTable } from '../readmeTable.ts';
import { BUSY_RATE, USUAL_RATE, everydayTable, requestSizingTable } from './tables.ts';
import type { EverydayResults, Round } from './tables.ts';

const USAGE = `npm run bench -- --everyday [options]: 30 small services on Walrus, and then on Kafka

  --seconds N        at each of the two rates, default 30
  --warm-up N        the most seconds of load until a cluster's costs are level, default 400
  --data-dir DIR     a directory on the disk to be measured, default: the temporary one
  --no-write         leaves README.md and docs/benchmarks.md alone
`;
const SETUP = { nodeCount: 3, hasTls: false };
/** In shorter rounds, noise hides that a JVM is still gaining. */
const WARM_UP_ROUND_SECONDS = 30;

interface Options {
  readonly seconds: number;
  readonly warmUpSeconds: number;
  readonly dataDir: string;
  readonly writesDocuments: boolean;
}

/** @param machine - The day and the machine, for the documents. */
export async function runEveryday(argv: readonly string[], machine: string): Promise<void> {
  if (argv.includes('--help')) {
    process.stdout.write(USAGE);
    return;
  }
  let options;
  try {
    options = parseOptions(argv);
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
  const command = ['npm run bench -- --everyday', ...argv].join(' ');
  const heading = `Walrus ${versionOf(ROOT)}, ${machine}, \`${command}\`.`;
  const warnings = sides
    .filter(({ isWarm }) => !isWarm)
    .map(({ name }) => `The warm-up of ${name} hit its limit, so it may be faster than shown.`);
  const comparison = [everydayTable(sides), heading, ...warnings];
  process.stdout.write(`${[...comparison, requestSizingTable(ours)].join('\n\n')}\n`);
  if (!options.writesDocuments) return;
  const page = path.join(ROOT, 'docs/benchmarks.md');
  rewriteMarked(page, 'everyday', comparison);
  rewriteMarked(page, 'requests', [requestSizingTable(ours)]);
  writeReadmeTable(ROOT);
}

/** @throws {Error} with what is wrong. */
function parseOptions(argv: readonly string[]): Options {
  const { values } = parseArgs({
    args: [...argv],
    options: {
      seconds: { type: 'string', default: '30' },
      'warm-up': { type: 'string', default: '400' },
      'data-dir': { type: 'string', default: os.tmpdir() },
      'no-write': { type: 'boolean', default: false },
    },
  });
  return {
    seconds: parseAmount('seconds', values.seconds),
    warmUpSeconds: parseAmount('warm-up', values['warm-up']),
    dataDir: values['data-dir'],
    writesDocuments: !values['no-write'],
  };
}

/** Warms a side up, measures it, and ends it. */
async function measure(side: Side, { seconds, warmUpSeconds }: Options): Promise<EverydayResults> {
  const driver = new KafkaDriver(
    javaWithKafka(),
    path.join(import.meta.dirname, 'EverydayDriver.java'),
  );
  try {
    await driver.run('open', [side.addresses.join(',')]);
    const scores: number[] = [];
    while (!hasLevelledOff(scores) && scores.length * WARM_UP_ROUND_SECONDS < warmUpSeconds) {
      // On a full machine, a warmer side first serves more requests, and only then takes less CPU.
      const { requestCount, cpuMs } = await runRound(
        side,
        driver,
        WARM_UP_ROUND_SECONDS,
        BUSY_RATE,
      );
      scores.push(requestCount / cpuMs);
    }
    const busy = await runRound(side, driver, seconds, BUSY_RATE);
    const usual = await runRound(side, driver, seconds, USUAL_RATE);
    return { name: side.name, isWarm: hasLevelledOff(scores), usual, busy };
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
