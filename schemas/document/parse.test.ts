import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { isWalrusError } from '../../base/errors.ts';
import { SCHEMA_BYTES_MAX } from '../../base/schemas/limits.ts';
import { Decimal } from './decimal.ts';
import { parseDocument } from './parse.ts';
import { printCanonically } from './value.ts';

function reprint(text: string): string {
  return printCanonically(parseDocument(text).root);
}

function parseNatively(text: string): unknown {
  // Zero has no sign here.
  return JSON.parse(text, (_, value: unknown) => (value === 0 ? 0 : value));
}

describe('parseDocument()', () => {
  test('reads what JSON.parse reads', async () => {
    await fc.assert(
      fc.property(fc.json({ stringUnit: 'binary' }), (text) => {
        expect(parseNatively(reprint(text))).toEqual(parseNatively(text));
      }),
    );
  });

  test('rejects what JSON.parse rejects', async () => {
    const tokens = fc.constantFrom(...'{ } [ ] , : " \\ "a" 0 1 - . e true nul \n'.split(' '));
    const isAccepted = (parse: () => unknown, isRejection: (error: unknown) => boolean) => {
      try {
        parse();
        return true;
      } catch (error) {
        expect(isRejection(error)).toBe(true);
        return false;
      }
    };
    await fc.assert(
      fc.property(fc.string({ unit: tokens, maxLength: 5 }), (text) => {
        const ours = isAccepted(
          () => parseDocument(text),
          (error) => isWalrusError(error, 'INVALID_SCHEMA'),
        );
        expect(ours).toBe(isAccepted(() => JSON.parse(text), Boolean));
      }),
      { numRuns: 3000 },
    );
  });

  test('removes a byte order mark and comments from the text, and nothing else', () => {
    const { text } = parseDocument('\uFEFF/* licence */{"a": "//b", // why\r\n "c": 1.0}');
    expect(text).toBe('{"a": "//b", \r\n "c": 1.0}');
  });

  test('takes any key, and the last of equal ones', () => {
    expect(reprint('{"b":1,"__proto__":{"x":1},"10":0,"9":0,"b":2}')).toBe(
      '{"10":0,"9":0,"__proto__":{"x":1},"b":2}',
    );
  });

  test.each([
    ['', 'line 1, column 1: expected a value, but found the end of the text'],
    ['{\r\n  "a": NaN}', 'line 2, column 8: expected a value, but found NaN'],
    ['{"a": 1,}', 'line 1, column 9: expected a key in double quotes, but found "}"'],
    ['{} {}', 'expected the end of the text'],
    ['"a', 'a string has no closing quote'],
    ['"a\nb"', 'a string has a line break'],
    ['/* a', 'a comment is not closed'],
    ['1e99999999', 'a number is too long or too large'],
  ])('explains what is wrong with %j', (text, message) => {
    expect(() => parseDocument(text)).toThrow(message);
  });

  test('rejects deep and huge documents', () => {
    expect(() => parseDocument('['.repeat(500_000))).toThrow('nested more than 400 levels');
    expect(() => parseDocument(' '.repeat(SCHEMA_BYTES_MAX + 1))).toThrow('larger than');
  });
});

describe('Decimal', () => {
  test.each([
    ['9007199254740993', '9007199254740993'],
    ['0.10000000000000000001', '0.10000000000000000001'],
    ['1.0', '1'],
    ['-0.0', '0'],
    ['1.50E+2', '150'],
    ['-125e-5', '-0.00125'],
    ['1e20', '100000000000000000000'],
    ['10e20', '1e21'],
    ['4.9E-324', '49e-325'],
  ])('prints %s as %s', (text, printed) => {
    expect(reprint(text)).toBe(printed);
  });

  test('calculates as doubles do where they are exact', async () => {
    const eighths = fc.integer({ min: -2000, max: 2000 }).map((count) => count / 8);
    await fc.assert(
      fc.property(eighths, eighths, (a, b) => {
        const [left, right] = [a, b].map((each) => Decimal.parse(String(each))!);
        expect(left!.compare(right!)).toBe(Math.sign(a - b));
        expect(left!.floor()).toBe(BigInt(Math.floor(a)));
        if (b !== 0) expect(left!.isMultipleOf(right!)).toBe(a % b === 0);
      }),
    );
  });
});
