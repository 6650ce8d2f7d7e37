/** Writes the headline results into README.md and docs/benchmarks.md. */
import fs from 'node:fs';
import path from 'node:path';
import { replaceMarked } from '../peers/documents.ts';
import type { SideResults } from './rows.ts';
import { sizingTable } from './sizing.ts';
import { detailTable, scalingTable, summaryTable } from './tables.ts';

const PAGE = 'docs/benchmarks.md';
const LEGEND =
  'Ranges cover all rounds, ratios divide the medians, *level* means ranges within 5%, and CPU is Walrus / Kafka per operation ([method and hardware](docs/benchmarks.md#with-kafkas-java-client)).';

/** @param setting - The day, the machine and the command. */
export function writeHeadline(root: string, sides: readonly SideResults[], setting: string): void {
  rewrite(path.join(root, 'README.md'), 'headline', `${summaryTable(sides)}\n\n${LEGEND}`);
  rewrite(path.join(root, PAGE), 'headline', `${setting}.\n\n${detailTable(sides)}`);
}

/** The same for `--scaling`. */
export function writeScaling(root: string, sides: readonly SideResults[], setting: string): void {
  rewrite(path.join(root, PAGE), 'scaling', `${setting}.\n\n${scalingTable(sides)}`);
}

/** The same for `--sizing`. */
export function writeSizing(root: string, sides: readonly SideResults[], setting: string): void {
  rewrite(path.join(root, PAGE), 'sizing', `${setting}.\n\n${sizingTable(sides)}`);
}

function rewrite(file: string, marker: string, content: string): void {
  fs.writeFileSync(file, replaceMarked(fs.readFileSync(file, 'utf8'), content, marker));
}
