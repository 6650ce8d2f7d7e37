/** The interpreters read what the usual libraries write. */
import { expect, test } from '@jest/globals';
import avro from 'avsc';
import protobuf from 'protobufjs';
import { decodeAvro } from './avro.ts';
import { decodeProtobuf } from './protobuf.ts';

const fromAvro = (schema: unknown, bytes: Iterable<number>, ...references: unknown[]) =>
  decodeAvro(
    { schema: JSON.stringify(schema), references: references.map((each) => JSON.stringify(each)) },
    Uint8Array.from(bytes),
  );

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
  expect(
    fromAvro(
      schema,
      avro.Type.forSchema(schema as avro.Schema, { registry }).toBuffer(value),
      color,
    ),
  ).toEqual(value);
});

test.each([
  ['long', [...Array<number>(9).fill(255), 1], '-9223372036854775808'],
  ['bytes', [2, 255], '/w=='],
  [{ type: 'fixed', name: 'D', size: 1, logicalType: 'decimal', scale: 2 }, [251], '-0.05'],
  [{ type: 'array', items: 'int' }, [3, 4, 2, 4, 0], [1, 2]],
])('Avro: %j', (schema, bytes, value) => {
  expect(fromAvro(schema, bytes)).toEqual(value);
});

test.each([
  ['too many values', { type: 'array', items: 'null' }, [254, 255, 255, 255, 15]],
  ['too early', 'string', [1]],
  ['too long', 'int', [0, 0]],
  ['no type constructor', 'constructor', []],
])('Avro: bad input fails with "%s"', (message, schema, bytes) => {
  expect(() => fromAvro(schema, bytes)).toThrow(message);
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
  expect(decodeProtobuf({ schema, references: [reference] }, payload)).toEqual({ ...value, 30: 6 });
  expect(() => decodeProtobuf({ schema, references: [] }, Uint8Array.of(2, 18))).toThrow(
    'no such message',
  );
});
