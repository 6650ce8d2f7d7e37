/** Runs the simulator in several processes. */
import { type ChildProcess, fork, spawn } from 'node:child_process';
import { THROUGHPUT_FLAGS } from '../../base/testing/throughput.ts';

const MAIN = 'node/sim/main.ts';

/** The output of a process, and how it ended. */
export interface Outcome {
  readonly output: string;
  readonly exitCode: number;
}

/** Runs the simulator in a process of its own. */
export function runChild(args: readonly string[]): Promise<Outcome> {
  return new Promise((resolve, reject) => {
    // eslint-disable-next-line no-restricted-globals -- the command line starts processes, nothing simulated does
    const child = spawn(process.execPath, [...THROUGHPUT_FLAGS, MAIN, ...args], {
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    const chunks: Buffer[] = [];
    child.stdout.on('data', (chunk: Buffer) => chunks.push(chunk));
    child.stderr.on('data', (chunk: Buffer) => chunks.push(chunk));
    child.on('error', reject);
    child.on('close', (code) => {
      resolve({ output: Buffer.concat(chunks).toString('utf8'), exitCode: code ?? 1 });
    });
  });
}

/** Starts a simulator that takes its seeds from messages. */
export function forkWorker(args: readonly string[]): ChildProcess {
  return fork(MAIN, ['--worker', ...args], { execArgv: [...THROUGHPUT_FLAGS] });
}

/** Runs tasks, at most `jobs` at once. */
export async function inParallel(jobs: number, tasks: (() => Promise<void>)[]): Promise<void> {
  const work = async (): Promise<void> => {
    for (let task = tasks.shift(); task !== undefined; task = tasks.shift()) await task();
  };
  await Promise.all(Array.from({ length: jobs }, work));
}
