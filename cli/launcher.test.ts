import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { afterEach, beforeEach, expect, test } from '@jest/globals';

const ROOT = path.resolve(__dirname, '..');

/** An installed package: the launcher beside compiled code. */
let folder: string;
beforeEach(() => {
  folder = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-launcher-'));
  for (const name of ['cli', 'dist/bundle'])
    fs.mkdirSync(path.join(folder, name), { recursive: true });
  fs.copyFileSync(path.join(ROOT, 'cli', 'walrus.mjs'), path.join(folder, 'cli', 'walrus.mjs'));
  fs.writeFileSync(path.join(folder, 'dist', 'bundle', 'main.js'), 'console.log("started")');
});
afterEach(() => {
  fs.rmSync(folder, { recursive: true });
});

/** What it says on a Node.js that has another version. */
function startOn(version: string): string {
  const pretend = `Object.defineProperty(process, 'versions', { value: { node: '${version}' } });
    Object.defineProperty(process, 'version', { value: 'v${version}' });`;
  const args = ['--import', `data:text/javascript,${encodeURIComponent(pretend)}`];
  const launcher = path.join(folder, 'cli', 'walrus.mjs');
  const { stdout, stderr } = spawnSync(process.execPath, [...args, launcher], { encoding: 'utf8' });
  return stdout + stderr;
}

test('an installed package starts on the versions of Node.js that package.json names', () => {
  const manifest = fs.readFileSync(path.join(ROOT, 'package.json'), 'utf8');
  const { engines } = JSON.parse(manifest) as { engines: { node: string } };
  const oldest = engines.node.replace('>=', '');
  expect(startOn(oldest)).toBe('started\n');
  const [major = 0, minor = 0] = oldest.split('.').map(Number);
  expect(startOn(`${major + 2}.0.0`)).toBe('started\n');
  for (const older of [`${major}.${minor - 1}.9`, `${major - 1}.99.0`, '20.20.2']) {
    expect(startOn(older)).toBe(
      `walrus: Node.js ${major}.${minor} or newer is needed, and this is v${older}\n`,
    );
  }
});

test('a package without compiled code says how to get it', () => {
  fs.rmSync(path.join(folder, 'dist'), { recursive: true });
  expect(startOn(process.versions.node)).toContain('npm install --ignore-scripts=false');
});

/** Makes the folder a checkout, without any packages. */
function makeCheckout(main: string): void {
  for (const name of ['scripts/bundle', 'scripts/tools/cache.ts', 'package.json'])
    fs.cpSync(path.join(ROOT, name), path.join(folder, name), { recursive: true });
  write('cli/main.ts', main);
  write('cli/dev/nodeMain.ts', '');
}

function installBundler(): void {
  fs.mkdirSync(path.join(folder, 'node_modules'));
  const esbuild = path.join('node_modules', 'esbuild');
  fs.symlinkSync(path.join(ROOT, esbuild), path.join(folder, esbuild));
}

function write(name: string, text: string): void {
  fs.mkdirSync(path.dirname(path.join(folder, name)), { recursive: true });
  fs.writeFileSync(path.join(folder, name), text);
}

const PRINTS_ITS_KIND = `console.log(import.meta.filename.endsWith('.ts') ? 'source' : 'bundle');`;

test('a checkout starts from a bundle, or from its source if it cannot make one', () => {
  makeCheckout(PRINTS_ITS_KIND);
  expect(startOn(process.versions.node)).toBe('source\n');
  installBundler();
  expect(startOn(process.versions.node)).toBe('bundle\n');
  write('cli/main.ts', 'console.log(;');
  expect(startOn(process.versions.node)).toMatch(/cli\/main\.ts:1[^]*SyntaxError/);
});

test('a checkout bundles again after an edit, and only then', () => {
  makeCheckout(`import { word } from '../base/word.ts'; console.log(word);`);
  installBundler();
  const manifest = path.join(folder, '.cache', 'bundles', 'latest.json');
  for (const word of ['one', 'two']) {
    write('base/word.ts', `export const word: string = '${word}';`);
    fs.utimesSync(path.join(folder, 'base', 'word.ts'), 0, 0);
    expect(startOn(process.versions.node)).toBe(`${word}\n`);
  }
  const { ctimeMs } = fs.statSync(manifest);
  expect(startOn(process.versions.node)).toBe('two\n');
  expect(fs.statSync(manifest).ctimeMs).toBe(ctimeMs);
});

test('worker threads run from the bundle, and stack traces name the lines of the source', () => {
  makeCheckout(`import '../node/io/someThread.ts';`);
  installBundler();
  write(
    'node/io/someThread.ts',
    `import path from 'node:path';
    import { Worker } from 'node:worker_threads';
    const file = new URL(\`./someWorker\${path.extname(import.meta.url)}\`, import.meta.url);
    new Worker(file).on('error', (cause) => {
      throw new Error('the thread has failed', { cause });
    });`,
  );
  write(
    'node/io/someWorker.ts',
    `${PRINTS_ITS_KIND}
    interface Erased {}
    function fail(): never { throw new Error('on purpose'); }
    fail();`,
  );
  const printed = startOn(process.versions.node);
  const root = fs.realpathSync(folder);
  expect(printed).toMatch(/^bundle\n/);
  expect(printed).toContain(`(${root}/node/io/someThread.ts:5:13)`);
  expect(printed).toContain(`at fail (${root}/node/io/someWorker.ts:3:36)`);
});
