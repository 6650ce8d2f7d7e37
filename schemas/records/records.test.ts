/** The interpreters read what the usual libraries write, and write the same. */
import fs from 'node:fs';
import { expect, test } from '@jest/globals';
import avro from 'avsc';
import * as fc from 'fast-check';
import protobuf from 'protobufjs';
import type { SchemaType } from '../../base/schemas/types.ts';
import type { NamedSchema } from '../format.ts';
import { createDecoder } from './decoder.ts';
import { createEncoder } from './encoder.ts';
import { FieldError } from './values.ts';

/** Its errors have the messages that users see. */
function codecOf(type: SchemaType, schema: unknown, references: readonly NamedSchema[] = []) {
  const text = type === 'PROTOBUF' ? String(schema) : JSON.stringify(schema);
  const decoder = createDecoder({ type, text, references });
  const encoder = createEncoder({ type, text, references });
  const described = <Result>(work: () => Result): Result => {
    try {
      return work();
    } catch (cause) {
      throw new Error(FieldError.describe(cause), { cause });
    }
  };
  return {
    decodeText: (bytes: Iterable<number>) => described(() => decoder(Uint8Array.from(bytes))),
    decode: (bytes: Iterable<number>): unknown =>
      described(() => JSON.parse(decoder(Uint8Array.from(bytes))) as unknown),
    encodeText: (json: string) => described(() => [...encoder(json)]),
    encode: (value: unknown) => described(() => [...encoder(JSON.stringify(value))]),
  };
}

function record(name: string, types: Readonly<Record<string, unknown>>) {
  const fields = Object.entries(types).map(([field, type]) => ({ name: field, type }));
  return { type: 'record', name, fields };
}

test('Avro: every type, recursion and references', () => {
  const color = { type: 'enum', name: 'other.Color', symbols: ['RED', 'BLUE'] };
  const types = {
    n: 'null',
    b: 'boolean',
    i: 'int',
    l: { type: 'long' },
    f: 'float',
    d: 'double',
    s: 'string',
    color: 'other.Color',
    list: { type: 'array', items: ['int', 'string'] },
    map: { type: 'map', values: 'long' },
    next: ['null', 'Item'],
  };
  const schema = {
    type: 'record',
    name: 'Item',
    namespace: 'shop',
    fields: Object.entries(types).map(([name, type]) => ({ name, type })),
  };
  const last = {
    n: null,
    b: true,
    i: -(2 ** 31),
    l: 2 ** 50,
    f: 1.5,
    d: -0.1,
    s: 'é🦭',
    color: 'BLUE',
    list: [1, 'a'],
    map: { a: -1 },
    next: null,
  };
  const value = { ...last, list: [], next: last };
  const registry = {};
  avro.Type.forSchema(color as avro.Schema, { registry });
  const bytes = [...avro.Type.forSchema(schema as avro.Schema, { registry }).toBuffer(value)];
  const codec = codecOf('AVRO', schema, [{ name: color.name, text: JSON.stringify(color) }]);
  expect(codec.decode(bytes)).toEqual(value);
  expect(codec.encode(value)).toEqual(bytes);
});

