import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import { waitFor } from '../tools/wait.ts';
import { listOpenFailures } from './explore.ts';
import type { Suite } from './suite.ts';
import { ScratchRun } from './testing/scratchRun.ts';
import { forget, readStatus, summarizeStatus, verify } from './verify.ts';

let run: ScratchRun;

beforeEach(() => {
  run = new ScratchRun();
});

afterEach(() => run.remove());

const A: Suite = { name: 'a', command: 'true', minutes: 1 };
const B: Suite = { ...A, name: 'b' };
const C: Suite = { ...A, name: 'c' };

async function namesRun(...suites: Suite[]): Promise<string[]> {
  return (await verify(suites, run)).map(({ name }) => name);
}

async function interruptIn(suites: Suite[]): Promise<string[]> {
  const running = namesRun(...suites);
  await waitFor('the slow suite runs', 60_000, () => run.has('started'));
  run.interrupt();
  return await running;
}

test('continues with the suites that did not fit, and says which are left', async () => {
  const suites = [{ ...A, minutes: 3 }, B, C];
  run.minutes = 1;
  expect(await namesRun(...suites)).toEqual(['b']);
  expect(summarizeStatus(readStatus(run.root, suites))).toEqual([
    '2 of 3 suites are left, about 4 minutes: a c',
  ]);
  run.minutes = 10;
  expect(await namesRun(...suites)).toEqual(['a', 'c']);
  expect(await namesRun(...suites)).toEqual([]);
});

test('an interrupted suite is left, and so are those after it', async () => {
  const suites = [A, { ...B, command: 'touch started; exec sleep 600' }, C];
  await interruptIn(suites);
  expect(readStatus(run.root, suites).map(({ outcome }) => outcome?.verdict)).toEqual([
    'ok',
    undefined,
    undefined,
  ]);
});

test.each<[string, () => Partial<Suite>]>([
  ['cannot run here', () => ({ needs: 'kubernetes', sharedCleanup: 'false' })],
  ['skips a test', () => ({ command: run.fakeJest(['passed', 'pending']), tests: '' })],
])('a suite that %s is left', async (_, fields) => {
  expect(await namesRun({ ...A, ...fields() })).toEqual(['a']);
  expect(await namesRun(A)).toEqual(['a']);
});

test('a failed suite is listed, and repeated only once it is forgotten', async () => {
  await namesRun({ ...A, command: 'false' }, B);
  expect(await namesRun(A, B)).toEqual([]);
  expect(summarizeStatus(readStatus(run.root, [A, B]))).toEqual([
    '0 of 2 suites are left.',
    'a failed: .ci/verify --restart --only a',
  ]);
  forget(run.root, [A]);
  expect(await namesRun(A, B)).toEqual(['a']);
});

test("a seed that fails in a hunt's clean run becomes an open failure", async () => {
  const replay = 'npm run sim -- --seed 4 --focus crowd';
  await namesRun({ ...A, command: `echo 'replay with: ${replay} --trace'; false` });
  expect(listOpenFailures(run.root)).toEqual([expect.stringContaining(replay)]);
});

describe('what suites share', () => {
  function sharing(name: string, command = 'true'): Suite {
    return { ...A, name, command: `touch cluster; ${command}`, sharedCleanup: 'rm cluster' };
  }

  test('is removed after the last of them, and after one that fails', async () => {
    const suites = [sharing('a'), sharing('b', 'false'), sharing('c'), sharing('d')];
    const names = await namesRun(...suites, { ...A, name: 'e' }, sharing('f'));
    expect(names.join(' ')).toBe('a b cleanup c d cleanup e f cleanup');
    expect(run.has('cluster')).toBe(false);
  });

  test('is removed after an interruption', async () => {
    await interruptIn([sharing('a', 'touch started; exec sleep 600'), sharing('b')]);
    expect(run.has('cluster')).toBe(false);
  });
});
