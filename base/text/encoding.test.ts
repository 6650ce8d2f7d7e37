import { describe, expect, test } from '@jest/globals';
import fc from 'fast-check';
import { decodeText, decodeTextLeniently, encodingOf } from './encoding.ts';

const TEXT = '{"zone": "a", "dataDir": "/dätä/牙"}\r\n';

function utf16(text: string, isBig: boolean): Buffer {
  const bytes = Buffer.from(text, 'utf16le');
  return isBig ? bytes.swap16() : bytes;
}

describe('decodeText()', () => {
  test('reads what editors write', () => {
    const marked = `\uFEFF${TEXT}`;
    const files = [TEXT, marked].flatMap((text) => [
      Buffer.from(text),
      utf16(text, false),
      utf16(text, true),
    ]);
    expect(files.map((bytes) => decodeText(bytes))).toEqual(files.map(() => TEXT));
    expect(files.map((bytes) => decodeTextLeniently(bytes))).toEqual(files.map(() => TEXT));
  });

  test('names the fix for a code page, instead of misreading it', () => {
    expect(() => decodeText(Buffer.from(TEXT, 'latin1'))).toThrow('save it in UTF-8');
  });

  test('reads any text in UTF-8', () => {
    fc.assert(
      fc.property(fc.string({ unit: 'grapheme' }), (text) => {
        fc.pre(!text.includes('\0') && !text.startsWith('\uFEFF'));
        expect(decodeText(Buffer.from(text))).toBe(text);
      }),
      { numRuns: 300 },
    );
  });
});

describe('encodingOf()', () => {
  test('does not mistake short or binary input for UTF-16', () => {
    for (const bytes of [[], [1], [1, 0], [0, 0, 0, 0, 0, 0, 0, 0], [1, 0, 2, 0, 3, 0, 4, 0]]) {
      expect(encodingOf(Uint8Array.from(bytes)).name).toBe('UTF-8');
    }
  });
});

test('decodeTextLeniently() keeps a UTF-8 password beside a Latin-1 comment', () => {
  const bytes = Buffer.concat([Buffer.from('# Zürich\n', 'latin1'), Buffer.from('password=ü')]);
  expect(decodeTextLeniently(bytes)).toBe('# Zürich\npassword=ü');
});