test.each([
  ['long', [...Array<number>(9).fill(255), 1], '-9223372036854775808'],
  ['bytes', [2, 255], '/w=='],
  [{ type: 'long', logicalType: 'timestamp-nanos' }, [1], '1969-12-31T23:59:59.999999999Z'],
  [
    { type: 'long', logicalType: 'timestamp-millis' },
    [...Array<number>(9).fill(255), 1],
    '-9223372036854775808',
  ],
  [{ type: 'int', logicalType: 'time-millis' }, [1], -1],
  [{ type: 'bytes', logicalType: 'big-decimal' }, [6, 2, 123, 2], '12.3'],
  [{ type: 'fixed', name: 'D', size: 1, logicalType: 'decimal', scale: 2 }, [251], '-0.05'],
  ['double', [0, 0, 0, 0, 0, 0, 240, 255], '-Infinity'],
  [['int', 'double'], [2, 0, 0, 0, 0, 0, 0, 240, 63], { double: 1 }],
  [['double', 'long'], [0, 0, 0, 0, 0, 0, 0, 64, 67], { double: 2 ** 53 }],
  [['long', 'string'], [2, 2, 49], '1'],
  [['long', 'string'], [0, ...Array<number>(9).fill(255), 1], { long: '-9223372036854775808' }],
  [[record('A', { a: 'int' }), record('B', { a: 'int' })], [2, 2], { B: { a: 1 } }],
  [['null', { type: 'map', values: 'null' }], [2, 2, 6, 109, 97, 112, 0], { map: { map: null } }],
  [record('A', { ['__proto__']: 'int' }), [2], { ['__proto__']: 1 }],
])('Avro: %j', (schema, bytes, value) => {
  expect(codecOf('AVRO', schema).decodeText(bytes)).toBe(JSON.stringify(value));
  expect(codecOf('AVRO', schema).encode(value)).toEqual(bytes);
});

test('Avro: a block may have its size', () => {
  expect(codecOf('AVRO', { type: 'array', items: 'int' }).decode([3, 4, 2, 4, 0])).toEqual([1, 2]);
});

test('Avro: numbers keep their digits, and missing fields get their defaults', () => {
  const price = { type: 'bytes', logicalType: 'decimal', precision: 20, scale: 2 };
  const { fields, ...rest } = record('A', { id: 'long', price });
  const optional = [
    { name: 'note', type: ['null', 'string'], default: null },
    { name: 'raw', type: 'bytes', default: '\u00ff' },
  ];
  const codec = codecOf('AVRO', { ...rest, fields: [...fields, ...optional] });
  const bytes = codec.encodeText('{"id": 9007199254740993, "price": 99999999999999999.9}');
  expect(codec.decode(bytes)).toEqual({
    id: '9007199254740993',
    price: '99999999999999999.90',
    note: null,
    raw: '/w==',
  });
});

const DATE = { type: 'int', logicalType: 'date' };

test.each([
  [['float', 'double'], '1234567.89', '1234567.89'],
  [['float', 'double'], '0.1', '0.1'],
  [['double', 'long'], '9007199254740993', '"9007199254740993"'],
  [['float', 'long'], '100000000000', '100000000000'],
  [[DATE, 'double'], '20260131', '20260131'],
  ['float', '0.1', '0.1'],
  ['float', '0.10000000149011612', '0.1'],
  ['double', '5.684341886080802e-14', '5.684341886080802e-14'],
  ['double', '5e-324', '5e-324'],
  ['double', '524288.0372130889', '524288.037213089'],
  [DATE, '1', '"1970-01-02"'],
])('Avro: %j stores %s', (schema, text, shown) => {
  const codec = codecOf('AVRO', schema);
  expect(codec.decodeText(codec.encodeText(text))).toBe(shown);
});

test.each([
  ['float', '1234567.89', 'a number of 32 bits would store 1234567.89 as 1234567.875'],
  [['null', 'float'], '16777217', 'would store 16777217 as 16777216'],
  ['float', '1e-50', 'would store 1e-50 as 0'],
  ['double', '9007199254740993', 'would store 9007199254740993 as 9007199254740992'],
  ['double', '1e-400', 'would store 1e-400 as 0'],
  [DATE, '"20260131"', 'expected a date such as 1970-01-01, not "20260131"'],
  [{ type: 'long', logicalType: 'timestamp-millis' }, '"20260131"', 'expected a timestamp-millis'],
])('Avro: %j rejects %s', (schema, text, message) => {
  expect(() => codecOf('AVRO', schema).encodeText(text)).toThrow(message);
});

test('Avro: a default is rounded, as readers round it', () => {
  const fields = [{ name: 'pi', type: 'float', default: Math.PI }];
  const codec = codecOf('AVRO', { type: 'record', name: 'A', fields });
  expect(codec.decode(codec.encode({}))).toEqual({ pi: 3.1415927 });
});

