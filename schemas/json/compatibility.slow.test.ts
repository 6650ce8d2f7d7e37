import { describe, expect, test } from '@jest/globals';
import { INCOMPATIBILITY_COUNT_MAX } from '../../base/schemas/limits.ts';
import { JSON_FORMAT } from './index.ts';
import { META_SCHEMA_URIS } from './testing/generator.ts';
import { compare, compareParsed } from './testing/schemas.ts';

const DRAFT_2020 = { $schema: META_SCHEMA_URIS[2020] };
const STRING = { type: 'string' };
const INTEGER = { type: 'integer' };
const NUMBER = { type: 'number' };
const NULL = { type: 'null' };

function open(properties: object, rest: object = {}): object {
  return { type: 'object', properties, ...rest };
}

function closed(properties: object, rest: object = {}): object {
  return open(properties, { additionalProperties: false, ...rest });
}

function event(name: string, properties: object = {}): object {
  return closed({ kind: { const: name }, ...properties }, { required: ['kind'] });
}

function list(value: object): object {
  const node = closed({ value, next: { oneOf: [NULL, { $ref: '#/definitions/node' }] } });
  return { $ref: '#/definitions/node', definitions: { node } };
}

function times<Item>(length: number, make: (index: number) => Item): Item[] {
  return Array.from({ length }, (_, index) => make(index));
}

function byName(length: number, make: (index: number) => unknown): object {
  return Object.fromEntries(times(length, (index) => [`p${index}`, make(index)]));
}

describe('a wider schema reads a narrower one, but not the reverse', () => {
  const strings = { additionalProperties: STRING };
  const extensions = { patternProperties: { '^x-': STRING } };
  const sealed = (properties: object) => {
    return { ...DRAFT_2020, allOf: [open(properties)], unevaluatedProperties: false };
  };
  const conditional = (then: object) => open({}, { if: { required: ['a'] }, then });

  test.each<[object, object, string]>([
    [NUMBER, INTEGER, '#: the new schema rejects numbers with a fraction'],
    [{ type: ['string', 'null'] }, STRING, 'rejects null, which the old schema allows'],
    [{ enum: ['a', 'b', 'c'] }, { enum: ['b'] }, 'rejects "a", "c", which the old schema allows'],
    [{ ...STRING, pattern: '^[a-z]{2}$' }, { enum: ['de', 'fr'] }, '"enum" rejects values'],
    [{ maxLength: 5 }, { maxLength: 4 }, '"maxLength": 4 rejects values'],
    [STRING, { ...STRING, pattern: '^a' }, '"pattern": "^a" rejects values'],
    [STRING, { ...STRING, format: 'uuid' }, '"format": "uuid" rejects values'],
    [{ minimum: 0 }, { exclusiveMinimum: 0 }, '"exclusiveMinimum": 0 rejects'],
    [{ multipleOf: 0.01 }, { multipleOf: 0.07 }, '"multipleOf": 0.07 rejects'],
    [{ items: NUMBER }, { items: INTEGER }, '#/items: the new schema rejects'],
    [{ items: [STRING] }, { items: [STRING, STRING] }, '#/items/1: the new schema rejects'],
    [{}, { uniqueItems: true }, '"uniqueItems" rejects'],
    [{ contains: NUMBER }, { contains: INTEGER }, '"contains" rejects'],
    [
      open({}),
      open({ a: STRING }),
      "#/properties/a: the new schema adds this property, but the old schema's object is open",
    ],
    [closed({ a: STRING }), closed({}), '#/properties/a: the new schema removes this property'],
    [open({}), closed({}), '"additionalProperties": false rejects'],
    [open({}, strings), open({ a: { ...STRING, maxLength: 1 } }, strings), 'with other values'],
    [closed({ a: STRING }, extensions), closed({}, extensions), 'removes this property'],
    [closed({}, extensions), closed({ 'x-a': STRING }), '"additionalProperties": false rejects'],
    [
      sealed({ a: STRING, b: STRING }),
      sealed({ a: STRING }),
      '#/properties/b: the new schema removes',
    ],
    [
      open({ a: { default: 1 } }),
      open({ a: { default: 1 } }, { required: ['a'] }),
      'requires this',
    ],
    [open({}), open({}, { dependencies: { a: ['b'] } }), 'dependency of "a" on ["b"] rejects'],
    [{ oneOf: [NULL, STRING] }, STRING, 'rejects null'],
    [
      { anyOf: [NULL, NUMBER] },
      { anyOf: [NULL, INTEGER] },
      '#/anyOf: the new schema rejects numbers',
    ],
    [
      { oneOf: ['a', 'b', 'c'].map((n) => event(n)) },
      { oneOf: [event('b'), event('a')] },
      'no branch',
    ],
    [
      { oneOf: [event('a'), event('b', { n: NUMBER })] },
      { oneOf: [event('a'), event('b', { n: INTEGER })] },
      '#/oneOf/1/properties/n: the new schema rejects',
    ],
    [
      { anyOf: [open({ a: STRING }), open({})] },
      { oneOf: [open({ a: STRING }), open({})] },
      'several',
    ],
    [{ not: INTEGER }, { not: NUMBER }, '"not" cannot be shown to accept all old values'],
    [conditional({ maxProperties: 2 }), conditional({ maxProperties: 1 }), '#/then: '],
    [list(NUMBER), list(INTEGER), '#/definitions/node/properties/value: the new schema rejects'],
  ])('%j and %j', (wide, narrow, message) => {
    expect(compare(wide, narrow, 'backward')).toEqual([]);
    expect(compare(narrow, wide, 'forward')).toEqual([]);
    expect(compare(narrow, wide, 'backward')).toEqual([expect.stringContaining(message)]);
    expect(compare(wide, narrow, 'forward')).toHaveLength(1);
  });
});

