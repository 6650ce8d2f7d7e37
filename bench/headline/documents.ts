/** Writes the headline results into README.md and docs/reference/benchmarks.md. */
import fs from 'node:fs';
import path from 'node:path';
import { KAFKA_NAME } from '../kafkaDriver.ts';
import { rewriteMarked } from '../documents.ts';
import { writeReadmeTable } from '../readmeTable.ts';
import { ratioChart } from './chart.ts';
import { compareRows } from './comparisons.ts';
import type { Results } from './results.ts';
import { joinPasses } from './rows.ts';
import { sizingTable } from './sizing.ts';
import { cappedTable, comparisonTable, problemsOf } from './tables.ts';

const PAGE = 'docs/reference/benchmarks.md';
const CHART = '../images/headline.svg';
const CHART_TEXT = "Each workload's ratio to Kafka, in speed and in the busiest thread's CPU time";
/** The table has the busiest thread of this row, and the chart that of every row. */
const THREAD_ROW = 'fixed-100';

/** The version, the day, the machine and the command. */
export function headingOf({ version, machine, command }: Results): string {
  return `Walrus ${version}, ${machine}, \`${command}\`.`;
}

/** Writes the table, the chart and the README's excerpt. */
export function writeHeadline(root: string, results: Results): void {
  const sides = joinPasses(results.passes);
  const speeds = compareRows(sides, 'values');
  const tails = compareRows(sides, 'p99Ms');
  const threads = compareRows(sides, 'threadMicros');
  const problems = problemsOf(results.passes);

  const chart = ratioChart(`Walrus ${results.version} beside ${KAFKA_NAME}`, [
    { title: 'Throughput, or median latency', comparisons: speeds },
    { title: "The busiest thread's CPU time", comparisons: threads },
  ]);
  fs.writeFileSync(path.join(root, path.dirname(PAGE), CHART), chart);

  const thread = threads
    .filter(({ row }) => row.name === THREAD_ROW)
    .map((each) => ({ ...each, unit: `${each.unit} in the busiest thread` }));
  rewriteMarked(path.join(root, PAGE), 'headline', [
    headingOf(results),
    ...problems,
    `![${CHART_TEXT}](${CHART})`,
    comparisonTable('Workload', [...speeds, ...tails, ...thread]),
  ]);
  writeReadmeTable(root);
}

/** The same for `--sizing`. */
export function writeSizing(root: string, results: Results): void {
  rewriteMarked(path.join(root, PAGE), 'sizing', [
    headingOf(results),
    ...problemsOf(results.passes),
    sizingTable(joinPasses(results.passes)),
  ]);
}

/** The same for `--capped`. */
export function writeCapped(root: string, results: Results): void {
  rewriteMarked(path.join(root, PAGE), 'capped', [
    headingOf(results),
    ...problemsOf(results.passes),
    cappedTable(joinPasses(results.passes)),
  ]);
}
