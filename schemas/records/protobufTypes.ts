/** The messages of a Protobuf schema, and the binary form of its scalars. */
import { ScalarType } from '@bufbuild/protobuf';
import type { DescEnum, DescField, DescFile, DescMessage } from '@bufbuild/protobuf';
import { WireType } from '@bufbuild/protobuf/wire';
import type { BinaryWriter } from '@bufbuild/protobuf/wire';
import { toBase64 } from '../../base/binary/base64.ts';
import { decodeUtf8Lossy } from '../../base/binary/bytes.ts';
import { exact } from './input.ts';
import type { Input } from './input.ts';
import { FieldError, toBoolean, toBytes, toFloat, toInteger, toText } from './values.ts';

/** Names the message of an Any, and of a record unless it is its file's first. */
export const TYPE_FIELD = '@type';
export const ANY = 'google.protobuf.Any';

interface Scalar {
  readonly wire: WireType;
  /** The input has only this value, without a length. */
  readonly read: (input: Input) => unknown;
  /** @throws {FieldError} */
  write(output: BinaryWriter, value: unknown): void;
}

const { Varint, Bit32, Bit64, LengthDelimited } = WireType;
const int32 = (value: unknown): number => Number(toInteger(value, 32));
const uint32 = (value: unknown): number => Number(toInteger(value, 32, false));
const int64 = (value: unknown): bigint => toInteger(value, 64);
const uint64 = (value: unknown): bigint => toInteger(value, 64, false);

export const SCALARS: Readonly<Record<ScalarType, Scalar>> = {
  [ScalarType.INT32]: {
    wire: Varint,
    read: (input) => Number(BigInt.asIntN(32, input.varint())),
    write: (output, value) => output.int32(int32(value)),
  },
  [ScalarType.INT64]: {
    wire: Varint,
    read: (input) => exact(BigInt.asIntN(64, input.varint())),
    write: (output, value) => output.int64(int64(value)),
  },
  [ScalarType.UINT32]: {
    wire: Varint,
    read: (input) => Number(BigInt.asUintN(32, input.varint())),
    write: (output, value) => output.uint32(uint32(value)),
  },
  [ScalarType.UINT64]: {
    wire: Varint,
    read: (input) => exact(input.varint()),
    write: (output, value) => output.uint64(uint64(value)),
  },
  [ScalarType.SINT32]: {
    wire: Varint,
    read: (input) => exact(input.zigzag()),
    write: (output, value) => output.sint32(int32(value)),
  },
  [ScalarType.SINT64]: {
    wire: Varint,
    read: (input) => exact(input.zigzag()),
    write: (output, value) => output.sint64(int64(value)),
  },
  [ScalarType.BOOL]: {
    wire: Varint,
    read: (input) => input.varint() !== 0n,
    write: (output, value) => output.bool(toBoolean(value)),
  },
  [ScalarType.FIXED32]: {
    wire: Bit32,
    read: (input) => input.view(4).getUint32(0, true),
    write: (output, value) => output.fixed32(uint32(value)),
  },
  [ScalarType.SFIXED32]: {
    wire: Bit32,
    read: (input) => input.view(4).getInt32(0, true),
    write: (output, value) => output.sfixed32(int32(value)),
  },
  [ScalarType.FLOAT]: {
    wire: Bit32,
    read: (input) => exact(input.float()),
    write: (output, value) => output.float(toFloat(value, 32)),
  },
  [ScalarType.FIXED64]: {
    wire: Bit64,
    read: (input) => exact(input.view(8).getBigUint64(0, true)),
    write: (output, value) => output.fixed64(uint64(value)),
  },
  [ScalarType.SFIXED64]: {
    wire: Bit64,
    read: (input) => exact(input.view(8).getBigInt64(0, true)),
    write: (output, value) => output.sfixed64(int64(value)),
  },
  [ScalarType.DOUBLE]: {
    wire: Bit64,
    read: (input) => exact(input.view(8).getFloat64(0, true)),
    write: (output, value) => output.double(toFloat(value, 64)),
  },
  [ScalarType.STRING]: {
    wire: LengthDelimited,
    read: (input) => decodeUtf8Lossy(input.rest()),
    write: (output, value) => output.string(toText(value)),
  },
  [ScalarType.BYTES]: {
    wire: LengthDelimited,
    read: (input) => toBase64(input.rest()),
    write: (output, value) => output.bytes(toBytes(value)),
  },
};

/** The type of a field, of a list's items, or of a map's values. */
export type Element = DescMessage | DescEnum | ScalarType;

export function elementOf(field: DescField): Element {
  return field.message ?? field.enum ?? field.scalar;
}

export function wireTypeOf(element: Element): WireType {
  if (typeof element === 'number') return SCALARS[element].wire;
  return element.kind === 'enum' ? Varint : LengthDelimited;
}

/** Whether a message lies between two tags, like a group of proto2. */
export function isGroup(field: DescField): boolean {
  return field.fieldKind !== 'map' && 'delimitedEncoding' in field && field.delimitedEncoding;
}

export interface MessageFields {
  /** In ascending order. */
  readonly byNumber: ReadonlyMap<number, DescField>;
  /** Also by JSON name, unless that is another field's name. */
  readonly byName: ReadonlyMap<string, DescField>;
}

export class ProtobufTypes {
  readonly file: DescFile;
  /** Of the file and its imports, by full name. */
  readonly #messages = new Map<string, DescMessage>();
  readonly #fields = new Map<DescMessage, MessageFields>();

  constructor(file: DescFile) {
    this.file = file;
    // Both loops also visit what they add.
    const files = new Set([file]);
    for (const { dependencies } of files) for (const each of dependencies) files.add(each);
    const messages = [...files].flatMap((each) => each.messages);
    for (const message of messages) {
      this.#messages.set(message.typeName, message);
      messages.push(...message.nestedMessages);
    }
  }

  /** @param name - A full name, or the URL in an Any. */
  find(name: string): DescMessage | undefined {
    return this.#messages.get(name.slice(name.lastIndexOf('/') + 1));
  }

  fieldsOf(message: DescMessage): MessageFields {
    const known = this.#fields.get(message);
    if (known !== undefined) return known;
    const { fields } = message;
    const sorted = fields.toSorted((a, b) => a.number - b.number);
    const found = {
      byNumber: new Map(sorted.map((field) => [field.number, field])),
      byName: new Map([
        ...fields.toReversed().map((field) => [field.jsonName, field] as const),
        ...fields.map((field) => [field.name, field] as const),
      ]),
    };
    this.#fields.set(message, found);
    return found;
  }

  /** Follows Confluent's message indexes. They count the hidden entry type of a map. */
  findByIndexes(indexes: readonly number[]): DescMessage {
    let parent: DescMessage | undefined;
    for (const index of indexes) {
      const proto = (parent?.proto.nestedType ?? this.file.proto.messageType)[index];
      parent = (parent?.nestedMessages ?? this.file.messages).find((it) => it.proto === proto);
      if (parent === undefined) break;
    }
    if (parent !== undefined) return parent;
    throw new FieldError(`the schema has no such message: its indexes are ${indexes.join()}`);
  }

  indexesOf(message: DescMessage): number[] {
    const indexes: number[] = [];
    for (let each: DescMessage | undefined = message; each !== undefined; each = each.parent) {
      const siblings = each.parent?.proto.nestedType ?? each.file.proto.messageType;
      indexes.unshift(siblings.indexOf(each.proto));
    }
    return indexes;
  }
}
