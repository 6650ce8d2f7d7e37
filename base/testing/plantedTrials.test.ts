import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, test } from '@jest/globals';
import { runTestsWithBugs } from './plantedTrials.ts';

const TESTS = `
  import assert from 'node:assert';
  import { test } from '@jest/globals';
  test('sound', () => assert.equal(1 + 1, 2));
  test('broken', () => assert.equal(2 + 2, 5, 'a wrong sum'));`;

test('runTestsWithBugs() reports a test that also fails without its bug', async () => {
  const directory = mkdtempSync(path.join(tmpdir(), 'walrus-planted-'));
  const file = 'sums.mjs';
  writeFileSync(path.join(directory, file), TESTS);
  const lines = await runTestsWithBugs([path.relative('.', path.join(directory, file))], {
    first: { file, find: '1 + 1', replace: '0', trial: 'sound' },
    second: { file, find: '2 + 2', replace: '0', trial: 'broken' },
  });
  rmSync(directory, { recursive: true });
  expect(lines).toEqual([
    'broken fails without a bug: a wrong sum',
    'first: ERR_ASSERTION',
    'second: ERR_ASSERTION',
  ]);
});
