/** `walrus kube status` and `walrus kube bundle`, with a kubeconfig and an API server on a port. */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import http from 'node:http';
import type { AddressInfo } from 'node:net';
import os from 'node:os';
import path from 'node:path';
import process from 'node:process';
import zlib from 'node:zlib';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { untar } from '../../scripts/image/untar.ts';
import { serve } from './apiOverHttp.ts';
import type { Served } from './apiOverHttp.ts';
import { World } from './world.ts';

const NAME = 'sea';
const MINUTE_MS = 60_000;
/** Each test starts processes, on a busy machine. */
const TEST_MS_MAX = 60_000;
const LOG = 'connecting to https://user:pa55@store\n';
const FAILED = { reason: 'Error', exitCode: 1, message: 'walrus: no disk (DISK_FAILED)\n' };

const PLUGIN = path.resolve('cli/kubectl-walrus.mjs');
const OTHER = 'other-config';
const world = new World();
let folder = '';
let served: Served | null = null;

/** As a plugin of kubectl. @returns what it prints, errors among it. */
async function kube(...args: readonly string[]): Promise<string> {
  const env = {
    ...process.env,
    // As in kubectl, a missing file is ignored, and the first one's context wins.
    KUBECONFIG: ['missing', served?.kubeconfig, OTHER].join(path.delimiter),
    PATH: folder,
    BROWSER: 'browser',
  };
  return await new Promise((resolve) => {
    execFile(process.execPath, [PLUGIN, ...args], { env, cwd: folder }, (_, out, err) =>
      resolve(out + err),
    );
  });
}

beforeAll(async () => {
  world.startOperator('a');
  world.apply(NAME, { replicas: 3, config: { httpApi: true } });
  await world.settle(NAME, 5 * MINUTE_MS);
  await world.run(MINUTE_MS); // for the first user
  const state = { waiting: { reason: 'CrashLoopBackOff' } };
  world.kubernetes.statuses.set(`${NAME}-3`, {
    phase: 'Running',
    conditions: [{ type: 'Ready', status: 'False' }],
    containerStatuses: [
      { name: 'node', restartCount: 2, state, lastState: { terminated: FAILED } },
    ],
  });
  await world.run(MINUTE_MS);
  folder = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-inspect-'));
  served = await serve(world.server, { '/log': LOG }, folder);
  const contexts = [{ name: 'lake', context: { cluster: 'c', user: 'u', namespace: 'lake' } }];
  fs.writeFileSync(
    path.join(folder, OTHER),
    JSON.stringify({ contexts, 'current-context': 'lake' }),
  );
}, TEST_MS_MAX);

afterAll(async () => {
  await served?.close();
  fs.rmSync(folder, { recursive: true, force: true });
});

test(
  '--context and --kubeconfig choose the cluster',
  async () => {
    expect(await kube('status', '--context', 'lake')).toMatch(
      /no WalrusCluster.*lake|lake.*no WalrusCluster/,
    );
    expect(await kube('status', '--context=typo')).toContain('has no context "typo"');
    expect(await kube('status', '--kubeconfig', OTHER)).toContain('names no cluster');
    expect(await kube('status', '--kubeconfig', 'missing')).toContain('Cannot read the kubeconfig');
  },
  TEST_MS_MAX,
);

test(
  'the status names the cause once, and each node',
  async () => {
    const text = await kube('status');
    const cause = 'sea-3 has failed (exit code 1, restarts: 2): no disk (DISK_FAILED)';
    expect(text).toMatch(/^ocean\/sea {2}not ready: NodesNotReady\n/);
    expect(text.split('LAST EVENTS')[0]?.split(cause)).toHaveLength(2);
    expect(text).not.toMatch(/^survives zone loss/m);
    expect(text).toMatch(/^survives host loss +no: CriticalDomains/m);
    expect(text).toMatch(/^in progress +waiting for node 3 to serve again/m);
    expect(text).toMatch(/^sea-3 +unreachable +no +Voter +CrashLoopBackOff +2 /m);
  },
  TEST_MS_MAX,
);

