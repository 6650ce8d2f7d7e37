import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { expect, test } from '@jest/globals';

const MODULES = {
  'product.js': `exports.uses = 0; exports.answer = () => require('./lazy.js');`,
  'lazy.js': `module.exports = 42;`,
  'effect.js': `exports.uses = 0;`,
  'importer.js': `require('./effect.js'); exports.uses = 0;`,
  'helper.js': `require('@jest/globals'); exports.uses = 0;`,
};

/** Reports what it finds, and then leaves as much behind as it can. */
const UNTIDY = `test('runs', () => {
  const product = require('./product.js');
  const found = {
    uses: ['product', 'effect', 'importer', 'helper'].map((name) => require('./' + name).uses++),
    isTidy: product.answer() === 42 && !globalThis.left && !process.env.LEFT && Date.now() > 0,
  };
  require('node:fs').appendFileSync(__dirname + '/found', JSON.stringify(found) + '\\n');
  globalThis.left = process.env.LEFT = 'yes';
  jest.spyOn(product, 'answer').mockReturnValue(0);
  jest.useFakeTimers({ now: 0 });
});`;

const FRESH = { uses: [0, 0, 0, 0], isTidy: true };

/** Runs two files with the same tests in one process. */
function runTwice(source: string): { status: number | null; found: unknown[] } {
  const rootDir = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-sharing-'));
  const config = JSON.stringify({
    rootDir,
    transform: {},
    testEnvironment: path.resolve('scripts/testing/environment.cjs'),
    runtime: path.resolve('scripts/testing/runtime.cjs'),
    testEnvironmentOptions: { sharing: { testFiles: '.', perFileModules: '(test|effect)\\.js$' } },
  });
  const files = { ...MODULES, 'a.test.js': source, 'b.test.js': source };
  for (const [name, text] of Object.entries(files))
    fs.writeFileSync(path.join(rootDir, name), text);
  const args = ['node_modules/jest/bin/jest.js', '--config', config, '--runInBand'];
  const { status } = spawnSync(process.execPath, args);
  const lines = fs.readFileSync(path.join(rootDir, 'found'), 'utf8').trimEnd().split('\n');
  fs.rmSync(rootDir, { recursive: true });
  return { status, found: lines.map((line): unknown => JSON.parse(line)) };
}

test("the next file gets the product's modules, and nothing else", () => {
  const reused = { uses: [1, 0, 0, 0], isTidy: true };
  expect(runTwice(UNTIDY)).toEqual({ status: 0, found: [FRESH, reused] });
});

test.each([
  ['fails', `test('fails', () => expect(1).toBe(2));`, 1],
  ['replaces modules', `jest.mock('./effect.js', () => ({ uses: 0 }));`, 0],
])('a file that %s shares no modules with the next', (_, extra, status) => {
  expect(runTwice(UNTIDY + extra)).toEqual({ status, found: [FRESH, FRESH] });
});

test('a failure in a reused sandbox fails the run', () => {
  const extra = `test('first', () => expect(require('./product.js').uses).toBe(1));`;
  expect(runTwice(UNTIDY + extra).status).toBe(1);
});

test("processes that tests start get none of the workers' flags", () => {
  expect(process.execArgv).not.toContain('--single-threaded-gc');
});
