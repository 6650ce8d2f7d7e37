import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { expect, test } from '@jest/globals';

const SOURCE = `test('fails', () => {
  require('node:fs').writeFileSync(__filename + '.pid', String(process.pid));
  throw new Error('on purpose');
});`;

test('files with real clusters share one worker, and both lanes report failures', () => {
  const rootDir = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-lanes-'));
  const runner = path.resolve('scripts/testing/runner.cjs');
  const config = JSON.stringify({ rootDir, transform: {}, runner, maxWorkers: 2 });
  const files = ['e2e/a', 'e2e/b', 'c'].map((name) => path.join(rootDir, `${name}.test.js`));
  fs.mkdirSync(path.join(rootDir, 'e2e'));
  for (const file of files) fs.writeFileSync(file, SOURCE);
  const args = ['node_modules/jest/bin/jest.js', '--config', config, '--json'];
  const { stdout } = spawnSync(process.execPath, args, { encoding: 'utf8' });
  const [a, b, c] = files.map((file) => fs.readFileSync(`${file}.pid`, 'utf8'));
  fs.rmSync(rootDir, { recursive: true });
  expect(JSON.parse(stdout)).toMatchObject({ numFailedTests: 3, success: false });
  expect([a === b, a === c]).toEqual([true, false]);
});
