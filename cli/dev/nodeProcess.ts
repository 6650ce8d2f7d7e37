/** One node as a child process, which is restarted when it exits. */
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import process from 'node:process';
import readline from 'node:readline';
import { EXIT } from '../output/output.ts';
import type { Output } from '../output/output.ts';

const RESTART_MS = 1000;
const RESTART_MAX_MS = 30_000;
/** If a node runs for this long, its start has succeeded, and the next delay is short again. */
const HEALTHY_MS = 60_000;
/** Longer than the shutdown timeout of the nodes and the time to close. */
const KILL_AFTER_MS = 20_000;

/** Describes how a node's process ended. */
export function exitText(code: number | null, signal: string | null): string {
  return code === EXIT.ok ? 'stopped' : `died (${signal ?? `code ${code}`})`;
}

export class NodeProcess {
  readonly #id: number;
  readonly #arguments: () => string[];
  readonly #output: Output;
  readonly #onRefused: (why: string) => void;
  #child: ChildProcess | null = null;
  #delayMs = RESTART_MS;
  #timer: NodeJS.Timeout | null = null;
  #isStopping = false;
  #lastWords = '';
  #exited: Promise<void> = Promise.resolve();

  /**
   * @param args - The command line for the next start.
   * @param onRefused - Called when the node refuses its settings: another start would end the same
   *   way.
   */
  constructor(
    id: number,
    args: () => string[],
    { output, onRefused }: { readonly output: Output; readonly onRefused: (why: string) => void },
  ) {
    this.#id = id;
    this.#arguments = args;
    this.#output = output;
    this.#onRefused = onRefused;
  }

  start(): void {
    const script = process.argv[1] ?? '';
    const child = spawn(process.execPath, [...process.execArgv, script, ...this.#arguments()], {
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
      env: process.env,
    });
    const startMs = performance.now();
    this.#child = child;
    this.#lastWords = '';
    if (child.stderr !== null) {
      readline.createInterface({ input: child.stderr }).on('line', (line) => {
        this.#lastWords = line;
      });
    }
    this.#exited = new Promise((resolve) => {
      child.once('error', (error) => {
        this.#lastWords = error.message;
      });
      child.once('close', (code, signal) => {
        this.#child = null;
        resolve();
        if (this.#isStopping) return;
        if (code === EXIT.usage) this.#onRefused(this.#lastWords);
        else this.#again(performance.now() - startMs, exitText(code, signal));
      });
    });
  }

  #again(ranMs: number, how: string): void {
    if (ranMs >= HEALTHY_MS) this.#delayMs = RESTART_MS;
    const delayMs = this.#delayMs;
    // A node that ended on its own is likely to do so again. One that was killed is not.
    this.#delayMs = this.#lastWords === '' ? RESTART_MS : Math.min(2 * delayMs, RESTART_MAX_MS);
    const why = this.#lastWords === '' ? '' : `: ${this.#lastWords}`;
    this.#output.note(`node ${this.#id} ${how}${why}; restarting it in ${delayMs / 1000} s`);
    this.#timer = setTimeout(() => this.start(), delayMs);
  }

  /** Stops the node cleanly, or by force if that takes too long. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    if (this.#timer !== null) clearTimeout(this.#timer);
    const child = this.#child;
    if (child === null) return;
    child.kill('SIGTERM');
    const killer = setTimeout(() => child.kill('SIGKILL'), KILL_AFTER_MS);
    await this.#exited;
    clearTimeout(killer);
  }
}
