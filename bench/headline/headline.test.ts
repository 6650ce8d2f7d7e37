import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { KAFKA_NAME } from '../kafkaDriver.ts';
import { selectRows } from '../readmeTable.ts';
import { ratioChart } from './chart.ts';
import { compareRows } from './comparisons.ts';
import { writeHeadline, writeSizing } from './documents.ts';
import { parseHeadlineOptions } from './options.ts';
import { hasLevelledOff } from './levelRates.ts';
import { openResults, remainingClusters, saveResults } from './results.ts';
import type { Results } from './results.ts';
import { joinPasses } from './rows.ts';
import type { Figures } from './rows.ts';
import { sizingTable } from './sizing.ts';
import { comparisonTable, detailTable, scalingTable, targetTable, warmUpTable } from './tables.ts';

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

const RESULTS: Results = {
  version: '1.2.3',
  machine: 'today',
  command: parseHeadlineOptions([]).command,
  passes: [
    {
      name: 'Walrus',
      nodeCount: 3,
      rows: {
        'fixed-100': figures(123_456),
        'read-16': figures(400, 600),
        'failover-10000': figures(4000, 5000),
      },
      warmUp: { seconds: 90, gain: 2, hasConverged: true },
      failedRows: [],
    },
    {
      name: KAFKA_NAME,
      nodeCount: 3,
      rows: { 'fixed-100': { ...figures(61_728), threadMicros: 1 } },
      warmUp: { seconds: 400, gain: 5, hasConverged: false },
      failedRows: ['read-16'],
    },
  ],
};

const root = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-headline-'));
afterAll(() => {
  fs.rmSync(root, { recursive: true });
});

test('a comparison shows level, lost and failed rows', () => {
  const text = comparisonTable('Workload', compareRows(SIDES, 'values'));
  expect(text).toContain('| write, 16 partitions | records/s | 300 | 200 | 1.50 | level |');
  expect(text).toContain('16 partitions | ms, p50 | 8.00 | 4.00 | 0.50 | **Kafka** |');
  expect(text).toContain('| read, 16 partitions | records/s | - | - | - | failed |');
});

test('a selection always includes the worst row', () => {
  const ratios = { failed: '-', worst: '0.50', other: '0.90', 'write, 16 partitions': '2.00' };
  const rows = Object.entries(ratios).map(([title, ratio]) => [title, '', '', '', ratio]);
  expect(selectRows(rows, ['write-16'])).toEqual([rows[1], rows[3]]);
});

test('of two similar loads, a selection has the smaller lead in each unit', () => {
  const title = 'latency at 5,000/s, 16 partitions';
  const rows = [
    ['worst', 'ms, p50', '', '', '0.50'],
    [title, 'ms, p50', '', '', '0.90'],
    [`${title}, new topic`, 'ms, p50', '', '', '1.10'],
    [title, 'ms, p99', '', '', '3.04'],
    [`${title}, new topic`, 'ms, p99', '', '', '1.20'],
  ];
  expect(selectRows(rows, [['steady-16', 'new-steady-16']])).toEqual([rows[0], rows[1], rows[4]]);
});

test('the chart draws a loss as long as a win by the same factor, on the other side', () => {
  const ours = { ...SIDES[0]!, rows: { 'write-16': figures(400), 'steady-16': figures(8) } };
  const comparisons = compareRows([ours, SIDES[1]!], 'values');
  const chart = ratioChart('Title', [{ title: 'Speed', comparisons }]);
  expect(chart).toMatch(/<rect class="Kafka" x="375" y="\d+" width="90"/);
  expect(chart).toMatch(/<rect class="Walrus" x="465" y="\d+" width="90"/);
  expect(chart).not.toContain('NaN');
});

test('the scaling table has only the busiest thread', () => {
  expect(scalingTable(SIDES)).toContain('| Walrus | 2.00 | 2.00 |');
});

test('a run continues after its saved passes', () => {
  const plan = (mode: 'headline' | 'scaling', savedCount: number): string =>
    remainingClusters(['W', 'K'], mode, savedCount)
      .map(({ side, passCount }) => side.repeat(passCount))
      .join(' ');
  expect([0, 1, 2, 3, 4].map((count) => plan('headline', count))).toEqual([
    'W KK W',
    'KK W',
    'K W',
    'W',
    '',
  ]);
  expect(plan('scaling', 0)).toBe('W K');
});

test('saved results open unchanged, and only for the same measurement', () => {
  const file = path.join(root, 'results.json');
  const open = (...argv: string[]): Results =>
    openResults(file, {
      version: '2.0.0',
      machine: 'later',
      command: parseHeadlineOptions(argv).command,
    });
  expect(open().passes).toEqual([]);
  saveResults(file, RESULTS);
  expect(open('--results', file, '--step', '--no-write')).toEqual(RESULTS);
  expect(() => open('--seconds', '9')).toThrow(RESULTS.command);
  expect(() => open('--only', 'read')).toThrow('use those options');
  for (const text of ['', '{}', 'null']) {
    fs.writeFileSync(file, text);
    expect(open).toThrow('does not hold results');
  }
});

test('a warm-up lasts until four cycles bring no gain', () => {
  const series = [[], [9, 9, 9, 9], [1, 5, 4, 4, 4, 6], [1, 5, 4, 4, 5, 5.1]];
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

test('the printed tables have each range, the failover and the warm-up', () => {
  const details = detailTable(joinPasses(RESULTS.passes));
  expect(details).toContain('| `read-16` | Walrus | records/s | 500 | 400 | 600 |');
  expect(details).toContain('| `failover-10000` | Walrus | ms | 4,500 | 4,000 | 5,000 |');
  expect(warmUpTable(RESULTS.passes)).toContain('| Walrus | 90 | 2.00 | converged |');
});

test('a run rewrites the marked parts of the documents', () => {
  const names = ['README.md', 'docs/reference/benchmarks.md'];
  for (const name of names) fs.cpSync(name, path.join(root, name));
  fs.mkdirSync(path.join(root, 'docs/images'));
  writeHeadline(root, RESULTS);
  writeSizing(root, RESULTS);
  const read = (name: string): string => fs.readFileSync(path.join(root, name), 'utf8');
  expect(read('docs/reference/benchmarks.md')).toContain('| 123,000 | 61,700 | 2.00 | Walrus |');
  expect(read('docs/reference/benchmarks.md')).toContain('| 2.00 | 1.00 | 0.50 | **Kafka** |');
  for (const text of names.map(read)) {
    expect(text).toContain('Walrus 1.2.3, today, `npm run bench -- --headline --rounds');
    expect(text).toContain('30 records | records/s | 123,000 | 61,700 |');
    expect(text).toContain('30 records | µs per record in the busiest thread | 2.00 | 1.00 |');
    expect(text).toContain(`A warm-up of ${KAFKA_NAME} hit its limit`);
    expect(text).toContain(`\`read-16\` failed on ${KAFKA_NAME}`);
  }
  const page = read('docs/reference/benchmarks.md');
  expect(page).not.toContain('| target |');
  expect(page).toContain('| 3 nodes | failed |');
  expect(read('docs/images/headline.svg')).toContain('Walrus 1.2.3 beside');
});
