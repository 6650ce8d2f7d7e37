import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { linearRegex } from './linearRegex.ts';

const ATOMS = [
  'a',
  'b',
  '.',
  '[ab]',
  '[^a]',
  '\\d',
  '\\.',
  '(a|b1)',
  '(?:a*|)',
  '(^a|b$)',
  '(\\b)',
  '(\\B)',
];
const QUANTIFIERS = ['', '', '*', '+', '?', '*?', '{2}', '{1,2}', '{2,}', '|'];

test('linearRegex() agrees with RegExp', async () => {
  const part = fc.tuple(fc.constantFrom(...ATOMS), fc.constantFrom(...QUANTIFIERS));
  const patterns = fc.array(part, { maxLength: 3 }).map((parts) => parts.flat().join(''));
  const texts = fc.string({ unit: fc.constantFrom('a', 'b', '1', '.'), maxLength: 4 });
  await fc.assert(
    fc.property(patterns, texts, (pattern, text) => {
      expect(linearRegex(pattern)(text)).toBe(new RegExp(`^(?:${pattern})$`).test(text));
    }),
    { numRuns: 1000 },
  );
});

test('linearRegex() accepts escaped punctuation and bare braces, as RE2 does', () => {
  expect(linearRegex('a\\-[\\_\\]]{x}')('a-]{x}')).toBe(true);
});

test.each([
  ['(?i)orders-.*', 'ORDERS-eu', 'order'],
  ['(?i:a)b', 'Ab', 'AB'],
  ['(?i)a(?-i)b', 'Ab', 'AB'],
  ['((?i)a|b)c', 'Bc', 'BC'],
  ['(?sm)a$.^b', 'a\nb', 'a-b'],
  ['\\Qshop.eu\\E.*', 'shop.eu-1', 'shop-eu-1'],
  ['\\A(?P<team>\\pL+)-(?<id>\\d)\\z', 'ab-1', 'a1-1'],
  ['[\\w-.]+', 'a-b.c', 'a,b'],
  ['[][:upper:][:digit:]]+', 'A]1', 'a'],
])('linearRegex() reads %s as RE2 does', (pattern, match, other) => {
  expect([match, other].map(linearRegex(pattern))).toEqual([true, false]);
});

test.each(['\\p{Alpha}+', '\\p{Lower}+', '[\\u0061-\\u007a]+', '(?<n>x)|(?<n>ab)'])(
  'linearRegex() still accepts %s, which RE2 does not',
  (pattern) => {
    expect(['ab', '12'].map(linearRegex(pattern))).toEqual([true, false]);
  },
);

test('linearRegex() does not backtrack', () => {
  expect(linearRegex('(a+)+b')('a'.repeat(1000))).toBe(false);
});

test.each([
  '(a',
  'a)',
  '*',
  'a**',
  '[a',
  '\\',
  '\\1',
  '(?=a)',
  '(?x)a',
  '(?i){9}',
  '[[:vowel:]]',
  'a{2,1}',
  '((){99}){99}',
])('linearRegex() rejects %s', (pattern) => {
  expect(() => linearRegex(pattern)).toThrow(SyntaxError);
});