test('Avro: generated values come back with the same bytes', async () => {
  const leaves = ['null', 'boolean', 'int', 'long', 'double', 'string', 'bytes'];
  const named = [{ type: 'enum', name: 'E', symbols: ['AAAA'] }, record('R', { int: 'int' })];
  const branches = [...leaves, ...named, { type: 'map', values: 'int' }];
  const values: Record<string, fc.Arbitrary<unknown>> = {
    boolean: fc.boolean(),
    int: fc.integer(),
    long: fc.integer(),
    double: fc.double().filter((each) => !Number.isNaN(each)),
    string: fc.constantFrom('', 'AAAA', '7', 'NaN', 'é'),
    bytes: fc.uint8Array({ maxLength: 3 }).map((each) => Buffer.from(each)),
    E: fc.constant('AAAA'),
    R: fc.record({ int: fc.integer() }),
    map: fc.dictionary(fc.constantFrom('int', 'R', 'a'), fc.integer()),
  };
  await fc.assert(
    fc.property(
      fc.shuffledSubarray(branches, { minLength: 1 }),
      fc.record(values),
      (union, all) => {
        const type = avro.Type.forSchema(union as avro.Schema, { wrapUnions: true });
        const codec = codecOf('AVRO', union);
        for (const { branchName = 'null' } of (type as unknown as { types: avro.Type[] }).types) {
          const value = branchName === 'null' ? null : { [branchName]: all[branchName] };
          const bytes = [...type.toBuffer(value)];
          expect(codec.encodeText(codec.decodeText(bytes))).toEqual(bytes);
        }
      },
    ),
  );
});

test.each([
  [{ items: [{ count: 1.5 }] }, 'field items[0].count: expected an integer of 32 bits, not 1.5'],
  [{ items: [{ count: 2 ** 31 }] }, 'field items[0].count: expected an integer of 32 bits'],
  [{ items: [{}] }, 'field items[0].count: it is missing, and has no default'],
  [{ items: null, extra: 1 }, 'field extra: Order has no such field'],
  [{ items: null, day: '2026-02-31' }, 'field day: expected a date such as 1970-01-01'],
  [[], 'expected an object, not an array'],
])('Avro: encoding %j names the field', (value, message) => {
  const items = ['null', { type: 'array', items: record('Item', { count: 'int' }) }];
  const day = { type: 'int', logicalType: 'date' };
  expect(() => codecOf('AVRO', record('Order', { items, day })).encode(value)).toThrow(message);
});

test.each([
  ['too many values', { type: 'array', items: 'null' }, [254, 255, 255, 255, 15]],
  ['too early', 'string', [1]],
  ['field a.b: the payload ends', record('A', { a: record('B', { b: 'int' }) }), []],
  ['nested too deeply', record('A', { a: 'A' }), []],
  ['too long', 'int', [0, 0]],
  ['constructor is not defined', 'constructor', []],
])('Avro: bad input fails with "%s"', (message, schema, bytes) => {
  expect(() => codecOf('AVRO', schema).decode(bytes)).toThrow(message);
});

