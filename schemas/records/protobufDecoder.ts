/** Reads Protobuf's binary form. @see Protocol Buffers documentation, "Encoding" */
import { ScalarType } from '@bufbuild/protobuf';
import type { DescField, DescMessage } from '@bufbuild/protobuf';
import { WireType } from '@bufbuild/protobuf/wire';
import { FeatureSet_FieldPresence as Presence } from '@bufbuild/protobuf/wkt';
import { concatBytes } from '../../base/binary/bytes.ts';
import { SCHEMA_DEPTH_MAX } from '../../base/schemas/limits.ts';
import { Input } from './input.ts';
import { ANY, SCALARS, TYPE_FIELD, elementOf, isGroup, wireTypeOf } from './protobufTypes.ts';
import type { Element, MessageFields, ProtobufTypes } from './protobufTypes.ts';
import { FieldError, VALUE_COUNT_MAX, fromEntries, inField, isFields, toBytes } from './values.ts';
import type { Fields } from './values.ts';
import { isWellKnown, shownMessage } from './wellKnown.ts';

/** Every number reads its zero value from these. */
const ZEROS = new Uint8Array(8);
const NO_BYTES = new Uint8Array(0);
/** By their numbers. */
const WIRE_TYPES = [
  WireType.Varint,
  WireType.Bit64,
  WireType.LengthDelimited,
  WireType.StartGroup,
  WireType.EndGroup,
  WireType.Bit32,
];
/** How a field is shown that the schema lacks. */
const UNKNOWN_TYPES = new Map([
  [WireType.Varint, ScalarType.INT64],
  [WireType.Bit64, ScalarType.FIXED64],
  [WireType.LengthDelimited, ScalarType.BYTES],
  [WireType.Bit32, ScalarType.FIXED32],
]);

/** One occurrence of a field: its bytes after the tag, without a length or an end tag. */
interface Part {
  readonly wire: WireType;
  readonly bytes: Uint8Array;
}

/**
 * Shows unknown fields by their numbers. A payload begins with Confluent's message indexes, the
 * path to the type in its file.
 */
export function decodeProtobuf(types: ProtobufTypes, payload: Uint8Array): unknown {
  const input = new Input(payload);
  const count = Number(input.zigzag());
  if (count < 0 || count > SCHEMA_DEPTH_MAX)
    throw new FieldError('the payload lacks the indexes of a message in its schema');
  const indexes = count === 0 ? [0] : Array.from({ length: count }, () => Number(input.zigzag()));
  const type = types.findByIndexes(indexes);
  const value = new Reader(types).readMessage(type, input.rest());
  return type === types.file.messages[0] ? value : withType(type.typeName, type, value);
}

function withType(name: string, type: DescMessage, value: unknown): Fields {
  const hasFields = isFields(value) && !isWellKnown(type.typeName) && type.typeName !== ANY;
  return { [TYPE_FIELD]: name, ...(hasFields ? value : { value }) };
}

/** Splits a message by field number. With `group`, it stops at that group's end tag. */
function readParts(
  input: Input,
  { fields, group }: { fields?: MessageFields; group?: number } = {},
): { parts: Map<number, Part[]>; end: number } {
  const parts = new Map<number, Part[]>();
  while (group !== undefined || !input.isAtEnd) {
    const end = input.position;
    const tag = input.varint();
    const number = Number(tag >> 3n);
    const wire = WIRE_TYPES[Number(tag & 7n)];
    if (wire === undefined) throw new FieldError(`wire type ${tag & 7n} is not supported`);
    if (wire === WireType.EndGroup && number === group) return { parts, end };
    const own = parts.get(number) ?? [];
    parts.set(number, own);
    own.push({
      wire,
      bytes: inField(fields?.byNumber.get(number)?.name ?? String(number), () =>
        readPart(input, number, wire),
      ),
    });
  }
  return { parts, end: input.position };
}

function readPart(input: Input, number: number, wire: WireType): Uint8Array {
  const start = input.position;
  if (wire === WireType.LengthDelimited) return input.take(input.varint());
  if (wire === WireType.StartGroup)
    return input.range(start, readParts(input, { group: number }).end);
  if (wire === WireType.Varint) input.varint();
  else if (wire === WireType.Bit32) input.take(4);
  else if (wire === WireType.Bit64) input.take(8);
  else throw new FieldError(`wire type ${wire} is not supported`);
  return input.range(start, input.position);
}

