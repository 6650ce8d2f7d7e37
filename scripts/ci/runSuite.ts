/** Runs one suite, keeps its log, and judges it. */
import fs from 'node:fs';
import path from 'node:path';
import { countTests, describeFailures, describeSkips, hasFailed, mayRepeat } from './jestReport.ts';
import type { FileReport } from './jestReport.ts';
import { NO_TESTS, formatResult } from './results.ts';
import type { Counts, Result } from './results.ts';
import { deadline, shell } from './shell.ts';
import { commandLine, quote } from './suite.ts';
import type { Requirement, Suite } from './suite.ts';

/** A suite may take this multiple of its usual time, plus the time to fill empty caches. */
const TIMEOUT_FACTOR = 3;
const SETUP_MINUTES = 20;
const CLEANUP_MINUTES_MAX = 2;
const LOG_LINES_SHOWN = 200;
/** These change what a suite checks, so only its own command may set them. */
const TEST_VARIABLES = /^(TEST_(EFFORT|SEED)|FUZZ_COUNT|UPDATE_GOLDEN|E2E_.*)$/;
/** How jest, the simulator, TLC's runner and the Kafka suites report a failure as they go. */
const FAILURE_LINE = /^(FAIL|FAILED|seed \d+( of \w+)? +FAILED) /m;

/** What the suites of a run share. */
export interface Run {
  readonly root: string;
  /** What the machine lacks for a requirement, or null. */
  readonly lacking: (requirement: Requirement) => string | null;
  /** Aborts when the run is interrupted, or its time is up. */
  readonly signal: AbortSignal;
  readonly minutesLeft: () => number;
  readonly print: (line: string) => void;
}

type Outcome = Counts & { readonly notes: readonly string[] };
/** Runs a command. @returns Why it failed, or null. */
type Execute = (command: string) => Promise<string | null>;

/** Runs a suite if it can, and prints its result. */
export async function runSuite(suite: Suite, run: Run): Promise<Result> {
  const result = explainNotRunning(suite, run) ?? (await runAndCleanUp(suite, run));
  if (result.verdict === 'FAILED') {
    const tail = readLog(suite, run).trimEnd().split('\n').slice(-LOG_LINES_SHOWN);
    run.print([`End of ${logPath(suite, run)}:`, ...tail].join('\n  | '));
  }
  run.print(formatResult(result));
  return result;
}

/** Runs a command as a suite of its own, even if the run has been stopped. */
export function runCleanup(command: string, run: Run): Promise<Result> {
  const signal = new AbortController().signal;
  const suite = { name: 'cleanup', command, minutes: 0, setupMinutes: CLEANUP_MINUTES_MAX };
  return runSuite(suite, { ...run, signal });
}

/** Returns the output of a suite's last run. */
export function readLog(suite: Suite, run: Run): string {
  return fs.readFileSync(logPath(suite, run), 'utf8');
}

function logPath({ name }: Suite, { root }: Run): string {
  return path.join(root, '.cache', 'ci', `${name.replaceAll('/', '-')}.log`);
}

function explainNotRunning({ name, needs }: Suite, run: Run): Result | null {
  const notRun = { ...NO_TESTS, name, seconds: 0 };
  const lacking = needs === undefined ? null : run.lacking(needs);
  if (lacking !== null) return { ...notRun, verdict: 'skipped', notes: [`needs ${lacking}`] };
  if (!run.signal.aborted) return null;
  return { ...notRun, verdict: 'stopped', notes: [String(run.signal.reason)] };
}

