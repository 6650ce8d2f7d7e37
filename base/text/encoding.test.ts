import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { decodeText, decodeTextLeniently } from './encoding.ts';

const TEXT = '{"zone": "a", "dataDir": "/dätä/牙"}\r\n';

function utf16(text: string, isBig: boolean): Buffer {
  const bytes = Buffer.from(text, 'utf16le');
  return isBig ? bytes.swap16() : bytes;
}

describe('decodeText()', () => {
  test('reads what editors write', () => {
    const marked = `\uFEFF${TEXT}`;
    const files = [
      Buffer.from(TEXT),
      Buffer.from(marked),
      utf16(marked, false),
      utf16(marked, true),
    ];
    expect(files.map((bytes) => decodeText(bytes))).toEqual(files.map(() => TEXT));
    expect(files.map((bytes) => decodeTextLeniently(bytes))).toEqual(files.map(() => TEXT));
  });

  test('names the fix for a code page, instead of misreading it', () => {
    expect(() => decodeText(Buffer.from(TEXT, 'latin1'))).toThrow('save it in UTF-8');
  });

  test.each([
    ['UTF-16LE without a mark', utf16('secret', false)],
    ['UTF-16BE without a mark', utf16('secret', true)],
    ['half a surrogate pair', utf16('\uFEFFa\uD800b', false)],
    ['half a character', utf16('\uFEFFab', false).subarray(0, -1)],
  ])('rejects %s', (_, bytes) => {
    expect(() => decodeText(bytes)).toThrow('save it in UTF-8');
  });

  test('reads any text in UTF-8', async () => {
    await fc.assert(
      fc.property(fc.string({ unit: 'grapheme' }), (text) => {
        fc.pre(!text.includes('\0') && !text.startsWith('\uFEFF'));
        expect(decodeText(Buffer.from(text))).toBe(text);
      }),
      { numRuns: 300 },
    );
  });
});

test('decodeTextLeniently() keeps a certificate beside a Latin-1 comment', () => {
  const bytes = Buffer.from('# Zürich\n-----BEGIN', 'latin1');
  expect(decodeTextLeniently(bytes)).toBe('# Z\uFFFDrich\n-----BEGIN');
});