class Reader {
  readonly #types: ProtobufTypes;
  #valueCount = 0;

  constructor(types: ProtobufTypes) {
    this.#types = types;
  }

  readMessage(type: DescMessage, bytes: Uint8Array): unknown {
    const { parts } = readParts(new Input(bytes), { fields: this.#types.fieldsOf(type) });
    const entries: [string, unknown][] = [];
    for (const field of type.fields) {
      const own = parts.get(field.number) ?? [];
      parts.delete(field.number);
      this.#count(1);
      if (own.length > 0 || omitsZero(field))
        entries.push([field.name, inField(field.name, () => this.#readField(field, own))]);
    }
    for (const [number, own] of parts) {
      const values = own.map((part) =>
        readScalar(UNKNOWN_TYPES.get(part.wire) ?? ScalarType.BYTES, part),
      );
      entries.push([String(number), values.length > 1 ? values : values[0]]);
    }
    const fields = fromEntries(entries);
    return type.typeName === ANY ? this.#unpack(fields) : shownMessage(type.typeName, fields);
  }

  #count(count: number): void {
    this.#valueCount += count;
    if (this.#valueCount > VALUE_COUNT_MAX) throw new FieldError('the record has too many values');
  }

  #unpack({ type_url: url, value }: Fields): Fields {
    const type = this.#types.find(String(url));
    if (type === undefined) return { [TYPE_FIELD]: url, value };
    return withType(String(url), type, this.readMessage(type, toBytes(value)));
  }

  #readField(field: DescField, given: readonly Part[]): unknown {
    const element = elementOf(field);
    const parts = given.map((part) =>
      isGroup(field) && part.wire === WireType.StartGroup
        ? { ...part, wire: WireType.LengthDelimited }
        : part,
    );
    if (field.fieldKind === 'map')
      return Object.fromEntries(parts.map((part) => this.#readEntry(field.mapKey, element, part)));
    if (field.fieldKind !== 'list') return this.#readSingle(element, parts);
    const items = parts.flatMap((part) => unpacked(part, wireTypeOf(element)));
    this.#count(items.length);
    return items.map((item, index) => inField(index, () => this.#readSingle(element, [item])));
  }

  #readEntry(keyType: ScalarType, element: Element, entry: Part): [string, unknown] {
    checkWire(entry, WireType.LengthDelimited);
    const { parts } = readParts(new Input(entry.bytes));
    const key = String(this.#readSingle(keyType, parts.get(1) ?? []));
    return [key, inField(key, () => this.#readSingle(element, parts.get(2) ?? []))];
  }

  /** Of several parts, messages are merged, and otherwise the last wins. None is the zero value. */
  #readSingle(element: Element, parts: readonly Part[]): unknown {
    for (const part of parts) checkWire(part, wireTypeOf(element));
    const last = parts.at(-1);
    if (typeof element === 'number') return readScalar(element, last);
    if (element.kind === 'enum') {
      const number = Number(readScalar(ScalarType.INT32, last));
      return element.values.find((each) => each.number === number)?.name ?? number;
    }
    const isOne = last !== undefined && parts.length === 1;
    return this.readMessage(element, isOne ? last.bytes : concatBytes(parts.map((it) => it.bytes)));
  }
}

function readScalar(type: ScalarType, part: Part | undefined): unknown {
  const { wire, read } = SCALARS[type];
  const zero = wire === WireType.LengthDelimited ? NO_BYTES : ZEROS;
  return read(new Input(part?.bytes ?? zero));
}

/** proto3 does not write `false`, 0 or an enum's first value, but a filter must find them. */
function omitsZero({ fieldKind, presence }: DescField): boolean {
  return (fieldKind === 'scalar' || fieldKind === 'enum') && presence === Presence.IMPLICIT;
}

function checkWire({ wire }: Part, expected: WireType): void {
  if (wire !== expected) throw new FieldError(`wire type ${wire} does not fit the schema`);
}

/** A list of numbers may have many in one part. */
function unpacked(part: Part, wire: WireType): Part[] {
  if (part.wire !== WireType.LengthDelimited || wire === part.wire) return [part];
  const items: Part[] = [];
  for (const input = new Input(part.bytes); !input.isAtEnd;)
    items.push({ wire, bytes: readPart(input, 0, wire) });
  return items;
}
