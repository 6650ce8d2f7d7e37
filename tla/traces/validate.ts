/** `npm run tla -- --traces`: records runs of the code, and has TLC follow them. */
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { overrideConstants } from '../modelConfig.ts';
import { UsageError, takeShare, type Options } from '../selection.ts';
import { runModule, type TlcSetup } from '../tlc.ts';
import { TRACED_SPECS } from './specs.ts';
import { actionsOf, recordedModule, rejectionsOf, type Rejection } from './tlcText.ts';
import type { Recording, Trace, TraceBug, TracedSpec } from './types.ts';

const RECORDER = join(import.meta.dirname, 'recordMain.ts');
/** In CI, a recorder gets only the CPU time that other steps leave. */
const RECORDER_LIMITS = { timeout: 1_800_000, maxBuffer: 256 * 1024 * 1024 };
/** These share a recorder and a start of TLC. */
const BATCH_SEEDS = 20;
const BUG_BATCH_SEEDS = 2;
const BUG_SEEDS_MAX = 60;
const SHOWN_REJECTIONS_MAX = 5;
/** This many runs must reach every action at which a planted bug is rejected. */
const COVERAGE_SEEDS_MIN = 20;

function say(line: string): void {
  process.stdout.write(`${line}\n`);
}

async function record(spec: string, seed: number, count: number, bug = ''): Promise<Recording[]> {
  const args = [RECORDER, spec, String(seed), String(count), bug];
  const running = promisify(execFile)(process.execPath, args, RECORDER_LIMITS);
  const stop = (): void => void running.child.kill('SIGKILL');
  process.once('exit', stop);
  const { stdout } = await running.finally(() => process.off('exit', stop));
  return JSON.parse(stdout) as Recording[];
}

async function follow(
  spec: string,
  traces: readonly Trace[],
  setup: TlcSetup,
): Promise<Rejection[]> {
  const module = `Trace${spec}`;
  const template = readFileSync(join(setup.directory, `${module}.cfg`), 'utf8');
  const rejections: Rejection[] = [];
  for (const [config, group] of Map.groupBy(traces, ({ constants }) =>
    overrideConstants(template, constants),
  )) {
    const input = { module, config, generated: { 'Recording.tla': recordedModule(group) } };
    const { output } = await runModule(input, { ...setup, workers: 1, isShort: true });
    rejections.push(...rejectionsOf(group, output));
  }
  return rejections;
}

/** @returns for each seed whether it passed, and one more failure if they reached too little. */
async function validate(
  { spec, bugs }: TracedSpec,
  options: Options,
  setup: TlcSetup,
): Promise<boolean[]> {
  const actions = actionsOf(readFileSync(join(setup.directory, `Trace${spec}.tla`), 'utf8'));
  const counts = new Map(actions.map((action) => [action, 0]));
  const results: boolean[] = [];
  let acceptedCount = 0;
  for (let done = 0; done < options.count; done += BATCH_SEEDS) {
    const runs = await record(
      spec,
      options.seed + done,
      Math.min(BATCH_SEEDS, options.count - done),
    );
    const traces = runs.flatMap((run) => run.traces);
    const rejections = await follow(spec, traces, setup);
    show(spec, rejections);
    results.push(...runs.map((run) => judgeRun(spec, run, rejections)));
    const accepted = traces.filter((each) => !rejections.some(({ trace }) => trace === each));
    acceptedCount += accepted.length;
    for (const { action } of accepted.flatMap(({ steps }) => steps))
      counts.set(action, (counts.get(action) ?? 0) + 1);
  }
  say(`${spec}: ${acceptedCount} traces of ${options.count} runs were accepted, with these steps:`);
  for (const [action, count] of counts)
    if (count > 0) say(`${String(count).padStart(8)}  ${action}`);
  say(
    `Never reached: ${actions.filter((action) => counts.get(action) === 0).join(', ') || 'none'}`,
  );
  const isJudged = options.count >= COVERAGE_SEEDS_MIN && results.every(Boolean);
  return isJudged && !coversBugs(spec, bugs, counts) ? [...results, false] : results;
}

/** Every prefix of a valid trace is valid, so TLC cannot tell that a recorder has gone silent. */
function coversBugs(
  spec: string,
  bugs: readonly TraceBug[],
  counts: ReadonlyMap<string, number>,
): boolean {
  const missed = bugs.map(({ rejectedAt }) => rejectedAt).filter((each) => counts.get(each) === 0);
  if (missed.length > 0) say(`FAILED ${spec}: no run has recorded ${missed.join(', ')}`);
  return missed.length === 0;
}

