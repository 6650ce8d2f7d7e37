/**
 * Results as text: tables in Markdown, to be read as they are and to be kept in
 * docs/reference/benchmarks.md.
 */
import type { ComparisonResult, MeasurementResult, Side } from './run.ts';
import { shortNumber } from './stats.ts';
import type { Spread } from './stats.ts';

const COMPARISON_HEAD = [
  '| item | ratio: median (min-max) | by CPU time | Walrus: median (min-max) | p50 / p99 ms | baseline: median (min-max) | p50 / p99 ms | target | met |',
  '|---|---|---|---|---|---|---|---|---|',
];
const MEASUREMENT_HEAD = [
  '| item | figure | median (min-max) | limit | met |',
  '|---|---|---|---|---|',
];

/** All results as text. */
export function showResults(
  comparisons: readonly ComparisonResult[],
  measurements: readonly MeasurementResult[],
): string {
  const lines: string[] = [];
  if (comparisons.length > 0) lines.push(...COMPARISON_HEAD, ...comparisons.map(comparisonRow), '');
  if (measurements.length > 0) lines.push(...MEASUREMENT_HEAD, ...measurements.flatMap(rowsOf), '');
  return lines.join('\n');
}

function comparisonRow(result: ComparisonResult): string {
  const { baseline, subject, unit } = result;
  return row([
    `\`${result.name}\`: ${result.title}`,
    show(result.ratio),
    result.processorRatio === null ? '' : shortNumber(result.processorRatio),
    `${show(subject.rate)} ${unit}`,
    latencies(subject),
    `${result.baselineName}: ${show(baseline.rate)} ${unit}`,
    latencies(baseline),
    result.target,
    verdict(result.isMet),
  ]);
}

function rowsOf({ name, figures }: MeasurementResult): string[] {
  return figures.map((figure) =>
    row([
      `\`${name}\``,
      figure.label,
      `${show(figure.spread)} ${figure.unit}`,
      figure.limit === undefined ? '' : `${figure.limit} ${figure.unit}`,
      verdict(figure.isMet),
    ]),
  );
}

/** A line of a table. */
export function row(cells: readonly string[]): string {
  return `| ${cells.join(' | ')} |`;
}

/** A Markdown table. */
export function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  return [row(head), `|${'---|'.repeat(head.length)}`, ...rows.map(row)].join('\n');
}

/** The median, and the range if there is one. */
export function show({ median, min, max }: Spread): string {
  const middle = shortNumber(median);
  return min === max ? middle : `${middle} (${shortNumber(min)}-${shortNumber(max)})`;
}

/** p50 and p99, where a side has them. */
export function latencies(side: Side): string {
  if (side.p50Ms === null || side.p99Ms === null) return '';
  return `${shortNumber(side.p50Ms)} / ${shortNumber(side.p99Ms)}`;
}

/** Whether a target is met, as a cell. */
export function verdict(isMet: boolean | null): string {
  if (isMet === null) return '';
  return isMet ? 'yes' : 'NO';
}
