import { expect, test } from '@jest/globals';
import { KAFKA_NAME } from '../kafkaDriver.ts';
import { parseHeadlineOptions } from './options.ts';
import type { Figures } from './rows.ts';
import { summaryTable, targetTable } from './tables.ts';

function figures(...values: number[]): Figures {
  return { values, p99Ms: NaN, cpuMicros: 6, amplification: 1.5, recordBytes: 500 };
}

const SIDES = [
  { name: 'Walrus', rows: { 'write-16': figures(900, 300, 100), 'steady-1': figures(8) } },
  { name: KAFKA_NAME, rows: { 'write-16': figures(200), 'steady-1': figures(4) } },
];

test('the summary shows won, lost and failed rows', () => {
  const summary = summaryTable(SIDES);
  expect(summary).toContain('| write, 16 partitions | 300/s | 200/s | 1.50 | 6.00 / 6.00 |');
  expect(summary).toContain('1 partition, p50 | 8.00 ms | 4.00 ms | **0.500** |');
  expect(summary).toContain('| read, 16 partitions | failed | failed | - |');
});

test('a target that was not measured is not met', () => {
  expect(targetTable(SIDES)).toContain("`write-16`: rate, of Kafka's | 1.50 | at least 2 | NO |");
  expect(targetTable(SIDES)).toContain('seconds | - | at most 5 | not measured |');
});

test('rows are picked by name or by kind, and only a whole run writes the documents', () => {
  const { rows, writesDocuments } = parseHeadlineOptions(['--only', 'commit,write-1']);
  expect(rows.map(({ name }) => name)).toEqual(['write-1', 'commit-1', 'commit-16']);
  expect([writesDocuments, parseHeadlineOptions([]).writesDocuments]).toEqual([false, true]);
  expect(() => parseHeadlineOptions(['--only', 'write-10'])).toThrow('there is no row');
});
