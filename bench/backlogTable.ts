/** Writes the results of the item `backlog` into docs/reference/benchmarks.md. */
import path from 'node:path';
import { rewriteMarked } from './documents.ts';
import { KAFKA_NAME } from './kafkaDriver.ts';
import { table } from './report.ts';
import type { MeasurementResult } from './run.ts';
import { fullNumber } from './stats.ts';

const OURS = 'Walrus, ';

/** @param heading - The version, the day, the machine and the command. */
export function writeBacklog(
  root: string,
  measurements: readonly MeasurementResult[],
  heading: string,
): void {
  const figures = measurements.flatMap((each) => each.figures);
  const rows = figures
    .filter(({ label }) => label.startsWith(OURS))
    .map(({ label, unit, spread }) => {
      const what = label.slice(OURS.length);
      const kafka = figures.find((each) => each.label === `${KAFKA_NAME}, ${what}`);
      return [what, unit, fullNumber(spread.median), fullNumber(kafka?.spread.median ?? NaN)];
    });
  rewriteMarked(path.join(root, 'docs/reference/benchmarks.md'), 'backlog', [
    heading,
    table(['Backlog', 'Unit', 'Walrus', KAFKA_NAME], rows),
  ]);
}
