/** The manual agrees with the table of quirks. `UPDATE_GOLDEN=1` rewrites its list. */
import { readFileSync, writeFileSync } from 'node:fs';
import { expect, test } from '@jest/globals';
import { QUIRK_ROWS } from './quirkTable.ts';

const FILE = 'docs/reference/kafka-clients.md';

function linkTo(report: string | undefined): string {
  return report === undefined ? '' : `[#${report.split('/').at(-1) ?? ''}](${report})`;
}

test('docs/reference/kafka-clients.md lists every quirk', () => {
  const rows = QUIRK_ROWS.map(([, { libraries, versions, behavior, handling, report }]) => {
    const cells = [libraries.join(', '), versions, behavior, handling, linkTo(report)];
    return `| ${cells.join(' | ')} |\n`;
  }).join('');
  const expected = readFileSync(FILE, 'utf8').replace(
    /(\| Library \| Versions \| Quirk .*\n.*\n)(\|.*\n)*/,
    `$1${rows}`,
  );
  if (process.env['UPDATE_GOLDEN'] === '1') writeFileSync(FILE, expected);
  expect(expected).toContain(rows);
  expect(readFileSync(FILE, 'utf8')).toBe(expected);
});
