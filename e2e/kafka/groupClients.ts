/**
 * The Kafka clients that `npm run e2e:kafka` tries, and how they are started. A producer reads
 * lines with a key and a value, divided by a tab, and prints each value that was acknowledged. A
 * consumer prints a line for each record: topic, partition, offset, key, value, headers and time.
 * Kafka's Verifiable programs print JSON instead.
 */
import path from 'node:path';
import { javaCommand } from './install.ts';
import type { Installed } from './install.ts';

export const CODECS = ['none', 'gzip', 'snappy', 'lz4', 'zstd'] as const;
export type Codec = (typeof CODECS)[number];

type Command = readonly string[];

export interface KafkaClient {
  readonly name: string;
  /** Those that it writes and reads. */
  readonly codecs: readonly Codec[];
  produce(address: string, topic: string, codec: Codec): Command;
  consume(address: string, group: string, topics: readonly string[]): Command;
  /** Its producer prints nothing: all is acknowledged when it ends with success. */
  readonly isSilent?: boolean;
  /** Its producer makes its own records until it gets a signal. */
  readonly isEndless?: boolean;
}

export const PROGRAMS = path.join(import.meta.dirname, 'programs');
/** Records a second of a producer that makes its own. */
const RECORDS_PER_SECOND = 100;

const KCAT: KafkaClient = {
  name: 'kcat',
  codecs: CODECS,
  isSilent: true,
  produce: (address, topic, codec) =>
    [
      ['kcat', '-P', '-b', address, '-t', topic, '-K', '\t', '-z', codec],
      ['-H', 'trace=abc', '-X', 'enable.idempotence=true'],
    ].flat(),
  consume: (address, group, topics) =>
    [
      ['kcat', '-G', group, '-b', address, '-u', '-f', '%t\t%p\t%o\t%k\t%s\t%h\t%T\n'],
      ['-X', 'auto.offset.reset=earliest', '-X', 'auto.commit.interval.ms=500'],
      ['-X', 'session.timeout.ms=10000', ...topics],
    ].flat(),
};

/** A program of this folder. */
function program(name: string, codecs: readonly Codec[], command: Command): KafkaClient {
  return {
    name,
    codecs,
    produce: (...args) => [...command, 'produce', ...args],
    consume: (address, group, topics) => [...command, 'consume', address, group, ...topics],
  };
}

/** The same client with the protocol of KIP-848 and a pattern. Codecs need no second test. */
function withConsumerProtocol(client: KafkaClient): KafkaClient {
  return {
    ...client,
    name: `kip848-${client.name}`,
    codecs: [],
    consume: (...args) => ['env', 'GROUP_PROTOCOL=consumer', ...client.consume(...args)],
  };
}

function javaClients(folder: string): KafkaClient[] {
  const java = javaCommand(folder);
  const tool = (name: string, address: string, topic: string): Command =>
    [
      [...java, `org.apache.kafka.tools.${name}`],
      ['--bootstrap-server', address, '--topic', topic],
    ].flat();
  return [
    program('java', CODECS, [...java, path.join(PROGRAMS, 'KafkaClient.java')]),
    {
      name: 'java-verifiable',
      codecs: [],
      isEndless: true,
      produce: (address, topic) =>
        [
          tool('VerifiableProducer', address, topic),
          ['--throughput', String(RECORDS_PER_SECOND)],
        ].flat(),
      consume: (address, group, topics) =>
        [
          tool('VerifiableConsumer', address, topics.join()),
          ['--group-id', group, '--reset-policy', 'earliest', '--verbose'],
        ].flat(),
    },
  ];
}

/** All clients of what is installed. */
export function clientsOf({ kcat, java, python, node }: Installed): KafkaClient[] {
  const script = (name: string, codecs: readonly Codec[]): KafkaClient =>
    program(name, codecs, [process.execPath, path.join(PROGRAMS, `${name}.mjs`), node ?? '']);
  const classic = [
    ...(kcat === undefined ? [] : [KCAT]),
    ...(java === undefined ? [] : javaClients(java)),
    ...(python === undefined
      ? []
      : [
          program('confluent', CODECS, [
            path.join(python, 'venv/bin/python'),
            path.join(PROGRAMS, 'confluent.py'),
          ]),
        ]),
    ...(node === undefined
      ? []
      : [script('kafkajs', ['none', 'gzip']), script('platformatic', CODECS)]),
  ];
  return [
    ...classic,
    ...classic.filter(({ name }) => ['java', 'confluent'].includes(name)).map(withConsumerProtocol),
  ];
}

/** A record as a consumer prints it. */
export interface Printed {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly value: string;
  /** Key, headers and time. */
  readonly rest: readonly string[];
}

/** @returns null for a line about something else. */
export function recordIn(line: string): Printed | null {
  if (line.startsWith('{')) {
    const event = JSON.parse(line) as Printed & { readonly name: string };
    return event.name === 'record_data' ? { ...event, rest: [] } : null;
  }
  const [topic = '', partition, offset, key = '', value = '', ...rest] = line.split('\t');
  return {
    topic,
    partition: Number(partition),
    offset: Number(offset),
    value,
    rest: [key, ...rest],
  };
}

/** The value that a producer got an acknowledgement for; null for a line about something else. */
export function valueIn(line: string): string | null {
  if (!line.startsWith('{')) return line;
  const event = JSON.parse(line) as { readonly name: string; readonly value: string };
  return event.name === 'producer_send_success' ? event.value : null;
}
