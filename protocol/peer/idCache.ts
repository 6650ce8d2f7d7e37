/**
 * Tokens and disk ids are hex in memory and 16 bytes in a message. Every message of a segment has
 * the same few, so both forms of the last id with each prefix are kept.
 */
import { assert } from '../../base/assert.ts';
import { fromHex, hexByteAt, toHex } from '../../base/binary/bytes.ts';
import type { ByteReader } from '../../base/binary/bytes.ts';

export const ID_SIZE_BYTES = 16;
/** Enough for the open segments of a node. */
const SLOT_COUNT = 2 ** 15;

const texts = new Array<string>(SLOT_COUNT).fill('');
const bytes = new Uint8Array(SLOT_COUNT * ID_SIZE_BYTES);
const words = new DataView(bytes.buffer);

/** Where the cache has the bytes of an id, until the next call. */
function positionOf(hex: string): number {
  const slot = (hexByteAt(hex, 0) | (hexByteAt(hex, 1) << 8)) % SLOT_COUNT;
  if (texts[slot] !== hex) {
    assert(hex.length === 2 * ID_SIZE_BYTES, 'An id has 32 hex digits');
    bytes.set(fromHex(hex), slot * ID_SIZE_BYTES);
  }
  texts[slot] = hex; // the caller's own string compares fastest
  return slot * ID_SIZE_BYTES;
}

/** The bytes of an id, valid until the next call. */
export function idBytes(hex: string): Uint8Array {
  const from = positionOf(hex);
  return bytes.subarray(from, from + ID_SIZE_BYTES);
}

export function setId(view: DataView, at: number, hex: string): void {
  const from = positionOf(hex);
  for (let i = 0; i < ID_SIZE_BYTES; i += 4)
    view.setInt32(at + i, words.getInt32(from + i, true), true);
}

export function idAt(view: DataView, at: number): string {
  const slot = view.getUint16(at, true) % SLOT_COUNT;
  const from = slot * ID_SIZE_BYTES;
  let difference = 0;
  for (let i = 0; i < ID_SIZE_BYTES; i += 4)
    difference |= view.getInt32(at + i, true) ^ words.getInt32(from + i, true);
  const known = texts[slot] as string;
  if (difference === 0 && known !== '') return known;
  for (let i = 0; i < ID_SIZE_BYTES; i += 4)
    words.setInt32(from + i, view.getInt32(at + i, true), true);
  return (texts[slot] = toHex(bytes, from, ID_SIZE_BYTES));
}

/** Reads the next id of `message`. @throws {WalrusError} MALFORMED */
export function readId(reader: ByteReader, message: Uint8Array): string {
  const at = message.byteOffset + reader.position;
  reader.skip(ID_SIZE_BYTES);
  return idAt(new DataView(message.buffer, at, ID_SIZE_BYTES), 0);
}
