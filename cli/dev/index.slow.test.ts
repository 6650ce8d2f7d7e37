/** `walrus/testing` and `walrus dev -- COMMAND`, with real processes. */
import { afterEach, beforeEach, describe, expect, jest, test } from '@jest/globals';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { freeBasePort } from '../../base/testing/ports.ts';
import { connect } from '../../client/index.ts';
import type { Client, ClientOptions, TlsOptions } from '../../client/index.ts';
import { waitFor } from '../../scripts/tools/wait.ts';
import { startCluster } from './index.ts';
import type { ClusterOptions, TestCluster } from './index.ts';

jest.setTimeout(180_000);

const WALRUS = path.resolve(__dirname, '../walrus.mjs');
const WAIT_MS_MAX = 60_000;
const cleanups: (() => unknown)[] = [];
let temporary: string;

/** The processes of this test's nodes. Only Linux lists them this way. */
async function nodePids(): Promise<string[]> {
  const pids = fs.existsSync('/proc') ? fs.readdirSync('/proc') : [];
  const lines = await Promise.all(
    pids.map((pid) => fs.promises.readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => '')),
  );
  return pids.filter((_, index) => lines[index]!.includes(temporary));
}

async function leftovers(): Promise<string[]> {
  return [...(await nodePids()), ...fs.readdirSync(temporary)];
}

function cleanedUp(): Promise<void> {
  return waitFor('nothing is left', WAIT_MS_MAX, async () => (await leftovers()).length === 0);
}

beforeEach(() => {
  temporary = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-testing-'));
  jest.spyOn(os, 'tmpdir').mockReturnValue(temporary);
});

afterEach(async () => {
  jest.restoreAllMocks();
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
  const left = await leftovers();
  fs.rmSync(temporary, { recursive: true });
  expect(left).toEqual([]);
});

async function started(options: ClusterOptions): Promise<TestCluster> {
  const cluster = await startCluster(options);
  cleanups.push(() => cluster.stop());
  return cluster;
}

async function clientOf(
  { addresses, tls }: TestCluster,
  more: Partial<ClientOptions> = {},
): Promise<Client> {
  const client = await connect({ addresses, tls, requestTimeoutMs: WAIT_MS_MAX, ...more });
  cleanups.push(() => client.abort());
  return client;
}

function node(...args: string[]) {
  const env = { ...process.env, TMPDIR: temporary, WALRUS_CONTEXT: 'production' };
  return spawn(process.execPath, args, { env, detached: true });
}

async function outcomeOf(child: ReturnType<typeof node>) {
  const [out, err] = await Promise.all([
    text(child.stdout),
    text(child.stderr),
    once(child, 'close'),
  ]);
  return { code: child.exitCode, out, err };
}

describe('startCluster()', () => {
  test('keeps records through a kill, a restart and the loss of all nodes', async () => {
    const cluster = await started({ nodes: 3, topics: ['t'] });
    const client = await clientOf(cluster);
    expect(await client.admin.listTopics()).toMatchObject([{ name: 't', replicas: 3 }]);
    const producer = await client.producer({ topic: 't' });
    await cluster.node(1).kill();
    await expect(fetch(`http://${cluster.node(1).httpAddress}/livez`)).rejects.toThrow();
    await producer.deliver({ value: 'a' });
    await cluster.node(1).start();
    await cluster.node(2).restart();
    expect(fs.readFileSync(cluster.node(2).logFile, 'utf8')).toContain('the node is stopping');
    for (const each of cluster.nodes) await each.kill();
    for (const each of cluster.nodes) await each.start();
    await producer.deliver({ value: 'b' });
    const values = [];
    for await (const { value } of await client.consumer({ topic: 't', until: 'latest' }))
      values.push(String(value));
    expect(values).toEqual(['a', 'b']);
    expect(() => cluster.node(0)).toThrow('from 1 to 3');
    await cluster.stop();
    await expect(cluster.node(1).start()).rejects.toThrow('has been stopped');
  });

  test('enforces TLS, authentication and ACLs, and ignores WALRUS_ variables', async () => {
    jest.replaceProperty(process, 'env', { ...process.env, WALRUS_BROKERS: 'of the application' });
    const cluster = await started({
      tls: true,
      topics: ['t:2'],
      users: ['admin', 'ann'].map((name) => ({ name, password: 'secret' })),
      settings: { accessControl: 'on', superUsers: ['admin'] },
    });
    const describeAs = async (who: Partial<ClientOptions>) =>
      (await clientOf(cluster, who)).admin.describeTopic('t');
    const admin = { user: 'admin', password: 'secret' };
    expect((await describeAs(admin)).partitions).toHaveLength(2);
    await expect(describeAs({ ...admin, user: 'ann' })).rejects.toMatchObject({
      code: 'NOT_AUTHORIZED',
    });
    await expect(describeAs({})).rejects.toMatchObject({ code: 'AUTHENTICATION_FAILED' });
    await expect(describeAs({ ...admin, tls: false })).rejects.toThrow('TLS');
  });

  test('admits a client that has only the Secret of a WalrusUser', async () => {
    const { addresses, tls } = await started({
      tls: true,
      topics: ['t:2'],
      users: [{ name: 'admin', password: 'secret' }],
      settings: { accessControl: 'on', superUsers: ['admin'] },
    });
    const secretDir = fs.mkdtempSync(path.join(temporary, 'secret-'));
    cleanups.push(() => fs.rmSync(secretDir, { recursive: true }));
    const { caFile = '', ca = fs.readFileSync(caFile, 'utf8') } = tls as TlsOptions;
    const texts = { address: addresses[0]!, username: 'admin', password: 'secret', 'ca.crt': ca };
    for (const [key, value] of Object.entries(texts))
      fs.writeFileSync(path.join(secretDir, key), value);
    await using client = await connect({ secretDir });
    expect((await client.admin.describeTopic('t')).partitions).toHaveLength(2);
  });

  test('names a port that a node cannot open', async () => {
    const busy = await freeBasePort();
    await expect(started({ settings: { clientListeners: `other=${busy}` } })).rejects.toThrow(
      new RegExp(`^node 1 died .*${busy}`),
    );
  });

  test('gives up at its timeout', async () => {
    // The nodes cannot reach each other at this port.
    const settings = { peerAdvertisePort: await freeBasePort() };
    await expect(started({ nodes: 2, settings, startTimeoutMs: 100 })).rejects.toThrow(
      /not ready after 100 ms: waiting for .*node 2/,
    );
  });

  test('works under fake timers', async () => {
    jest.useFakeTimers();
    cleanups.push(() => jest.useRealTimers());
    const cluster = await started({ topics: ['t'] });
    await cluster.node(1).restart();
    jest.useRealTimers();
    expect(await (await clientOf(cluster)).admin.listTopics()).toMatchObject([{ name: 't' }]);
  });

  test('has a valid certificate under a fake date', async () => {
    jest.useFakeTimers({ now: new Date('2020-01-01') });
    cleanups.push(() => jest.useRealTimers());
    const cluster = await started({ tls: true });
    jest.useRealTimers();
    expect(await (await clientOf(cluster, { tls: cluster.tls })).admin.listTopics()).toEqual([]);
  });

  test('does not run the preloads of the tests in its nodes', async () => {
    const preload = `--import "data:text/javascript,process.env.WALRUS_BROKERS='x'"`;
    jest.replaceProperty(process, 'env', { ...process.env, NODE_OPTIONS: preload });
    expect((await started({})).nodes).toHaveLength(1);
  });

  test('does not make its nodes wait for the debugger of the tests', async () => {
    jest.replaceProperty(process, 'env', { ...process.env, NODE_OPTIONS: '--inspect-brk=0' });
    expect((await started({})).nodes).toHaveLength(1);
  });

  test('deletes a forgotten cluster whose nodes were all killed, under mocked timers', async () => {
    const script = `
      import { mock } from 'node:test';
      import { startCluster } from ${JSON.stringify(path.join(__dirname, 'index.ts'))};
      mock.timers.enable();
      await (await startCluster({ topics: ['t'] })).node(1).kill();`;
    expect(await outcomeOf(node('--input-type=module', '-e', script))).toMatchObject({ code: 0 });
    expect(await leftovers()).toEqual([]);
  });

  test('lets a process exit without stopping its cluster', async () => {
    const script = `await (await import(${JSON.stringify(path.join(__dirname, 'index.ts'))})).startCluster()`;
    expect(await outcomeOf(node('--input-type=module', '-e', script))).toMatchObject({ code: 0 });
    await cleanedUp();
  });
});

