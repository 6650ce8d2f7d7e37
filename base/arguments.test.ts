import { runInNewContext } from 'node:vm';
import { describe, expect, test } from '@jest/globals';
import {
  BOOLEAN,
  FUNCTION,
  NON_EMPTY_STRING,
  STRING,
  checkArgument,
  checkOptions,
  listOf,
  number,
  oneOf,
  required,
  toBytes,
  wholeNumber,
} from './arguments.ts';
import type { OptionsOf } from './arguments.ts';
import { WalrusError } from './errors.ts';

interface ShipOptions {
  readonly ports: readonly string[];
  readonly name?: string;
  readonly masts?: number;
  readonly speedKnots?: number;
  readonly flag?: 'red' | 'white';
  readonly isSunk?: boolean;
  readonly onSight?: () => void;
}

const SHIP: OptionsOf<ShipOptions> = {
  call: 'sail()',
  main: 'ports',
  kinds: {
    ports: required(listOf('ports', NON_EMPTY_STRING)),
    name: STRING,
    masts: wholeNumber(1, 5),
    speedKnots: number(0),
    flag: oneOf('red', 'white'),
    isSunk: BOOLEAN,
    onSight: FUNCTION,
  },
};

/** The message of the refusal; '' when nothing is refused. */
function refusal(call: () => unknown): string {
  try {
    call();
    return '';
  } catch (error) {
    expect(error).toBeInstanceOf(WalrusError);
    expect((error as WalrusError).code).toBe('INVALID_CONFIG');
    return (error as WalrusError).message;
  }
}

const sail = (options: unknown): string =>
  refusal(() => checkOptions(SHIP, options as ShipOptions));

describe('checkOptions()', () => {
  test('returns the given options, and treats undefined as absent', () => {
    const onSight = (): void => undefined;
    const given = { ports: ['Oslo'], masts: 3, speedKnots: 0.5, flag: 'red', onSight } as const;
    const absent: object = { name: undefined, isSunk: undefined, port: undefined };
    expect(checkOptions(SHIP, Object.assign({}, given, absent))).toStrictEqual(given);
  });

  test('reads options that a class has as getters', () => {
    class Options {
      get ports(): string[] {
        return ['Oslo'];
      }
    }
    expect(checkOptions(SHIP, new Options())).toStrictEqual({ ports: ['Oslo'] });
  });

  const notOptions = 'sail() takes an object, not';
  const ports = 'Option "ports" of sail() must be a list of ports';
  test.each([
    [undefined, `${notOptions} undefined: write sail({ ports: ... })`],
    ['Oslo', `${notOptions} "Oslo": write sail({ ports: ["Oslo"] })`],
    [['Oslo', 'Kiel'], `${notOptions} ["Oslo", "Kiel"]: write sail({ ports: ["Oslo", "Kiel"] })`],
    [Buffer.from('Oslo'), `${notOptions} a Buffer: write sail({ ports: ... })`],
    [{}, 'Option "ports" of sail() is missing: it must be a list of ports'],
    [{ prots: ['Oslo'] }, 'Unknown option "prots" of sail(): did you mean "ports"?'],
    [
      { ports: ['Oslo'], constructor: 1 },
      'Unknown option "constructor" of sail(): it takes ports, name, masts, speedKnots, flag, isSunk, onSight',
    ],
    [{ ports: 'Oslo' }, `${ports}, not "Oslo": write ["Oslo"]`],
    [{ ports: ['Oslo', ''] }, `${ports}, each a string that is not empty, not ""`],
    [{ ports: new Array(1) }, `${ports}, each a string that is not empty, not undefined`],
  ])('rejects %j', (options, message) => {
    expect(sail(options)).toBe(message);
  });

  test.each([
    [{ name: null }, '"name" of sail() must be a string, not null'],
    [{ masts: '3' }, '"masts" of sail() must be a whole number from 1 to 5, not "3": write 3'],
    [{ masts: 2.5 }, '"masts" of sail() must be a whole number from 1 to 5, not 2.5'],
    [{ masts: 3n }, '"masts" of sail() must be a whole number from 1 to 5, not 3n: write 3'],
    [{ speedKnots: NaN }, '"speedKnots" of sail() must be a number of at least 0, not NaN'],
    [
      { speedKnots: new Date(0) },
      '"speedKnots" of sail() must be a number of at least 0, not a Date: write value.getTime()',
    ],
    [{ flag: 'Red' }, '"flag" of sail() must be one of "red", "white", not "Red"'],
    [{ isSunk: 'no' }, '"isSunk" of sail() must be true or false, not "no"'],
    [{ onSight: {} }, '"onSight" of sail() must be a function, not an object'],
  ])('rejects the value of %j', (option, message) => {
    expect(sail({ ports: ['Oslo'], ...option })).toBe(`Option ${message}`);
  });
});

test('checkArgument() quotes the invalid value, truncated', () => {
  const message = refusal(() => checkArgument('The port', 'x'.repeat(1000), wholeNumber(1)));
  expect(message).toBe(`The port must be a whole number of at least 1, not "${'x'.repeat(60)}..."`);
});

describe('toBytes()', () => {
  test('encodes a string as UTF-8, and leaves bytes unchanged', () => {
    const bytes = Buffer.from('Gr\u00fc\u00dfe \u{1f9ad}');
    expect(Buffer.from(toBytes('It', bytes.toString()))).toEqual(bytes);
    expect(toBytes('It', '')).toHaveLength(0);
    expect(toBytes('It', bytes)).toBe(bytes);
  });

  test('accepts every other form of bytes', () => {
    const { buffer } = new Uint8Array([1, 2, 3, 4]);
    expect([...toBytes('It', buffer)]).toEqual([1, 2, 3, 4]);
    expect([...toBytes('It', new DataView(buffer, 1, 2))]).toEqual([2, 3]);
    expect([...toBytes('It', runInNewContext('new Uint8Array([5, 6])'))]).toEqual([5, 6]);
  });

  test.each([
    [undefined, 'undefined'],
    [null, 'null'],
    [5, '5: write String(value)'],
    [true, 'true: write String(value)'],
    [{ id: 1 }, 'an object: write JSON.stringify(value)'],
    [[1, 2, 3, 4], '[1, 2, 3, ...]: write JSON.stringify(value)'],
  ])('rejects %j', (value, given) => {
    expect(refusal(() => toBytes('The value', value))).toBe(
      `The value must be a string or bytes (Buffer, Uint8Array), not ${given}`,
    );
  });

  test('rejects a string with a lone surrogate', () => {
    expect(refusal(() => toBytes('The key', 'ab\ud83e'))).toBe(
      'The key has half a character (a lone surrogate): cut text between characters, or fix it with toWellFormed()',
    );
  });
});