async function runAndCleanUp(suite: Suite, run: Run): Promise<Result> {
  const { name, minutes, tests, cleanup, setupMinutes = SETUP_MINUTES } = suite;
  const startMs = performance.now();
  const log = logPath(suite, run);
  fs.mkdirSync(path.dirname(log), { recursive: true });
  fs.writeFileSync(log, '');
  run.print(`start    ${name}: ${commandLine(suite)}`);

  // A failure from before a stop counts. What the stop itself breaks does not.
  const stop = { hadFailed: false };
  const onStop = (): void => void (stop.hadFailed = FAILURE_LINE.test(readLog(suite, run)));
  run.signal.addEventListener('abort', onStop);
  const inherited = Object.entries(process.env).filter(([key]) => !TEST_VARIABLES.test(key));
  const options = { cwd: run.root, env: Object.fromEntries(inherited), log };
  const timeout = deadline(minutes * TIMEOUT_FACTOR + setupMinutes, 'the suite');
  const signal = AbortSignal.any([run.signal, timeout]);
  const execute: Execute = (command) => shell(command, { ...options, signal });
  let outcome =
    tests === undefined
      ? withProblem({ ...NO_TESTS, notes: [] }, await execute(suite.command))
      : await runTests(suite, run, execute);
  run.signal.removeEventListener('abort', onStop);
  const isStopped = run.signal.aborted && !stop.hadFailed;

  if (cleanup !== undefined) {
    const problem = await shell(cleanup, {
      ...options,
      signal: deadline(CLEANUP_MINUTES_MAX, 'it'),
    });
    if (problem !== null) outcome = withProblem(outcome, `cleanup failed: ${problem}`);
  }
  const result = { ...outcome, name, seconds: (performance.now() - startMs) / 1000 };
  if (isStopped) return { ...result, ...NO_TESTS, verdict: 'stopped' };
  if (result.failed > 0) return { ...result, verdict: 'FAILED' };
  if (tests === undefined) return { ...result, passed: 1, verdict: 'ok' };
  const isComplete = result.passed > 0 && (result.skipped === 0 || suite.isShort === true);
  return { ...result, verdict: isComplete ? 'ok' : 'skipped' };
}

/** Runs jest. If files failed only by harmless timeouts, it repeats those once, one at a time. */
async function runTests(suite: Suite, run: Run, execute: Execute): Promise<Outcome> {
  const report = `${logPath(suite, run)}.json`;
  const jest = async (command: string): Promise<[FileReport[], string | null]> => {
    fs.rmSync(report, { force: true });
    const problem = await execute(`${command} --ci --json --outputFile=${quote(report)}`);
    const files = readReport(report, run.root);
    return [files, problem ?? (files.length === 0 ? 'jest reported no tests' : null)];
  };
  const [files, problem] = await jest(commandLine(suite));
  const failed = files.filter(hasFailed);
  if (failed.length === 0 || !failed.every(mayRepeat)) return judge(suite, files, problem);
  const names = failed.map(({ name }) => quote(name)).join(' ');
  const [again, problemAgain] = await jest(`${suite.command} -i --runTestsByPath ${names}`);
  const outcome = judge(
    suite,
    [...files.filter((file) => !hasFailed(file)), ...again],
    problemAgain,
  );
  return { ...outcome, notes: [`repeated after a timeout: ${names}`, ...outcome.notes] };
}

function judge(suite: Suite, files: readonly FileReport[], problem: string | null): Outcome {
  const outcome = { ...countTests(files), notes: describeFailures(files) };
  const skips = suite.strictTests === undefined ? null : describeSkips(files, suite.strictTests);
  return withProblem(outcome, problem ?? skips);
}

/** A problem is at least one failure, whatever the tests have reported. */
function withProblem(outcome: Outcome, problem: string | null): Outcome {
  if (problem === null) return outcome;
  return { ...outcome, failed: Math.max(outcome.failed, 1), notes: [problem, ...outcome.notes] };
}

function readReport(file: string, root: string): FileReport[] {
  try {
    const report = JSON.parse(fs.readFileSync(file, 'utf8')) as { testResults: FileReport[] };
    return report.testResults.map((each) => ({ ...each, name: path.relative(root, each.name) }));
  } catch {
    return []; // missing, or its writer was killed
  }
}
