import { expect, test } from '@jest/globals';
import { everydayTable, requestSizingTable } from './tables.ts';

const ROUND = {
  count: 15_000,
  bytes: 15e6,
  requestCount: 10_000,
  p50Ms: 7,
  p99Ms: 12,
  cpuMs: 9000,
  busiestThreadMs: 2000,
  diskWriteCount: 5000,
  diskBytes: 60e6,
};
const SIDE = { name: 'Walrus', isWarm: true, usual: ROUND, busy: ROUND };

test('the comparison has the CPU time per record of each side', () => {
  const other = { ...SIDE, name: 'Other', usual: { ...ROUND, count: 30_000 } };
  expect(everydayTable([SIDE, other])).toContain('all nodes | µs per record | 600 | 300 |');
});

test('the sizing guide scales requests and disk writes to a loop that is 60% busy', () => {
  const text = requestSizingTable(SIDE);
  expect(text).toContain('| measured | 1,000 | 1,500 | 20.0 | 500 | 6.00 |');
  expect(text).toContain('| extrapolated | 3,000 | 4,500 | 60.0 | 1,500 | 18.0 |');
});
