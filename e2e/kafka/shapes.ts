/**
 * Every client reads every shape of log: what compaction leaves, also that of release 0.4.0, a
 * large aborted transaction, and the holes of a forced recovery, which are those of a restore.
 *
 * A reader gets an address and topics, and runs until it is stopped. It prints `TOPIC OFFSET` for
 * each committed record and, if it has a position, `TOPIC end` once that is the end of the log.
 */
import path from 'node:path';
import { connect } from '../../client/index.ts';
import type { Client } from '../../client/index.ts';
import { assertDefined } from '../../base/assert.ts';
import { pause, waitFor } from '../../scripts/tools/wait.ts';
import { Cluster } from '../launcher/cluster.ts';
import { WALRUS } from '../launcher/nodeProcess.ts';
import { extractRecorded } from '../upgrade/recorded.ts';
import { ClientProcess, outputOf } from './clientProcess.ts';
import { PROGRAMS } from './groupClients.ts';
import { installOne, javaCommand } from './install.ts';
import type { Run } from './outcome.ts';

/** A stopped node with the topics of `writeCompacted`. That release removed a log's last record. */
const EARLIER_NODE = 'compacted-0.4.0';
const WAIT_MS_MAX = 60_000;
/** How long a reader that has everything is watched for more. */
const QUIET_MS = 2000;
const ABORTED = { count: 900, value: 'x'.repeat(100_000) };
/** Such a record's batch survives whole, with empty batches beside it. */
const LARGE = 'x'.repeat(20_000);
const COMPACTED = {
  'cleanup.policy': 'compact',
  'segment.ms': '1000',
  'delete.retention.ms': '0',
  'min.cleanable.dirty.ratio': '0',
};

interface Reader {
  readonly name: string;
  readonly hasPosition: boolean;
  command(run: Run, address: string): string[];
}

function source(file: string): string {
  return path.join(PROGRAMS, 'shapes', file);
}

/** The clients of the suite. */
export const READERS: readonly Reader[] = [
  {
    name: 'java',
    hasPosition: true,
    command: (run, address) => [...javaCommand(run.installed.java), source('Shapes.java'), address],
  },
  {
    name: 'kcat',
    hasPosition: false,
    command: (_, address) => [
      'kcat',
      '-b',
      address,
      '-G',
      `kcat-${Date.now()}`,
      '-o',
      'beginning',
      '-uf',
      '%t %o\n',
    ],
  },
  ...['confluent', 'kafka-python', 'aiokafka'].map((name): Reader => ({
    name,
    hasPosition: true,
    command: ({ cache }, address) => {
      const folder = installOne(cache, name === 'confluent' ? 'python' : 'pythonReaders');
      return [path.join(folder, 'venv/bin/python'), '-u', source('readers.py'), name, address];
    },
  })),
  ...['kafkajs', 'platformatic'].map((name): Reader => ({
    name,
    hasPosition: name === 'kafkajs',
    command: (run, address) => [
      process.execPath,
      source('readers.mjs'),
      run.installed.node,
      name,
      address,
    ],
  })),
  ...['kafka-go', 'sarama', 'franz-go'].map((name): Reader => ({
    name,
    hasPosition: false,
    command: (run, address) => [path.join(run.directory, 'readers'), name, address],
  })),
];

/** Compiles the readers that are written in Go. */
export async function buildReaders({ cache, directory }: Run): Promise<void> {
  const log = path.join(directory, 'commands.log');
  const go = ['go', 'build', '-C', installOne(cache, 'goReaders')];
  await outputOf([...go, '-o', path.join(directory, 'readers'), source('readers.go')], log);
}

/** Takes one node through an upgrade and a forced recovery, and reads after each step. */
export async function runShapes(run: Run, readers: readonly Reader[]): Promise<void> {
  const { directory } = run;
  const log = path.join(directory, 'commands.log');
  await buildReaders(run);
  extractRecorded(EARLIER_NODE, directory);
  const settings = ['--compaction-interval', '500ms', '--session-timeout', '10s'];
  const cluster = await Cluster.start({ nodesCount: 1, directory, settings });
  run.onEnd(() => cluster.end());
  const node = assertDefined(cluster.nodes[0], 'The cluster has a node');
  const client = await connect({ addresses: cluster.addresses });
  run.onEnd(() => client.close());
  const topics = (await client.admin.listTopics()).map(({ name }) => name);
  const start = async (): Promise<void> => {
    cluster.startNode(node, { isCreator: true });
    await cluster.waitUntilReady();
  };
  const readAll = async (stage: string): Promise<void> => {
    const records = (await Promise.all(topics.map((topic) => linesOf(client, topic)))).flat();
    const expected = { stage, topics, records, address: node.clientAddress };
    await Promise.all(readers.map((reader) => checkReader(run, reader, expected)));
  };
  topics.push(...(await writeCompacted(client)), await writeAborted(client));
  await readAll('gaps');
  await node.stop();
  await outputOf(
    [process.execPath, WALRUS, 'cluster', 'recover', '--data-dir', node.dataDir, '--yes'],
    log,
  );
  await start();
  await readAll('hole-at-end');
  for (const topic of topics) await write(client, topic, ['later=1']);
  await waitFor('the tombstones that were last are gone', WAIT_MS_MAX, async () => {
    const some = await linesOf(client, 'present-tombstone');
    const none = await linesOf(client, 'present-all-deleted');
    return some.length === 3 && none.length === 1;
  });
  await readAll('hole-within');
}

