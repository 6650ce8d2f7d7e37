/**
 * The command line against real nodes: what it prints, its exit codes and its error codes, when
 * things are not well.
 */
import { afterAll, afterEach, beforeAll, expect, test } from '@jest/globals';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import os from 'node:os';
import path from 'node:path';
import { testInFull } from '../../base/testing/testInFull.ts';
import { Cluster } from '../launcher/cluster.ts';
import { waitFor } from '../../scripts/tools/wait.ts';
import { WALRUS, createNode } from '../launcher/nodeProcess.ts';
import { walrus } from './walrus.ts';
import type { Outcome } from './walrus.ts';

const TEST_MS_MAX = 120_000;
const COMMAND_MS_MAX = 60_000;
const WAIT_MS_MAX = 60_000;
/** How long a producer tries by default. */
const DELIVERY_MS = 120_000;

const cleanups: (() => Promise<void> | void)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
}, TEST_MS_MAX);

async function startCluster(
  nodesCount: number,
  settings: readonly string[] = [],
): Promise<Cluster> {
  const directory = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-cli-'));
  cleanups.push(() => fs.rmSync(directory, { recursive: true, force: true }));
  const cluster = await Cluster.start({
    nodesCount,
    directory,
    settings: ['--shutdown-timeout', '2s', ...settings],
  });
  cleanups.push(() => cluster.end());
  return cluster;
}

/** One node for all tests that do not break it, each with topics of its own. */
let shared: Cluster;
let address = '';
let sharedDirectory = '';
beforeAll(async () => {
  sharedDirectory = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-cli-'));
  shared = await Cluster.start({
    nodesCount: 1,
    directory: sharedDirectory,
    settings: ['--max-frame-bytes', '64KiB', '--access-control', 'log'],
  });
  [address = ''] = shared.addresses;
}, TEST_MS_MAX);
afterAll(async () => {
  await shared.end();
  fs.rmSync(sharedDirectory, { recursive: true, force: true });
}, TEST_MS_MAX);

/** Runs `walrus` as a process, with what it reads from standard input. */
async function walrusProcess(args: readonly string[], input: string): Promise<Outcome> {
  const child = spawn(process.execPath, [WALRUS, ...args], {
    env: { ...process.env, WALRUS_ADDR: address },
    timeout: COMMAND_MS_MAX,
  });
  let out = '';
  let err = '';
  child.stdout.on('data', (chunk: Buffer) => (out += chunk.toString()));
  child.stderr.on('data', (chunk: Buffer) => (err += chunk.toString()));
  child.stdin.on('error', () => undefined); // a command that fails does not read on
  child.stdin.end(input);
  const [code] = (await once(child, 'close')) as [number | null];
  return { code, out, err };
}

/** Stores the lines of a text. */
async function produce(to: string, topic: string, input: string): Promise<Outcome> {
  const directory = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-cli-'));
  const file = path.join(directory, 'input');
  fs.writeFileSync(file, input);
  const outcome = await walrus(to, ['produce', topic, file]);
  fs.rmSync(directory, { recursive: true });
  return outcome;
}

function lines(from: number, to: number): string {
  return Array.from({ length: to - from }, (_, i) => `${from + i}\n`).join('');
}

/** The exit code with the error's code, as `--json` tells it. */
async function failureOf(from: string, ...args: string[]): Promise<[number | null, string]> {
  const { code, err } = await walrus(from, [...args, '--json']);
  const last = err.trimEnd().split('\n').at(-1) ?? '';
  return [code, (JSON.parse(last) as { error: { code: string } }).error.code];
}

