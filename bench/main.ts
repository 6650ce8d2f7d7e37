/**
 * `npm run bench`: every target beside its baseline, by turns, in one run. See
 * docs/reference/benchmarks.md.
 */
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import process from 'node:process';
import { messageOf } from '../base/errors.ts';
import { writeBacklog } from './backlogTable.ts';
import { writeContests } from './contestTable.ts';
import { runServices } from './everyday/everyday.ts';
import { runHeadline } from './headline/headline.ts';
import { ROOT, versionOf } from './headline/sides.ts';
import { runInterfaces } from './interfaces/interfaces.ts';
import { AGED } from './items/aged.ts';
import { BACKLOG } from './items/backlog.ts';
import { BULLMQ_ITEMS } from './items/bullMq.ts';
import { EMBEDDED_ITEMS } from './items/embedded.ts';
import { FIRST_RECORD } from './items/firstRecord.ts';
import { FLEET_ITEMS } from './items/fleet.ts';
import { LARGE_DISK } from './items/largeDisk.ts';
import { NATS_ITEMS } from './items/nats.ts';
import { REPLACE_NODE } from './items/replaceNode.ts';
import { SCHEMA_LOOKUP } from './items/schemaLookup.ts';
import { ScaleOut } from './items/scaleOut.ts';
import { SPOOL_ITEMS } from './items/spool.ts';
import { WAITING_JOB_ITEMS } from './items/waitingJobs.ts';
import { runLone } from './lone.ts';
import { parseOptions, usage } from './options.ts';
import { stopAll } from './processes.ts';
import { QuietMachine } from './quiet.ts';
import type { BenchOptions } from './options.ts';
import { showResults } from './report.ts';
import { compare, contest, measure } from './run.ts';
import type { ComparisonResult, ContestResult, MeasurementResult } from './run.ts';
import type { BenchContext, BenchItem } from './types.ts';

const ITEMS: readonly BenchItem[] = [
  ...EMBEDDED_ITEMS,
  FIRST_RECORD,
  AGED,
  BACKLOG,
  REPLACE_NODE,
  LARGE_DISK,
  SCHEMA_LOOKUP,
  new ScaleOut(),
  ...FLEET_ITEMS,
  ...SPOOL_ITEMS,
  ...NATS_ITEMS,
  ...BULLMQ_ITEMS,
  ...WAITING_JOB_ITEMS,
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

function describeRun(before: Conditions, { only, rounds, seconds }: BenchOptions): string {
  const command = `npm run bench -- --only ${only.join()} --rounds ${rounds} --seconds ${seconds}`;
  return `Walrus ${versionOf(ROOT)}, ${machineOf(before)}, \`${command}\`.`;
}

function createContext(options: BenchOptions): BenchContext & { listNotes(): string[] } {
  const say = (line: string): void => void process.stderr.write(`bench: ${line}\n`);
  const notes = new Set<string>();
  const machine = new QuietMachine(say);
  return {
    ...options,
    directory: fs.mkdtempSync(path.join(options.dataDir ?? os.tmpdir(), 'walrus-bench-')),
    quietly: (item, side, leg) => machine.run(`${item}, ${side}`, leg),
    say,
    note(line) {
      if (!notes.has(line)) say(line);
      notes.add(line);
    },
    listNotes: () => [...machine.summary(), ...notes],
  };
}

async function run(options: BenchOptions, items: readonly BenchItem[]): Promise<void> {
  const context = createContext(options);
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
    if (item.kind === 'comparison') comparisons.push(await compare(item, context));
    else if (item.kind === 'contest')
      contests.push(await contest(item, context).finally(() => item.end?.()));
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
    fs.rmSync(context.directory, { recursive: true });
  }
  const all = { ...before, loadAverageAfter: conditions().loadAverage };
  const notes = context.listNotes();
  const results = { conditions: all, comparisons, contests, measurements, notes };
  const rows = [...comparisons, ...contests.flatMap((each) => each.comparisons)];
  const tables = showResults(rows, measurements) + notes.map((note) => `\n${note}\n`).join('');
  process.stdout.write(
    options.json
      ? `${JSON.stringify({ ...results, failures })}\n`
      : `${JSON.stringify(all)}\n\n${tables}`,
  );
  if (failures.length > 0) process.exitCode = 1;
  else if (options.documented === 'backlog')
    writeBacklog(ROOT, measurements, describeRun(before, options));
  else if (options.documented === 'bullmq')
    writeContests(ROOT, options.documented, contests, describeRun(before, options));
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
  const named = ITEMS.filter(({ name }) => isMeant(name, only));
  await run(options, only.length === 0 ? EMBEDDED_ITEMS : named);
}

const [word, ...rest] = process.argv.slice(2);
if (word === '--headline') await runHeadline(rest, machineOf(conditions()));
else if (word === '--everyday' || word === '--capacity')
  await runServices(word, rest, machineOf(conditions()));
else if (word === '--interfaces') await runInterfaces(rest, machineOf(conditions()));
else if (word === '--lone') await runLone(rest, machineOf(conditions()));
else await main(process.argv.slice(2));
