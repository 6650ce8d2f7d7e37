/** The headline results as Markdown. The first side is this checkout. */
import { KAFKA_NAME } from '../kafkaDriver.ts';
import { show, table, verdict } from '../report.ts';
import { fullNumber, shortNumber, spreadOf } from '../stats.ts';
import type { Comparison } from './comparisons.ts';
import type { Pass } from './results.ts';
import { ROWS, unitOf } from './rows.ts';
import type { Figures, Row, SideResults } from './rows.ts';

type Sides = readonly SideResults[];
type Target = readonly [title: string, value: number, bound: 'at least' | 'at most', limit: number];

function medianOf(side: SideResults | undefined, name: string): number {
  return spreadOf(side?.rows[name]?.values ?? []).median;
}

function costOf(
  side: SideResults | undefined,
  name: string,
  cost: 'cpuMicros' | 'amplification',
): number {
  return side?.rows[name]?.[cost] ?? NaN;
}

/** One line of progress. */
export function describeFigures(
  row: Row,
  { values, cpuMicros, threadMicros, amplification }: Figures,
): string {
  const costs = `${shortNumber(cpuMicros)} µs of CPU (${shortNumber(threadMicros)} in one thread), ${shortNumber(amplification)} B written per B`;
  return `${show(spreadOf(values))} ${unitOf(row)}, ${costs}`;
}

/** Walrus beside Kafka, with lost rows in bold. */
export function comparisonTable(title: string, comparisons: readonly Comparison[]): string {
  const rows = comparisons.map(({ row, unit, walrus, kafka, ratio, ahead }) => [
    row.title,
    unit,
    fullNumber(walrus),
    fullNumber(kafka),
    Number.isFinite(ratio) ? ratio.toFixed(2) : '-',
    ahead === 'Kafka' ? '**Kafka**' : ahead,
  ]);
  return table([title, 'Unit', 'Walrus', KAFKA_NAME, 'Times as fast', 'Ahead'], rows);
}

/** Every figure of every side. */
export function detailTable(sides: Sides): string {
  const rows = ROWS.flatMap((row) =>
    sides.flatMap(({ name, rows: { [row.name]: figures } }) => {
      if (figures === undefined) return [];
      const { values, p99Ms, cpuMicros, threadMicros, amplification } = figures;
      const { median, min, max } = spreadOf(values);
      const numbers = [median, min, max, p99Ms, cpuMicros, threadMicros, amplification];
      return [[`\`${row.name}\``, name, unitOf(row), ...numbers.map(fullNumber)]];
    }),
  );
  const costs = ['CPU, µs', 'Busiest thread, µs', 'Bytes written per byte'];
  return table(['Row', 'Side', 'Unit', 'Median', 'Min', 'Max', 'p99, ms', ...costs], rows);
}

/** For each side and row, the CPU time of the busiest thread. */
export function scalingTable(sides: Sides): string {
  const names = ROWS.map(({ name }) => name).filter((name) =>
    sides.some(({ rows }) => name in rows),
  );
  const cell = (figures: Figures | undefined): string =>
    figures === undefined ? 'failed' : fullNumber(figures.threadMicros);
  return table(
    ['Busiest thread of', ...names.map((name) => `\`${name}\`, µs`)],
    sides.map((side) => [side.name, ...names.map((name) => cell(side.rows[name]))]),
  );
}

/** What each side carries if its busiest thread is the limit, and what a lone request costs. */
export function cappedTable(sides: Sides): string {
  const cell = (figure: number | undefined): string =>
    figure === undefined ? '-' : fullNumber(figure);
  const medianOf = (figures?: Figures): number | undefined =>
    figures && spreadOf(figures.values).median;
  return table(
    ['Side', 'Capped, records/s', 'Busiest thread, µs', 'All threads, µs', 'Lone commits/s'],
    sides.map(({ name, rows: { 'capped-100': capped, 'commit-1': commit } }) => [
      name,
      ...[medianOf(capped), capped?.threadMicros, capped?.cpuMicros, medianOf(commit)].map(cell),
    ]),
  );
}

/** How each cluster's warm-up ended, in running order. */
export function warmUpTable(passes: readonly Pass[]): string {
  const rows = passes.flatMap(({ name, warmUp }) => {
    if (warmUp === undefined) return [];
    const outcome = warmUp.hasConverged ? 'converged' : 'hit its limit';
    return [[name, warmUp.seconds.toFixed(0), fullNumber(warmUp.gain), outcome]];
  });
  return table(['Cluster', 'Warm-up, s', 'Times its first cycle', 'Outcome'], rows);
}

/** What a reader of the figures must know, as sentences. */
export function problemsOf(passes: readonly Pass[]): string[] {
  const problems = new Set<string>();
  for (const [index, { name, warmUp, failedRows }] of passes.entries()) {
    if (warmUp?.hasConverged === false) {
      problems.add(`A warm-up of ${name} hit its limit, so that side may be faster than shown.`);
    }
    for (const row of failedRows)
      problems.add(`\`${row}\` failed on ${name} in pass ${index + 1}.`);
  }
  return [...problems];
}

/** The targets, and whether this run met them. */
export function targetTable(sides: Sides): string {
  const [ours] = sides;
  const kafka = sides.find(({ name }) => name === KAFKA_NAME);
  const ofKafka = (name: string, limit: number): Target => [
    `\`${name}\`: rate, of Kafka's`,
    medianOf(ours, name) / medianOf(kafka, name),
    'at least',
    limit,
  ];
  const slowdown = medianOf(ours, 'steady-100') / medianOf(ours, 'steady-1');
  const written = costOf(ours, 'steady-100', 'amplification');
  const ofNew = (name: string): number => medianOf(ours, name) / medianOf(ours, `new-${name}`);
  const targets: Target[] = [
    ...['write-16', 'write-100'].map((name) => ofKafka(name, 2)),
    ...['lz4-16', 'read-16', 'read-100', 'commit-1', 'commit-16'].map((name) => ofKafka(name, 1)),
    ['`steady-100`: p50, of that of `steady-1`', slowdown, 'at most', 2],
    ['`steady-100`: bytes written per byte', written, 'at most', 4],
    ["`write-16`: rate, of a new topic's", ofNew('write-16'), 'at least', 0.9],
    ["`steady-16`: p50, of a new topic's", ofNew('steady-16'), 'at most', 1.1],
    ['`failover-10000`: seconds', medianOf(ours, 'failover-10000') / 1000, 'at most', 5],
  ];
  const rows = targets.map(([title, value, bound, limit]) => {
    const isMet = bound === 'at least' ? value >= limit : value <= limit;
    const met = Number.isNaN(value) ? 'not measured' : verdict(isMet);
    return [title, shortNumber(value), `${bound} ${limit}`, met];
  });
  return table(['figure', 'measured', 'target', 'met'], rows);
}
