/**
 * `npm run bench -- --headline`. The sides run one after another, each alone on the machine. With
 * `--capped`, those of one setup take turns.
 */
import fs from 'node:fs';
import path from 'node:path';
import process from 'node:process';
import { messageOf } from '../../base/errors.ts';
import { javaWithKafka } from '../kafkaDriver.ts';
import { stopAll } from '../processes.ts';
import { headingOf, writeCapped, writeHeadline, writeSizing } from './documents.ts';
import { SideRun } from './measure.ts';
import { USAGE, parseHeadlineOptions } from './options.ts';
import type { HeadlineOptions, Setup } from './options.ts';
import { openResults, remainingClusters, saveResults } from './results.ts';
import type { Pass, Results } from './results.ts';
import { joinPasses } from './rows.ts';
import { ROOT, startKafka, startWalrus, versionOf } from './sides.ts';
import type { Side } from './sides.ts';
import { sizingTable } from './sizing.ts';
import {
  cappedTable,
  detailTable,
  problemsOf,
  scalingTable,
  targetTable,
  warmUpTable,
} from './tables.ts';

const REPORTS = {
  headline: { summarize: targetTable, write: writeHeadline },
  scaling: { summarize: scalingTable, write: null },
  sizing: { summarize: sizingTable, write: writeSizing },
  capped: { summarize: cappedTable, write: writeCapped },
};

interface Start {
  readonly setup: Setup;
  readonly start: (directory: string) => Promise<Side>;
}

interface Run {
  readonly options: HeadlineOptions;
  readonly file: string;
  readonly results: Results;
  /** Those that have yet to be measured. */
  readonly clusters: readonly { readonly side: Start; readonly passCount: number }[];
}

/** @param machine - The day and the machine, for the documents. */
export async function runHeadline(argv: readonly string[], machine: string): Promise<void> {
  if (argv.includes('--help')) {
    process.stdout.write(USAGE);
    return;
  }
  let run;
  try {
    run = prepare(parseHeadlineOptions(argv), machine);
  } catch (error) {
    process.stderr.write(`${messageOf(error)}\n${USAGE}`);
    process.exitCode = 2;
    return;
  }
  const due = run.options.isStep ? run.clusters.slice(0, 1) : run.clusters;
  if (due.length > 0) await measure({ ...run, clusters: due });
  const leftCount = run.clusters.length - due.length;
  if (leftCount > 0) say(`clusters left: ${leftCount}; run the same command again`);
  else report(run);
}

function say(line: string): void {
  process.stderr.write(`bench: ${line}\n`);
}

/** @throws {Error} now, for what would otherwise fail after minutes. */
function prepare(options: HeadlineOptions, machine: string): Run {
  const file =
    options.resultsFile ?? path.join(ROOT, `.cache/bench/${options.mode}-${Date.now()}.json`);
  const version = versionOf(ROOT);
  const results = openResults(file, { version, machine, command: options.command });
  const clusters = remainingClusters(startsOf(options), options.mode, results.passes.length);
  if (clusters.length > 0) {
    if (results.version !== version) {
      throw new Error(
        `${file} is from Walrus ${results.version}, not ${version}: use another file`,
      );
    }
    options.sides.forEach(versionOf);
    javaWithKafka();
    saveResults(file, results);
  }
  return { options, file, results, clusters };
}

function startsOf(options: HeadlineOptions): Start[] {
  const starts: Start[] = [];
  for (const setup of options.setups) {
    for (const root of [null, ...options.sides]) {
      starts.push({ setup, start: (directory) => startWalrus(directory, root, setup, options) });
    }
    if (options.hasKafka && setup.nodeCount === 3) {
      starts.push({ setup, start: (directory) => startKafka(directory, setup) });
    }
  }
  return starts;
}

async function measure({ options, file, results, clusters }: Run): Promise<void> {
  const directory = fs.mkdtempSync(path.join(options.dataDir, 'walrus-bench-'));
  for (const signal of ['SIGINT', 'SIGTERM'] as const) {
    process.once(signal, () => {
      stopAll();
      say(`interrupted; data are left in ${directory}. Continue with --results ${file}`);
      process.exit(1);
    });
  }
  const save = (pass: Pass): void => {
    results.passes.push(pass);
    saveResults(file, results);
    say(`saved pass ${results.passes.length} in ${file}`);
  };
  const begin = ({ start }: Start): Promise<Side> =>
    start(fs.mkdtempSync(path.join(directory, 'side-')));
  if (options.mode === 'capped') {
    for (const some of Map.groupBy(clusters, ({ side }) => side.setup).values()) {
      const starts = some.map(({ side }) => begin.bind(null, side));
      for (const pass of await SideRun.takeTurns(starts, options)) save(pass);
    }
  } else {
    for (const { side, passCount } of clusters)
      await new SideRun(await begin(side), options).run(passCount, save);
  }
  fs.rmSync(directory, { recursive: true, force: true });
}

/** A failed row sets the exit code. */
function report({ options, results }: Run): void {
  const { passes } = results;
  const sides = joinPasses(passes);
  const { summarize, write } = REPORTS[options.mode];
  const paragraphs = [
    headingOf(results),
    warmUpTable(passes),
    detailTable(sides),
    summarize(sides),
    ...problemsOf(passes),
  ];
  process.stdout.write(`${paragraphs.join('\n\n')}\n`);
  if (options.writesDocuments) write?.(ROOT, results);
  if (passes.some(({ failedRows }) => failedRows.length > 0)) process.exitCode = 1;
}
