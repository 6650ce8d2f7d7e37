/** Writes Protobuf's binary form of what protobufDecoder.ts returns. Fields may have JSON names. */
import { ScalarType } from '@bufbuild/protobuf';
import type { DescEnum, DescField, DescMessage } from '@bufbuild/protobuf';
import { WireType } from '@bufbuild/protobuf/wire';
import type { BinaryWriter } from '@bufbuild/protobuf/wire';
import { FeatureSet_FieldPresence as Presence } from '@bufbuild/protobuf/wkt';
import { toBase64 } from '../../base/binary/base64.ts';
import { concatBytes } from '../../base/binary/bytes.ts';
import { collectBytes } from './output.ts';
import { ANY, SCALARS, TYPE_FIELD, elementOf, isGroup, wireTypeOf } from './protobufTypes.ts';
import type { Element, MessageFields, ProtobufTypes } from './protobufTypes.ts';
import { FieldError, inField, isFields, mismatch, toFields, toList, toText } from './values.ts';
import type { Fields } from './values.ts';
import { JSON_VALUE, isWellKnown, parseShownMessage } from './wellKnown.ts';

const BOOLEAN_KEYS = new Map([
  ['true', true],
  ['false', false],
]);

/** Begins with Confluent's message indexes. @throws {FieldError} */
export function encodeProtobuf(types: ProtobufTypes, value: unknown): Uint8Array {
  const [first] = types.file.messages;
  const isNamed = isFields(value) && TYPE_FIELD in value && !isWellKnown(first?.typeName ?? '');
  const name = isNamed ? inField(TYPE_FIELD, () => toText(value[TYPE_FIELD])) : null;
  const type = name === null ? first : types.find(name);
  if (type?.file !== types.file) throw FieldError.at(TYPE_FIELD, 'the schema has no such message');
  const indexes = types.indexesOf(type);
  const content = isNamed ? withoutType(type, value) : value;
  return collectBytes((output) => {
    for (const each of type === first ? [0] : [indexes.length, ...indexes]) output.sint32(each);
    new Writer(types).writeMessage(output, type, content);
  });
}

function withoutType({ typeName }: DescMessage, value: Fields): unknown {
  if (isWellKnown(typeName) || typeName === ANY) return value['value'] ?? null;
  return Object.fromEntries(Object.entries(value).filter(([name]) => name !== TYPE_FIELD));
}

class Writer {
  readonly #types: ProtobufTypes;

  constructor(types: ProtobufTypes) {
    this.#types = types;
  }

  writeMessage(output: BinaryWriter, type: DescMessage, value: unknown): void {
    const { typeName } = type;
    const given =
      typeName === ANY ? this.#pack(toFields(value)) : parseShownMessage(typeName, value);
    const { byNumber, byName } = this.#types.fieldsOf(type);
    const values = matchFields(typeName, byName, given);
    for (const field of byNumber.values()) {
      if (values.has(field))
        inField(field.name, () => this.#writeField(output, field, values.get(field)));
      else if (field.presence === Presence.LEGACY_REQUIRED)
        throw FieldError.at(field.name, 'it is required');
    }
  }

  #pack(given: Fields): Fields {
    const url = inField(TYPE_FIELD, () => toText(given[TYPE_FIELD] ?? null));
    const type = this.#types.find(url);
    if (type !== undefined)
      return { type_url: url, value: toBase64(this.#encode(type, withoutType(type, given))) };
    if (Object.keys(given).length === 2 && 'value' in given)
      return { type_url: url, value: given['value'] };
    throw FieldError.at(TYPE_FIELD, 'the schema has no such message: give "value" in base64');
  }

  #writeField(output: BinaryWriter, field: DescField, value: unknown): void {
    const element = elementOf(field);
    if (field.fieldKind === 'map') {
      for (const [key, item] of Object.entries(toFields(value)))
        inField(key, () => this.#writeEntry(output, field, [key, item]));
    } else if (field.fieldKind !== 'list') {
      const bytes = this.#encode(element, value);
      // An empty string has only its length, and every other zero value only zeros.
      const isOmitted = field.presence === Presence.IMPLICIT && bytes.every((byte) => byte === 0);
      if (!isOmitted) writeTagged(output, field, bytes);
    } else {
      const items = toList(value).map((item, at) => inField(at, () => this.#encode(element, item)));
      if (!field.packed) for (const bytes of items) writeTagged(output, field, bytes);
      else if (items.length > 0)
        output.tag(field.number, WireType.LengthDelimited).bytes(concatBytes(items));
    }
  }

  #writeEntry(
    output: BinaryWriter,
    field: DescField & { readonly fieldKind: 'map' },
    [key, value]: readonly [string, unknown],
  ): void {
    const typedKey = field.mapKey === ScalarType.BOOL ? (BOOLEAN_KEYS.get(key) ?? key) : key;
    const element = elementOf(field);
    const bytes = this.#encode(element, value);
    output.tag(field.number, WireType.LengthDelimited).fork();
    output.tag(1, wireTypeOf(field.mapKey)).raw(this.#encode(field.mapKey, typedKey));
    output.tag(2, wireTypeOf(element));
    if (field.mapKind === 'message') output.bytes(bytes);
    else output.raw(bytes);
    output.join();
  }

  /** Returns what follows the tag; for a message, without its length. */
  #encode(element: Element, value: unknown): Uint8Array {
    return collectBytes((output) => {
      if (typeof element === 'number') SCALARS[element].write(output, value);
      else if (element.kind === 'message') this.writeMessage(output, element, value);
      else SCALARS[ScalarType.INT32].write(output, enumNumber(element, value));
    });
  }
}

function writeTagged(output: BinaryWriter, field: DescField, bytes: Uint8Array): void {
  const { number } = field;
  if (isGroup(field))
    output.tag(number, WireType.StartGroup).raw(bytes).tag(number, WireType.EndGroup);
  else if (field.message !== undefined) output.tag(number, WireType.LengthDelimited).bytes(bytes);
  else output.tag(number, wireTypeOf(elementOf(field))).raw(bytes);
}

function enumNumber({ values, typeName }: DescEnum, value: unknown): number {
  const number = typeof value === 'number' ? value : values.find((it) => it.name === value)?.number;
  if (number === undefined) throw mismatch(`a value of ${typeName}`, value);
  return number;
}

/** Finds the field of each name. null leaves a field unset, unless it holds any JSON. */
function matchFields(
  typeName: string,
  byName: MessageFields['byName'],
  given: Fields,
): Map<DescField, unknown> {
  const values = new Map<DescField, unknown>();
  const taken = new Map<object, string>();
  for (const [name, value] of Object.entries(given)) {
    const field = byName.get(name);
    if (field === undefined) throw FieldError.at(name, `${typeName} has no such field`);
    const holdsJson = field.fieldKind === 'message' && field.message.typeName === JSON_VALUE;
    if (value === null && !holdsJson) continue;
    const rival = taken.get(field.oneof ?? field);
    if (rival !== undefined) throw FieldError.at(name, `it cannot be set together with ${rival}`);
    taken.set(field.oneof ?? field, name);
    values.set(field, value);
  }
  return values;
}
