/**
 * Fields of Kafka messages, declared once for all versions (messages/). The encoder, the decoder
 * and the types follow from the declaration. What a writer leaves out gets the default that Kafka's
 * definitions name, and so does what a version does not have when it is read.
 */
import { concatBytes, fromHex, toHex } from '../../base/binary/bytes.ts';
import { KafkaReader, KafkaWriter } from './wire.ts';

/** How one value is laid out. `In` is what a writer may give. */
export interface Field<Out, In = Out> {
  /** The value where there is none. */
  readonly absent: Out;
  /** The versions that have the field: all, unless it says otherwise. */
  readonly from?: number;
  readonly to?: number;
  /** In flexible versions, it follows the other fields, and only if it is not `absent`. */
  readonly tag?: number;
  write(writer: KafkaWriter, value: In): void;
  read(reader: KafkaReader): Out;
}

/** A field with a length, in which null has a place. */
export interface Sized<Out, In = Out> extends Field<Out, In> {
  writeOrNull(writer: KafkaWriter, value: In | null): void;
  readOrNull(reader: KafkaReader): Out | null;
}

// oxlint-disable-next-line typescript/no-explicit-any -- fields differ, and both directions use them
type Members = Readonly<Record<string, Field<any, any>>>;

/** What a reader gets: every field. */
export type ReadOf<M extends Members> = {
  readonly [Name in keyof M]: ReturnType<M[Name]['read']>;
};
/** What a writer gives. */
export type WriteOf<M extends Members> = {
  readonly [Name in keyof M]?: Parameters<M[Name]['write']>[1];
};

function integer(name: 'int8' | 'int16' | 'int32' | 'int64'): Field<number> {
  return {
    absent: 0,
    write: (writer, value) => writer[name](value),
    read: (reader) => reader[name](),
  };
}

export const int8 = integer('int8');
export const int16 = integer('int16');
export const int32 = integer('int32');
export const int64 = integer('int64');

export const uint16: Field<number> = { ...int16, read: (reader) => reader.int16() & 0xffff };

const FLOAT64_BYTES = 8;
export const float64: Field<number> = {
  absent: 0,
  write(writer, value) {
    const encoded = new Uint8Array(FLOAT64_BYTES);
    new DataView(encoded.buffer).setFloat64(0, value);
    writer.raw(encoded);
  },
  read(reader) {
    const { buffer, byteOffset } = reader.raw(FLOAT64_BYTES);
    return new DataView(buffer, byteOffset).getFloat64(0);
  },
};

export const bool: Field<boolean> = {
  absent: false,
  write: (writer, value) => writer.int8(value ? 1 : 0),
  read: (reader) => reader.int8() !== 0,
};

const UUID_BYTES = 16;
/** The id of nothing. */
export const NO_UUID = '0'.repeat(2 * UUID_BYTES);
/** As 32 hex digits. */
export const uuid: Field<string> = {
  absent: NO_UUID,
  write: (writer, value) => writer.raw(fromHex(value)),
  read: (reader) => toHex(reader.raw(UUID_BYTES)),
};

function sized<Out, In>(
  absent: Out,
  writeOrNull: Sized<Out, In>['writeOrNull'],
  readOrNull: Sized<Out, In>['readOrNull'],
): Sized<Out, In> {
  return {
    absent,
    writeOrNull,
    readOrNull,
    write: writeOrNull,
    read: (reader) => readOrNull(reader) ?? reader.fail('a non-nullable field is null'),
  };
}

export const text = sized<string, string>(
  '',
  (writer, value) => writer.text(value),
  (reader) => reader.text(),
);

/** Read as a view of the input, and written without a copy. */
export const bytes = sized<Uint8Array, Uint8Array>(
  new Uint8Array(0),
  (writer, value) => {
    writer.count(value?.length ?? -1);
    if (value !== null) writer.insert(value);
  },
  (reader) => {
    const length = reader.length();
    return length < 0 ? null : reader.raw(length);
  },
);

export function list<Out, In>(item: Field<Out, In>): Sized<readonly Out[], readonly In[]> {
  return sized<readonly Out[], readonly In[]>(
    [],
    (writer, items) => {
      writer.count(items?.length ?? -1);
      for (const each of items ?? []) item.write(writer, each);
    },
    (reader) => {
      const count = reader.count();
      if (count < 0) return null;
      const items: Out[] = [];
      for (let i = 0; i < count; i += 1) items.push(item.read(reader));
      return items;
    },
  );
}

