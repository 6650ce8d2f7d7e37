import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { expect, test } from '@jest/globals';
import { KAFKA_NAME } from '../kafkaDriver.ts';
import { writeHeadline, writeScaling, writeSizing } from './documents.ts';
import { parseHeadlineOptions } from './options.ts';
import { hasLevelledOff } from './levelRates.ts';
import { joinPasses } from './rows.ts';
import type { Figures } from './rows.ts';
import { sizingTable } from './sizing.ts';
import { summaryTable, targetTable } from './tables.ts';

function figures(...values: number[]): Figures {
  return {
    values,
    p99Ms: NaN,
    cpuMicros: 6,
    threadMicros: 2,
    amplification: 1.5,
    recordBytes: 500,
  };
}

const SIDES = [
  {
    name: 'Walrus',
    nodeCount: 3,
    rows: { 'write-16': figures(900, 300, 100), 'steady-16': figures(8) },
  },
  { name: KAFKA_NAME, nodeCount: 3, rows: { 'write-16': figures(200), 'steady-16': figures(4) } },
];

test('the summary shows level, lost and failed rows', () => {
  const summary = summaryTable(SIDES);
  expect(summary).toContain(
    '| write, 16 partitions | 100 to 900/s | 200 to 200/s | level | 6.00 / 6.00 |',
  );
  expect(summary).toContain('16 partitions, p50 | 8.00 to 8.00 ms | 4.00 to 4.00 ms | **0.500** |');
  expect(summary).toContain('| read, 16 partitions | failed | failed | - |');
});

test('a warm-up lasts until two cycles bring no gain', () => {
  const series = [[], [9, 9], [1, 5, 4, 4, 6], [1, 5, 4, 5, 5.1]];
  expect(series.map(hasLevelledOff)).toEqual([false, false, false, true]);
});

test('the passes of a side are joined', () => {
  const again = {
    name: 'Walrus',
    nodeCount: 3,
    rows: { 'steady-16': { ...figures(2), cpuMicros: 8 } },
  };
  expect(joinPasses([...SIDES, again])).toMatchObject([
    { rows: { 'write-16': { cpuMicros: 6 }, 'steady-16': { values: [8, 2], cpuMicros: 7 } } },
    SIDES[1]!,
  ]);
});

test('a target that was not measured is not met', () => {
  expect(targetTable(SIDES)).toContain("`write-16`: rate, of Kafka's | 1.50 | at least 2 | NO |");
  expect(targetTable(SIDES)).toContain('seconds | - | at most 5 | not measured |');
});

test('rows are picked by name or by kind, and only a whole run writes the documents', () => {
  const { rows, writesDocuments } = parseHeadlineOptions(['--only', 'commit,write-1']);
  expect(rows.map(({ name }) => name)).toEqual(['commit-1', 'write-1', 'commit-16']);
  expect([writesDocuments, parseHeadlineOptions([]).writesDocuments]).toEqual([false, true]);
  expect(() => parseHeadlineOptions(['--only', 'write-10'])).toThrow('there is no row');
});

test('the sizing guide extrapolates from one node, and names the scarcest resource', () => {
  const sizing = (usual: Partial<Figures>): string => {
    const rows = {
      'node-fixed': { ...figures(), ...usual },
      'node-read': figures(),
    };
    return sizingTable([{ name: 'Walrus, 6 nodes', nodeCount: 6, rows }, SIDES[1]!]);
  };
  expect(sizing({ threadMicros: 1 })).toMatch(
    /\| 6 nodes \| 200 MB.s \| a node's core \| 8.64 TB \| 28.9 days \|$/,
  );
  expect(sizing({ amplification: 10 })).toContain('| 60.0 MB/s | disk throughput |');
});

test('setups name their nodes and TLS', () => {
  expect(parseHeadlineOptions(['--scaling', '--setups', '9,3-tls'])).toMatchObject({
    setups: [
      { nodeCount: 9, hasTls: false },
      { nodeCount: 3, hasTls: true },
    ],
    writesDocuments: false,
  });
  expect(() => parseHeadlineOptions(['--setups', '2'])).toThrow('3 to 24 nodes');
});

test('a run rewrites the marked parts of the documents', () => {
  const root = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-headline-'));
  const names = ['README.md', 'docs/benchmarks.md'];
  for (const name of names) fs.cpSync(name, path.join(root, name));
  const rows = { 'write-100': figures(123), 'read-16': figures(456) };
  for (const write of [writeHeadline, writeScaling, writeSizing])
    write(root, [{ name: 'Walrus', nodeCount: 3, rows }], 'Today');
  const [readme, page] = names.map((name) => fs.readFileSync(path.join(root, name), 'utf8'));
  fs.rmSync(root, { recursive: true });
  expect(readme).toContain('| write, 100 partitions | 123 to 123/s |');
  expect(page).toContain('| `read-16` | Walrus | 456/s |');
  expect(page).toContain('| **2.00** of 6.00 µs, at 123/s |');
  expect(page).not.toContain('| target |');
  expect(page).toContain('| 3 nodes | failed |');
});
