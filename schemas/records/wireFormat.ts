/**
 * How a record names its schema in Confluent's wire format. The name is a prefix of the key or
 * value, or else the value of a header. For Protobuf, the message indexes follow it.
 *
 * | bytes | content |
 * |---|---|
 * | 1 | 0 for an id, 1 for a GUID |
 * | 4 or 16 | the id, big-endian, or the GUID |
 */
import { concatBytes } from '../../base/binary/bytes.ts';
import { allocateSmall } from '../../base/binary/smallBytes.ts';
import { uuidText } from './scalars.ts';
import { FieldError } from './values.ts';

const ID_END = 5;
const GUID_END = 17;

export const SCHEMA_HEADERS = { key: '__key_schema_id', value: '__value_schema_id' } as const;

export interface Framed {
  /** An id, or a GUID. */
  readonly schema: number | string;
  readonly payload: Uint8Array;
}

/** Returns null for bytes that do not begin with an id or a GUID. */
export function readFrame(bytes: Uint8Array): Framed | null {
  if (bytes[0] === 0 && bytes.length >= ID_END) {
    const id = new DataView(bytes.buffer, bytes.byteOffset).getUint32(1);
    // Not a Buffer, whose views are slow to make.
    const payload = new Uint8Array(bytes.buffer, bytes.byteOffset + ID_END, bytes.length - ID_END);
    return { schema: id, payload };
  }
  if (bytes[0] !== 1 || bytes.length < GUID_END) return null;
  return { schema: uuidText(bytes.subarray(1, GUID_END)), payload: bytes.subarray(GUID_END) };
}

/** @param header - The value of the data's header in SCHEMA_HEADERS. @throws {FieldError} */
export function splitFrame(data: Uint8Array, header: Uint8Array | null): Framed {
  const framed = readFrame(header === null ? data : concatBytes([header, data]));
  if (framed === null) throw new FieldError('it does not begin with a schema id');
  return framed;
}

export function withSchemaId(id: number, payload: Uint8Array): Uint8Array {
  const bytes = allocateSmall(ID_END + payload.length);
  bytes[0] = 0;
  new DataView(bytes.buffer, bytes.byteOffset).setUint32(1, id);
  bytes.set(payload, ID_END);
  return bytes;
}
