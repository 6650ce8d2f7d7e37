/**
 * Interprets a .proto file. protobufjs only parses it: its decoders are generated code.
 * @see Protocol Buffers documentation, "Encoding"
 */
import protobuf from 'protobufjs';
import type { Field, Type } from 'protobufjs';
import { toBase64 } from '../../base/base64.ts';
import { decodeUtf8Lossy } from '../../base/bytes.ts';
import type { RegisteredSchema } from '../../protocol/http/records.ts';
import { Input, exact } from './input.ts';

type Read = (input: Input) => unknown;

const DELIMITED = 2;
const delimited = (input: Input): Uint8Array => input.take(input.varint());
const signed = (input: Input): number | string => exact(BigInt.asIntN(64, input.varint()));

/** The wire type and the reader of each scalar type. */
const SCALARS = new Map(
  Object.entries<readonly [number, Read]>({
    int32: [0, signed],
    int64: [0, signed],
    uint32: [0, (input) => exact(input.varint())],
    uint64: [0, (input) => exact(input.varint())],
    sint32: [0, (input) => exact(input.zigzag())],
    sint64: [0, (input) => exact(input.zigzag())],
    bool: [0, (input) => input.varint() !== 0n],
    fixed64: [1, (input) => exact(input.view(8).getBigUint64(0, true))],
    sfixed64: [1, (input) => exact(input.view(8).getBigInt64(0, true))],
    double: [1, (input) => exact(input.view(8).getFloat64(0, true))],
    bytes: [DELIMITED, (input) => toBase64(delimited(input))],
    string: [DELIMITED, (input) => decodeUtf8Lossy(delimited(input))],
    fixed32: [5, (input) => input.view(4).getUint32(0, true)],
    sfixed32: [5, (input) => input.view(4).getInt32(0, true)],
    float: [5, (input) => exact(input.view(4).getFloat32(0, true))],
  }),
);

/**
 * Shows the fields that are present, and unknown ones by their numbers.
 * @param payload - Begins with Confluent's message indexes, the path to the type in its file.
 * @throws {Error} for bad input of any kind.
 */
export function decodeProtobuf(
  { schema, references }: Omit<RegisteredSchema, 'type'>,
  payload: Uint8Array,
): unknown {
  const root = new protobuf.Root();
  const parse = (text: string): protobuf.IParserResult =>
    protobuf.parse(text, root, { keepCase: true });
  const main = parse(schema);
  const input = new Input(payload);
  const count = input.zigzag();
  let type = messageAt(
    main.package ? root.define(main.package) : root,
    count === 0n ? 0n : input.zigzag(),
  );
  for (let depth = 1n; depth < count; depth += 1n) type = messageAt(type, input.zigzag());
  for (const file of new Set(
    [main, ...references.map(parse)].flatMap(({ imports }) => imports ?? []),
  )) {
    const wellKnown = protobuf.common.get(file)?.nested?.['google'] as
      protobuf.INamespace | undefined;
    const { nested = {} } = (wellKnown?.nested?.['protobuf'] ?? {}) as protobuf.INamespace;
    const scope = root.define('google.protobuf');
    if (Object.keys(nested).every((name) => scope.get(name) === null)) scope.addJSON(nested);
  }
  return readMessage(type, input);
}

function messageAt(scope: protobuf.NamespaceBase, index: bigint): Type {
  const type = scope.nestedArray.filter((each) => each instanceof protobuf.Type)[Number(index)];
  if (type === undefined) throw new Error('The schema has no such message');
  return type;
}

function readMessage(type: Type, input: Input): object {
  const seen = new Map<number, unknown[]>();
  for (const [id, wire] of tagsOf(input)) {
    const field = type.fieldsById[id];
    const [expected, read] =
      field === undefined ? unknownReader(wire) : fieldReader(type, field, wire);
    const values = seen.get(id) ?? [];
    seen.set(id, values);
    if (wire === expected) values.push(read(input));
    else if (wire !== DELIMITED || field?.repeated !== true)
      throw new Error(`Field ${id} does not fit the schema`);
    else
      for (const packed = new Input(delimited(input)); !packed.isAtEnd;) values.push(read(packed));
  }
  return Object.fromEntries(
    [...seen].map(([id, values]) => {
      const {
        name = String(id),
        map = false,
        repeated = values.length > 1,
      } = type.fieldsById[id] ?? {};
      return [
        name,
        map ? Object.fromEntries(values as [string, unknown][]) : repeated ? values : values.at(-1),
      ];
    }),
  );
}

function* tagsOf(input: Input): Generator<[id: number, wire: number]> {
  while (!input.isAtEnd) {
    const tag = input.varint();
    yield [Number(tag >> 3n), Number(tag & 7n)];
  }
}

function fieldReader(scope: Type, field: Field, wire: number): readonly [number, Read] {
  if (!(field instanceof protobuf.MapField)) return typeReader(scope, field.type, wire);
  const readEntry: Read = (outer) => {
    const input = new Input(delimited(outer));
    const entry: unknown[] = [field.keyType === 'string' ? '' : 0, null];
    for (const [id, own] of tagsOf(input))
      entry[id === 1 ? 0 : 1] = typeReader(scope, id === 1 ? field.keyType : field.type, own)[1](
        input,
      );
    return entry;
  };
  return [DELIMITED, readEntry];
}

function typeReader(scope: Type, name: string, wire: number): readonly [number, Read] {
  const scalar = SCALARS.get(name);
  if (scalar !== undefined) return scalar;
  const type = scope.lookup(name, [protobuf.Type, protobuf.Enum]);
  if (type instanceof protobuf.Type)
    return [DELIMITED, (input) => readMessage(type, new Input(delimited(input)))];
  if (!(type instanceof protobuf.Enum)) return unknownReader(wire);
  return [
    0,
    (input) => {
      const value = Number(signed(input));
      return type.valuesById[value] ?? value;
    },
  ];
}

function unknownReader(wire: number): readonly [number, Read] {
  const found = [...SCALARS.values()].find(([own]) => own === wire);
  if (found === undefined) throw new Error(`Wire type ${wire} is not supported`);
  return found;
}
