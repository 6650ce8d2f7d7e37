/** The simulator itself: it is deterministic, clean runs are clean, and planted bugs are found. */
import { execFile } from 'node:child_process';
import { describe, expect, test } from '@jest/globals';
import { readFileSync } from 'node:fs';
import { testInFull } from '../../base/testing/testInFull.ts';
import { checkChanges } from '../../base/testing/plant.ts';
import { PLANTED_BUGS, bugNamed, isFoundBy } from './bugs/index.ts';
import { PROPERTIES } from './properties.ts';

/** What a run of the simulator in a process of its own prints. */
function simulate(...args: string[]): Promise<string> {
  return new Promise((resolve) => {
    execFile(process.execPath, ['node/sim/main.ts', ...args], (_error, stdout, stderr) => {
      resolve(stdout + stderr);
    });
  });
}

/** The rows of the table below each heading of a document, without its head. */
function tablesOf(document: string): Map<string, string[][]> {
  const sections = document.split(/^#+ /m).map((section) => {
    const [heading = '', ...lines] = section.split('\n');
    const rows = lines.filter((line) => line.startsWith('| '));
    const cells = rows.map((row) => row.slice(2, -2).split(' | '));
    return [heading, cells.slice(1)] as const;
  });
  return new Map(sections);
}

const PROCESS_MS_MAX = 120_000;
/** A seed whose run is short. */
const SHORT = ['--seed', '10'];

describe('the simulator', () => {
  test(
    'gives the same trace for the same seed in two processes, and passes',
    async () => {
      const [one, two] = await Promise.all([simulate(...SHORT), simulate(...SHORT)]);
      expect(one).toContain('1 passed, 0 failed');
      expect(two).toBe(one);
    },
    PROCESS_MS_MAX,
  );

  test('gives the same trace in a worker, also after another run', async () => {
    const lines = (await simulate('--seeds', '10,10,10', '--jobs', '2')).trimEnd().split('\n');
    expect(lines).toEqual([lines[0], lines[0], lines[0], '3 passed, 0 failed']);
  });

  testInFull(
    'gives another trace for another seed',
    async () => {
      const digestOf = (output: string): string => /digest ([0-9a-f]{8})/.exec(output)?.[1] ?? '';
      const digests = [await simulate(...SHORT), await simulate('--seed', '12')].map(digestOf);
      expect(digests).not.toContain('');
      expect(new Set(digests).size).toBe(2);
    },
    PROCESS_MS_MAX,
  );

  testInFull.each(['AckBeforeFsync', 'LeaseIgnored'])(
    'finds the planted bug %s',
    async (name) => {
      const bug = bugNamed(name);
      const seeds = ['--seed', '1', '--count', String(bug.seeds)];
      const output = await simulate('--bug', name, ...seeds);
      const [, property = ''] = [...output.matchAll(/FAILED (\w+)/g)].at(-1) ?? [];
      expect(isFoundBy(bug, property)).toBe(true);
    },
    PROCESS_MS_MAX,
  );

  test('has planted bugs that match the source and have unique names', () => {
    for (const { changes } of PLANTED_BUGS) {
      expect(changes.length).toBeGreaterThan(0);
      expect(() => checkChanges(changes)).not.toThrow();
    }
    expect(new Set(PLANTED_BUGS.map(({ name }) => name)).size).toBe(PLANTED_BUGS.length);
    expect(PLANTED_BUGS.length).toBeGreaterThanOrEqual(12);
  });

  test('has its properties in docs/internals/simulator.md', () => {
    const documented = tablesOf(readFileSync('docs/internals/simulator.md', 'utf8'));
    const properties = documented.get('Checkers')?.flatMap(([names = '']) => names.split(', '));
    expect(properties?.sort()).toEqual([...PROPERTIES].sort());
  });
});