/** @param pairs - A batch for each: `key=value`, or `key` for a tombstone. */
async function write(client: Client, topic: string, pairs: readonly string[]): Promise<void> {
  const producer = await client.producer({ topic });
  for (const [key = '', value = null] of pairs.map((pair) => pair.split('=')))
    await producer.deliver({ key, value });
  await producer.close();
}

/** This version leaves a tombstone that is the last record of its log. */
async function writeCompacted(client: Client): Promise<string[]> {
  const shapes = [
    { name: 'tombstone', pairs: ['a=1', 'b=1', 'c=1', 'b'], leftCount: 3 },
    { name: 'all-deleted', pairs: ['a=1', 'a'], leftCount: 1 },
    { name: 'between', pairs: ['a=1', `b=${LARGE}`, 'a', `c=${LARGE}`], leftCount: 2 },
    { name: 'transaction', pairs: ['a=1', 'b=1'], leftCount: 2 },
  ];
  const written = shapes.map(async ({ name, pairs, leftCount }) => {
    const topic = `present-${name}`;
    await client.admin.createTopic({ name: topic, configs: COMPACTED });
    await write(client, topic, pairs);
    if (name === 'transaction')
      await client.transaction((tx) => tx.send(topic, { key: 'a', value: '2' }));
    const isCompacted = async (): Promise<boolean> =>
      (await linesOf(client, topic)).length === leftCount;
    await waitFor(`${topic} is compacted`, WAIT_MS_MAX, isCompacted);
    return topic;
  });
  return await Promise.all(written);
}

async function writeAborted(client: Client): Promise<string> {
  const topic = 'aborted-transaction';
  await client.admin.createTopic({ name: topic });
  await write(client, topic, ['before=1']);
  const abort = new Error('abort');
  await client
    .transaction(async (tx) => {
      for (let i = 0; i < ABORTED.count; i += 1)
        await tx.send(topic, { key: 'a', value: ABORTED.value });
      throw abort;
    })
    .catch((error: unknown) => {
      if (error !== abort) throw error;
    });
  await write(client, topic, ['after=1']);
  return topic;
}

async function linesOf(client: Client, topic: string): Promise<string[]> {
  const lines: string[] = [];
  for await (const { offset } of await client.consumer({
    topic,
    from: 'earliest',
    until: 'latest',
  }))
    lines.push(`${topic} ${offset}`);
  return lines;
}

interface Expected {
  readonly stage: string;
  readonly address: string;
  readonly topics: readonly string[];
  readonly records: readonly string[];
}

/** Reports whether a client reads exactly these records, and reaches each end. */
export async function checkReader(
  run: Run,
  reader: Reader,
  { stage, address, topics, records }: Expected,
): Promise<void> {
  const name = `${reader.name}-${stage}`;
  const ends = reader.hasPosition ? topics.map((topic) => `${topic} end`) : [];
  const missing = new Set([...records, ...ends]);
  const surplus = new Set<string>();
  const command = [...reader.command(run, address), ...topics];
  const running = new ClientProcess(command, path.join(run.directory, `${name}.log`), (line) => {
    if (!missing.delete(line)) surplus.add(line);
  });
  // What it lacks by then is reported below.
  await waitFor(name, WAIT_MS_MAX, () => missing.size === 0 || running.hasEnded).catch(
    () => undefined,
  );
  await pause(QUIET_MS);
  const problems = [
    ...(running.hasEnded ? [`it has ended: ${running.logTail}`] : []),
    ...[...missing].map((line) => `it never reads: ${line}`),
    ...[...surplus].map((line) => `it reads again, or what is no record: ${line}`),
  ];
  await running.stop('SIGKILL');
  run.report({ name, note: `${topics.length} logs`, problems });
}
