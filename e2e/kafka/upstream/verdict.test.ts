import fs from 'node:fs';
import { expect, test } from '@jest/globals';
import { UPSTREAM_MINUTES } from '../../../scripts/ci/kafkaSuites.ts';
import { KINDS, classify, findMissing, isLeftOut, parseExpectations } from './expectations.ts';
import { type Result, dueJobs } from './results.ts';

const PROFILE = { nodes: 1, autoCreate: true, partitions: 1 };
const METHOD = '[engine:junit-jupiter]/[class:kafka.ATest]/[test-template:testB(java.lang.String)]';
const EXPECTED = parseExpectations(`tests: 3

differs: Another text.
  ATest.testB#1 10 20

not run: It needs a controller.
  ATest.testB#2
`);

function result(invocation: number, status: Result['status'], lines: number[] = []): Result {
  const id = `${METHOD}/[test-template-invocation:#${invocation}]`;
  return { id, profile: PROFILE, alone: false, status, lines, detail: '' };
}

test.each([
  ['a listed failure', result(1, 'failed', [20]), 'differs'],
  ['a listed test that fails elsewhere', result(1, 'failed', [20, 30]), 'unexpected'],
  ['a listed failure that no longer runs', result(1, 'not run'), 'unexpected'],
  ['a listed test that cannot run', result(2, 'not run'), 'not run'],
  ['a failure of such a test', result(2, 'failed'), 'unexpected'],
  ['an unlisted failure', result(3, 'failed'), 'unexpected'],
  ['an unlisted test that does not run', result(3, 'not run'), 'unexpected'],
])('classifies %s', (_, given, kind) => {
  expect(classify(given, EXPECTED)).toBe(kind);
});

test('reports tests without a result', () => {
  const results = [1, 2, 3].map((each) => result(each, 'passed'));
  expect(findMissing(results, EXPECTED)).toEqual([]);
  expect(findMissing(results.slice(1), EXPECTED)).toEqual([
    'ATest.testB#1 is listed, but has no result',
    '2 results for 3 tests',
  ]);
});

test('leaves out a class, a method or one test, by its whole name', () => {
  const names = ['ATest', 'ATest.testB', 'ATest.testB#12', 'ATest.testB#1', 'ATest.test'];
  const matching = names.filter((name) =>
    isLeftOut(result(12, 'passed').id, parseExpectations(`tests: 0\n\nleft out: Slow.\n${name}`)),
  );
  expect(matching).toEqual(names.slice(0, 3));
});

test('rejects a listed test without a reason', () => {
  expect(() => parseExpectations('tests: 1\n\ndiffers:\n  ATest.testB')).toThrow('reason');
});

test('resumes a job, starts a deferred test over, and retries a failure alone', () => {
  const jobs = [{ id: METHOD, profile: PROFILE, alone: false }];
  const first = [result(1, 'passed'), result(2, 'deferred'), result(3, 'failed')];
  const due = (journal: Parameters<typeof dueJobs>[1]) =>
    dueJobs(jobs, journal, ({ status, attempts }) => status === 'failed' && attempts < 2);
  expect(due(first)).toMatchObject([
    { id: METHOD, skip: first.map(({ id }) => id) },
    { id: first[1]!.id, alone: false },
    { id: first[2]!.id, alone: true },
  ]);
  expect(due([...first, { finished: METHOD }, result(2, 'passed'), result(3, 'failed')])).toEqual(
    [],
  );
});

test('a deferred method is due until its tests have run again', () => {
  const due = (journal: Parameters<typeof dueJobs>[1]) => dueJobs([], journal, () => false);
  const finished = { finished: METHOD };
  const passed = result(1, 'passed');
  const first = [passed, { ...result(1, 'deferred'), id: METHOD }, finished];
  expect(due(first)).toMatchObject([{ id: METHOD }]);
  expect(due([...first, passed])).toMatchObject([{ id: METHOD, skip: [passed.id] }]);
  expect(due([...first, passed, finished])).toEqual([]);
});

test.each(Object.keys(UPSTREAM_MINUTES))('the manual has the counts of %s', (suite) => {
  const text = fs.readFileSync(`e2e/kafka/upstream/expected/${suite}.txt`, 'utf8');
  const { testCount, exceptions, leftOut } = parseExpectations(text);
  const byKind = Map.groupBy(exceptions.values(), ({ kind }) => kind);
  const counts = [
    testCount - exceptions.size,
    ...KINDS.map((kind) => byKind.get(kind)?.length ?? 0),
    leftOut.length,
  ];
  const rows = fs.readFileSync('docs/reference/kafka-clients.md', 'utf8').split('\n');
  expect(rows.find((row) => row.startsWith(`| \`${suite}\` |`))).toContain(
    `| ${counts.join(' | ')} |`,
  );
});
