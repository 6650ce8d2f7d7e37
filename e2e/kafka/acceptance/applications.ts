/**
 * Ordinary programs for the acceptance test. They keep the default settings, except that consumers
 * start at the earliest offset. Input and output are as in ../groupClients.ts, but producers are
 * silent. Any error that reaches a program ends it with a non-zero exit code.
 */
import path from 'node:path';
import { PROGRAMS } from '../groupClients.ts';
import { javaCommand } from '../install.ts';
import type { Installed } from '../install.ts';

/** Of each topic. */
export const PARTITIONS = 2;
const MODES = ['default', 'acks0', 'idempotent'] as const;
export type Mode = (typeof MODES)[number] | 'transactional';

export interface Application {
  readonly name: string;
  readonly modes: readonly Mode[];
  /** Further arguments of a producer that runs while nodes restart. */
  readonly restartArguments?: readonly string[];
  /** Its consumer rejoins the group when it loses its coordinator, and may get records again. */
  readonly rejoinsOnDisconnect?: boolean;
  produce(servers: string, topic: string, mode: Mode): string[];
  consume(servers: string, group: string, topics: readonly string[]): string[];
}

const KCAT_MODES: Partial<Record<Mode, string[]>> = {
  default: [],
  acks0: ['-X', 'acks=0'],
  idempotent: ['-X', 'enable.idempotence=true'],
};

const KCAT: Application = {
  name: 'kcat',
  modes: MODES,
  produce: (servers, topic, mode) =>
    [['kcat', '-P', '-b', servers, '-t', topic, '-K', '\t'], KCAT_MODES[mode] ?? []].flat(),
  consume: (servers, group, topics) =>
    [
      ['kcat', '-G', group, '-b', servers, '-u', '-f', '%t\t%p\t%o\t%k\t%s\n'],
      ['-X', 'auto.offset.reset=earliest', ...topics],
    ].flat(),
};

/** An application in `programs/defaults`. */
export function program(name: string, command: readonly string[]): Application {
  return {
    name,
    modes: MODES,
    produce: (...args) => [...command, 'produce', ...args],
    consume: (servers, group, topics) => [...command, 'consume', servers, group, ...topics],
  };
}

export function applicationsOf({ java, python, node }: Required<Installed>): Application[] {
  const file = (name: string): string => path.join(PROGRAMS, 'defaults', name);
  return [
    KCAT,
    {
      ...program('java', [...javaCommand(java), file('Defaults.java')]),
      modes: ['idempotent', 'acks0'], // idempotence is its default
    },
    program('confluent', [path.join(python, 'venv/bin/python'), file('confluent.py')]),
    {
      ...program('kafkajs', [process.execPath, file('kafkajs.mjs'), node]),
      // It loses records when it retries a send to several partitions, on Kafka too
      // (docs/kafka.md#kafkajs).
      restartArguments: [String(PARTITIONS)],
      rejoinsOnDisconnect: true,
    },
  ];
}
