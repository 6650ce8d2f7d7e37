/**
 * One client's application (e2e/kafka/programs/unwell). Its arguments are the bootstrap servers,
 * the four `Names`, and settings as NAME=VALUE. It reads numbers, and writes each to TOPIC.records,
 * and in a transaction to TOPIC.transactions. Some other transactions abort. It prints `FLOW N`:
 *
 * | flow                      | when                                           |
 * |---------------------------|------------------------------------------------|
 * | `records`, `transactions` | a member of the group has read N in that topic |
 * | `commits`                 | it has committed the offset of record N        |
 * | `jobs`                    | a worker of the queue has received record N    |
 */
import path from 'node:path';
import process from 'node:process';
import { ClientProcess } from '../../kafka/clientProcess.ts';
import { installOne, javaCommand } from '../../kafka/install.ts';
import { Flow } from './flow.ts';
import type { Names } from './setup.ts';

const PROGRAMS = path.resolve(import.meta.dirname, '../../kafka/programs/unwell');
const FLOWS = ['records', 'commits', 'transactions', 'jobs'] as const;
/** The flows with a topic of their own, which they read in order. */
export const TOPIC_FLOWS: readonly string[] = ['records', 'transactions'];

export interface ClientKind {
  readonly name: string;
  readonly command: readonly string[];
  /** What docs/monitoring.md#a-silent-host recommends against a silent host. */
  readonly timeouts: readonly string[];
}

/** Fetches the clients, unless the cache has them. */
export function clientKinds(cache: string): ClientKind[] {
  const program = (file: string): string => path.join(PROGRAMS, file);
  return [
    {
      name: 'librdkafka',
      command: [path.join(installOne(cache, 'python'), 'venv/bin/python'), program('confluent.py')],
      timeouts: [
        'socket.timeout.ms=4000',
        'socket.connection.setup.timeout.ms=2000',
        'topic.metadata.refresh.interval.ms=3000',
      ],
    },
    {
      name: 'java',
      command: [...javaCommand(installOne(cache, 'java')), program('Application.java')],
      timeouts: [
        'request.timeout.ms=4000',
        'socket.connection.setup.timeout.ms=2000',
        'socket.connection.setup.timeout.max.ms=2000',
      ],
    },
    {
      name: 'walrus',
      command: [process.execPath, program('walrus.mjs')],
      timeouts: [],
    },
  ];
}

interface Start {
  readonly addresses: readonly string[];
  readonly names: Names;
  readonly settings: readonly string[];
  readonly directory: string;
}

export class Application {
  readonly name: string;
  readonly topic: string;
  readonly flows: ReadonlyMap<string, Flow>;
  readonly process: ClientProcess;
  readonly #sentMs: number[] = [];

  constructor({ name, command }: ClientKind, { addresses, names, settings, directory }: Start) {
    const { topic, group, workers, transactionalId } = names;
    this.name = name;
    this.topic = topic;
    this.flows = new Map(
      FLOWS.map((flow) => [flow, new Flow(this.#sentMs, TOPIC_FLOWS.includes(flow))]),
    );
    this.process = new ClientProcess(
      [...command, addresses.join(), topic, group, workers, transactionalId, ...settings],
      path.join(directory, `${name}.log`),
      (line) => {
        const [flow = '', number] = line.split(' ');
        this.flows.get(flow)?.arrived(Number(number), performance.now());
      },
    );
  }

  get sentCount(): number {
    return this.#sentMs.length;
  }

  /** Whether all that was sent has arrived, or no more can. */
  get isSettled(): boolean {
    return (
      this.process.hasEnded || [...this.flows.values()].every((flow) => flow.missingCount === 0)
    );
  }

  sendNext(): void {
    this.process.write(String(this.sentCount));
    this.#sentMs.push(performance.now());
  }
}
