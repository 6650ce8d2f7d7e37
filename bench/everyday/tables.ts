/** The results of the everyday workload as Markdown. Pure. */
import { table } from '../report.ts';
import { fullNumber } from '../stats.ts';

/** Records per second: of the comparison, and of the warm-up and the sizing guide. */
export const USUAL_RATE = 300;
export const BUSY_RATE = 1500;
/** As in the sizing guide for full batches. */
const UTILIZATION = 0.6;

/** The totals of one round. Those of disks are per node. */
export interface Round {
  readonly count: number;
  readonly bytes: number;
  /** Of the producers. */
  readonly requestCount: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly cpuMs: number;
  readonly busiestThreadMs: number;
  readonly diskWriteCount: number;
  readonly diskBytes: number;
}

export interface EverydayResults {
  readonly name: string;
  readonly isWarm: boolean;
  readonly usual: Round;
  readonly busy: Round;
}

const MEASURES: readonly (readonly [string, string, (round: Round) => number])[] = [
  ['CPU time of all nodes', 'µs per record', (each) => (1000 * each.cpuMs) / each.count],
  ['the busiest thread', 'µs per record', (each) => (1000 * each.busiestThreadMs) / each.count],
  ['from send to receipt', 'ms, p50', (each) => each.p50Ms],
  ['from send to receipt', 'ms, p99', (each) => each.p99Ms],
];

/** All sides at the usual rate. */
export function everydayTable(sides: readonly EverydayResults[]): string {
  return table(
    [`30 small services, ${USUAL_RATE} records/s`, 'Unit', ...sides.map(({ name }) => name)],
    MEASURES.map(([title, unit, measure]) => [
      title,
      unit,
      ...sides.map(({ usual }) => fullNumber(measure(usual))),
    ]),
  );
}

/** What three nodes need at both measured rates, and what they could take. */
export function requestSizingTable({ usual, busy }: EverydayResults): string {
  const row = (title: string, round: Round, rate: number): string[] => {
    const { count, requestCount, busiestThreadMs, diskWriteCount, diskBytes } = round;
    const totals = [requestCount, count, busiestThreadMs / 10, diskWriteCount, diskBytes / 1e6];
    return [title, ...totals.map((total) => fullNumber((total * rate) / count))];
  };
  return table(
    [
      '3 nodes',
      'produce requests/s',
      'records/s',
      'busiest loop, % of a core',
      'writes/s per disk',
      'MB/s per disk',
    ],
    [
      row('measured', usual, USUAL_RATE),
      row('measured', busy, BUSY_RATE),
      row('extrapolated', busy, (UTILIZATION * 1000 * busy.count) / busy.busiestThreadMs),
    ],
  );
}