describe('walrus dev -- COMMAND', () => {
  const dev = (...args: string[]) => node(WALRUS, 'dev', '--nodes', '1', ...args);
  const script = (source: string) => dev('--', process.execPath, '-e', source);
  const WAITING = `process.on('SIGTERM', () => process.exit(7)); console.log('up'); process.stdin.resume()`;

  test('gives the command its cluster, its flags and standard output', async () => {
    const { code, out } = await outcomeOf(
      dev(
        '--topic',
        'orders:3',
        '--',
        process.execPath,
        WALRUS,
        'topic',
        'describe',
        'orders',
        '--json',
      ),
    );
    expect([code, JSON.parse(out)]).toMatchObject([0, { partitions: { length: 3 } }]);
  });

  test('reports a killed command and a missing one as a shell does', async () => {
    expect((await outcomeOf(script(`process.kill(process.pid, 'SIGKILL')`))).code).toBe(137);
    expect(await outcomeOf(dev('--', 'no-such-program', '--json'))).toEqual({
      code: 127,
      out: '',
      err: 'walrus: Cannot run "no-such-program": command not found\n',
    });
  });

  test('forwards a signal, and returns the exit code', async () => {
    const child = script(WAITING);
    await once(child.stdout, 'data');
    child.kill('SIGTERM');
    expect(await once(child, 'close')).toEqual([7, null]);
  });

  test('keeps running for a command that survives repeated signals', async () => {
    const child = script(`process.on('SIGINT', () => console.log('ignored')); ${WAITING}`);
    const closed = once(child, 'close');
    for (const signal of ['SIGINT', 'SIGINT', 'SIGTERM'] as const) {
      await Promise.race([once(child.stdout, 'data'), closed]);
      child.kill(signal);
    }
    expect(await closed).toEqual([7, null]);
  });

  test('leaves nothing behind if its process group is killed', async () => {
    const child = script(WAITING);
    await once(child.stdout, 'data');
    expect(await leftovers()).not.toEqual([]);
    process.kill(-child.pid!, 'SIGKILL');
    await cleanedUp();
  });

  // It finds the node through /proc.
  (process.platform === 'linux' ? test : test.skip)(
    'leaves nothing behind if it is killed while a node loads',
    async () => {
      const child = script('');
      await waitFor(
        'a node is spawned',
        WAIT_MS_MAX,
        async () => child.exitCode !== null || (await nodePids()).length > 0,
      );
      child.kill('SIGKILL');
      await cleanedUp();
    },
  );

  test('names a busy port, and does not run the command', async () => {
    const busy = await freeBasePort();
    expect(
      await outcomeOf(dev('--base-port', String(busy - 1), '--', 'echo', 'ran')),
    ).toMatchObject({ code: 1, out: '', err: expect.stringContaining(`Cannot use port ${busy}`) });
  });
});
