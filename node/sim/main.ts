/**
 * `npm run sim`: runs whole clusters of the real code on virtual time, under faults drawn from
 * seeds (USAGE below). Seeds run in workers, so that one which kills its process is reported too.
 */
import { on } from 'node:events';
import { parseArgs } from 'node:util';
import { messageOf } from '../../base/errors.ts';
import { plant } from '../../base/testing/plant.ts';
import { PLANTED_BUGS, bugNamed, isFoundBy } from './bugs/index.ts';
import { FIND, Hunt, MEASURE } from './hunt.ts';
import { distribute, takeShare } from './jobs.ts';
import type { Share } from './jobs.ts';
import { describeRun } from './report.ts';
import type { ScenarioKind } from './scenarios.ts';
import { SeedWorker } from './seedWorker.ts';
import type { SeedTask } from './seedWorker.ts';

const USAGE = `npm run sim -- [options]: runs seeds, each a whole cluster on virtual time, and prints a line for each; a
failure with its property, its step and the command that replays it. Exit code 1: a seed failed, or a planted bug was not found.

  --seed N          the first seed, default: from the time
  --count M         how many seeds, default 1
  --seeds N,N,...   these seeds
  --jobs J          processes side by side, default 1
  --trace           prints what happens
  --focus SCENARIO  only this scenario, often; "all" runs each seed in every scenario
  --scenarios       prints the names of the scenarios
  --bug NAME        with this bug planted, until it is found by a property that it must break
  --bugs            hunts all planted bugs, or that of --bug; --measure: counts the seeds that each takes
  --share K/N       only the K-th of N shares of the runs, or of the bugs
  --help            prints this text
`;

const OPTIONS = {
  seed: { type: 'string' },
  count: { type: 'string', default: '1' },
  seeds: { type: 'string' },
  jobs: { type: 'string', default: '1' },
  trace: { type: 'boolean', default: false },
  focus: { type: 'string' },
  scenarios: { type: 'boolean', default: false },
  bug: { type: 'string' },
  bugs: { type: 'boolean', default: false },
  measure: { type: 'boolean', default: false },
  share: { type: 'string', default: '1/1' },
  /** Internal: takes its seeds from the parent process. */
  worker: { type: 'boolean', default: false },
  help: { type: 'boolean', default: false },
} as const;

type Command = Awaited<ReturnType<typeof parseCommand>>;

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

/** @throws {Error} if the command line is wrong. */
async function parseCommand() {
  const { values } = parseArgs({ options: OPTIONS });
  const bug = values.bug === undefined ? undefined : bugNamed(values.bug);
  const seeds = parseSeeds(values);
  const focuses = values.focus === undefined ? [bug?.focus] : await parseFocus(values.focus);
  return {
    ...values,
    bug,
    jobs: parseInteger('--jobs', values.jobs, 1),
    share: parseShare(values.share),
    tasks: seeds.flatMap((seed) => focuses.map((focus): SeedTask => ({ seed, focus }))),
  };
}

function parseInteger(option: string, text: string, min: number): number {
  const value = Number(text);
  if (Number.isSafeInteger(value) && value >= min) return value;
  throw new Error(`${option} takes whole numbers from ${min}`);
}

function parseSeeds(values: { seed?: string; count: string; seeds?: string }): number[] {
  const { seed = String(Date.now() % 1_000_000_000), count, seeds } = values;
  if (seeds !== undefined) return seeds.split(',').map((text) => parseInteger('--seeds', text, 0));
  const first = parseInteger('--seed', seed, 0);
  return Array.from({ length: parseInteger('--count', count, 1) }, (_, index) => first + index);
}

function parseShare(text: string): Share {
  const [index = 1, count = 0] = text.split('/').map((part) => parseInteger('--share', part, 1));
  if (index > count) throw new Error('--share takes K/N, with K from 1 to N');
  return { index, count };
}

async function parseFocus(name: string): Promise<ScenarioKind[]> {
  const kinds = await listScenarios();
  const chosen = kinds.filter((kind) => name === 'all' || name === kind);
  if (chosen.length > 0) return chosen;
  throw new Error(`There is no scenario ${name}; there are ${kinds.join(', ')}`);
}

/** This loads modules of the node, which a worker must not do before it has planted its bug. */
async function listScenarios(): Promise<ScenarioKind[]> {
  const { SCENARIOS } = await import('./scenarios.ts');
  return Object.keys(SCENARIOS) as ScenarioKind[];
}

/** The other end of a `SeedWorker`. */
async function serve({ bug, trace }: Command): Promise<void> {
  // oxlint-disable-next-line typescript/no-unsafe-class-instance-assignment -- it inherits from EventEmitter, which its type does not say
  const messages = on(process, 'message', { close: ['disconnect'] });
  const assertPlanted = plant(bug?.changes ?? []);
  const { runSeed } = await import('./run.ts');
  assertPlanted();
  for await (const [task] of messages) {
    const { seed, focus } = task as SeedTask;
    // A run that waits forever then ends the process, and fails.
    process.channel?.unref();
    const result = await runSeed(seed, { trace: trace ? print : undefined, focus });
    // The parent may end this process once it has the result, so the trace must be out by then.
    if (trace) await new Promise((resolve) => process.stdout.write('', resolve));
    process.send?.(result);
    process.channel?.ref();
  }
}

/** With a planted bug, this stops once a property that must find it is broken. */
async function runSeeds({ tasks, share, jobs, bug, trace }: Command): Promise<boolean> {
  const variant = { bug: bug?.name, isTraced: trace };
  const workers = Array.from({ length: jobs }, () => new SeedWorker(variant));
  const counts = { passed: 0, failed: 0 };
  let isFound = false;
  await distribute(takeShare(tasks, share), workers, async (task, worker) => {
    if (isFound) return;
    const result = await worker.run(task);
    print(describeRun(result, { bug: bug?.name, focus: task.focus }));
    counts[result.failure === null ? 'passed' : 'failed'] += 1;
    if (result.failure === null) return;
    if (trace) print(result.failure.stack);
    if (isFoundBy(bug, result.failure.property)) isFound = true;
  });
  print(`${counts.passed} passed, ${counts.failed} failed`);
  return counts.failed === 0;
}

function huntBugs({ bug, share, jobs, measure }: Command): Promise<boolean> {
  const createRunner = (name?: string): SeedWorker => new SeedWorker({ bug: name });
  const hunt = new Hunt(measure ? MEASURE : FIND, { jobs, createRunner, print });
  return hunt.run(bug === undefined ? takeShare(PLANTED_BUGS, share) : [bug]);
}

async function execute(command: Command): Promise<void> {
  if (command.help) process.stdout.write(USAGE);
  else if (command.scenarios) print((await listScenarios()).join('\n'));
  else if (command.worker) await serve(command);
  else {
    const hasPassed = await (command.bugs ? huntBugs(command) : runSeeds(command));
    process.exitCode = hasPassed ? 0 : 1;
  }
}

function reject(error: unknown): void {
  process.stderr.write(`${messageOf(error)}\n\n${USAGE}`);
  process.exitCode = 2;
}

await parseCommand().then(execute, reject);
