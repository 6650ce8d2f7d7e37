import { describe, expect, test } from '@jest/globals';
import { inputRemarks } from './inputRemarks.ts';

/** What is said of a file that begins so, with the usual delimiter unless one is given. */
function remarks(first: Buffer, delimiter?: string): string {
  const given = delimiter === undefined ? undefined : Buffer.from(delimiter);
  return inputRemarks(first, { name: 'a.csv', delimiter: given }).join('\n');
}

describe('inputRemarks()', () => {
  test('detects UTF-16 with or without a BOM, and gives the remedy', () => {
    const text = Buffer.from('id;name', 'utf16le');
    expect(remarks(text)).toContain('a.csv is in UTF-16LE');
    expect(remarks(text)).toContain('iconv -f UTF-16LE -t UTF-8');
    expect(remarks(Buffer.from('\uFEFFid', 'utf16le'))).toContain('iconv -f UTF-16 -t');
    expect(remarks(Buffer.from('\uFEFFid', 'utf16le').swap16(), ';')).toContain('in UTF-16BE');
    expect(remarks(text, '\n\0')).toBe('');
  });

  test('warns that a BOM stays in the first record, but not about a CR', () => {
    expect(remarks(Buffer.from('id;name\r'), '\n')).toBe('');
    expect(remarks(Buffer.from('\uFEFFid'), '\n')).toContain('tail -c +4');
  });

  test('has no warning for plain text or binary data', () => {
    for (const first of [Buffer.from('id;name'), Buffer.alloc(0), Buffer.from([0, 255, 1, 0])]) {
      expect(remarks(first)).toBe('');
    }
  });
});
