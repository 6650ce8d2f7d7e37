/**
 * `npm run e2e:examples`: runs examples/, the test of docs/testing-applications.md, and a smoke
 * test on Bun and Deno, against the packed tarballs and outside of the checkout. Linux only.
 */
import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import process from 'node:process';
import { messageOf } from '../../base/errors.ts';
import { CLIENT } from '../../scripts/release/clientPackage.ts';
import { EMBEDDED } from '../../scripts/release/embeddedPackage.ts';
import { packLibrary } from '../../scripts/release/libraryPackage.ts';
import { run } from '../../scripts/tools/commands.ts';
import { installInProject, pack } from '../../scripts/tools/installs.ts';

const ROOT = path.resolve(import.meta.dirname, '..', '..');
const STEP_MS_MAX = 300_000;
const BUN = `@oven/bun-linux-${process.arch === 'arm64' ? 'aarch64' : 'x64'}`;
const DENO = `@deno/linux-${process.arch}-glibc`;
const RUNTIMES = [`${BUN}@1.5.0`, `${DENO}@2.9.6`];
/** Pins the tools' own dependencies. Advance it when a tool needs a newer version. */
const PUBLISHED_BEFORE = '2027-01-06';

const SMOKE_TEST = `
import assert from 'node:assert/strict';
import { connect } from 'walrus-client';
import { startCluster } from 'walrus/testing';

const users = [{ name: 'ann', password: 'secret' }];
await using cluster = await startCluster({ topics: ['t'], tls: true, users });
const { addresses, tls } = cluster;
await using client = await connect({ addresses, tls, user: 'ann', password: 'secret' });
assert.match(await (await fetch(\`http://\${cluster.node(1).httpAddress}/console/\`)).text(), /<html/);
const codecs = ['none', 'gzip', 'snappy', 'lz4', 'zstd'];
for (const compression of codecs) {
  await using producer = await client.producer({ topic: 't', compression });
  await producer.deliver({ value: compression.repeat(200) });
}
const values = [];
for await (const { value } of await client.consumer({ topic: 't', group: 'g' }))
  if (values.push(String(value)) === codecs.length) break;
assert.deepEqual(values, codecs.map((codec) => codec.repeat(200)));
console.log('smoke test passed');
`;

function read(name: string): string {
  return fs.readFileSync(path.join(ROOT, name), 'utf8');
}

function dependenciesOf(example: string): string[] {
  const manifest = JSON.parse(read(`examples/${example}/package.json`)) as Record<
    string,
    Record<string, string>
  >;
  return Object.entries({ ...manifest['dependencies'], ...manifest['devDependencies'] }).map(
    (pair) => pair.join('@'),
  );
}

/** The project lies inside the tools' folder, so that all examples share one install of each. */
async function install(folder: string): Promise<{ tools: string; project: string }> {
  const packages = [
    ...['library', 'kafkajs', 'spool', 'outbox', 'opentelemetry', 'nestjs'].flatMap(dependenciesOf),
    ...RUNTIMES,
  ];
  const tools = await installInProject(
    path.join(folder, 'tools'),
    '--ignore-scripts',
    `--before=${PUBLISHED_BEFORE}`,
    ...packages,
  );
  const tarball = await pack(folder);
  const libraries = await Promise.all([CLIENT, EMBEDDED].map((each) => packLibrary(each, folder)));
  const project = await installInProject(path.join(tools, 'project'), tarball, ...libraries);
  const filter = (file: string): boolean => path.basename(file) !== 'node_modules';
  fs.cpSync(path.join(ROOT, 'examples'), project, { recursive: true, filter });
  const [, guide = ''] = /```js\n([^]*?)```/.exec(read('docs/testing-applications.md')) ?? [];
  assert.match(guide, /node:test/);
  for (const name of ['a', 'b']) fs.writeFileSync(path.join(project, `${name}.test.mts`), guide);
  fs.writeFileSync(path.join(project, 'smoke.mjs'), SMOKE_TEST);
  return { tools, project };
}

async function main(folder: string): Promise<void> {
  const { tools, project } = await install(folder);
  const programs = [
    path.dirname(process.execPath),
    path.join(project, 'node_modules', '.bin'),
    path.join(project, 'venv', 'bin'),
    path.join(tools, 'node_modules', BUN, 'bin'),
    path.join(tools, 'node_modules', DENO),
  ];
  const env = {
    ...process.env,
    PATH: [...programs, process.env['PATH']].join(path.delimiter),
    TMPDIR: folder,
    DENO_DIR: path.join(folder, 'deno'),
    DENO_NO_UPDATE_CHECK: '1',
    DO_NOT_TRACK: '1',
  };
  const shell = (line: string): Promise<string> => {
    process.stderr.write(`examples: ${process.uptime().toFixed(0)} s: ${line}\n`);
    return run('sh', ['-c', line], { cwd: project, env, isShown: true, timeoutMs: STEP_MS_MAX });
  };
  const tsc = path.join(ROOT, 'node_modules', '@typescript', 'native', 'bin', 'tsc');
  await shell(
    `node ${tsc} --strict --module nodenext --target es2022 --lib es2022 --noEmit a.test.mts`,
  );
  await shell('node --test --test-concurrency=2 a.test.mts b.test.mts');
  await shell('cd library && npm test -- --maxWorkers=2');
  await shell('cd kafkajs && npm test -- --maxWorkers=2');
  await shell('cd spool && npm test');
  for (const example of [
    'exactly-once',
    'webhooks',
    'reminders',
    'outbox',
    'opentelemetry',
    'nestjs',
  ])
    await shell(`cd ${example} && npm test`);
  await shell('python3 -m venv venv && venv/bin/pip install -q -r python/requirements.txt');
  await shell('cd python && walrus dev --nodes 1 --topic readings:3 -- pytest -q');
  for (const runtime of ['bun --no-install', 'deno run --allow-all'])
    assert.equal(await shell(`${runtime} smoke.mjs`), 'smoke test passed\n');
  const left = fs.readdirSync(folder).filter((name) => name.startsWith('walrus-cluster-'));
  assert.deepEqual(left, [], 'clusters were left behind');
}

// What npm tells its scripts would reach the npm that is run here.
for (const name of Object.keys(process.env))
  if (/^npm_(lifecycle|package|command)/.test(name)) Reflect.deleteProperty(process.env, name);
const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-examples-'));
fs.chmodSync(folder, 0o711); // under root, PostgreSQL runs as another user
try {
  await main(folder);
  fs.rmSync(folder, { recursive: true, force: true });
  process.stderr.write(`examples: passed in ${process.uptime().toFixed(0)} s\n`);
} catch (error) {
  process.stderr.write(`examples: failed, see ${folder}: ${messageOf(error)}\n`);
  process.exitCode = 1;
}
