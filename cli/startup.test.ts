import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { expect, test } from '@jest/globals';

const ROOT = path.resolve(__dirname, '..');
const BUNDLES = path.join(ROOT, '.cache', 'bundles');
/** Writes the files that a process loads to its file descriptor 3. */
const WATCH = `
import fs from 'node:fs';
import { registerHooks } from 'node:module';
registerHooks({
  load(url, context, next) {
    if (url.startsWith('file:')) fs.writeSync(3, url + '\\n');
    return next(url, context);
  },
});`;

function sourcesOf(file: string): string[] {
  if (!file.startsWith(BUNDLES)) return [file];
  const { sources } = JSON.parse(fs.readFileSync(`${file}.map`, 'utf8')) as { sources: string[] };
  return sources.map((source) => path.resolve(path.dirname(file), source));
}

function filesLoadedBy(...args: string[]): string[] {
  const watch = `data:text/javascript,${encodeURIComponent(WATCH)}`;
  const run = spawnSync(
    process.execPath,
    ['--import', watch, path.join(ROOT, 'cli', 'walrus.mjs'), ...args],
    { stdio: ['ignore', 'pipe', 'inherit', 'pipe'], encoding: 'utf8' },
  );
  expect(run.status).toBe(0);
  const urls = (run.output[3] ?? '').trim().split('\n');
  return urls
    .flatMap((url) => sourcesOf(new URL(url).pathname))
    .map((file) => path.relative(ROOT, file))
    .filter((file) => !file.startsWith('scripts/bundle/'));
}

test('the version and the command list load no command module', () => {
  for (const flag of ['--version', '--help']) {
    const files = filesLoadedBy(flag);
    expect(files).toContain('cli/dispatch.ts');
    expect(files.filter((file) => /^(cli\/commands|client|node_modules)\//.test(file))).toEqual([]);
    expect(files.length).toBeLessThan(22);
  }
});

test('only the commands that run a node or the operator load its code and packages', () => {
  const commands = ['topic list', 'node', 'operator', 'dev', 'consume', 'cluster status', 'repl'];
  for (const command of commands) {
    const files = filesLoadedBy(...command.split(' '), '--help');
    expect(files.filter((file) => /^node_modules\/|^(node|operator)\/main/.test(file))).toEqual([]);
  }
});
