/** A process that runs one seed after another. V8 then optimizes the code only once. */
import { forkWorker } from './jobs.ts';
import { CRASH } from './properties.ts';
import type { RunResult } from './runResult.ts';

export interface SeedTask {
  readonly seed: number;
  /** The only scenario to run. */
  readonly focus: string | undefined;
}

export class SeedWorker {
  readonly #args: readonly string[];
  #child: ReturnType<typeof forkWorker> | null = null;

  constructor(args: readonly string[] = []) {
    this.#args = args;
  }

  /** Runs a seed, once the previous one has ended. If the process dies, the seed has failed. */
  async run(task: SeedTask): Promise<RunResult> {
    const child = (this.#child ??= forkWorker(this.#args));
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
