import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { diffLines } from './lineDiff.ts';

function textWithout(runs: ReturnType<typeof diffLines>, change: string): string {
  return runs.flatMap((run) => (run.change === change ? [] : run.lines)).join('\n');
}

test('a difference keeps the common lines, whatever their line endings', () => {
  expect(diffLines('a\r\nb\r\nc\r\nd', 'a\nx\nc\ny\nd')).toEqual([
    { change: 'same', lines: ['a'] },
    { change: 'removed', lines: ['b'] },
    { change: 'added', lines: ['x'] },
    { change: 'same', lines: ['c'] },
    { change: 'added', lines: ['y'] },
    { change: 'same', lines: ['d'] },
  ]);
});

test('both texts can be rebuilt from their difference', async () => {
  const text = fc.array(fc.constantFrom('a', 'b', 'c', '')).map((lines) => lines.join('\n'));
  await fc.assert(
    fc.property(text, text, (before, after) => {
      const runs = diffLines(before, after);
      expect([textWithout(runs, 'added'), textWithout(runs, 'removed')]).toEqual([before, after]);
    }),
  );
});

test('long texts that differ throughout are shown as replaced', () => {
  const lines = (mark: string) => Array.from({ length: 100_000 }, (_, at) => mark + String(at));
  const runs = diffLines(lines('a').join('\n'), lines('b').join('\n'));
  expect(runs.map(({ change }) => change)).toEqual(['removed', 'added']);
});
