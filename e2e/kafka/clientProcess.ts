/** A process of a Kafka client: its lines, and its end. What it complains about goes to a log. */
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { createInterface } from 'node:readline';

const RUN_MS_MAX = 400_000;
const LOG_TAIL_CHARACTERS = 1500;

export class ClientProcess {
  static readonly #running = new Set<ClientProcess>();
  readonly #child: ChildProcess;
  readonly #ended: Promise<number | null>;
  readonly logFile: string;

  constructor(command: readonly string[], logFile: string, onLine: (line: string) => void) {
    const [program = '', ...args] = command;
    const log = fs.openSync(logFile, 'a');
    this.logFile = logFile;
    this.#child = spawn(program, args, { stdio: ['pipe', 'pipe', log] });
    fs.closeSync(log);
    const { stdin, stdout } = this.#child;
    stdin?.on('error', () => undefined); // the process has ended, which its exit code tells
    const lines = stdout === null ? null : createInterface(stdout).on('line', onLine);
    const read = lines === null ? undefined : once(lines, 'close');
    this.#ended = once(this.#child, 'exit').then(async ([code]: unknown[]) => {
      await read;
      ClientProcess.#running.delete(this);
      return code as number | null;
    });
    ClientProcess.#running.add(this);
  }

  /** Kills every process that this class has started and that still runs. */
  static async killAll(): Promise<void> {
    await Promise.all([...ClientProcess.#running].map((each) => each.stop('SIGKILL')));
  }

  /** The end of what it wrote to standard error. */
  get logTail(): string {
    return fs.readFileSync(this.logFile, 'utf8').slice(-LOG_TAIL_CHARACTERS);
  }

  get hasEnded(): boolean {
    return this.#child.exitCode !== null || this.#child.signalCode !== null;
  }

  write(line: string): void {
    this.#child.stdin?.write(`${line}\n`);
  }

  /** No more lines come. @returns the exit code, once all that it has said is read. */
  async finish(): Promise<number | null> {
    this.#child.stdin?.end();
    return await this.#ended;
  }

  /** Asks the process to end. @returns as `finish`. */
  async stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<number | null> {
    this.#child.kill(signal);
    return await this.#ended;
  }
}

/** Runs a program to its end. @returns its lines. @throws {Error} when it fails or hangs. */
export async function outputOf(
  command: readonly string[],
  logFile: string,
  input?: string,
): Promise<string[]> {
  const lines: string[] = [];
  const running = new ClientProcess(command, logFile, (line) => lines.push(line));
  const timer = setTimeout(() => void running.stop('SIGKILL'), RUN_MS_MAX);
  if (input !== undefined) running.write(input);
  const code = await running.finish().finally(() => clearTimeout(timer));
  if (code === 0) return lines;
  const how = code === null ? 'was killed' : `exited with code ${code}`;
  throw new Error(`the program ${how} after "${lines.at(-1) ?? ''}": ${running.logTail}`);
}