test('Protobuf: every type, nested messages, imports and unknown fields', () => {
  const scalars = {
    int32: -1,
    int64: '-9223372036854775808',
    uint32: 2 ** 32 - 1,
    uint64: 5,
    sint32: -7,
    sint64: -8,
    bool: true,
    fixed64: 9,
    sfixed64: -9,
    double: 0.1,
    bytes: '/w==',
    string: 'é',
    fixed32: 3,
    sfixed32: -3,
    float: 1.5,
  };
  const reference = 'syntax = "proto3"; package shop; message Money { int32 in_cents = 1; }';
  const schema = `syntax = "proto3"; package shop; import "money.proto"; import "google/protobuf/timestamp.proto";
    enum Color { RED = 0; BLUE = 1; } message First {} message Outer { message Item {
    ${Object.keys(scalars)
      .map((type, at) => `${type} ${type} = ${at + 1};`)
      .join(' ')}
    repeated Color colors = 20; map<string, Money> prices = 21; repeated string tags = 22;
    google.protobuf.Timestamp at = 23; oneof choice { Item next = 24; } } }`;
  const value = {
    ...scalars,
    colors: ['BLUE', 'RED'],
    prices: { a: { in_cents: 5 } },
    tags: ['x'],
    at: { seconds: 7 },
    next: { bool: true },
  };
  const root = protobuf.Root.fromJSON(protobuf.common.get('google/protobuf/timestamp.proto')!);
  for (const text of [reference, schema]) protobuf.parse(text, root, { keepCase: true });
  const type = root.lookupType('Item');
  const payload = Uint8Array.of(
    4,
    2,
    0,
    ...type.encode(type.fromObject(value)).finish(),
    0xf0,
    1,
    6,
  );
  const codec = codecOf('PROTOBUF', schema, [{ name: 'money.proto', text: reference }]);
  const { 30: unknown, ...known } = codec.decode(payload) as Record<string, unknown>;
  expect(known).toMatchObject({ ...value, '@type': 'shop.Outer.Item', at: '1970-01-01T00:00:07Z' });
  expect(unknown).toBe(6);
  expect(codec.encode(known)).toEqual([...payload.subarray(0, -3)]);
  expect(() => codec.decode([2, 18])).toThrow('no such message');
});

test('Protobuf: groups, merged messages, and indexes that count a map', () => {
  const codec = codecOf(
    'PROTOBUF',
    `syntax = "proto2"; message A { map<bool, int32> flags = 1;
      message B { optional group Part = 1 { optional int32 x = 2; optional int32 y = 3; } } }`,
  );
  const value = { '@type': 'A.B', part: { x: 1, y: 2 } };
  expect(codec.encode(value)).toEqual([4, 0, 2, 11, 16, 1, 24, 2, 12]);
  expect(codec.decode([4, 0, 2, 11, 16, 1, 12, 11, 24, 2, 12])).toEqual(value);
  expect(codec.decode(codec.encode({ flags: { true: 0 } }))).toEqual({ flags: { true: 0 } });
});

test.each([
  [{ id: 1, items: [{ unitCount: -1 }] }, 'field items[0].unit_count: expected an unsigned'],
  [{ id: 1, card: 'a', cash: true }, 'field cash: it cannot be set together with card'],
  [{ id: 1, color: 'PINK' }, 'field color: expected a value of Color, not "PINK"'],
  [{ id: 1, other: 1 }, 'field other: Order has no such field'],
  [{}, 'field id: it is required'],
  [{ '@type': 'Other' }, 'field @type: the schema has no such message'],
])('Protobuf: encoding %j names the field', (value, message) => {
  const schema = `syntax = "proto2"; enum Color { RED = 0; }
    message Order { required int64 id = 1; repeated Item items = 2; optional Color color = 3;
      oneof pay { string card = 4; bool cash = 5; } }
    message Item { optional uint32 unit_count = 1; }`;
  expect(() => codecOf('PROTOBUF', schema).encode(value)).toThrow(message);
});

test('JSON Schema: values are validated, with references, and keep their digits', () => {
  const item = { properties: { id: { type: 'integer' } }, additionalProperties: false };
  const codec = codecOf(
    'JSON',
    { properties: { items: { items: { $ref: 'item.json' } } }, required: ['items'] },
    [{ name: 'item.json', text: JSON.stringify(item) }],
  );
  const bytes = codec.encodeText('{ "items": [{"id": 9007199254740993}], "a": "x y" }');
  expect(codec.decodeText(bytes)).toBe('{"items":[{"id":9007199254740993}],"a":"x y"}');
  expect(() => codec.encode({ items: [{ id: 'a' }] })).toThrow('field items[0].id: ');
  expect(() => codec.encode({ items: [{ 'a/b': 1 }] })).toThrow('["a/b"]: it is not allowed');
  expect(() => codec.encode({})).toThrow('required property "items"');
  expect(() => codec.decode([123])).toThrow('JSON');
});

