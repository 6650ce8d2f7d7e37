/**
 * `npm run bench -- --lone`: how long one record, one job and one transaction take while nothing
 * else happens. Each side uses its own library. The sides take short turns, so that a change in
 * the machine's speed affects all alike.
 */
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import process from 'node:process';
import { pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import type * as Library from '../client/index.ts';
import { ROOT, startWalrus } from './headline/sides.ts';
import { parseOrExplain } from './options.ts';
import { percentile } from './stats.ts';

const USAGE = `npm run bench -- --lone [options]: the latency of single operations, on three nodes

  --side DIR         adds the checkout in DIR as a side; repeatable
  --only NAME        record, job or transaction; repeatable
  --count N          operations of each kind and side, after as many to warm up; default 1500
`;
/** Each node leads one partition, and one of them also leads the metadata. */
const TOPIC_COUNT = 3;
const TURN_COUNT = 50;
const VALUE = new Uint8Array(200);

/** Resolves when the operation counts as done. */
type Operation = () => Promise<unknown>;

const OPERATIONS = {
  async record(client, topic) {
    const producer = await client.producer({ topic });
    return () => producer.deliver({ value: VALUE });
  },
  /** From the send until the handler has started, and the producer is acknowledged. */
  async job(client, topic) {
    const producer = await client.producer({ topic });
    const queue = await client.queue({ topic, group: topic });
    let started = Promise.withResolvers<null>();
    queue.run(() => started.resolve(null)).catch((error: unknown) => started.reject(error));
    return () => {
      started = Promise.withResolvers();
      return Promise.all([started.promise, producer.deliver({ value: VALUE })]);
    };
  },
  transaction: (client, topic) =>
    Promise.resolve(() => client.transaction((tx) => tx.send(topic, { value: VALUE }))),
} satisfies Record<string, (client: Library.Client, topic: string) => Promise<Operation>>;
type Kind = keyof typeof OPERATIONS;

interface Options {
  readonly others: readonly string[];
  readonly kinds: readonly Kind[];
  readonly count: number;
}

interface Contender {
  readonly name: string;
  readonly connect: () => Promise<Library.Client>;
}

function isKind(name: string): name is Kind {
  return Object.hasOwn(OPERATIONS, name);
}

function parseOptions(args: readonly string[]): Options {
  const { values } = parseArgs({
    args: [...args],
    options: {
      side: { type: 'string', multiple: true, default: [] },
      only: { type: 'string', multiple: true, default: Object.keys(OPERATIONS) },
      count: { type: 'string', default: '1500' },
    },
  });
  const count = Number(values.count);
  if (!Number.isSafeInteger(count) || count < 1) throw new Error('--count must be at least 1');
  if (!values.only.every(isKind)) throw new Error('--only takes record, job or transaction');
  return { others: values.side.map((each) => path.resolve(each)), kinds: values.only, count };
}

/** @returns one operation for each topic. Each has its own client, which `stack` closes. */
async function prepare(side: Contender, kind: Kind, stack: DisposableStack): Promise<Operation[]> {
  const operations: Operation[] = [];
  for (let at = 0; at < TOPIC_COUNT; at += 1) {
    const client = stack.adopt(await side.connect(), (each) => each.abort());
    const name = `${kind}-${at}`;
    await client.admin.createTopic({ name, partitions: 1, replicationFactor: 3 });
    operations.push(await OPERATIONS[kind](client, name));
  }
  return operations;
}

async function timeTurn(operations: readonly Operation[]): Promise<number[]> {
  const timesMs: number[] = [];
  for (const operation of operations) {
    for (let count = 0; count < TURN_COUNT; count += 1) {
      const startMs = performance.now();
      await operation();
      timesMs.push(performance.now() - startMs);
    }
  }
  return timesMs;
}

/** @returns the rows of one kind. The ratio is that of this checkout to the row's side. */
async function compare(sides: readonly Contender[], kind: Kind, count: number): Promise<string[]> {
  using stack = new DisposableStack();
  const runs = [];
  for (const side of sides)
    runs.push({ side, operations: await prepare(side, kind, stack), timesMs: [] as number[] });
  const turnCount = Math.ceil(count / TOPIC_COUNT / TURN_COUNT);
  for (let turn = -turnCount; turn < turnCount; turn += 1) {
    for (const { operations, timesMs } of runs) {
      const measured = await timeTurn(operations);
      if (turn >= 0) timesMs.push(...measured);
    }
  }
  for (const { timesMs } of runs) timesMs.sort((a, b) => a - b);
  const ownMs = percentile(runs[0]?.timesMs ?? [], 0.5);
  return runs.map(({ side, timesMs }) => {
    const medianMs = percentile(timesMs, 0.5);
    const figures = [medianMs, percentile(timesMs, 0.99), ownMs / medianMs];
    return `| ${[kind, side.name, ...figures.map((each) => each.toFixed(2))].join(' | ')} |`;
  });
}

async function start(
  directory: string,
  other: string | null,
  stack: AsyncDisposableStack,
): Promise<Contender> {
  const setup = { nodeCount: 3, hasTls: false };
  const side = await startWalrus(directory, other, setup, { profileDir: null, nodeArgs: [] });
  stack.defer(() => side.end());
  const entry = pathToFileURL(path.join(other ?? ROOT, 'client/index.ts'));
  const { connect } = (await import(entry.href)) as typeof Library;
  return { name: side.name, connect: () => connect({ addresses: [...side.addresses] }) };
}

export async function runLone(args: readonly string[], machine: string): Promise<void> {
  const options = parseOrExplain(args, parseOptions, USAGE);
  if (options === null) return;
  using directory = fs.mkdtempDisposableSync(path.join(os.tmpdir(), 'walrus-bench-'));
  await using stack = new AsyncDisposableStack();
  const sides: Contender[] = [];
  for (const other of [null, ...options.others])
    sides.push(await start(fs.mkdtempSync(path.join(directory.path, 'side-')), other, stack));
  const lines = [
    '| Operation | Side | p50, ms | p99, ms | Our p50 to it |',
    '|---|---|---|---|---|',
  ];
  for (const kind of options.kinds) lines.push(...(await compare(sides, kind, options.count)));
  process.stdout.write(`${lines.join('\n')}\n\n${machine}\n`);
}
