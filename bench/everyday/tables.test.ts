import { expect, test } from '@jest/globals';
import { capacityTable, everydayTable, summarizeStep } from './tables.ts';

const ROUND = {
  count: 15_000,
  elapsedMs: 10_000,
  requestCount: 10_000,
  p50Ms: 7,
  p99Ms: 12,
  lateMs: 0.5,
  clientCpuMs: 4000,
  cpuMs: 9000,
  busiestThreadMs: 2000,
  diskWriteCount: 5000,
  diskBytes: 60e6,
};
const SIDE = { name: 'Walrus', isWarm: true, steps: [summarizeStep(2000, [ROUND])] };

test('the comparison has the CPU time per record of each side', () => {
  const other = {
    ...SIDE,
    name: 'Other',
    steps: [summarizeStep(2000, [{ ...ROUND, count: 30_000 }])],
  };
  expect(everydayTable([SIDE, other])).toContain('all nodes | µs per record | 600 | 300 |');
});

test('a step shows the round with the median p99, per second that it really took', () => {
  const rounds = [{ ...ROUND, p99Ms: 100, count: 1 }, { ...ROUND, p99Ms: 9, count: 1 }, ROUND];
  expect(capacityTable([{ ...SIDE, steps: [summarizeStep(2000, rounds)] }])).toContain(
    '| Walrus | 2,000 | 7.00 | 9.00 / 12.0 / 100 | 0.5 | 1,500 | 1,000 | 20.0 | 90.0 | 40.0 | 500 | 6.00 |',
  );
});