test(
  'each failure has its exit code and one of the codes of docs/reference/errors.md',
  async () => {
    const known = fs.readFileSync(
      path.resolve(__dirname, '..', '..', 'docs', 'reference', 'errors.md'),
      'utf8',
    );
    const cases: readonly (readonly [string, number, string])[] = [
      ['get nope', 3, 'TOPIC_NOT_FOUND'],
      ['state nope', 3, 'TOPIC_NOT_FOUND'],
      ['put nope x', 3, 'TOPIC_NOT_FOUND'],
      ['register a*b', 2, 'INVALID_TOPIC_NAME'],
      ['topic create t --replication-factor 6', 2, 'INVALID_REPLICATION'],
      ['produce t package.json --whole-files --delimiter x', 2, 'INVALID_CONFIG'],
      ['node --config /no/such/file', 2, 'INVALID_CONFIG'],
      ['topic list --addr ,', 2, 'INVALID_CONFIG'],
      ['topic describe nope', 3, 'TOPIC_NOT_FOUND'],
      ['group describe nope', 3, 'GROUP_NOT_FOUND'],
      ['group delete nope', 3, 'GROUP_NOT_FOUND'],
      ['topic create t --partitions 0', 2, 'INVALID_CONFIG'],
      ['topic create t --partitions 100000', 2, 'INVALID_CONFIG'],
      ['topic create t --replication-factor 300 --ack-quorum 2', 2, 'INVALID_REPLICATION'],
      ['consume t --group $text', 2, 'INVALID_CONFIG'],
      ['consume t --format raw --delimiter x', 2, 'INVALID_CONFIG'],
      ['produce t /no/such/file', 2, 'INVALID_CONFIG'],
      ['nonsense', 2, 'INVALID_CONFIG'],
    ];
    for (const [command, code, errorCode] of cases) {
      expect([command, ...(await failureOf(address, ...command.split(' ')))]).toEqual([
        command,
        code,
        errorCode,
      ]);
      expect(known).toContain(`\`${errorCode}\``);
    }
    expect(await failureOf(address, 'register', 'a b')).toEqual([2, 'INVALID_TOPIC_NAME']);
    const limit = await walrus(address, ['topic', 'create', 't', '--partitions', '100000']);
    expect(limit.err).toContain('with 100000 partitions: a topic has 1 to 10000');
  },
  TEST_MS_MAX,
);

test(
  'help, version and settings need no cluster, and end with 0',
  async () => {
    const { version } = JSON.parse(fs.readFileSync('package.json', 'utf8')) as { version: string };
    const said = { code: 0, out: `walrus ${version}\n`, err: '' };
    expect(await walrus('', ['--version'])).toEqual(said);
    for (const args of [['-h'], ['topic', '-h'], ['consume', '-h'], ['consume', '--help']]) {
      expect(await walrus('', args)).toMatchObject({ code: 0, err: '' });
    }
    const { code, out } = await walrus('', ['node', '--print-config', '--json', '--node-id', '7']);
    expect(code).toBe(0);
    expect(JSON.parse(out)).toContainEqual({
      name: 'nodeId',
      value: '7',
      source: 'flag --node-id',
    });
  },
  TEST_MS_MAX,
);

testInFull(
  'the development tools support --help',
  async () => {
    for (const tool of ['node/sim/main.ts', 'e2e/chaos/main.ts', 'bench/main.ts']) {
      const child = spawn(process.execPath, [tool, '--help'], {
        stdio: ['ignore', 'pipe', 'inherit'],
      });
      let text = '';
      child.stdout.on('data', (chunk: Buffer) => (text += chunk.toString()));
      const [end] = (await once(child, 'close')) as [number];
      expect({ tool, end, text }).toEqual({
        tool,
        end: 0,
        text: expect.stringContaining('npm run'),
      });
    }
  },
  TEST_MS_MAX,
);

test(
  'a node reports that --join names a client port',
  async () => {
    const directory = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-cli-'));
    cleanups.push(() => fs.rmSync(directory, { recursive: true, force: true }));
    const node = await createNode(directory, 2);
    cleanups.push(() => node.kill());
    node.start(['--join', address]);
    await waitFor('it says so', WAIT_MS_MAX, () =>
      node.readLog().includes('the client port of a Walrus node; give its peer port'),
    );
  },
  TEST_MS_MAX,
);

