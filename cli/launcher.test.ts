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
  for (const name of ['cli', 'dist/cli'])
    fs.mkdirSync(path.join(folder, name), { recursive: true });
  fs.copyFileSync(path.join(ROOT, 'cli', 'walrus.mjs'), path.join(folder, 'cli', 'walrus.mjs'));
  fs.writeFileSync(path.join(folder, 'dist', 'cli', 'main.js'), 'console.log("started")');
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

test('a checkout starts from its source', () => {
  fs.writeFileSync(path.join(folder, 'cli', 'main.ts'), 'console.log("from source")');
  expect(startOn(process.versions.node)).toBe('from source\n');
});
