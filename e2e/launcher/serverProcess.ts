/** One run of a node, a broker or an operator, with its output appended to a log file. */
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import fs from 'node:fs';
import process from 'node:process';
import { waitFor } from '../../scripts/tools/wait.ts';

const EXIT_MS_MAX = 30_000;

export const LOOPBACK = '127.0.0.1';

export interface Exit {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

/** A host with its own address, such as a network namespace. */
export interface ServerHost {
  readonly ip: string;
  start(command: readonly string[], logFile: string): ServerProcess;
}

export class ServerProcess {
  static readonly #running = new Set<ServerProcess>();
  readonly logFile: string;
  readonly exited: Promise<Exit>;
  readonly #child: ChildProcess;
  readonly #logStart: number;
  #wasStopped = false;

  constructor(command: readonly string[], logFile: string, env = process.env) {
    const [program = '', ...args] = command;
    const log = fs.openSync(logFile, 'a');
    this.logFile = logFile;
    this.#logStart = fs.fstatSync(log).size;
    this.#child = spawn(program, args, { stdio: ['ignore', log, log], env });
    fs.closeSync(log);
    ServerProcess.#running.add(this);
    this.exited = new Promise((resolve) => {
      this.#child.once('exit', (code, signal) => {
        ServerProcess.#running.delete(this);
        resolve({ code, signal });
      });
    });
  }

  /** Kills every server that this process has started. The signals are sent at once. */
  static async killAll(): Promise<void> {
    await Promise.all([...ServerProcess.#running].map((each) => each.stop('SIGKILL')));
  }

  get pid(): number | undefined {
    return this.hasEnded ? undefined : this.#child.pid;
  }

  get hasEnded(): boolean {
    return !ServerProcess.#running.has(this);
  }

  /** Whether `stop` was called while it ran. */
  get wasStopped(): boolean {
    return this.#wasStopped;
  }

  /** Returns what this run has logged. */
  readLog(): string {
    return fs.readFileSync(this.logFile).toString('utf8', this.#logStart);
  }

  /** Waits for a pattern in this run's log. @throws {Error} if the process exits first. */
  async waitForLog(pattern: RegExp, deadlineMs: number): Promise<void> {
    await waitFor(`${this.logFile} has "${pattern.source}"`, deadlineMs, () => {
      const log = this.readLog();
      if (this.hasEnded) throw new Error(`exited, see ${this.logFile}: ${log.slice(-1000)}`);
      return pattern.test(log);
    });
  }

  /** Suspends the process. Its connections stay open. */
  freeze(): void {
    this.#child.kill('SIGSTOP');
  }

  thaw(): void {
    this.#child.kill('SIGCONT');
  }

  /** Sends a signal, and waits for the exit without a deadline. */
  stop(signal: 'SIGTERM' | 'SIGKILL' = 'SIGTERM'): Promise<Exit> {
    if (this.#child.kill(signal)) this.#wasStopped = true;
    return this.exited;
  }

  /** Sends SIGTERM, and expects a prompt exit. @throws {DeadlineError} */
  terminate(): Promise<Exit> {
    void this.stop();
    return this.waitForExit();
  }

  /** @throws {DeadlineError} */
  async waitForExit(): Promise<Exit> {
    await waitFor(`the process of ${this.logFile} exits`, EXIT_MS_MAX, () => this.hasEnded);
    return await this.exited;
  }
}