test(
  'an interrupt ends a produce that waits for input, and complete lines are stored',
  async () => {
    await walrus(address, ['register', 'typed']);
    const child = spawn(process.execPath, [WALRUS, 'produce', 'typed', '--addr', address]);
    child.stdin.write('one\ntwo\nhalf a li');
    await waitFor('it is stored', WAIT_MS_MAX, async () => {
      return (await walrus(address, ['consume', 'typed'])).out === 'one\ntwo\n';
    });
    child.kill('SIGINT');
    const [code] = (await once(child, 'close')) as [number | null];
    expect(code).toBe(130);
    expect((await walrus(address, ['consume', 'typed'])).out).toBe('one\ntwo\n');

    expect((await walrusProcess(['produce', 'typed', '-'], 'three\n')).code).toBe(0);
    const typed = await walrusProcess(['repl'], 'produce typed\nconsume typed\n');
    expect(typed).toMatchObject({ code: 2, out: 'one\ntwo\nthree\n' });
    expect(typed.err).toContain('produce needs a FILE here');

    if (!fs.existsSync('/dev/full')) return;
    const full = fs.openSync('/dev/full', 'w');
    const consume = spawn(process.execPath, [WALRUS, 'consume', 'typed', '--addr', address], {
      stdio: ['ignore', full, 'pipe'],
    });
    let said = '';
    consume.stderr?.on('data', (chunk: Buffer) => (said += chunk.toString()));
    const [end] = (await once(consume, 'close')) as [number | null];
    fs.closeSync(full);
    expect([end, said]).toEqual([
      1,
      'walrus: Cannot write to standard output: no space is left there\n',
    ]);
  },
  TEST_MS_MAX,
);

testInFull(
  'an interrupted produce does not wait long for nodes that are down, and says what is not stored',
  async () => {
    const cluster = await startCluster(1);
    const [its = ''] = cluster.addresses;
    await walrus(its, ['register', 't']);
    const child = spawn(process.execPath, [WALRUS, 'produce', 't', '--addr', its]);
    let said = '';
    child.stderr.on('data', (chunk: Buffer) => (said += chunk.toString()));
    child.stdin.write('one\n');
    await waitFor('it is stored', WAIT_MS_MAX, async () => {
      return (await walrus(its, ['consume', 't'])).out === 'one\n';
    });
    await cluster.nodes[0]?.kill();
    // More than a pipe holds: when it is written, lines of it have been read.
    await new Promise((resolve) => child.stdin.write(lines(0, 100_000), resolve));
    const startMs = performance.now();
    child.kill('SIGTERM');
    const [code] = (await once(child, 'close')) as [number | null];
    expect(code).toBe(4);
    expect(said).toMatch(/1 records are acknowledged, [1-9]\d* are not/);
    expect(said).toMatch(/Interrupted while no node acknowledged a record: .*127\.0\.0\.1/);
    expect(performance.now() - startMs).toBeLessThan(DELIVERY_MS / 4);
  },
  TEST_MS_MAX,
);

