import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { indentJson, readableText, unescapeJson } from './views.ts';

test('indentJson() indents as JSON.stringify does', async () => {
  await fc.assert(
    fc.property(fc.jsonValue({ maxDepth: 5 }), (value) => {
      expect(indentJson(JSON.stringify(value, null, '\t'))).toBe(JSON.stringify(value, null, 2));
    }),
  );
});

test('indentJson() keeps every digit, and rejects what is not JSON', () => {
  expect(indentJson('[12345678901234567890,1.50]')).toBe('[\n  12345678901234567890,\n  1.50\n]');
  expect(indentJson('{a')).toBeNull();
});

test('unescapeJson() shows letters, and keeps the meaning', async () => {
  expect(unescapeJson('"M\\u00fc \\ud83e\\uddad \\\\u00fc \\u202e \\u00')).toBe(
    '"Mü 🦭 \\\\u00fc \\u202e \\u00',
  );
  await fc.assert(
    fc.property(fc.array(fc.oneof(fc.nat(127), fc.nat(0xffff))), (units) => {
      const json = `"${units.map((unit) => `\\u${unit.toString(16).padStart(4, '0')}`).join('')}"`;
      expect(JSON.parse(unescapeJson(json))).toBe(JSON.parse(json));
    }),
  );
});

test('a replacement character is text, and an invalid byte is not', () => {
  // {"a":"\ufffd"}, and the same with the byte 0xff.
  expect(readableText({ base64: 'eyJhIjoi77+9In0=' })).toBe('{"a":"\ufffd"}');
  expect(readableText({ base64: 'eyJhIjoi/yJ9' })).toBeNull();
});
