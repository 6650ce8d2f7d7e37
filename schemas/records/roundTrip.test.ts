/** A generated value of a generated schema is stored as it was given, or rejected. */
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import type { SchemaType } from '../../base/schemas/types.ts';
import { Decimal } from '../document/decimal.ts';
import { createDecoder } from './decoder.ts';
import { createEncoder } from './encoder.ts';
import { FieldError, LongNumber, isFields, parseJson } from './values.ts';
import type { Fields } from './values.ts';

/** A schema, and JSON texts that may fit it. */
interface Shape {
  readonly schema: unknown;
  readonly texts: fc.Arbitrary<string>;
}

const digitsOf = (maxLength: number): fc.Arbitrary<string> =>
  fc.string({ unit: fc.nat(9).map(String), minLength: 1, maxLength, size: 'max' });
const INTEGERS = fc.tuple(fc.constantFrom('', '-'), digitsOf(20)).map(([sign, digits]) => {
  return String(BigInt(sign + digits));
});
const NUMBERS = fc.oneof(
  INTEGERS,
  fc.tuple(fc.nat(9_999_999), digitsOf(12)).map((parts) => parts.join('.')),
  fc.tuple(fc.nat(99), fc.integer({ min: -400, max: 400 })).map((parts) => parts.join('e')),
);
const quoted = (texts: fc.Arbitrary<string>): fc.Arbitrary<string> =>
  texts.map((text) => JSON.stringify(text));
const INSTANTS = fc
  .date({ min: new Date(0), max: new Date('2200'), noInvalidDate: true })
  .map((date) => date.toISOString().replace('.000', ''));

const LEAVES: readonly Shape[] = [
  { schema: 'null', texts: fc.constant('null') },
  { schema: 'boolean', texts: fc.constantFrom('true', 'false') },
  { schema: 'string', texts: quoted(fc.oneof(fc.string({ unit: 'grapheme' }), INTEGERS)) },
  ...['int', 'long', 'float', 'double'].map((schema) => ({ schema, texts: NUMBERS })),
  { schema: { type: 'bytes', logicalType: 'decimal', precision: 18, scale: 4 }, texts: NUMBERS },
];
const TIMES: readonly Shape[] = [
  {
    schema: { type: 'int', logicalType: 'date' },
    texts: quoted(
      fc.oneof(
        INTEGERS,
        INSTANTS,
        INSTANTS.map((text) => text.slice(0, 10)),
      ),
    ),
  },
  {
    schema: { type: 'long', logicalType: 'timestamp-micros' },
    texts: quoted(
      fc.oneof(
        INTEGERS.filter(({ length }) => length < 16),
        INSTANTS,
      ),
    ),
  },
];

const UNIONS = fc.shuffledSubarray([...LEAVES], { minLength: 1 }).map((branches): Shape => ({
  schema: branches.map(({ schema }) => schema),
  texts: fc.oneof(...branches.map(({ texts }) => texts)),
}));

function shapes(path: string): fc.Arbitrary<Shape> {
  const flat = fc.oneof(UNIONS, fc.constantFrom(...LEAVES, ...TIMES));
  if (path.length > 2) return flat;
  const arrays = shapes(`${path}a`).map(({ schema, texts }) => ({
    schema: { type: 'array', items: schema },
    texts: fc.array(texts, { maxLength: 2 }).map((items) => `[${items.join()}]`),
  }));
  const records = fc.tuple(shapes(`${path}x`), shapes(`${path}y`)).map(([x, y]) => ({
    schema: {
      type: 'record',
      name: path,
      fields: [
        { name: 'x', type: x.schema },
        { name: 'y', type: { type: 'map', values: y.schema } },
      ],
    },
    texts: fc.tuple(x.texts, y.texts).map(([one, other]) => `{"x":${one},"y":{"k":${other}}}`),
  }));
  return fc.oneof(flat, arrays, records);
}

/** Spells each number alike, also one that is shown as a text. */
function normalize(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(normalize);
  if (isFields(value)) {
    const entries = Object.entries(value).map(([key, each]) => [key, normalize(each)] as const);
    const [key, inner] = entries[0] ?? [''];
    const isBranch = entries.length === 1 && key !== 'k';
    return isBranch ? inner : Object.fromEntries(entries);
  }
  const text = value instanceof LongNumber ? value.text : String(value);
  return Decimal.parse(text)?.toString() ?? value;
}

/** A float is shown in its shortest spelling, even if it was given with more of its true digits. */
function respell(given: unknown, shown: unknown): unknown {
  if (typeof given === 'object' && given !== null) {
    const inner = (key: string | number): unknown => (shown as Fields | null | undefined)?.[key];
    if (Array.isArray(given)) return given.map((each, at) => respell(each, inner(at)));
    const entries = Object.entries(given);
    return Object.fromEntries(entries.map(([key, each]) => [key, respell(each, inner(key))]));
  }
  const number = typeof given === 'string' ? Decimal.parse(given) : null;
  if (number === null) return given;
  const isSpelling = [Number(shown), Math.fround(Number(shown))].some(
    (stored) => Decimal.parse(stored.toPrecision(number.digitCount))?.compare(number) === 0,
  );
  return isSpelling ? shown : given;
}

/** Returns whether the text was stored. */
function expectKeptOrRejected(type: SchemaType, text: string, json: string): boolean {
  const schema = { type, text, references: [] };
  let payload: Uint8Array;
  try {
    payload = createEncoder(schema)(json);
  } catch (error) {
    expect(error).toBeInstanceOf(FieldError);
    return false;
  }
  const shown = createDecoder(schema)(payload);
  expect(createEncoder(schema)(shown)).toEqual(payload);
  const found = normalize(parseJson(shown));
  expect(found).toEqual(respell(normalize(parseJson(json)), found));
  return true;
}

async function expectBothOutcomes(
  type: SchemaType,
  cases: fc.Arbitrary<[string, string]>,
): Promise<void> {
  const outcomes = new Set<boolean>();
  await fc.assert(
    fc.property(cases, ([text, json]) => void outcomes.add(expectKeptOrRejected(type, text, json))),
    { numRuns: 1000 },
  );
  expect(outcomes.size).toBe(2);
}

test('Avro', async () => {
  const cases = shapes('R').chain(({ schema, texts }) =>
    fc.tuple(fc.constant(JSON.stringify(schema)), texts),
  );
  await expectBothOutcomes('AVRO', cases);
});

test('Protobuf', async () => {
  const types = fc.constantFrom('int32', 'uint32', 'sint64', 'fixed64', 'float', 'double');
  const cases = fc
    .tuple(types, NUMBERS)
    .map(([type, number]): [string, string] => [
      `syntax = "proto3"; message M { map<string, ${type}> y = 1; }`,
      `{"y":{"k":${number}}}`,
    ]);
  await expectBothOutcomes('PROTOBUF', cases);
});
