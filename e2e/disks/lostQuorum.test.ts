/** Real processes lose two of three disks, and come back by following what the commands print. */
import { afterEach, expect } from '@jest/globals';
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { crc32 } from 'node:zlib';
import { assertDefined } from '../../base/assert.ts';
import { testInFull } from '../../base/testing/testInFull.ts';
import { connect } from '../../client/index.ts';
import { Cluster } from '../launcher/cluster.ts';
import type { NodeProcess } from '../launcher/nodeProcess.ts';
import { NODE_COMMAND } from '../launcher/nodeProcess.ts';
import { waitFor } from '../../scripts/tools/wait.ts';
import { runChecked, waitForOutput, walrus } from '../cli/walrus.ts';
import { RECORDED_RELEASES, extractRecorded } from '../upgrade/recorded.ts';

const TEST_MS_MAX = 300_000;
const WAIT_MS_MAX = 90_000;
const RECORDS = 'one\ntwo\n';
const hasKcat = spawnSync('kcat', ['-V']).status === 0;

let directory: string;
let cluster: Cluster;
let survivor: NodeProcess;
let lost: readonly NodeProcess[];

afterEach(async () => {
  await cluster.end();
  expect(cluster.failures).toEqual([]);
  fs.rmSync(directory, { recursive: true });
}, TEST_MS_MAX);

async function ok(node: NodeProcess, ...args: string[]): Promise<string> {
  return (await runChecked(node.clientAddress, args)).out;
}

async function until(node: NodeProcess, args: string[], wanted: RegExp): Promise<void> {
  await waitForOutput(node.clientAddress, args, wanted, 'stdout');
}

function recover(...flags: string[]): ReturnType<typeof walrus> {
  return walrus('', ['cluster', 'recover', '--data-dir', survivor.dataDir, ...flags]);
}

function dump({ dataDir }: NodeProcess): ReturnType<typeof walrus> {
  return walrus('', ['dump', '--data-dir', dataDir, '--format', 'value']);
}

function fingerprint({ dataDir }: NodeProcess): unknown[] {
  return ['', ...fs.readdirSync(dataDir, { recursive: true, encoding: 'utf8' })].map((name) => {
    const file = path.join(dataDir, name);
    const stats = fs.statSync(file);
    return [name, stats.mtimeMs, stats.isFile() ? crc32(fs.readFileSync(file)) : 0];
  });
}

async function expectRecords(node: NodeProcess, records: string): Promise<void> {
  expect(await ok(node, 'consume', 'orders')).toBe(records);
  if (!hasKcat) return;
  const args = ['-qCe', '-b', node.clientAddress, '-t', 'orders', '-X', 'check.crcs=true'];
  const { status, stdout } = spawnSync('kcat', args, { encoding: 'utf8', timeout: WAIT_MS_MAX });
  expect([status, stdout]).toEqual([0, records]);
}

async function begin(hasStore = false): Promise<void> {
  directory = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-quorum-'));
  const settings = hasStore ? ['--object-store', path.join(directory, 'bucket')] : [];
  cluster = await Cluster.start({ nodesCount: 3, directory, settings });
  survivor = assertDefined(cluster.nodes[2], 'There are three nodes');
  lost = cluster.nodes.slice(0, 2);
  await until(survivor, ['cluster', 'status'], /( voter .*){2}/s);
  await until(survivor, ['topic', 'create', 'orders', '--replication-factor', '3'], /^/);
  for (const value of ['one', 'two']) await until(survivor, ['put', 'orders', value], /^/);
  await until(survivor, ['cluster', 'can-restart', '1'], /may be/);
}

async function recoverAndStart(peerAddress: string): Promise<void> {
  const before = fingerprint(survivor);
  expect(await dump(survivor)).toEqual({ code: 0, out: RECORDS, err: '' });
  expect((await recover()).out).toMatch(/^orders +0 +2 +- +from 2 on .*Nothing was changed/ms);
  expect(fingerprint(survivor)).toEqual(before);
  expect((await recover('--yes')).out).toContain(`--join ${peerAddress}`);
  expect((await recover('--yes')).out).toContain('Nothing to recover');
  cluster.startNode(survivor);
  await waitFor('the survivor serves', WAIT_MS_MAX, () => survivor.isReady());
  expect(await ok(survivor, 'consume', 'orders')).toBe(RECORDS); // once it waits for no disk
  const advice = /^critical: 1 partition accepts no records.*marked as lost.*an empty --data-dir/s;
  await until(survivor, ['doctor'], advice);
}

