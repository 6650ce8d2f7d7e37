import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { expect, test } from '@jest/globals';

interface Diagnostic {
  readonly labels: readonly [{ readonly span: { readonly offset: number; length: number } }];
}

/** Returns the pieces of a source that a rule reports. */
function lint(rule: string, source: string): string[] {
  using folder = fs.mkdtempDisposableSync(path.join(os.tmpdir(), 'walrus-lint-'));
  const config = {
    jsPlugins: [path.join(__dirname, 'plugin.ts')],
    categories: { correctness: 'off' },
    rules: { [`walrus/${rule}`]: 'error' },
  };
  fs.writeFileSync(path.join(folder.path, '.oxlintrc.json'), JSON.stringify(config));
  fs.writeFileSync(path.join(folder.path, 'tsconfig.json'), '{"compilerOptions":{"lib":["es5"]}}');
  fs.writeFileSync(path.join(folder.path, 'a.ts'), source);
  const args = [path.resolve('node_modules/oxlint/bin/oxlint'), '--format', 'json'];
  const { stdout } = spawnSync(process.execPath, args, { cwd: folder.path, encoding: 'utf8' });
  const { diagnostics } = JSON.parse(stdout) as { diagnostics: Diagnostic[] };
  return diagnostics
    .map(({ labels: [{ span }] }) => span)
    .sort((a, b) => a.offset - b.offset)
    .map(({ offset, length }) => source.slice(offset, offset + length));
}

test('no operand of `in` may have the type any', () => {
  const source = `
    const known = { a: 1 };
    for (const key in known) key in known;
    'a' in JSON.parse('1');
    JSON.parse('2') in known;
    'a' in missing;
    class Branded { #brand: any; is(other: object) { return #brand in other; } }`;
  expect(lint('no-unsafe-in', source)).toEqual([`JSON.parse('1')`, `JSON.parse('2')`, 'missing']);
});

test('a pattern must use every member of its inline type', () => {
  const source = `
    function whole({ a, b: c, 'd-e': f = 1 }: { a: 1; b: 2; 'd-e'?: 3 }) {}
    function rest({ a, ...others }: { a: 1; b: 2 }) {}
    function named({ a }: Pick<Named, 'a' | 'b'>) {}
    function twice({ a, a: { b } }: { a: { b: 1; c: 2 } }) {}
    function indexed({ a }: { [key: string]: 1 }) {}
    type Signature = ({ a }: { a: 1; b: 2 }) => void;
    function flat({ a }: { a: 1; one: 2 }) {}
    const arrow = ({ a }: { a?: 1; two?(): void } = {}) => a;
    const { a: { b } }: { a: { b: 1; three: 2 } } = other;
    function tuple([{ a }]: readonly [first?: { a: 1; four: 2 }]) {}
    function byIndex({ 0: { a } }: [{ a: 1; five: 2 }]) {}
    function record({ a }: Record<'a' | 'six', 1>) {}
    function unindexed({ a }: { a: 1; [seven: string]: 1 }) {}`;
  expect(lint('no-unused-destructured', source)).toEqual([
    'one: 2',
    'two?(): void',
    'three: 2',
    'four: 2',
    'five: 2',
    `'six'`,
    '[seven: string]: 1',
  ]);
});
