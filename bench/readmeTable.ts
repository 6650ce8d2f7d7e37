/** The README's one table: an excerpt of the headline in docs/reference/benchmarks.md. */
import fs from 'node:fs';
import path from 'node:path';
import { rewriteMarked } from './documents.ts';
import { ROWS } from './headline/rows.ts';
import { KAFKA_NAME } from './kafkaDriver.ts';
import { table } from './report.ts';

/** The name of a row, or the names of similar loads, of which the less flattering one is shown. */
type Choice = string | readonly string[];

const CHOICES: readonly Choice[] = [
  ['steady-16', 'new-steady-16'],
  ['write-100', 'fixed-100'],
  'read-100',
  'commit-1',
  'transact-16',
];
const HEADER = ['Workload', 'Unit', 'Walrus', KAFKA_NAME];
const RATIO_COLUMN = HEADER.length;

type Cells = readonly string[];

export function writeReadmeTable(root: string): void {
  const page = fs.readFileSync(path.join(root, 'docs/reference/benchmarks.md'), 'utf8');
  const { rows, notes } = readSection(page, 'headline');
  const chosen = selectRows(rows, CHOICES).map((cells) => cells.slice(0, HEADER.length));
  rewriteMarked(path.join(root, 'README.md'), 'figures', [table(HEADER, chosen), notes]);
}

/** Returns the body of a section's table, and its sentences: the run and any problems. */
function readSection(page: string, name: string): { rows: Cells[]; notes: string } {
  const lines = (page.split(`<!-- ${name}: `)[1] ?? '').split('\n').slice(1);
  const body = lines.filter((line) => line.startsWith('| ')).slice(1);
  return {
    rows: body.map((line) => line.slice(2, -2).split(' | ')),
    notes: lines.filter((line) => /^[^|!]/.test(line)).join(' '),
  };
}

/** The chosen rows in each of their units, and always the one in which Walrus does worst. */
export function selectRows(rows: readonly Cells[], choices: readonly Choice[]): Cells[] {
  const chosen = choices.flatMap((choice) => {
    const names = [choice].flat();
    const titles = ROWS.filter(({ name }) => names.includes(name)).map(({ title }) => title);
    const similar = rows.filter(([title = '']) => titles.includes(title));
    const byUnit = Map.groupBy(similar, ([, unit]) => unit);
    return [...byUnit.values()].map((group) => findWorst(group) ?? group[0]);
  });
  const worst = findWorst(rows);
  return rows.filter((cells) => chosen.includes(cells) || cells === worst);
}

/** A row that has failed has no ratio. */
function findWorst(rows: readonly Cells[]): Cells | undefined {
  const ratios = rows.map((cells) => Number(cells[RATIO_COLUMN]));
  return rows[ratios.indexOf(Math.min(...ratios.filter(Number.isFinite)))];
}
