/** The verdict, and the manual's table of clients. `UPDATE_GOLDEN=1` rewrites that table. */
import { readFileSync, writeFileSync } from 'node:fs';
import { expect, test } from '@jest/globals';
import { CLIENT_VERSIONS } from './clients.ts';
import { RUNNABLE_SIDES, SIDES, formatSymptoms, readResults } from './results.ts';
import type { Symptoms } from './results.ts';
import { findRegressions } from './verdict.ts';

const MANUAL = 'docs/reference/kafka-clients.md';

test.each<[string, Symptoms, Record<string, Symptoms>, number]>([
  ['the same symptom', { restart: ['stalled'] }, { 'sarama-2': { restart: ['stalled'] } }, 0],
  [
    'a race of another version',
    { restart: ['failed'] },
    { 'sarama-1': { decommission: ['failed'] } },
    0,
  ],
  [
    'a stall of another version',
    { restart: ['stalled'] },
    { 'sarama-1': { restart: ['stalled'] } },
    2,
  ],
  ['a symptom of a harder step', { restart: ['failed'] }, { 'sarama-2': { kill: ['failed'] } }, 2],
  ['a race of another library', { kill: ['crashed'] }, { 'java-2': { kill: ['crashed'] } }, 2],
])('compares with %s', (_, symptoms, recorded, count) => {
  const results = { walrus: {}, kafka: recorded, '0.7.0': recorded };
  const client = { name: 'sarama-2', library: 'sarama' };
  expect(findRegressions(client, symptoms, results)).toHaveLength(count);
});

test('every client has results for every side, and does no worse on Walrus', () => {
  const results = readResults();
  const names = CLIENT_VERSIONS.map(({ name }) => name).sort();
  for (const side of SIDES) expect(Object.keys(results[side]).sort()).toEqual(names);
  for (const client of CLIENT_VERSIONS)
    expect(findRegressions(client, results.walrus[client.name] ?? {}, results)).toEqual([]);
});

test('the manual has the recorded results', () => {
  const results = readResults();
  const rows = CLIENT_VERSIONS.map(({ name, library, version, hasRack }) => {
    const cells = RUNNABLE_SIDES.map((side) => formatSymptoms(results[side][name] ?? {}));
    return `| ${library} ${version}${hasRack ? ', with a rack' : ''} | ${cells.join(' | ')} |\n`;
  });
  const expected = readFileSync(MANUAL, 'utf8').replace(
    /(\| Client \| Walrus .*\n.*\n)(\|.*\n)*/,
    `$1${rows.join('')}`,
  );
  if (process.env['UPDATE_GOLDEN'] === '1') writeFileSync(MANUAL, expected);
  expect(expected).toContain(rows.join(''));
  expect(readFileSync(MANUAL, 'utf8')).toBe(expected);
});
