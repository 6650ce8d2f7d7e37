/** The entry point of `.ci/run`, `.ci/verify`, `.ci/explore` and `npm run check`. */
import { randomInt } from 'node:crypto';
import path from 'node:path';
import { messageOf } from '../../base/errors.ts';
import { closeFailure, explore, listOpenFailures, listSearches } from './explore.ts';
import { runGate } from './gate.ts';
import { lacking } from './machine.ts';
import { USAGE, parseOptions } from './options.ts';
import type { Command, Options } from './options.ts';
import { EXIT, formatCounts, formatResult } from './results.ts';
import type { Result } from './results.ts';
import { runSuite } from './runSuite.ts';
import type { Run } from './runSuite.ts';
import { findSearches } from './searches.ts';
import { deadline } from './shell.ts';
import { commandLine, isSelected } from './suite.ts';
import type { Suite } from './suite.ts';
import { CHECK, GATE, INSTALL, VERIFY } from './suites.ts';
import { forget, formatStatus, readStatus, summarizeStatus, verify } from './verify.ts';

const ROOT = path.resolve(import.meta.dirname, '../..');
/** Only a hang, or a very slow machine, takes the gate this long. */
const GATE_MINUTES_MAX = 80;
/** New seeds lie above the constant ones. */
const SEED_MIN = 1e6;
const SEED_MAX = 1e8;

function print(...lines: readonly string[]): void {
  for (const line of lines) process.stdout.write(`${line}\n`);
}

function drawSeed(): number {
  return randomInt(SEED_MIN, SEED_MAX);
}

function startRun(minutes: number): Run {
  const interrupt = new AbortController();
  for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP']) {
    process.on(name, () => interrupt.abort(`interrupted by ${name}`));
  }
  process.stdout.on('error', () => interrupt.abort('the output was closed'));
  const endMs = performance.now() + minutes * 60_000;
  return {
    root: ROOT,
    lacking,
    signal: AbortSignal.any([interrupt.signal, deadline(minutes, 'the run')]),
    // Rounded up, so that a suite of N minutes fits into `--minutes N`.
    minutesLeft: () => Math.ceil((endMs - performance.now()) / 60_000),
    print,
  };
}

function select(suites: readonly Suite[], { only }: Options): Suite[] {
  const unknown = only.find((name) => !suites.some((suite) => isSelected(suite, [name])));
  if (unknown !== undefined) throw new Error(`This command has no suite "${unknown}": see --list`);
  return suites.filter((suite) => isSelected(suite, only));
}

function isOk({ verdict }: Result): boolean {
  return verdict === 'ok';
}

function summarize(results: readonly Result[], outstanding: readonly string[] = []): void {
  print('', `Summary after ${(process.uptime() / 60).toFixed(1)} minutes:`);
  print(...results.map(formatResult), ...outstanding, formatCounts(results));
}

async function gateCommand(gate: typeof GATE, options: Options): Promise<number> {
  const selected = select([...gate.checks, ...(options.skipsTests ? [] : gate.tests)], options);
  if (options.wantsList) {
    for (const suite of selected) print(`${suite.name.padEnd(20)} ${commandLine(suite)}`);
    return EXIT.ok;
  }
  const checks = gate.checks.filter((suite) => suite === INSTALL || selected.includes(suite));
  const tests = gate.tests.filter((suite) => selected.includes(suite));
  const results = await runGate(checks, tests, startRun(GATE_MINUTES_MAX));
  summarize(results);
  return results.every(isOk) ? EXIT.ok : EXIT.failed;
}

async function verifyCommand(options: Options): Promise<number> {
  const suites = select(VERIFY, options);
  if (options.wantsList) {
    const status = readStatus(ROOT, suites);
    print(...status.map(formatStatus), ...summarizeStatus(status));
    return EXIT.ok;
  }
  const run = startRun(options.minutes);
  if ((await runSuite(INSTALL, run)).failed > 0) return EXIT.failed;
  if (options.wantsRestart) forget(ROOT, suites);
  const results = await verify(suites, run);
  const status = readStatus(ROOT, suites);
  summarize(results, summarizeStatus(status));
  const outcomes = status.map(({ outcome }) => outcome);
  if ([...results, ...outcomes].some((each) => each?.verdict === 'FAILED')) return EXIT.failed;
  return outcomes.includes(undefined) ? EXIT.unfinished : EXIT.ok;
}

async function exploreCommand(options: Options): Promise<number> {
  if (options.close !== null) {
    closeFailure(ROOT, options.close);
    print(...listOpenFailures(ROOT));
    return EXIT.ok;
  }
  const searches = select(findSearches(), options);
  if (options.wantsList) {
    print(...listSearches(ROOT, searches), ...listOpenFailures(ROOT));
    return EXIT.ok;
  }
  const run = startRun(options.minutes);
  if ((await runSuite(INSTALL, run)).failed > 0) return EXIT.failed;
  // A new clone has no record of earlier turns. Its short runs must not all try the same searches.
  const first = randomInt(searches.length);
  const order = [...searches.slice(first), ...searches.slice(0, first)];
  const results = await explore(order, run, drawSeed);
  const passed = new Set(results.filter(isOk).map(({ name }) => name));
  const open = listOpenFailures(ROOT);
  print('', `${passed.size} of ${searches.length} searches passed with new seeds.`, ...open);
  print(formatCounts(results));
  if (open.length > 0) return EXIT.failed;
  return passed.size === searches.length ? EXIT.ok : EXIT.unfinished;
}

const COMMANDS: Readonly<Record<Command, (options: Options) => Promise<number>>> = {
  run: (options) => gateCommand(GATE, options),
  check: (options) => gateCommand(CHECK, options),
  verify: verifyCommand,
  explore: exploreCommand,
};

const [command, ...args] = process.argv.slice(2) as [Command, ...string[]];
// npm does this for its scripts, but `.ci/run` does not start with npm.
process.env['PATH'] = [path.join(ROOT, 'node_modules', '.bin'), process.env['PATH']].join(
  path.delimiter,
);
process.stdout.on('error', () => undefined); // as with `--list | head`
try {
  const options = parseOptions(command, args);
  if (options.wantsHelp) print(USAGE[command]);
  else process.exitCode = await COMMANDS[command](options);
} catch (error) {
  process.stderr.write(`${messageOf(error)}\n\n${USAGE[command]}\n`);
  process.exitCode = EXIT.usage;
}