test(
  'a wrong name or namespace gets a list of the existing ones',
  async () => {
    expect(await kube('status', 'lake')).toContain('There are: sea\n');
    expect(await kube('status', '-n', 'pond')).toContain('There are: sea -n ocean\n');
  },
  TEST_MS_MAX,
);

test(
  'the bundle has logs without passwords, and says what it lacks',
  async () => {
    const file = path.join(folder, 'all.tar.gz');
    expect(await kube('bundle', file)).toContain(`${file}: `);
    const members = await untar(zlib.gunzipSync(fs.readFileSync(file)));
    const text = (end: string): string =>
      members.find((member) => member.path.endsWith(end))?.content.toString() ?? '';
    expect(text('logs/sea-3.previous.log')).toBe('connecting to https://REDACTED@store\n');
    expect(text('objects/Pod.json')).toContain('"sea-1"');
    expect(text('status.txt')).toContain('not ready');
    expect(text('left-out.txt')).toContain('nodes/sea-1.metrics.txt: ');
    expect(await kube('bundle', file)).toContain('already exists');
  },
  TEST_MS_MAX,
);

test(
  'of several clusters, the bundle is about the one that is named',
  async () => {
    world.apply('lake', {});
    expect(await kube('bundle')).toMatch(/There are several WalrusClusters in ocean\. Name one: /);
    expect(await kube('bundle', NAME)).toMatch(/^walrus-sea-\S+\.tar\.gz: \d+ files\n/);
  },
  TEST_MS_MAX,
);

/** Runs `console` with a node that answers a sign-in like this. */
async function openConsole(
  answer: object,
): Promise<{ said: string; sent: string; opened: string }> {
  let sent = '';
  const node = http.createServer((request, response) => {
    request.on('data', (chunk) => (sent += String(chunk)));
    request.on('end', () => response.end(JSON.stringify(answer)));
  });
  await once(node.listen(0, '127.0.0.1'), 'listening');
  const { port } = node.address() as AddressInfo;
  const script = (name: string, text: string) =>
    fs.writeFileSync(path.join(folder, name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
  fs.rmSync(path.join(folder, 'opened'), { force: true });
  script(
    'browser',
    '{ echo "$1"; [ ! -f "$1" ] || /bin/cat "$1"; } >opening; /bin/mv opening opened',
  );
  script(
    'kubectl',
    `echo "Forwarding from 127.0.0.1:${port} -> 9191"; until [ -s opened ]; do /bin/sleep 0.05; done; echo "$@" >&2; exit 1`,
  );
  const said = await kube('console', NAME);
  await once(node.close(), 'close');
  return { said, sent, opened: fs.readFileSync(path.join(folder, 'opened'), 'utf8') };
}

test('the console is forwarded from a ready pod, and opened as the first user', async () => {
  const { said, sent, opened } = await openConsole({ token: 'a+b' });
  expect(said).toMatch(
    /^console of sea-[12]: \S+#token=a%2Bb\n[^]*has ended: port-forward --context=k --server=\S+ --address 127.0.0.1 -n ocean pod\/sea-[12] :9191/,
  );
  const password = world.users.of(world.kubernetes.nodesOf('ocean', NAME)).passwords.get('sea-app');
  expect(JSON.parse(sent)).toEqual({ user: 'sea-app', password });
  // The browser's argument is a file without the token, which is gone afterwards.
  const [file = '', page] = opened.split('\n');
  expect([file, page, fs.existsSync(file)]).toEqual([
    expect.stringMatching(/^\/[^#]+\.html$/),
    expect.stringContaining('/console/#token=a%2Bb'),
    false,
  ]);
});

test('the console opens all the same if the first user is rejected', async () => {
  const { said, opened } = await openConsole({ message: 'Wrong password' });
  expect(said).toContain('cannot sign in as sea-app: Wrong password');
  expect(opened).toMatch(/^http:\/\/127\.0\.0\.1:\d+\/console\/\n$/);
});

test('the status names an open client port', async () => {
  world.apply('pond', { security: { accessControl: 'Disabled' } });
  await world.settle('pond', 5 * MINUTE_MS);
  expect(await kube('status', 'pond')).toMatch(/^PortsClosed:? +ClientPortOpen: Anybody/m);
});