/** A field that may be null since a version. */
export function nullable<Out, In>(
  first: number,
  inner: Sized<Out, In>,
): Field<Out | null, In | null> {
  return {
    absent: inner.absent,
    write: (writer, value) => inner.writeOrNull(writer, value),
    read: (reader) =>
      reader.encoding.version >= first ? inner.readOrNull(reader) : inner.read(reader),
  };
}

/** A struct that may be null. A byte before it tells. */
export function nullableStruct<Out, In>(inner: Field<Out, In>): Field<Out | null, In | null> {
  return {
    absent: null,
    write(writer, value) {
      writer.int8(value === null ? -1 : 1);
      if (value !== null) inner.write(writer, value);
    },
    read: (reader) => (reader.int8() < 0 ? null : inner.read(reader)),
  };
}

/** A field that does not exist in all versions. */
export function since<Out, In>(from: number, inner: Field<Out, In>): Field<Out, In> {
  return { ...inner, from };
}

/** A field that later versions have no more. */
export function until<Out, In>(to: number, inner: Field<Out, In>): Field<Out, In> {
  return { ...inner, to };
}

/** A field with another default than is usual for its kind. */
export function or<Out, In>(absent: NoInfer<Out>, inner: Field<Out, In>): Field<Out, In> {
  return { ...inner, absent };
}

/** A field that flexible versions have only where it is not the default. */
export function tagged<Out, In>(tag: number, inner: Field<Out, In>): Field<Out, In> {
  return { ...inner, tag };
}

/** Fields one after the other, and then those with a tag. */
export function struct<const M extends Members>(members: M): Field<ReadOf<M>, WriteOf<M>> {
  const entries = Object.entries(members).map(([name, field]) => ({ name, field }));
  const absent = Object.fromEntries(entries.map(({ name, field }) => [name, field.absent]));
  /** By version: what it has, so that hot requests do not look for it. */
  const layouts: (Layout | undefined)[] = [];
  const layoutAt = (version: number): Layout => (layouts[version] ??= layoutOf(entries, version));
  return {
    absent: absent as ReadOf<M>,
    write(writer, value) {
      const values = value as Values;
      const { inOrder, byTag } = layoutAt(writer.encoding.version);
      for (const { name, field } of inOrder) {
        const given = values[name];
        field.write(writer, given === undefined ? field.absent : given);
      }
      if (writer.encoding.isFlexible) writeTagged(writer, byTag, values);
    },
    read(reader) {
      const value: Record<string, unknown> = { ...absent };
      const { inOrder, byTag } = layoutAt(reader.encoding.version);
      for (const { name, field } of inOrder) value[name] = field.read(reader);
      if (reader.encoding.isFlexible) readTagged(reader, byTag, value);
      return value as ReadOf<M>;
    },
  };
}

type Values = Readonly<Record<string, unknown>>;
type Entries = readonly { readonly name: string; readonly field: Members[string] }[];

/** The fields of a struct in one version. */
interface Layout {
  readonly inOrder: Entries;
  readonly byTag: Entries;
}

function layoutOf(entries: Entries, version: number): Layout {
  const present = entries.filter(
    ({ field: { from = 0, to = Infinity } }) => version >= from && version <= to,
  );
  return {
    inOrder: present.filter(({ field }) => field.tag === undefined),
    byTag: present.filter(({ field }) => field.tag !== undefined),
  };
}

function writeTagged(writer: KafkaWriter, fields: Entries, values: Values): void {
  if (fields.length === 0) {
    writer.uvarint(0);
    return;
  }
  const given = fields.filter(({ name, field }) => {
    const value = values[name];
    return value !== undefined && value !== field.absent;
  });
  writer.uvarint(given.length);
  for (const { name, field } of given) {
    const content = new KafkaWriter(writer.encoding);
    field.write(content, values[name]);
    writer.uvarint(field.tag ?? 0);
    writer.uvarint(content.totalBytes);
    writer.raw(concatBytes(content.parts()));
  }
}

/** Tags that this build does not know are skipped, as later versions may have more. */
function readTagged(reader: KafkaReader, fields: Entries, value: Record<string, unknown>): void {
  const count = reader.uvarint();
  for (let i = 0; i < count; i += 1) {
    const tag = reader.uvarint();
    const content = new KafkaReader(reader.raw(reader.uvarint()), reader.encoding);
    const known = fields.find(({ field }) => field.tag === tag);
    if (known !== undefined) value[known.name] = known.field.read(content);
  }
}
