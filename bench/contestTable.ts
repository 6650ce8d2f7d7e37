/** Writes the results of contests into docs/reference/benchmarks.md. */
import path from 'node:path';
import { rewriteMarked } from './documents.ts';
import { table } from './report.ts';
import type { ContestResult } from './run.ts';
import { fullNumber } from './stats.ts';

/** @param heading - The version, the day, the machine and the command. */
export function writeContests(
  root: string,
  section: string,
  contests: readonly ContestResult[],
  heading: string,
): void {
  const rows = contests.flatMap(({ title, comparisons }) =>
    comparisons.map(({ baselineName, subject, baseline, ratio }) => [
      title,
      baselineName,
      fullNumber(subject.rate.median),
      fullNumber(baseline.rate.median),
      (subject.rate.median / baseline.rate.median).toFixed(2),
      ratio.min.toFixed(2),
      ratio.max.toFixed(2),
    ]),
  );
  if (rows.length === 0) return; // Every peer was skipped.
  const head = [
    'Work',
    'Peer',
    'Walrus, records/s',
    'Peer, records/s',
    'Times as fast',
    'In the worst round',
    'In the best round',
  ];
  rewriteMarked(path.join(root, 'docs/reference/benchmarks.md'), section, [
    heading,
    table(head, rows),
  ]);
}
