/** `.ci/run` (docs/testing.md). Exit codes: 0 passed, 1 failed, 2 wrong usage. */
import path from 'node:path';
import { parseArgs } from 'node:util';
import { messageOf } from '../../base/errors.ts';
import { plan, planOnly } from './plan.ts';
import { findKubernetesSuites, hasChangedSpec, lacking, treeIdOf, turnOf } from './probes.ts';
import { summary, total, verdictOf } from './results.ts';
import type { Result } from './results.ts';
import { runStep } from './runStep.ts';
import type { Run } from './runStep.ts';
import { schedule } from './schedule.ts';
import { deadline } from './shell.ts';
import type { Step } from './step.ts';

const ROOT = path.resolve(import.meta.dirname, '../..');
const RUN_MINUTES_MAX = 80;
const FULL_RUN_MINUTES_MAX = 340;

const USAGE = `Usage: .ci/run [options]
  (no option)      the checks of every commit, and this commit's share of the long suites
  --full           everything; a skipped test fails the run
  --only STEP...   only these steps or groups of steps, such as kafka/tools or k8s
  --resume         only the steps that have not passed on this exact working tree
  --list           print the steps instead of running them
  --help           print this text`;

const FLAG = { type: 'boolean', default: false } as const;
const OPTIONS = { full: FLAG, only: FLAG, resume: FLAG, list: FLAG, help: FLAG };

type Request = Readonly<Record<keyof typeof OPTIONS, boolean>> & { readonly steps: Step[] };

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

function readRequest(): Request {
  const { values, positionals } = parseArgs({ options: OPTIONS, allowPositionals: true });
  const hasNames = positionals.length > 0;
  if (values.only !== hasNames) throw new Error('Select steps with --only STEP...');
  const input = {
    isFull: values.full,
    turn: turnOf(ROOT),
    kubernetesSuites: findKubernetesSuites(ROOT),
    hasChangedSpec: hasChangedSpec(ROOT),
  };
  return { ...values, steps: hasNames ? planOnly(input, positionals) : plan(input) };
}

async function runAll({ steps, full: isFull, resume, only }: Request): Promise<boolean> {
  const interrupt = new AbortController();
  for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP']) {
    process.on(name, () => interrupt.abort(`interrupted by ${name}`));
  }
  const cutOff = deadline(isFull ? FULL_RUN_MINUTES_MAX : RUN_MINUTES_MAX, 'the run');
  const run: Run = {
    root: ROOT,
    logDir: path.join(ROOT, '.cache', 'ci'),
    isFull,
    isResumed: resume,
    lacking,
    signal: AbortSignal.any([interrupt.signal, cutOff]),
    treeId: () => treeIdOf(ROOT),
    print,
  };
  print(`${steps.length} steps on tree ${run.treeId()}; logs are in ${run.logDir}`);
  const results: Result[] = [];
  await schedule(steps, async (step) => {
    results[steps.indexOf(step)] = await runStep(step, run);
  });
  const minutes = (process.uptime() / 60).toFixed(1);
  print(`\nSummary${only ? ' of the selected steps' : ''}, after ${minutes} minutes:`);
  print(summary(results, isFull));
  return verdictOf(total(results), isFull) === 'ok';
}

function listLine({ name, lane, minutes, command }: Step): string {
  return `${name.padEnd(26)} ${lane.padEnd(12)} ${String(minutes).padStart(2)} min  ${command}`;
}

async function main(): Promise<number> {
  let request: Request;
  try {
    request = readRequest();
  } catch (error) {
    process.stderr.write(`${messageOf(error)}\n\n${USAGE}\n`);
    return 2;
  }
  if (!request.help && !request.list) return (await runAll(request)) ? 0 : 1;
  print(request.help ? USAGE : request.steps.map(listLine).join('\n'));
  return 0;
}

process.exitCode = await main();
