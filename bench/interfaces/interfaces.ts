/**
 * `npm run bench -- --interfaces`: each feature through each interface that has it, with a small
 * and a ten times larger input. The time for each item rises with the input if a cost is worse than
 * linear, and falls if there is a fixed cost, such as the start of a process.
 */
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import process from 'node:process';
import { parseArgs } from 'node:util';
import { messageOf } from '../../base/errors.ts';
import { parseOrExplain } from '../options.ts';
import { spreadOf } from '../stats.ts';
import { selectRows } from './feature.ts';
import type { Feature, Fixture, Way } from './feature.ts';
import { createRecords } from './input.ts';
import { MIRROR } from './mirror.ts';
import { QUEUE_FEATURES } from './queues.ts';
import { RECORD_FEATURES } from './records.ts';
import { Rig } from './rig.ts';
import { SCHEMA_FEATURES } from './schemas.ts';
import { GROWTH, showTable } from './table.ts';
import type { Result } from './table.ts';
import { TOPIC_FEATURES } from './topics.ts';

const FEATURES = [
  ...RECORD_FEATURES,
  ...SCHEMA_FEATURES,
  MIRROR,
  ...QUEUE_FEATURES,
  ...TOPIC_FEATURES,
];

const USAGE = `npm run bench -- --interfaces [options]: each feature through each interface, on three nodes

  --only ROW[,ROW]   FEATURE or FEATURE/INTERFACE, or their beginnings, such as encode or produce/HTTP
  --scale N          multiplies the sizes, default 1
  --rounds N         runs of each row, of which the median counts; default 1
  --tls              clients use TLS, also for HTTP

It needs kcat, and installs kafkajs. The features: ${FEATURES.map(({ name }) => name).join(', ')}.
`;

interface Options {
  readonly features: readonly Feature[];
  readonly scale: number;
  readonly rounds: number;
  readonly hasTls: boolean;
}

let nameCount = 0;

function newName(): string {
  nameCount += 1;
  return `bench${nameCount}`;
}

/** @returns how many ms the timed part took. */
async function timeWay(way: Way, fixture: Fixture): Promise<number> {
  let elapsedMs = Number.NaN;
  const handledCount = await way({
    ...fixture,
    name: newName(),
    async time(work) {
      const beganMs = performance.now();
      const result = await work();
      elapsedMs = performance.now() - beganMs;
      return result;
    },
  });
  if (handledCount !== fixture.count)
    throw new Error(`it handled ${handledCount} of ${fixture.count}`);
  return elapsedMs;
}

/** Times all ways at one size. A way that fails gets NaN. */
async function timeSize(
  rig: Rig,
  feature: Feature,
  count: number,
  rounds: number,
): Promise<number[]> {
  const fixture = { rig, count, records: createRecords(count), topic: newName() };
  await feature.setUp?.(fixture);
  const ways = Object.entries(feature.ways).map(([name, way]) => ({
    name,
    way,
    timesMs: [] as number[],
  }));
  for (let round = 0; round < rounds; round += 1) {
    for (const { name, way, timesMs } of ways) {
      const elapsedMs = await timeWay(way, fixture).catch((error: unknown) => {
        process.stderr.write(`bench: FAILED: ${feature.name}/${name}: ${messageOf(error)}\n`);
        process.exitCode = 1;
        return Number.NaN;
      });
      timesMs.push(elapsedMs);
    }
  }
  const { admin } = rig.client;
  await Promise.all((await admin.listTopics()).map(({ name }) => admin.deleteTopic(name)));
  return ways.map(({ timesMs }) => spreadOf(timesMs).median);
}

async function timeFeature(
  rig: Rig,
  feature: Feature,
  { scale, rounds }: Options,
): Promise<Result[]> {
  const { name, unit, ways } = feature;
  const count = Math.ceil(scale * feature.count);
  process.stderr.write(`bench: ${name}, after ${Math.round(process.uptime())} s\n`);
  // The large input comes first: a cold JIT would slow the small one, and hide a rising cost.
  const large = await timeSize(rig, feature, GROWTH * count, rounds);
  const small = await timeSize(rig, feature, count, rounds);
  return Object.keys(ways).map((way, at) => ({
    feature: name,
    unit,
    way,
    count,
    smallMs: small[at] ?? Number.NaN,
    largeMs: large[at] ?? Number.NaN,
  }));
}

/** @throws {Error} */
function parseOptions(args: readonly string[]): Options {
  const { values } = parseArgs({
    args: [...args],
    options: {
      only: { type: 'string', default: '' },
      scale: { type: 'string', default: '1' },
      rounds: { type: 'string', default: '1' },
      tls: { type: 'boolean', default: false },
    },
  });
  const scale = Number(values.scale);
  const rounds = Number(values.rounds);
  if (!(scale > 0 && rounds >= 1)) throw new Error('--scale and --rounds must be positive numbers');
  const features = selectRows(FEATURES, values.only.split(','));
  return { features, scale, rounds, hasTls: values.tls };
}

/** @param machine - Describes the conditions, for the line below the table. */
export async function runInterfaces(args: readonly string[], machine: string): Promise<void> {
  const options = parseOrExplain(args, parseOptions, USAGE);
  if (options === null) return;
  using directory = fs.mkdtempDisposableSync(path.join(os.tmpdir(), 'walrus-bench-'));
  const rig = await Rig.start(directory.path, options.hasTls);
  const results: Result[] = [];
  try {
    for (const feature of options.features)
      results.push(...(await timeFeature(rig, feature, options)));
    const beganMs = performance.now();
    await rig.cli('topic list');
    const startMs = Math.round(performance.now() - beganMs);
    process.stdout.write(
      `${showTable(results)}\n\n${machine}. Each CLI row includes about ${startMs} ms to start.\n`,
    );
  } finally {
    await rig.stop();
  }
}