test(
  'records and batches stay within the size limits, or are rejected at once',
  async () => {
    await walrus(address, ['topic', 'create', 'large']);
    const input = lines(0, 50_000);
    expect(await produce(address, 'large', input)).toMatchObject({ code: 0, err: '' });
    expect((await walrus(address, ['consume', 'large'])).out).toBe(input);

    const file = path.join(fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-cli-')), 'large');
    cleanups.push(() => fs.rmSync(path.dirname(file), { recursive: true }));
    fs.writeFileSync(file, 'x'.repeat(300_000));
    const refused = await walrus(address, ['produce', 'large', '--whole-files', file]);
    expect(refused).toMatchObject({
      code: 1,
      err: expect.stringMatching(
        /the nodes accept up to 64\d{3}; split it, or raise the topic's limit/,
      ),
    });
    const cut = await produce(address, 'large', `1\n2\n3\n${'x'.repeat(300_000)}\n4\n`);
    expect(cut.err).toContain('3 records are acknowledged, 0 are not');
  },
  TEST_MS_MAX,
);

testInFull(
  'without a quorum, consume reads the stored records and reports that the end is unknown',
  async () => {
    const cluster = await startCluster(3);
    const [one = ''] = cluster.addresses;
    await cluster.createTopic('t');
    await produce(one, 't', lines(0, 1000));
    const leader = await cluster.leaderOf('t');
    if (leader === null) throw new Error('The topic has a leader');
    await leader.stop(); // seals the segment
    cluster.startNode(leader);
    await waitFor('a segment is sealed and the next one is led', WAIT_MS_MAX, async () => {
      const segments = await cluster.segments(['t']);
      return (segments?.count ?? 0) > 1 && (await cluster.leaderOf('t')) !== null;
    });
    await waitFor('every node serves', WAIT_MS_MAX, () => leader.isReady());
    const survivor = cluster.nodes[0];
    if (survivor === undefined) throw new Error('There are nodes');
    await Promise.all(cluster.nodes.slice(1).map((node) => node.kill()));

    const some = await walrus(survivor.clientAddress, ['consume', 't', '--max-messages', '2']);
    expect(some).toEqual({ code: 0, out: '0\n1\n', err: '' });
    const all = await walrus(survivor.clientAddress, ['consume', 't']);
    expect(all).toEqual({
      code: 4,
      out: lines(0, 1000),
      err: expect.stringMatching(
        /Read t\/0 up to offset 1000; it is unknown whether there is more: .*\((METADATA_UNAVAILABLE|NOT_LEADER)\)/,
      ),
    });
    const status = await walrus(survivor.clientAddress, ['cluster', 'status']);
    expect(status.out).toMatch(/(^\d +unknown +voter .*\n){3}/m);
    expect(status.err).toContain('The metadata has no leader');
    const put = await walrus(survivor.clientAddress, ['put', 't', 'x']);
    expect(put.code).toBe(4);
    expect(put.err).toMatch(
      /^walrus: still waiting .*\nwalrus: (Nothing was stored|The outcome is unknown): /,
    );
    expect(put.err).toMatch(/too few nodes are up for a quorum.*see `walrus cluster status`/i);
    expect(put.err).not.toMatch(/unknown.*unknown/);
  },
  TEST_MS_MAX,
);

test(
  'a group continues after deleted records, and its offsets can be reset',
  async () => {
    await walrus(address, ['topic', 'create', 'behind']);
    await produce(address, 'behind', lines(0, 10));
    const consume = ['consume', 'behind', '--group', 'g'];
    await walrus(address, [...consume, '--max-messages', '2']);
    await walrus(address, ['topic', 'delete-records', 'behind', '--before', '4']);
    const failure = await failureOf(address, ...consume, '--fail-if-deleted');
    expect(failure).toEqual([3, 'OFFSET_OUT_OF_RANGE']);
    const err = 'walrus: skipped 2 deleted records (behind/0, offsets 2 to 3)\n';
    expect(await walrus(address, consume)).toEqual({ code: 0, out: lines(4, 10), err });
    const set = await walrus(address, ['group', 'set-offsets', 'g', 'behind/0', '8', '--json']);
    expect(JSON.parse(set.out)).toEqual([{ topic: 'behind', partition: 0, offset: 8 }]);
    expect((await walrus(address, consume)).out).toBe(lines(8, 10));
    await walrus(address, ['group', 'reset-offsets', 'g', '--to', 'earliest']);
    expect((await walrus(address, consume)).out).toBe(lines(4, 10));
    expect((await failureOf(address, 'group', 'set-offsets', 'g', 'behind', '11'))[1]).toBe(
      'OFFSET_OUT_OF_RANGE',
    );
  },
  TEST_MS_MAX,
);

test(
  'a command that waits for an answer ends at once when it is interrupted',
  async () => {
    const silent = net.createServer();
    const sockets: net.Socket[] = [];
    silent.on('connection', (socket) => sockets.push(socket));
    silent.listen(0, '127.0.0.1');
    await once(silent, 'listening');
    cleanups.push(() => {
      for (const socket of sockets) socket.destroy();
      silent.close();
    });
    const { port } = silent.address() as net.AddressInfo;
    for (const command of [
      ['topic', 'list'],
      ['get', 't'],
      ['consume', 't'],
      ['produce', 't'],
    ]) {
      const child = spawn(process.execPath, [WALRUS, ...command, '--addr', `127.0.0.1:${port}`]);
      const count = sockets.length;
      await waitFor('it asks', WAIT_MS_MAX, () => sockets.length > count);
      child.kill('SIGINT');
      const [code] = (await once(child, 'close')) as [number | null];
      expect(code).toBe(130);
    }
  },
  TEST_MS_MAX,
);

testInFull(
  'admin commands work, are idempotent, and fail with error codes',
  async () => {
    const cluster = await startCluster(3);
    const [one = ''] = cluster.addresses;
    const json = async (...args: string[]): Promise<unknown> => {
      const { code, out, err } = await walrus(one, [...args, '--json']);
      expect([code, err]).toEqual([0, '']);
      return JSON.parse(out);
    };
    await cluster.createTopic('t');
    await produce(one, 't', lines(0, 10));
    const begins = { topic: 't', partitions: [{ partition: 0, logStartOffset: 4 }] };
    for (let i = 0; i < 2; i += 1) {
      expect(await json('topic', 'delete-records', 't', '--before', '4')).toEqual(begins);
    }
    const rest = await walrus(one, ['consume', 't']);
    expect(rest.out).toBe(lines(4, 10));
    const beyond = ['topic', 'delete-records', 't', '--before', '11'];
    expect(await failureOf(one, ...beyond)).toEqual([3, 'OFFSET_OUT_OF_RANGE']);
    expect(await json('segment', 'list', 't')).toMatchObject([
      { topic: 't', state: 'SEALED', baseOffset: 0, endOffset: 10 },
      { topic: 't', state: 'OPEN', baseOffset: 10 },
    ]);

    for (const to of ['2', '2', '3']) {
      await waitFor(`node ${to} leads the metadata`, WAIT_MS_MAX, async () => {
        const { code } = await walrus(one, ['cluster', 'transfer-leadership', '--to', to]);
        return code === 0; // a voter first has to be one
      });
      await waitFor('it says so', WAIT_MS_MAX, async () => {
        return (await cluster.metadataLeader())?.nodeId === Number(to);
      });
    }
    const nobody = ['cluster', 'transfer-leadership', '--to', '9'];
    expect(await failureOf(one, ...nobody)).toEqual([1, 'INVALID_MEMBERSHIP']);

    const { disks } = (await json('cluster', 'status')) as { disks: { diskId: string }[] };
    const [, disk = { diskId: '' }] = disks;
    const mark = ['cluster', 'mark-disk-lost', disk.diskId.slice(0, 8), '--yes'];
    expect((await failureOf(one, ...mark))[1]).toBe('CONFLICT');
    expect((await failureOf(one, 'cluster', 'mark-disk-lost', 'ffffffff'))[1]).toBe('DISK_REFUSED');
    await cluster.nodes[1]?.kill();
    await waitFor('the disk is marked lost', WAIT_MS_MAX, async () => {
      return (await walrus(one, mark)).code === 0; // once its node counts as down
    });
    const again = { diskId: disk.diskId, nodeId: 2, isLost: true, segments: 0, blocked: 0 };
    expect(await json(...mark)).toMatchObject(again);
  },
  TEST_MS_MAX,
);

test('users and ACLs, from the command line to the metadata', async () => {
  const file = path.join(sharedDirectory, 'password');
  fs.writeFileSync(file, '\uFEFFsecret\r\n');
  const run = async (line: string): Promise<string> => {
    const { code, out, err } = await walrus(address, line);
    return `${code} ${out}${err}`.replaceAll(/ +/g, ' ').trim();
  };
  expect(await run(`user create alice --new-password-file ${file}`)).toBe('0 Created user alice');
  expect(await run('user create alice')).toContain('1 walrus: User alice already exists');
  expect(await run(`user password alcie --new-password-file ${file}`)).toContain('mean alice?');
  expect(await run('acl allow alice --read --topic orders-*,a --group billing')).toContain(
    'orders-*',
  );
  expect(await run('acl deny * --all --cluster')).toBe(
    '0 USER EFFECT OPERATION RESOURCE NAME\n* deny All cluster',
  );
  expect(await run('acl allow User:alice --read --topic a')).toContain(
    'Give the name alone: alice',
  );
  expect(await run('acl allow alice --read --topic a*b')).toContain('a * before its end');
  expect(await run('acl remove alice --topic orders-*')).toContain(
    'alice allow Read topic orders-*',
  );
  expect(await run('acl remove alice --topic orders-*')).toContain('3 walrus: No ACL matches');
  expect(await run('user delete alice')).toContain('alice still has 2 ACLs');
  expect(await run('user list')).toBe('0');
  const { out } = await walrus(address, ['acl', 'list', 'alice', '--json']);
  const rule = { pattern: 'literal', operation: 'Read', effect: 'allow' };
  expect(JSON.parse(out)).toEqual([
    { ...rule, principal: '*', resource: 'cluster', name: '*', operation: 'All', effect: 'deny' },
    { ...rule, principal: 'alice', resource: 'group', name: 'billing' },
    { ...rule, principal: 'alice', resource: 'topic', name: 'a' },
  ]);
  await run('acl remove alice');
  expect(await run('acl remove *')).not.toContain('keep this access');
  await run('acl allow * --read --topic a');
  await run('acl allow anonymous --read --topic a');
  expect(await run('acl remove *')).toContain('Clients without credentials keep this access');
  await run('acl remove anonymous');
});
