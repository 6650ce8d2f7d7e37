/** The samples of a scale-out, and the figures that follow from them. Pure. */
import type { Figure } from '../types.ts';

export const NODES_BEFORE = 3;
export const NODES_AFTER = 6;
/** The figures of the end are means over this time. */
const END_SECONDS = 30;

/** One interval. Its lists are by node. */
export interface Interval {
  /** Its end, counted from the start of the new nodes' processes. */
  readonly atSeconds: number;
  readonly producedMegabytesPerSecond: readonly number[];
  readonly cpuPercent: readonly number[];
  readonly p99Ms: number;
}

export interface Timeline {
  readonly name: string;
  readonly intervals: readonly Interval[];
}

export function summarize({ intervals }: Timeline): Figure[] {
  const lastSeconds = intervals.at(-1)?.atSeconds ?? 0;
  const before = intervals.filter(({ atSeconds }) => atSeconds <= 0);
  const after = intervals.filter(({ atSeconds }) => atSeconds > 0);
  const end = after.filter(({ atSeconds }) => atSeconds > lastSeconds - END_SECONDS);
  const helped = after.find(
    ({ producedMegabytesPerSecond: rates }) => 3 * sum(rates.slice(NODES_BEFORE)) > sum(rates),
  );
  const produced = averageByNode(end, 'producedMegabytesPerSecond');
  const rows = [
    ['Until the new nodes take a third of the produced bytes', 's', helped?.atSeconds ?? Infinity],
    [
      "The busiest node's share of them at the end",
      '%',
      (100 * Math.max(...produced)) / sum(produced),
    ],
    [
      "The busiest node's CPU before",
      '% of a core',
      Math.max(...averageByNode(before, 'cpuPercent')),
    ],
    [
      "The busiest node's CPU at the end",
      '% of a core',
      Math.max(...averageByNode(end, 'cpuPercent')),
    ],
    ['Highest p99 before', 'ms', findHighestP99(before)],
    ['Highest p99 during the scale-out', 'ms', findHighestP99(after)],
    ['Highest p99 at the end', 'ms', findHighestP99(end)],
  ] as const;
  return rows.map(([label, unit, value]) => ({ label, unit, values: [value] }));
}

function findHighestP99(intervals: readonly Interval[]): number {
  return Math.max(...intervals.map(({ p99Ms }) => p99Ms));
}

function averageByNode(
  intervals: readonly Interval[],
  key: 'producedMegabytesPerSecond' | 'cpuPercent',
): number[] {
  return Array.from(
    { length: NODES_AFTER },
    (_, node) => sum(intervals.map((each) => each[key][node] ?? 0)) / intervals.length,
  );
}

export function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
