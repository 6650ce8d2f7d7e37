/** Kafka's programs, and one JVM that runs its tools (KafkaDriver.java) or a load. */
import type { ChildProcess } from 'node:child_process';
import path from 'node:path';
import process from 'node:process';
import readline from 'node:readline';
import { KAFKA, install } from '../e2e/kafka/install.ts';
import { cacheRoot } from '../scripts/tools/cache.ts';
import { kill, startProgram } from './processes.ts';
import { Unavailable } from './types.ts';

export const KAFKA_NAME = `Kafka ${KAFKA}`;
/** Longer than the longest leg. */
const COMMAND_MS_MAX = 1_200_000;
/** Figures have a point, wherever the machine is. */
const ENGLISH = ['-Duser.language=en', '-Duser.country=US'];
/** Begins the last line of a command's output. */
const END = 'driver: ';

/** The command that starts Java with Kafka, which the first call fetches. @throws {Unavailable} */
export function javaWithKafka(): string[] {
  let why = '';
  const cache = path.join(cacheRoot(process.env), 'kafka');
  const { java } = install(cache, (_, problem) => void (why = problem), ['java']);
  if (java === undefined) {
    throw new Unavailable(`${KAFKA_NAME} needs JDK 25, Maven and a network: ${why}`);
  }
  return ['java', ...ENGLISH, '-cp', `${java}${path.delimiter}${path.join(java, 'lib')}/*`];
}

/** Runs one command at a time. */
export class KafkaDriver {
  readonly #process: ChildProcess;
  readonly #lines: AsyncIterator<string, undefined>;

  constructor(
    java: readonly string[],
    source = path.join(import.meta.dirname, 'KafkaDriver.java'),
  ) {
    this.#process = startProgram([...java, source], ['pipe', 'pipe', 'inherit']);
    const { stdin, stdout } = this.#process;
    if (stdin === null || stdout === null) throw new Error('Java has no pipes');
    stdin.on('error', () => undefined); // `run` says that it has ended
    this.#lines = readline.createInterface({ input: stdout })[Symbol.asyncIterator]();
  }

  /**
   * @param name - The class of a tool, or a command of another driver.
   * @returns what it printed. @throws {Error} when it fails.
   */
  async run(name: string, args: readonly string[]): Promise<string> {
    this.#process.stdin?.write(`${[name, ...args].join('\t')}\n`);
    const deadline = setTimeout(() => this.#process.kill('SIGKILL'), COMMAND_MS_MAX);
    try {
      let printed = '';
      while (true) {
        const { value: line } = await this.#lines.next();
        if (line === undefined) throw new Error(`Java ended during ${name}`);
        if (line === `${END}done`) return printed;
        if (line.startsWith(END)) {
          throw new Error(`${name} ${line.slice(END.length)} ${printed.slice(-500)}`);
        }
        printed += `${line}\n`;
      }
    } finally {
      clearTimeout(deadline);
    }
  }

  /** Runs one of Kafka's tools, aimed at these nodes. */
  tool(name: string, addresses: readonly string[], args: readonly string[]): Promise<string> {
    const all = ['--bootstrap-server', addresses.join(','), ...args];
    return this.run(`org.apache.kafka.tools.${name}`, all);
  }

  end(): Promise<void> {
    return kill(this.#process);
  }
}
