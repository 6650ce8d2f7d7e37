/** Writes the headline results into README.md and docs/benchmarks.md. */
import fs from 'node:fs';
import path from 'node:path';
import { replaceMarked } from '../peers/documents.ts';
import type { SideResults } from './rows.ts';
import { detailTable, summaryTable, targetTable } from './tables.ts';

const LEGEND =
  'Walrus loses the rows in bold. Costs are Walrus / Kafka: the CPU time of three nodes, and what one node writes to its disk per byte of payload.';

/** @param setting - The day, the machine and the command. */
export function writeHeadline(root: string, sides: readonly SideResults[], setting: string): void {
  const summary = `${summaryTable(sides)}\n\n${LEGEND}\n${setting}.`;
  const details = [summary, targetTable(sides), detailTable(sides)].join('\n\n');
  for (const [name, marker, content] of [
    ['README.md', 'headline', summary],
    ['docs/benchmarks.md', 'headline', details],
  ] as const) {
    const file = path.join(root, name);
    fs.writeFileSync(file, replaceMarked(fs.readFileSync(file, 'utf8'), content, marker));
  }
}
