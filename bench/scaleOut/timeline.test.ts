import { expect, test } from '@jest/globals';
import { summarize } from './timeline.ts';

const intervals = [
  { atSeconds: 0, producedMegabytesPerSecond: [4, 3, 3], cpuPercent: [40, 30, 30], p99Ms: 10 },
  { atSeconds: 30, producedMegabytesPerSecond: [3, 3, 3, 1], cpuPercent: [50], p99Ms: 90 },
  { atSeconds: 60, producedMegabytesPerSecond: [2, 2, 2, 2, 1, 1], cpuPercent: [25], p99Ms: 8 },
];

test('summarizes the time before, during and at the end of a scale-out', () => {
  const figures = summarize({ name: 'Walrus', intervals });
  expect(figures.flatMap(({ values }) => values)).toEqual([60, 20, 40, 25, 10, 90, 8]);
});

test('reports no time if the new nodes never take their share', () => {
  const [time] = summarize({ name: 'Walrus', intervals: intervals.slice(0, 2) });
  expect(time?.values).toEqual([Infinity]);
});
