/** The two clusters of the mirror suite, and the programs that use them. */
import path from 'node:path';
import { waitFor } from '../../../scripts/tools/wait.ts';
import type { Cluster } from '../../launcher/cluster.ts';
import type { KafkaBroker } from '../../launcher/kafkaCluster.ts';
import { WALRUS } from '../../launcher/nodeProcess.ts';
import { ClientProcess } from '../clientProcess.ts';
import { eventually, expectEqual } from '../frameworks/site.ts';
import { PROGRAMS } from '../groupClients.ts';
import { javaCommand } from '../install.ts';
import type { Run } from '../outcome.ts';

const COMMAND_MS_MAX = 180_000;

export class Sides {
  readonly run: Run;
  readonly broker: KafkaBroker;
  readonly cluster: Cluster;
  readonly #driver: ClientProcess;
  readonly #lines: string[] = [];

  constructor(run: Run, broker: KafkaBroker, cluster: Cluster) {
    this.run = run;
    this.broker = broker;
    this.cluster = cluster;
    const command = [...javaCommand(run.installed.java), path.join(PROGRAMS, 'mirror/Driver.java')];
    this.#driver = new ClientProcess(command, this.file('driver.log'), (line) =>
      this.#lines.push(line),
    );
  }

  file(name: string): string {
    return path.join(this.run.directory, name);
  }

  /** Runs commands of Driver.java at the source. @returns the sorted lines of the last. */
  async kafka(...commands: readonly string[]): Promise<string[]> {
    let lines: string[] = [];
    for (const command of commands) lines = await this.#drive(this.broker.address, command);
    return lines;
  }

  /** The same at the destination. */
  walrus(command: string): Promise<string[]> {
    return this.#drive(this.cluster.addresses.join(), command);
  }

  /** Waits until a command prints the same on both sides. @returns that. */
  async same(command: string): Promise<string[]> {
    let expected: string[] = [];
    const compare = async (): Promise<null> => {
      expected = await this.kafka(command);
      expectEqual('Walrus differs', await this.walrus(command), expected);
      return null;
    };
    await eventually(command, compare, null);
    return expected;
  }

  /** Starts `walrus mirror`. */
  start(args: readonly string[], onLine: (line: string) => void): ClientProcess {
    const command = [
      process.execPath,
      WALRUS,
      'mirror',
      ...args,
      '--addr',
      this.cluster.addresses.join(),
    ];
    return new ClientProcess(command, this.file(`${args[0] ?? ''}.log`), onLine);
  }

  /** Runs `walrus mirror --json`. @returns its first result, or else its last error. */
  async cli(exitCode: number, ...args: readonly string[]): Promise<unknown> {
    const lines: string[] = [];
    const running = this.start([...args, '--json'], (line) => lines.push(line));
    await waitFor(args.join(' '), COMMAND_MS_MAX, () => running.hasEnded);
    const code = await running.finish();
    expectEqual(
      `the exit code of ${args.join(' ')}: ${lines.join('\n')} ${running.logTail}`,
      code,
      exitCode,
    );
    return JSON.parse(lines[0] ?? running.logTail.trim().split('\n').at(-1) ?? '');
  }

  async #drive(address: string, command: string): Promise<string[]> {
    this.#driver.write(`${address} ${command}`);
    await waitFor(command, COMMAND_MS_MAX, () => {
      if (this.#driver.hasEnded) throw new Error(`the driver has ended: ${this.#driver.logTail}`);
      return /^(?:done$|failed )/.test(this.#lines.at(-1) ?? '');
    });
    const lines = this.#lines.splice(0);
    const outcome = lines.pop() ?? '';
    if (outcome !== 'done') throw new Error(`${command} ${outcome}`);
    return lines.sort();
  }
}

/** @throws {Error} unless the value's JSON matches. */
export function expectMatch(what: string, value: unknown, pattern: RegExp): void {
  const text = JSON.stringify(value);
  if (!pattern.test(text)) throw new Error(`${what} does not match ${String(pattern)}: ${text}`);
}
