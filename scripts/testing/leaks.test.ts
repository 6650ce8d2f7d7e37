import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { expect, test } from '@jest/globals';

const LEAKY = `test('passes', (done) => {
  require('node:net').createServer().listen(0, '127.0.0.1', done);
});`;

test('a test file that leaves a socket open fails, and its advice finds the line', () => {
  const rootDir = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-leak-'));
  const config = JSON.stringify({
    rootDir,
    transform: {},
    testEnvironment: path.resolve('scripts/testing/environment.cjs'),
    testEnvironmentOptions: { leakGraceMs: 0 },
  });
  fs.writeFileSync(path.join(rootDir, 'leaky.test.js'), LEAKY);
  const { status, stderr } = spawnSync(
    process.execPath,
    ['node_modules/jest/bin/jest.js', '--config', config, '--forceExit', '--detectOpenHandles'],
    { encoding: 'utf8', env: { ...process.env, FORCE_COLOR: '0' } },
  );
  fs.rmSync(rootDir, { recursive: true });
  expect(stderr).toMatch(/This file leaks: .*TCPServerWrap.*--detectOpenHandles/);
  expect(stderr).toContain('leaky.test.js:2');
  expect(status).toBe(1);
});