test.each([
  [{ pattern: '^\\d{3}\\-\\d{4}$' }, '555-0100', '555.0100'],
  [{ pattern: '^[\\w-.]+\\@[.-\\d]+$' }, 'a-b.c@1-2', 'a,b@1'],
  [{ pattern: '\\A{[a-c\\_]{2}}]\\z' }, '{a_}]', '{a-}]'],
  [{ pattern: '^\\p{L}[\\p{N}-]\\.\\u{1F9AD}\\\\$' }, 'é-.🦭\\', 'é-a🦭\\'],
  [{ patternProperties: { '^x\\-': { type: 'string' } } }, { 'x-a': '' }, { 'x-a': 1 }],
  [{ properties: { enum: { pattern: '\\-' } } }, { enum: '-' }, { enum: '' }],
  [{ const: { pattern: '\\-' } }, { pattern: '\\-' }, { pattern: '-' }],
  [{ $schema: 'http://json-schema.org/draft-06/schema#', exclusiveMinimum: 1 }, 2, 1],
  [{ $schema: 'http://json-schema.org/schema#', type: 'object' }, {}, []],
  [{ $schema: 'http://json-schema.org/draft/2020-12/schema', prefixItems: [false] }, [], [1]],
])('JSON Schema: %j takes %j, but not %j', (schema, valid, invalid) => {
  const codec = codecOf('JSON', schema);
  expect(codec.decode(codec.encode(valid))).toEqual(valid);
  expect(() => codec.encode(invalid)).toThrow(/^(?!Invalid regular)/);
});

/** From the serializers of confluent-kafka for Python, with the values that they were given. */
const SAMPLES = JSON.parse(fs.readFileSync('schemas/records/testdata/confluent.json', 'utf8')) as {
  type: SchemaType;
  schema: string;
  base64: string;
  value: unknown;
}[];

test.each(SAMPLES)(
  '$type: logical and well-known types, also after damaged payloads',
  async ({ type, schema, base64, value }) => {
    const { decode, encode } = codecOf(type, type === 'AVRO' ? JSON.parse(schema) : schema);
    const payload = Uint8Array.from(Buffer.from(base64, 'base64').subarray(5));
    await fc.assert(
      fc.property(fc.nat(payload.length - 1), fc.nat(255), (at, byte) => {
        try {
          return JSON.stringify(decode(payload.with(at, byte))).startsWith('{');
        } catch (error) {
          return /schema|too long|not supported/.test(String(error));
        }
      }),
    );
    expect(decode(payload)).toEqual(value);
    expect(encode(value)).toEqual([...payload]);
  },
);

test.each([
  [
    'AVRO',
    '{"type":"record","name":"A","fields":[{"name":"a","type":"int"},{"name":"b","type":"int"}]}',
    [2, 4],
  ],
  ['PROTOBUF', 'syntax = "proto3"; message A { int32 a = 1; int32 b = 2; }', [0, 8, 1, 16, 2]],
] as const)('a rejected %s record leaves no bytes in the next one', (type, text, bytes) => {
  const encode = createEncoder({ type, text, references: [] });
  const first = encode('{"a":1,"b":2}');
  expect(() => encode('{"a":7,"b":"x"}')).toThrow('integer');
  expect([first, encode('{"a":1,"b":2}')].map((each) => [...each])).toEqual([bytes, bytes]);
});

test.each([
  ['AVRO', record('R', { f: 'float', d: 'double', zero: 'double' })],
  ['PROTOBUF', 'syntax = "proto3"; message R { float f = 1; double d = 2; double zero = 3; }'],
] as const)('%s: a negative zero keeps its sign', (type, schema) => {
  const codec = codecOf(type, schema);
  const bytes = codec.encodeText('{"f":-0.0,"d":-0.0,"zero":0}');
  expect(codec.decode(bytes)).toMatchObject({ f: -0, d: -0 });
  expect(codec.encodeText(codec.decodeText(bytes))).toEqual(bytes);
});
