import path from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import { waitFor } from '../tools/wait.ts';
import { runGate } from './gate.ts';
import { mayRepeat } from './jestReport.ts';
import { formatCounts } from './results.ts';
import { runSuite } from './runSuite.ts';
import { quote } from './suite.ts';
import type { Suite } from './suite.ts';
import { ScratchRun } from './testing/scratchRun.ts';

let run: ScratchRun;

beforeEach(() => {
  run = new ScratchRun();
});

afterEach(() => run.remove());

function suite(command: string, rest: Partial<Suite> = {}): Suite {
  return { name: 'a/b', minutes: 1, command, ...rest };
}

describe('runSuite()', () => {
  test.each([
    ['a success', 'true', { verdict: 'ok', passed: 1, failed: 0 }],
    ['a killed command', 'kill -9 $$', { verdict: 'FAILED', passed: 0, failed: 1 }],
  ])('counts %s', async (_, command, result) => {
    expect(await runSuite(suite(command), run)).toMatchObject(result);
  });

  test.each([
    [
      'failed tests',
      ['failed', 'failed'],
      1,
      { failed: 2, notes: ['exit code 1', 'a.test.ts: the reason'] },
    ],
    ['a file that does not load', [], 0, { verdict: 'FAILED', failed: 1 }],
    ['a bad exit after passing tests', ['passed'], 1, { verdict: 'FAILED', passed: 1, failed: 1 }],
    ['a skipped test as no pass', ['passed', 'pending'], 0, { verdict: 'skipped', skipped: 1 }],
  ])('counts %s', async (_, statuses, exitCode, result) => {
    const command = run.fakeJest(statuses, exitCode);
    expect(await runSuite(suite(command, { tests: '' }), run)).toMatchObject(result);
  });

  test('lets a short suite skip tests, and does not count its report again', async () => {
    const short = suite(run.fakeJest(['passed', 'pending']), { tests: '', isShort: true });
    expect(await runSuite(short, run)).toMatchObject({ verdict: 'ok' });
    expect(await runSuite({ ...short, command: 'true' }, run)).toMatchObject({ verdict: 'FAILED' });
  });

  test.each([
    ['^a', 'FAILED'],
    ['^b', 'ok'],
  ])('judges a skip in a.test.ts, where %s may have none, as %s', async (strictTests, verdict) => {
    const command = run.fakeJest(['passed', 'pending']);
    const short = suite(command, { tests: '', isShort: true, strictTests });
    expect(await runSuite(short, run)).toMatchObject({ verdict });
  });

  test('cleans up after a failure, and prints the log', async () => {
    await runSuite(suite('echo oops >&2; exit 3', { cleanup: 'echo removed' }), run);
    expect(run.printed).toMatch(/\| oops\n.*\| removed\nFAILED +a\/b.*exit code 3/s);
  });

  test("ignores the caller's seed", async () => {
    process.env['TEST_SEED'] = '5';
    expect(await runSuite(suite('test -z "$TEST_SEED"'), run)).toMatchObject({ verdict: 'ok' });
  });

  test.each([
    ['seed 1  ok  ', 'stopped'],
    ['seed 1  FAILED NoLoss', 'FAILED'],
    ['seed 1 of crowd  FAILED NoLoss', 'FAILED'],
    ['FAIL a.test.ts', 'FAILED'],
  ])('judges an interruption after "%s" as %s', async (line, verdict) => {
    const command = `echo '${line}'; touch started; exec sleep 600`;
    const running = runSuite(suite(command, { cleanup: 'touch clean' }), run);
    await waitFor('the command runs', 60_000, () => run.has('started'));
    run.interrupt();
    expect(await running).toMatchObject({ verdict, passed: 0 });
    expect(run.has('clean')).toBe(true);
  });
});

describe('a test that times out', () => {
  test('is repeated once, and reported', async () => {
    const hangsOnce = `test('hangs once', (done) => {
      if (require('fs').existsSync('ran')) done();
      require('fs').writeFileSync('ran', '');
    }, 100);`;
    run.write('a.test.js', `${hangsOnce} test('always hangs', (done) => {}, 1);`);
    const jest = [process.execPath, path.resolve('node_modules/jest/bin/jest.js')];
    const command = [...jest, '--config={"transform":{}}'].map(quote).join(' ');
    const result = await runSuite(suite(command, { tests: '' }), run);
    expect(result).toMatchObject({ verdict: 'FAILED', passed: 1, failed: 1 });
    expect(result.notes).toContain('repeated after a timeout: a.test.js');
  });

  const TIMEOUT = 'Error: thrown: "Exceeded timeout of 5 ms for a test.';
  const NO_START = 'Error: The cluster did not start: not within 5 ms: node 1 serves';

  test.each([
    ['on virtual time', 'node/a', [TIMEOUT], true],
    ['before its cluster has started', 'e2e/a', [`${NO_START}\n`], true],
    ['because a node has crashed', 'e2e/a', [`${NO_START}; node 1 ended\n`], false],
    ['beside a failed assertion', 'node/a', [TIMEOUT, 'Error: record 3 is lost'], false],
    ['while it may wait for a lost record', 'e2e/a', [TIMEOUT], false],
  ])('%s is repeated only if that hides nothing', (_, name, failureMessages, isRepeated) => {
    const assertionResults = [{ status: 'failed', failureMessages }];
    expect(mayRepeat({ name, status: 'failed', message: '', assertionResults })).toBe(isRepeated);
  });
});

describe('runGate()', () => {
  test('runs no tests after a static failure', async () => {
    const results = await runGate([suite('false'), suite('true')], [suite('touch ran')], run);
    expect([formatCounts(results), run.has('ran')]).toEqual(['1 passed, 1 failed', false]);
  });

  test('runs one suite at a time, and fails for a skipped one', async () => {
    const tests = [suite('false'), suite('true'), suite('true', { needs: 'namespaces' })];
    expect(formatCounts(await runGate([], tests, run))).toBe('1 passed, 2 failed');
    expect(run.printed).toMatch(/^start.*\nFAILED.*\nstart.*\nok.*\nskipped/s);
  });

  test('fails if it is stopped', async () => {
    run.interrupt();
    expect(formatCounts(await runGate([], [suite('true')], run))).toBe('0 passed, 1 failed');
  });
});
