/**
 * Runs each example of docs/client.md and its reference against a real node, and compares what it
 * prints.
 */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { type TestCluster, startCluster } from '../../cli/dev/index.ts';

const ROOT = path.resolve(__dirname, '..', '..');
const ENTRY = pathToFileURL(path.join(ROOT, 'client', 'index.ts')).href;
const TEST_MS_MAX = 120_000;

interface Example {
  readonly source: string;
  readonly output: string;
}

function clientPages(): string {
  return ['client.md', 'reference/client-api.md']
    .map((page) => fs.readFileSync(path.join(ROOT, 'docs', page), 'utf8'))
    .join('');
}

/** Each block of TypeScript with the block of output behind it. */
function examples(): Example[] {
  const text = clientPages();
  const pairs = text.matchAll(/```ts\n([^]*?)```\n+It prints:\n+```\n([^]*?)```/g);
  return [...pairs].map(([, source = '', output = '']) => ({ source, output }));
}

let folder: string;
let cluster: TestCluster;
beforeAll(async () => {
  folder = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-client-doc-'));
  // One example adds an ACL, which needs access control.
  cluster = await startCluster({ settings: { accessControl: 'log', superUsers: ['admin'] } });
}, TEST_MS_MAX);
afterAll(async () => {
  await cluster.stop();
  fs.rmSync(folder, { recursive: true, force: true });
}, TEST_MS_MAX);

test('every block of TypeScript has its output', () => {
  const text = clientPages();
  expect(examples().length).toBe(text.split('```ts').length - 1);
});

test.each(examples().map((example, index) => [index + 1, example] as const))(
  'example %i prints its documented output',
  async (index, { source, output }) => {
    const file = path.join(folder, `example-${index}.mts`);
    const [address = ''] = cluster.addresses;
    fs.writeFileSync(
      file,
      source.replace('walrus-client', ENTRY).replaceAll('127.0.0.1:9091', address),
    );
    const { stdout } = await promisify(execFile)(process.execPath, [file], { cwd: folder });
    expect(stdout).toBe(output);
  },
  TEST_MS_MAX,
);

test(
  'the first example of docs/bullmq.md exits with 0 on SIGTERM, even if a job outlasts its timeout',
  async () => {
    const text = fs.readFileSync(path.join(ROOT, 'docs', 'bullmq.md'), 'utf8');
    const [, source = ''] = /```js\n([^]*?)```/.exec(text) ?? [];
    const slowMail = `async function sendMail(_, { signal }) {
      console.log('sending');
      await (await import('node:timers/promises')).setTimeout(600_000, null, { signal });
    }`;
    const file = path.join(folder, 'bullmq.mjs');
    const program = source
      .replace('walrus-client', ENTRY)
      .replace('127.0.0.1:9091', cluster.addresses[0]!)
      .replaceAll(/[26]0_000/g, '100');
    fs.writeFileSync(file, program + slowMail);
    using worker = spawn(process.execPath, [file], { stdio: ['ignore', 'pipe', 'ignore'] });
    const exit = once(worker, 'exit');
    await Promise.race([once(worker.stdout, 'data'), exit]);
    worker.kill('SIGTERM');
    expect(await exit).toEqual([0, null]);
  },
  TEST_MS_MAX,
);

test('the metrics that docs/monitoring.md names are there', async () => {
  const text = fs.readFileSync(path.join(ROOT, 'docs', 'monitoring.md'), 'utf8');
  // `walrus_cluster` is a label.
  const named = text.match(/(?<=`)walrus_(?!cluster`)\w+(?=`)/g) ?? [];
  const metrics = await (await fetch(`http://${cluster.node(1).httpAddress}/metrics`)).text();
  expect(named.length).toBeGreaterThan(3);
  expect(named.filter((name) => !metrics.includes(`# TYPE ${name} `))).toEqual([]);
});

test('docs/reference/metrics.md has every metric that a node exports, with its type', async () => {
  const text = fs.readFileSync(path.join(ROOT, 'docs', 'reference', 'metrics.md'), 'utf8');
  const metrics = await (await fetch(`http://${cluster.node(1).httpAddress}/metrics`)).text();
  const rows = [...metrics.matchAll(/^# TYPE (\w+) (\w+)$/gm)].map(
    ([, name = '', type = '']) => `| \`${name}\` | ${type} |`,
  );
  expect(rows).toContain('| `walrus_raft_term` | gauge |');
  expect(rows.filter((row) => !text.includes(row))).toEqual([]);
});
