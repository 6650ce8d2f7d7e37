/** Real processes share the partitions of a topic under load, and one of them is killed. */
import { afterAll, beforeAll, expect } from '@jest/globals';
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import readline from 'node:readline';
import { testInFull } from '../../base/testing/testInFull.ts';
import { connect } from '../../client/index.ts';
import type { Client } from '../../client/index.ts';
import { Cluster } from '../launcher/cluster.ts';
import { pause, waitFor } from '../../scripts/tools/wait.ts';
import { WALRUS } from '../launcher/nodeProcess.ts';

const PARTITIONS = 6;
const TEST_MS_MAX = 180_000;
const SHARED_MS_MAX = 30_000;
/** The session timeout of 5 s, and room for a busy machine. */
const TAKEN_OVER_MS_MAX = 20_000;
const PACE_MS = 5;

interface Read {
  readonly partition: number;
  readonly offset: number;
}

/** A `walrus consume --subscribe`. */
class Member {
  readonly process: ChildProcess;
  readonly read: Read[] = [];
  #errors = '';

  constructor(addresses: readonly string[]) {
    const args = ['consume', 'orders', '--group', 'g', '--subscribe', '--format', 'json'];
    const addr = ['--addr', addresses.join(',')];
    this.process = spawn(process.execPath, [WALRUS, ...args, ...addr], {
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    this.process.stderr?.on('data', (text: Buffer) => (this.#errors += text.toString()));
    const lines = readline.createInterface({ input: this.process.stdout! });
    lines.on('line', (line) => this.read.push(JSON.parse(line) as Read));
  }

  /** @returns the exit code and what it wrote to standard error. */
  async end(signal: 'SIGINT' | 'SIGKILL'): Promise<readonly [number | null, string]> {
    const closed = new Promise<number | null>((resolve) => this.process.once('close', resolve));
    this.process.kill(signal);
    return [await closed, this.#errors];
  }
}

let folder: string;
let cluster: Cluster;
let client: Client;
const members: Member[] = [];

beforeAll(async () => {
  folder = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-sharing-'));
  cluster = await Cluster.start({ nodesCount: 3, directory: folder });
  client = await connect({ addresses: cluster.addresses });
}, TEST_MS_MAX);

afterAll(async () => {
  for (const { process } of members) process.kill('SIGKILL');
  client.abort();
  await cluster.end();
  fs.rmSync(folder, { recursive: true, force: true });
}, TEST_MS_MAX);

/** How many partitions each member reads, in ascending order. */
async function shares(): Promise<string> {
  const status = await client.admin.describeConsumerGroup('g').catch(() => ({ members: [] }));
  return String((status.members ?? []).map(({ reads }) => reads.length).sort());
}

testInFull(
  'a member takes over from a killed one, and rereads only uncommitted records',
  async () => {
    await cluster.insist('create a topic', (admin) =>
      admin.createTopic({ name: 'orders', partitions: PARTITIONS, ifNotExists: true }),
    );
    let isWriting = true;
    let sentCount = 0;
    const producer = await client.producer({ topic: 'orders' });
    const writing = (async () => {
      for (; isWriting; sentCount += 1) {
        void producer.send({ key: String(sentCount), value: 'x' });
        await pause(PACE_MS);
      }
      await producer.close();
    })();
    const one = new Member(cluster.addresses);
    const two = new Member(cluster.addresses);
    members.push(one, two);
    await waitFor('two members share', SHARED_MS_MAX, async () => (await shares()) === '3,3');
    await pause(3000);

    await two.end('SIGKILL');
    const { offsets } = await client.admin.describeConsumerGroup('g');
    const saved = new Map(offsets.map(({ partition, offset }) => [partition, offset]));
    const lost = new Set(two.read.slice(-100).map(({ partition }) => partition));
    const afterwards = one.read.length;
    await waitFor('the other one reads all partitions', TAKEN_OVER_MS_MAX, () => {
      const taken = new Set(one.read.slice(afterwards).map(({ partition }) => partition));
      return taken.size === PARTITIONS;
    });
    isWriting = false;
    await writing;

    const placeOf = ({ partition, offset }: Read): string => `${partition}/${offset}`;
    const all = (): ReadonlySet<string> => new Set([...one.read, ...two.read].map(placeOf));
    await waitFor('every record is read', SHARED_MS_MAX, () => all().size === sentCount);
    expect(await one.end('SIGINT')).toEqual([0, '']);
    expect(new Set(one.read.map(placeOf)).size).toBe(one.read.length);
    const before = new Set(two.read.map(placeOf));
    expect(before.size).toBe(two.read.length);
    const repeated = one.read.filter((each) => before.has(placeOf(each)));
    const isSaved = ({ partition, offset }: Read): boolean => offset < (saved.get(partition) ?? 0);
    expect(repeated.filter((each) => !lost.has(each.partition) || isSaved(each))).toEqual([]);
    const { lag } = (await client.admin.listGroupOffsets('g')).reduce(
      (sum, position) => ({ lag: sum.lag + (position.lag ?? 0) }),
      { lag: 0 },
    );
    expect(lag).toBe(0);
  },
  TEST_MS_MAX,
);
