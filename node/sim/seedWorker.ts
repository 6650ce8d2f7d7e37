/** A process that runs one seed after another. V8 then optimizes the code only once. */
import { fork } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { THROUGHPUT_FLAGS } from '../../base/testing/throughput.ts';
import { CRASH } from './properties.ts';
import type { RunResult } from './runResult.ts';
import type { ScenarioKind } from './scenarios.ts';

const MAIN = 'node/sim/main.ts';

export interface SeedTask {
  readonly seed: number;
  /** The only scenario to run. */
  readonly focus: ScenarioKind | undefined;
}

export interface SeedRunner {
  run(task: SeedTask): Promise<RunResult>;
  stop(): void;
}

/** What all runs of a worker share. */
interface Variant {
  readonly bug: string | undefined;
  readonly isTraced?: boolean;
}

export class SeedWorker implements SeedRunner {
  readonly #args = ['--worker'];
  #child: ChildProcess | null = null;

  constructor({ bug, isTraced = false }: Variant) {
    if (bug !== undefined) this.#args.push('--bug', bug);
    if (isTraced) this.#args.push('--trace');
  }

  /** Runs a seed, once the previous one has ended. If the process dies, the seed has failed. */
  async run(task: SeedTask): Promise<RunResult> {
    const child = (this.#child ??= fork(MAIN, this.#args, { execArgv: [...THROUGHPUT_FLAGS] }));
    const result = await new Promise<RunResult>((resolve) => {
      const fail = (reason: unknown): void => resolve(crashed(task.seed, String(reason)));
      child.on('message', resolve);
      child.on('error', fail);
      child.on('exit', (code, signal) => fail(signal ?? `exit code ${String(code)}`));
      child.send(task);
    });
    for (const event of ['message', 'error', 'exit']) child.removeAllListeners(event);
    if (result.failure?.property === CRASH) this.stop();
    return result;
  }

  stop(): void {
    this.#child?.kill();
    this.#child = null;
  }
}

function crashed(seed: number, reason: string): RunResult {
  return {
    seed,
    failure: { property: CRASH, message: `The simulator's process ended: ${reason}`, stack: '' },
    step: 0,
    virtualMs: 0,
    digest: 0,
    acknowledged: 0,
    reads: 0,
    faults: {},
  };
}