describe('findIncompatibilities()', () => {
  const overlapping = { oneOf: [open({ a: STRING }), open({ b: STRING })] };

  test.each<[object, object]>([
    [{ ...STRING, title: 'A', default: 'a', 'x-tag': 1 }, STRING],
    [{ type: ['null', 'string'] }, { oneOf: [STRING, NULL] }],
    [{ type: 'boolean' }, { enum: [true, false] }],
    [
      { ...INTEGER, minimum: 1 },
      { ...INTEGER, exclusiveMinimum: 0.5 },
    ],
    [{ $schema: META_SCHEMA_URIS[4], minimum: 0, exclusiveMinimum: true }, { exclusiveMinimum: 0 }],
    [
      { ...DRAFT_2020, prefixItems: [STRING], items: false },
      { items: [STRING], additionalItems: false },
    ],
    [open({ a: {} }), open({})],
    [{ ...overlapping, minProperties: 0 }, { oneOf: overlapping.oneOf.toReversed() }],
  ])('finds %j and %j equivalent', (a, b) => {
    expect([...compare(a, b, 'backward'), ...compare(a, b, 'forward')]).toEqual([]);
  });

  test('explains why an open object cannot gain a property, and what to do', () => {
    expect(compare(open({ id: STRING, note: STRING }), open({ id: STRING }))).toEqual([
      "#/properties/note: the new schema adds this property, but the old schema's object is open " +
        '(it lacks "additionalProperties": false), so old records may already have the property ' +
        'with any value; declare the property as {} or, if no record has undeclared properties, ' +
        'set the compatibility policy to LENIENT',
    ]);
  });

  test('rejects a changed pattern, which it cannot decide', () => {
    expect(compare({ pattern: '^a+$' }, { pattern: '^a$' })).toEqual([
      expect.stringContaining('"pattern": "^a+$" cannot be shown to accept all old values'),
    ]);
  });

  test('tells numbers apart that are equal as doubles', () => {
    const [newer, older] = ['9007199254740992', '9007199254740993'].map((digits) =>
      JSON_FORMAT.parse({ text: `{"maximum": ${digits}}`, references: [], isLenient: false }),
    );
    expect(compareParsed(newer!, older!)).toHaveLength(1);
  });

  test('does not keep a result that rests on a failed recursion', () => {
    const refer = (name: string) => ({ $ref: `#/definitions/${name}` });
    const schema = (first: object, value: object) => ({
      ...open({ first, second: refer('link') }),
      definitions: {
        node: open({ link: refer('link'), value }),
        link: open({ node: refer('node') }),
      },
    });
    const newer = schema({ anyOf: [refer('node'), open({})] }, INTEGER);
    expect(compare(newer, schema(refer('node'), NUMBER))).toEqual([
      expect.stringContaining('#/definitions/node/properties/value'),
    ]);
  });

  test('reports a bounded number of properties', () => {
    const [newer, older] = [INTEGER, STRING].map((type) => open(byName(50, () => type)));
    expect(compare(newer, older)).toHaveLength(INCOMPATIBILITY_COUNT_MAX);
  });
});

describe('extreme schemas', () => {
  const TOO_COMPLEX = [expect.stringContaining('the change is too complex to check')];

  test('cannot make a pattern backtrack', () => {
    const pattern = '^(a+)+$';
    expect(compare({ pattern }, { const: 'a'.repeat(200) })).toEqual([]);
    expect(compare({ pattern }, { const: `${'a'.repeat(200)}!` })).toHaveLength(1);
  });

  test('may have thousands of properties or values', () => {
    const wide = (count: number) => closed(byName(count, () => STRING));
    expect(compare(wide(30_001), wide(30_000))).toEqual([]);
    const values = (count: number) => ({ enum: times(count, String) });
    expect(compare(values(50_001), values(50_000))).toEqual([]);
    expect(compare(values(50_000), values(50_001))).toEqual([expect.stringContaining('"50000"')]);
  });

  test('may have hundreds of branches that constants tell apart', () => {
    const events = (count: number) => ({ oneOf: times(count, (index) => event(`e${index}`)) });
    expect(compare(events(501), events(500))).toEqual([]);
    const titled = (count: number) => ({ oneOf: times(count, (i) => ({ const: i, title: 'A' })) });
    expect(compare(titled(501), titled(500))).toEqual([]);
  });

  test('may use each definition twice in the next one', () => {
    const chain = (length: number, leaf: object, rest: object = {}) => {
      const refer = (index: number) => ({ $ref: `#/definitions/p${index}` });
      const link = (index: number) => open({ a: refer(index - 1), b: refer(index - 1) });
      const definitions = byName(length, (index) => (index === 0 ? leaf : link(index)));
      return { ...closed({ top: refer(length - 1), ...rest }), definitions };
    };
    expect(compare(chain(80, NUMBER), chain(80, INTEGER))).toEqual([]);
    expect(compare(chain(80, INTEGER), chain(80, NUMBER))).toHaveLength(1);
    expect(compare(chain(5000, NUMBER, { added: STRING }), chain(5000, NUMBER))).toEqual([]);
    expect(compare(chain(5000, NUMBER), chain(5000, INTEGER))).toEqual(TOO_COMPLEX);
  });

  test('cannot make the cases exponential', () => {
    const either = (index: number) => ({
      anyOf: ['a', 'b'].map((n) => ({ required: [`${n}${index}`] })),
    });
    const older = { type: 'object', allOf: times(40, either) };
    expect(compare({ ...older, maxLength: 1 }, older)).toEqual([]);
    expect(compare({ required: ['c'] }, older)).toEqual([expect.stringContaining('requires')]);
    expect(compare({ minProperties: 40 }, older)).toEqual(TOO_COMPLEX);
  });
});
