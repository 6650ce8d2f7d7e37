/** Someone with a folder and a Node.js, who types commands there. */
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import path from 'node:path';
import process from 'node:process';
import { waitFor } from './wait.ts';
import { run } from './commands.ts';

const START_MS_MAX = 60_000;

export class User {
  readonly folder: string;
  readonly #env: NodeJS.ProcessEnv;

  /**
   * @param programs - Where Node.js is, and what else is found before the programs of the machine.
   */
  constructor(folder: string, ...programs: readonly string[]) {
    this.folder = folder;
    const { env } = process;
    this.#env = { ...env, PATH: [...programs, env['PATH']].join(path.delimiter) };
  }

  export(name: string, value: string): void {
    this.#env[name] = value;
  }

  /** Runs a command line to its end. @returns What it prints. */
  run(line: string, input = ''): Promise<string> {
    return run('sh', ['-c', line], { cwd: this.folder, env: this.#env, input });
  }

  /** Starts a command line that continues. */
  start(line: string): Running {
    const options = { cwd: this.folder, env: this.#env };
    // In a group of its own, which gets signals as from a terminal.
    return new Running(spawn('sh', ['-c', line], { ...options, stdio: 'pipe', detached: true }));
  }
}

export class Running {
  readonly #child: ChildProcess;
  readonly #closed: Promise<void>;
  #output = '';

  constructor(child: ChildProcess) {
    this.#child = child;
    this.#closed = new Promise((resolve) => child.once('close', () => resolve()));
    for (const stream of [child.stdout, child.stderr])
      stream?.on('data', (chunk: Buffer) => (this.#output += chunk.toString()));
  }

  /** Waits until its output has something. @returns What the first group of the pattern matches. */
  async says(pattern: RegExp): Promise<string> {
    await waitFor(`"${pattern.source}" is printed`, START_MS_MAX, () => {
      if (this.#child.exitCode !== null) throw new Error(`It has ended: ${this.#output}`);
      return pattern.test(this.#output);
    });
    return pattern.exec(this.#output)?.[1] ?? '';
  }

  /** Ctrl-C. */
  async end(): Promise<void> {
    const { pid, exitCode } = this.#child;
    if (pid !== undefined && exitCode === null) process.kill(-pid, 'SIGINT');
    await this.#closed;
  }
}