/** Faulty steps come first: a violation in one trace leaves the others without a verdict. */
function show(spec: string, rejections: readonly Rejection[]): void {
  const located = rejections.filter(({ step }) => step !== undefined);
  const shown = located.slice(0, SHOWN_REJECTIONS_MAX);
  const undecided = rejections.find(({ step }) => step === undefined);
  if (undecided !== undefined) shown.push(undecided);
  for (const { text } of shown) say(`${spec}, ${text}`);
}

function judgeRun(
  spec: string,
  { seed, traces, failure }: Recording,
  rejections: readonly Rejection[],
): boolean {
  const problems = rejections
    .filter(({ trace }) => trace.seed === seed)
    .map(({ step }) => (step === undefined ? 'no verdict' : `rejected at ${step.action}`));
  if (failure !== null) problems.push(failure);
  if (traces.every(({ steps }) => steps.length === 0)) problems.push('nothing was recorded');
  const again = `npm run tla -- --traces --spec ${spec} --seed ${seed} --count 1`;
  if (problems.length > 0) say(`FAILED ${again}: ${[...new Set(problems)].join('; ')}`);
  return problems.length === 0;
}

/** Repeats seeds without a planted bug, and reports those that fail or are rejected even so. */
async function passWithoutBug(
  spec: string,
  seeds: ReadonlySet<number>,
  setup: TlcSetup,
): Promise<boolean> {
  const runs: Recording[] = [];
  for (const seed of seeds) runs.push(...(await record(spec, seed, 1)));
  const traces = runs.flatMap((run) => run.traces);
  const rejections = await follow(spec, traces, setup);
  show(spec, rejections);
  return runs.map((run) => judgeRun(spec, run, rejections)).every(Boolean);
}

/** Only runs that pass their own checks count: there, nothing else would have found the bug. */
async function isCaught(
  spec: string,
  { name, rejectedAt }: TraceBug,
  options: Options,
  setup: TlcSetup,
): Promise<boolean> {
  let last: Rejection | undefined;
  for (let done = 0; done < BUG_SEEDS_MAX; done += BUG_BATCH_SEEDS) {
    const runs = await record(spec, options.seed + done, BUG_BATCH_SEEDS, name);
    const harmless = runs.flatMap(({ failure, traces }) => (failure === null ? traces : []));
    const rejections = await follow(spec, harmless, setup);
    const failed = runs.filter(({ failure }) => failure !== null);
    const suspects = [...failed, ...rejections.map(({ trace }) => trace)];
    if (!(await passWithoutBug(spec, new Set(suspects.map(({ seed }) => seed)), setup))) {
      say(`FAILED ${spec}/${name}: a run fails without the bug too`);
      return false;
    }
    last = rejections.at(-1) ?? last;
    const found = rejections.find(({ step }) => step?.action === rejectedAt);
    if (found === undefined) continue;
    say(`ok     ${spec}/${name}: rejected at ${rejectedAt} with seed ${found.trace.seed}`);
    if (options.only !== undefined) say(found.text);
    return true;
  }
  say(`FAILED ${spec}/${name}: not rejected at ${rejectedAt} in ${BUG_SEEDS_MAX} runs`);
  if (last !== undefined) say(last.text);
  return false;
}

/** @returns whether everything passed. @throws {UsageError} */
export async function validateTraces(options: Options, setup: TlcSetup): Promise<boolean> {
  const results: boolean[] = [];
  const specs = TRACED_SPECS.filter(({ spec }) => (options.spec ?? spec) === spec);
  if (options.mutants || options.only !== undefined) {
    const planted = specs
      .flatMap(({ spec, bugs }) => bugs.map((bug) => ({ spec, bug })))
      .filter(({ bug }) => (options.only ?? bug.name) === bug.name);
    for (const { spec, bug } of takeShare(planted, options.share))
      results.push(await isCaught(spec, bug, options, setup));
  } else {
    for (const traced of specs) results.push(...(await validate(traced, options, setup)));
  }
  if (results.length === 0) {
    const known = TRACED_SPECS.map(
      ({ spec, bugs }) => `${spec} (${bugs.map(({ name }) => name).join(', ')})`,
    );
    throw new UsageError(`Nothing matches; traces and their bugs exist for: ${known.join(', ')}`);
  }
  const passed = results.filter(Boolean).length;
  say(`${passed} passed, ${results.length - passed} failed`);
  return passed === results.length;
}