async function replaceLost(): Promise<void> {
  for (const node of lost) cluster.startNode(node);
  await cluster.waitUntilReady();
  await until(survivor, ['segment', 'list'], /\.\.2 .*\d,\d,\d/);
  await expectRecords(survivor, RECORDS); // the log ends with the gap
  await ok(survivor, 'put', 'orders', 'new');
  for (const node of lost) await expectRecords(node, `${RECORDS}new\n`);
  for (const value of ['one', 'two', 'new']) {
    expect(await ok(survivor, 'get', 'orders')).toContain(value);
  }
}

testInFull(
  'a stale survivor becomes the cluster, and another disk adds the records that it lacks',
  async () => {
    await begin();
    expect((await recover('--yes')).err).toContain('DATA_DIR_LOCKED');
    expect((await dump(survivor)).err).toContain('DATA_DIR_LOCKED');
    await survivor.kill();
    const [other, gone] = lost as [NodeProcess, NodeProcess];
    const client = await connect({ addresses: cluster.addresses });
    const producer = await client.producer({ topic: 'orders' });
    await producer.deliver({ value: 'missed' });
    expect((await recover('--yes')).err).toContain('has a metadata leader');
    for (const node of lost) await node.kill();
    cluster.startNode(survivor);
    await until(survivor, ['doctor'], /^critical: .*walrus cluster recover --data-dir/s);
    await survivor.kill();
    expect((await recover('--yes')).out).toContain('Do not empty its data directory');
    fs.rmSync(gone.dataDir, { recursive: true });
    for (const node of [other, survivor, gone]) cluster.startNode(node);
    await cluster.waitUntilReady();
    await producer.deliver({ value: 'resumed' });
    await client.close();
    await expectRecords(gone, `${RECORDS}missed\nresumed\n`);
  },
  TEST_MS_MAX,
);

testInFull(
  'a working quorum rejects a recovered node, which returns as its error advises',
  async () => {
    await begin();
    await survivor.kill();
    const other = assertDefined(lost[0], 'There are three nodes');
    await ok(other, 'put', 'orders', 'missed');
    // The command cannot see nodes that are down for the moment.
    for (const node of lost) await node.kill();
    expect((await recover('--yes')).code).toBe(0);
    for (const node of lost) cluster.startNode(node);
    await until(other, ['consume', 'orders'], /missed/);
    cluster.startNode(survivor, { mayEnd: true });
    expect((await survivor.ended()).code).toBe(1);
    expect(survivor.readLog()).toMatch(/recovery is rejected.*--replace-disk/);
    survivor.command = [...NODE_COMMAND, '--replace-disk'];
    cluster.startNode(survivor);
    await cluster.waitUntilReady();
    await expectRecords(survivor, `${RECORDS}missed\n`);
  },
  TEST_MS_MAX,
);

for (const release of RECORDED_RELEASES) {
  testInFull(
    `a disk of release ${release} is exported and recovered`,
    async () => {
      directory = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-quorum-'));
      extractRecorded(`survivor-${release}`, directory);
      cluster = await Cluster.create({ nodesCount: 3, directory });
      survivor = assertDefined(cluster.nodes[2], 'There are three nodes');
      lost = cluster.nodes.slice(0, 2);
      await recoverAndStart(fs.readFileSync(path.join(directory, 'peer-address'), 'utf8'));
      await replaceLost();
    },
    TEST_MS_MAX,
  );
}

testInFull(
  'a recovery stops for a newer backup, and replaces it only after a claim',
  async () => {
    await begin(true);
    const bucket = path.join(directory, 'bucket');
    await until(survivor, ['cluster', 'backup'], /backed up/i);
    await survivor.stop();
    const [other] = lost as [NodeProcess];
    await ok(other, 'put', 'orders', 'missed');
    await ok(other, 'cluster', 'backup');
    for (const node of lost) await node.kill();
    expect((await recover()).err).toMatch(/has a backup.* give --object-store/);
    const before = fingerprint(survivor);
    expect((await recover('--object-store', bucket)).err).toContain('needs --ignore-backup');
    expect(fingerprint(survivor)).toEqual(before);
    const { err } = await recover('--yes', '--object-store', bucket);
    const advice = /`walrus (cluster restore .*)`/.exec(err)?.[1]?.split(' ') ?? [];
    expect((await recover('--yes', '--object-store', bucket, '--ignore-backup')).code).toBe(0);
    for (const node of lost) fs.rmSync(node.dataDir, { recursive: true });
    for (const node of cluster.nodes) cluster.startNode(node);
    await cluster.waitUntilReady();
    await until(survivor, ['doctor'], /is not backed up.*walrus cluster claim-store/s);
    expect(await ok(survivor, ...advice)).toMatch(/^orders +0 +3 /m);
    await ok(survivor, 'cluster', 'claim-store', '--yes');
    await ok(survivor, 'cluster', 'backup');
    expect(await ok(survivor, ...advice)).toMatch(/^orders +0 +2 /m);
  },
  TEST_MS_MAX,
);
