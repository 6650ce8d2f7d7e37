import { expect, test } from '@jest/globals';
import fc from 'fast-check';
import { indentJson } from './views.ts';

test('indentJson() indents as JSON.stringify does', () => {
  fc.assert(
    fc.property(fc.jsonValue({ maxDepth: 5 }), (value) => {
      expect(indentJson(JSON.stringify(value, null, '\t'))).toBe(JSON.stringify(value, null, 2));
    }),
  );
});

test('indentJson() keeps every digit, and rejects what is not JSON', () => {
  expect(indentJson('[12345678901234567890,1.50]')).toBe('[\n  12345678901234567890,\n  1.50\n]');
  expect(indentJson('{a')).toBeNull();
});
