/** `npm run bench -- --headline`. The sides run one after another, each alone on the machine. */
import fs from 'node:fs';
import path from 'node:path';
import process from 'node:process';
import { messageOf } from '../../base/errors.ts';
import { javaWithKafka } from '../kafkaDriver.ts';
import { stopAll } from '../processes.ts';
import { writeHeadline, writeScaling, writeSizing } from './documents.ts';
import { SideRun } from './measure.ts';
import { USAGE, parseHeadlineOptions } from './options.ts';
import type { HeadlineOptions } from './options.ts';
import { joinPasses } from './rows.ts';
import type { SideResults } from './rows.ts';
import { ROOT, startKafka, startWalrus, versionOf } from './sides.ts';
import { sizingTable } from './sizing.ts';
import { detailTable, scalingTable, targetTable } from './tables.ts';

const REPORTS = {
  headline: { summarize: targetTable, write: writeHeadline },
  scaling: { summarize: scalingTable, write: writeScaling },
  sizing: { summarize: sizingTable, write: writeSizing },
};

/** @param machine - The day and the machine, for the documents. */
export async function runHeadline(argv: readonly string[], machine: string): Promise<void> {
  if (argv.includes('--help')) {
    process.stdout.write(USAGE);
    return;
  }
  let options;
  try {
    options = parseHeadlineOptions(argv);
    // Both fail now rather than after minutes.
    options.sides.forEach(versionOf);
    javaWithKafka();
  } catch (error) {
    process.stderr.write(`${messageOf(error)}\n${USAGE}`);
    process.exitCode = 2;
    return;
  }
  const sides = await measureSides(options);
  const { rounds, seconds, warmUpSeconds, mode } = options;
  const { summarize, write } = REPORTS[mode];
  process.stdout.write(`${detailTable(sides)}\n\n${summarize(sides)}\n`);
  const command = `npm run bench -- --headline${mode === 'headline' ? '' : ` --${mode}`} --rounds ${rounds} --seconds ${seconds} --warm-up ${warmUpSeconds}`;
  if (options.writesDocuments) write(ROOT, sides, `${machine}, \`${command}\``);
}

async function measureSides(options: HeadlineOptions): Promise<SideResults[]> {
  const directory = fs.mkdtempSync(path.join(options.dataDir, 'walrus-bench-'));
  for (const signal of ['SIGINT', 'SIGTERM'] as const) {
    process.once(signal, () => {
      stopAll();
      process.stderr.write(`bench: interrupted; data are left in ${directory}\n`);
      process.exit(1);
    });
  }
  const starts = options.setups.flatMap((setup) => [
    ...[null, ...options.sides].map((root) => () => startWalrus(directory, root, setup, options)),
    ...(options.hasKafka && setup.nodeCount === 3 ? [() => startKafka(directory, setup)] : []),
  ]);
  // Forwards and then backwards, which cancels a drift. The last side stays up for both passes.
  const backwards = options.mode === 'headline' ? starts.toReversed() : [];
  const passes: SideResults[] = [];
  for (const start of [...starts, ...backwards.slice(1)]) {
    passes.push(...(await new SideRun(await start(), options).run(start === backwards[0] ? 2 : 1)));
  }
  return joinPasses(passes);
}
