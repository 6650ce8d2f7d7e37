/**
 * `npm run sim`: runs whole clusters of the real code on virtual time, under faults drawn from
 * seeds (USAGE below).
 */
import { on } from 'node:events';
import { parseArgs } from 'node:util';
import { messageOf } from '../../base/errors.ts';
import { SILENT } from '../../base/system/log.ts';
import { plant } from '../../base/testing/plant.ts';
import { installNativeCrc32c } from '../io/nativeCrc32c.ts';
import { bugNamed, isFoundBy } from './bugs/index.ts';
import { FIXED_SEEDS } from './fixedSeeds.ts';
import { huntAll, measureAll } from './hunt.ts';
import type { BugShard } from './hunt.ts';
import type { RunResult } from './runResult.ts';
import type { ScenarioKind } from './scenarios.ts';
import { SeedWorker } from './seedWorker.ts';
import type { SeedTask } from './seedWorker.ts';

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

function report(result: RunResult, args: readonly string[]): void {
  const { seed, failure, step, virtualMs, digest, acknowledged, reads } = result;
  const faults = Object.entries(result.faults).map(([kind, count]) => `${kind} ${count}`);
  const facts = [
    `seed ${seed}`,
    failure === null ? 'ok' : `FAILED ${failure.property}`,
    `${acknowledged} acknowledged`,
    `${reads} read`,
    `step ${step}`,
    `${(virtualMs / 1000).toFixed(1)} s`,
    `digest ${digest.toString(16).padStart(8, '0')}`,
    faults.join(', ') || 'no faults',
  ];
  print(facts.join('  '));
  if (failure === null) return;
  print(`  ${failure.message}`);
  const replay = ['--seed', seed, ...args, '--trace'].join(' ');
  print(`  found at step ${step}; replay with: npm run sim -- ${replay}`);
}

/** What all seeds of a command share. */
interface Variant {
  readonly bug: string | undefined;
  readonly isTraced: boolean;
}

interface Counts {
  passed: number;
  failed: number;
}

interface Runner {
  run(task: SeedTask): Promise<RunResult>;
}

/** Runs seeds in this process. No module in which a bug may be planted is loaded before this. */
async function loadRunner({ bug, isTraced }: Variant): Promise<Runner> {
  await installNativeCrc32c(SILENT);
  const planted = bug === undefined ? undefined : bugNamed(bug);
  const assertPlanted = plant(planted?.changes ?? []);
  const { runSeed } = await import('./run.ts');
  assertPlanted();
  const trace = isTraced ? print : undefined;
  return {
    run: async ({ seed, focus }) =>
      await runSeed(seed, { trace, focus: await focusOf(focus ?? planted?.focus) }),
  };
}

/** With a planted bug, this stops once a property that must find it is broken. */
async function runAll(
  tasks: readonly SeedTask[],
  runners: readonly Runner[],
  { bug, isTraced }: Variant,
): Promise<Counts> {
  const planted = bug === undefined ? undefined : bugNamed(bug);
  const counts = { passed: 0, failed: 0 };
  const waiting = tasks.toReversed();
  const work = async (runner: Runner): Promise<void> => {
    for (let task = waiting.pop(); task !== undefined; task = waiting.pop()) {
      const result = await runner.run(task);
      report(result, argsOf(bug, task.focus));
      counts[result.failure === null ? 'passed' : 'failed'] += 1;
      if (result.failure === null) continue;
      if (isTraced) print(result.failure.stack);
      if (isFoundBy(planted, result.failure.property)) waiting.length = 0;
    }
  };
  await Promise.all(runners.map(work));
  return counts;
}

async function runInJobs(
  tasks: readonly SeedTask[],
  jobs: number,
  variant: Variant,
): Promise<Counts> {
  if (jobs === 1) return await runAll(tasks, [await loadRunner(variant)], variant);
  const workers = Array.from({ length: jobs }, () => new SeedWorker(argsOf(variant.bug)));
  const counts = await runAll(tasks, workers, variant);
  for (const worker of workers) worker.stop();
  return counts;
}

/** The other end of a `SeedWorker`. */
async function serve(variant: Variant): Promise<void> {
  const messages = on(process, 'message', { close: ['disconnect'] });
  const runner = await loadRunner(variant);
  for await (const [task] of messages) {
    // A run that waits forever then ends the process, and fails.
    process.channel?.unref();
    process.send?.(await runner.run(task as SeedTask));
    process.channel?.ref();
  }
}

