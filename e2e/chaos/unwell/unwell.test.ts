/** The scenario's own checks must notice what they are there for. */
import { expect, test } from '@jest/globals';
import { checkHistory } from '../../history/check.ts';
import { buildHistory } from '../../history/numbers.ts';
import { parseOptions } from '../options.ts';
import { Flow } from './flow.ts';
import { isInconclusive, problemsOf, tableOf } from './verdict.ts';

test.each([
  [[1, 0, 2, 3, 4, 6, 5], []],
  [[0, 1, 2, 3, 4, 5], [{ anomaly: 'lost', isAllowed: false }]],
  [[6, 0, 1, 2, 3, 4, 5], [{ anomaly: 'reordered', isAllowed: false }]],
  [[0, 1, 2, 3, 4, 5, 6, 6], [{ anomaly: 'duplicate', isAllowed: true }]],
  [[0, 1, -1, 2, 3, 4, 5, 6], [{ anomaly: 'corrupt', isAllowed: false }]],
])('an ordered flow of %j has the findings %j', (numbers, findings) => {
  const flow = new Flow(new Array<number>(7).fill(0), true);
  for (const number of numbers) flow.arrived(number, 0);
  expect(checkHistory(buildHistory('t', 7, [flow.toReader('records')]))).toMatchObject(findings);
});

test('a flow times first arrivals, and gives missing records an infinite latency', () => {
  const flow = new Flow([0, 100, 200], true);
  flow.arrived(0, 900);
  flow.arrived(1, 110);
  flow.arrived(1, 5000);
  expect(flow.latencyMs(0.99, 100, 200)).toBe(10);
  expect(flow.latencyMs(0.99, 100, 300)).toBe(Infinity);
  expect(flow.latencyMs(0.99, 300, 400)).toBe(Infinity);
  flow.arrived(2, 210);
  expect(flow.latencyMs(1, 0, 300)).toBe(900);
});

test('problemsOf() names each missed target', () => {
  const times = { p99Ms: 1200, worstMs: 9000, healingMs: 6000, isStalled: false };
  const problems = problemsOf({
    fault: 'mtu',
    flows: [{ client: 'java', flow: 'jobs', ...times }],
    diagnosis: { afterMs: Infinity, text: 'Node 1 is catching up' },
    returnMs: 7000,
    idleShare: 1,
    violations: ['node 1 ended'],
  });
  expect(problems).toEqual([
    'node 1 ended',
    'java jobs, p99: 1.2 s, not within 1.0 s',
    'java jobs, after the fault: 6.0 s, not within 5.0 s',
    'a record through the healed node: 7.0 s, not within 5.0 s',
    'doctor missed it, and said "Node 1 is catching up"',
  ]);
});

test.each([
  ['loss-5:leader', 2300, 0],
  ['loss-5', 2500, 1],
  ['loss-20', 1200, 1],
])('under %s, a p99 of %i ms misses %i targets', (fault, p99Ms, count) => {
  const times = { p99Ms, worstMs: p99Ms, healingMs: 0, isStalled: false };
  const flows = [{ client: 'java', flow: 'jobs', ...times }];
  const rest = { diagnosis: null, returnMs: 0, idleShare: 1, violations: [] };
  expect(problemsOf({ fault, flows, ...rest })).toHaveLength(count);
});

test.each([
  ['--scenario unwell --faults mtu:boss', 'not "mtu:boss"'],
  ['--scenario unwell --seconds 10', '25..'],
  ['--scenario unwell --nodes 5', 'has 3 nodes'],
  ['--faults mtu', 'need --scenario unwell'],
])('%s is rejected', (line, message) => {
  expect(parseOptions(line.split(' '), 0)).toEqual(expect.stringContaining(message));
});

test('only slowness on a saturated machine is inconclusive', () => {
  const slow = {
    fault: '',
    flows: [],
    diagnosis: null,
    returnMs: 7000,
    violations: [],
    idleShare: 0,
  };
  const others = [{ idleShare: 0.5 }, { violations: ['1 duplicates'] }, { returnMs: 10 }];
  expect(isInconclusive(slow)).toBe(true);
  expect(others.filter((each) => isInconclusive({ ...slow, ...each }))).toEqual([]);
});

test("Kafka's slow trial on a saturated machine is inconclusive too, and its row shows why", () => {
  const times = { p99Ms: 1200, worstMs: 9000, healingMs: 10, isStalled: false };
  const trial = {
    fault: 'mtu',
    flows: [{ client: 'java', flow: 'jobs', ...times }],
    diagnosis: null,
    returnMs: null,
    violations: [],
    idleShare: 0.05,
  };
  expect(isInconclusive(trial)).toBe(true);
  expect(tableOf([trial])).toContain('| mtu | java | 1.2 s | 9.0 s | 10 ms | 5 % |');
});
