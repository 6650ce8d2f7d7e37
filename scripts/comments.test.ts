/**
 * Comments are read beside code: their lines end at 100 columns. Tables and the linter's own words
 * may be longer.
 */
import fs from 'node:fs';
import path from 'node:path';
import { expect, test } from '@jest/globals';

const ROOT = path.resolve(__dirname, '..');
const COLUMNS_MAX = 100;
const COMMENT = /^ *(\/\*\*|\*|\/\/) /;
/** What is not ours, or made. */
const LEFT_OUT = /^(\..*|node_modules|dist)$/;
const MAY_BE_LONGER = /^ *(\*|\/\/) (\||oxlint-|@ts-)/;

function sources(folder = ROOT): string[] {
  return fs.readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    const file = path.join(folder, entry.name);
    if (entry.isDirectory()) return LEFT_OUT.test(entry.name) ? [] : sources(file);
    return /\.(tsx?|mjs)$/.test(entry.name) ? [file] : [];
  });
}

test('no line of a comment is longer than 100 columns', () => {
  const long = sources().flatMap((file) =>
    fs
      .readFileSync(file, 'utf8')
      .split('\n')
      .map((line, index) => ({ line, place: `${path.relative(ROOT, file)}:${index + 1}` }))
      .filter(({ line }) => line.length > COLUMNS_MAX)
      .filter(({ line }) => COMMENT.test(line) && !MAY_BE_LONGER.test(line))
      .map(({ place }) => place),
  );
  expect(long).toEqual([]);
});