const USAGE = `npm run sim -- [options]: runs seeds, each a whole cluster on virtual time, and prints a line for each; a
failure with its property, its step and the command that replays it. Exit code 1: a seed failed, or a planted bug was not found.

  --seed N          the first seed, default: from the time
  --count M         how many seeds, default 1
  --seeds N,N,...   these seeds
  --fixed           the fixed seeds, too
  --jobs J          processes side by side, default 1
  --trace           prints what happens
  --focus SCENARIO  only this scenario, often
  --bug NAME        with this bug planted, until it is found by a property that it must break
  --bugs            hunts all planted bugs instead; --measure: counts the seeds that each takes
  --share K/N       with --bugs: only the K-th of N shares of them
  --help            prints this text
`;

const OPTIONS = {
  seed: { type: 'string' },
  count: { type: 'string', default: '1' },
  /** Some seeds, separated by commas. */
  seeds: { type: 'string' },
  jobs: { type: 'string', default: '1' },
  trace: { type: 'boolean', default: false },
  fixed: { type: 'boolean', default: false },
  /** Only this scenario, often: for runs that aim at a rule. */
  focus: { type: 'string' },
  bug: { type: 'string' },
  bugs: { type: 'boolean', default: false },
  measure: { type: 'boolean', default: false },
  share: { type: 'string', default: '1/1' },
  /** Internal: takes its seeds from the parent process. */
  worker: { type: 'boolean', default: false },
  help: { type: 'boolean', default: false },
} as const;

function seedsOf(values: { seed?: string; count: string; seeds?: string }): number[] {
  if (values.seeds !== undefined) return values.seeds.split(',').map(Number);
  const first = Number(values.seed ?? Date.now() % 1_000_000_000);
  const count = Number(values.count);
  const drawn = Number.isSafeInteger(count) && count > 0 ? count : 0;
  return Array.from({ length: drawn }, (_, index) => first + index);
}

function tasksOf(values: ReturnType<typeof parse>): SeedTask[] {
  const fixed = values.fixed ? FIXED_SEEDS : [];
  return [
    ...fixed.map(({ seed, focus }) => ({ seed, focus: focus ?? values.focus })),
    ...seedsOf(values).map((seed) => ({ seed, focus: values.focus })),
  ];
}

async function focusOf(name: string | undefined): Promise<ScenarioKind | undefined> {
  if (name === undefined) return undefined;
  const { SCENARIOS } = await import('./scenarios.ts');
  const kinds = Object.keys(SCENARIOS) as ScenarioKind[];
  const kind = kinds.find((known) => known === name);
  if (kind === undefined)
    throw new Error(`There is no scenario ${name}; there are ${kinds.join(', ')}`);
  return kind;
}

function refuse(problem: string): void {
  process.stderr.write(`${problem}\n\n${USAGE}`);
  process.exitCode = 2;
}

/** null if the program has already printed everything. */
function valuesOf(): ReturnType<typeof parse> | null {
  try {
    const values = parse();
    if (!values.help) return values;
    process.stdout.write(USAGE);
  } catch (error) {
    refuse(messageOf(error));
  }
  return null;
}

function parse() {
  return parseArgs({ options: OPTIONS }).values;
}

function argsOf(bug: string | undefined, focus?: string): string[] {
  return [
    ...(bug === undefined ? [] : ['--bug', bug]),
    ...(focus === undefined ? [] : ['--focus', focus]),
  ];
}

function shareOf(text: string): BugShard | null {
  const [index = 0, count = 0] = text.split('/').map(Number);
  const isWhole = Number.isSafeInteger(index) && Number.isSafeInteger(count);
  return isWhole && index >= 1 && index <= count ? { index, count } : null;
}

async function main(): Promise<void> {
  const values = valuesOf();
  if (values === null) return;
  const jobs = Number(values.jobs);
  if (values.bugs) {
    if (values.measure) {
      await measureAll(jobs, print);
      return;
    }
    const share = shareOf(values.share);
    if (share === null) {
      refuse('--share takes K/N, with K from 1 to N');
      return;
    }
    const survivors = await huntAll({ jobs, share }, print);
    print(survivors.length === 0 ? 'every bug was found' : `NOT FOUND: ${survivors.join(', ')}`);
    process.exitCode = survivors.length === 0 ? 0 : 1;
    return;
  }
  const variant = { bug: values.bug, isTraced: values.trace };
  if (values.worker) {
    await serve(variant);
    return;
  }
  const tasks = tasksOf(values);
  if (
    tasks.length === 0 ||
    !tasks.every(({ seed }) => Number.isSafeInteger(seed)) ||
    !(jobs >= 1)
  ) {
    refuse('--seed, --count, --seeds and --jobs take whole numbers');
    return;
  }
  const { passed, failed } = await runInJobs(tasks, jobs, variant);
  print(`${passed} passed, ${failed} failed`);
  process.exitCode = failed === 0 ? 0 : 1;
}

await main();
