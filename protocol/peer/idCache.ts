/**
 * Tokens and disk ids are hex in memory and 16 bytes in a message. The same few are in every
 * message of a segment, so the last one with each first byte is kept in both forms.
 */
import { fromHex, toHex } from '../../base/bytes.ts';
import type { ByteReader } from '../../base/bytes.ts';

const ID_SIZE_BYTES = 16;

interface Id {
  readonly hex: string;
  readonly bytes: Uint8Array;
}

const known = Array.from<Id | undefined>({ length: 256 });

/** The bytes of an id. The caller must not change them. */
export function idBytes(hex: string): Uint8Array {
  const slot = Number.parseInt(hex.slice(0, 2), 16);
  const last = known[slot];
  if (last?.hex === hex) return last.bytes;
  const bytes = fromHex(hex);
  // Kept as `readId` would return it.
  if (bytes.length === ID_SIZE_BYTES) known[slot] = { hex: toHex(bytes), bytes };
  return bytes;
}

/** Reads the next id of `message`. @throws {WalrusError} MALFORMED */
export function readId(reader: ByteReader, message: Uint8Array): string {
  const at = reader.position;
  reader.skip(ID_SIZE_BYTES);
  const slot = message[at] as number;
  const last = known[slot];
  if (last !== undefined && isAt(last.bytes, message, at)) return last.hex;
  const bytes = Uint8Array.from(message.subarray(at, at + ID_SIZE_BYTES));
  const hex = toHex(bytes);
  known[slot] = { hex, bytes };
  return hex;
}

function isAt(id: Uint8Array, message: Uint8Array, at: number): boolean {
  for (let i = 1; i < ID_SIZE_BYTES; i += 1) if (id[i] !== message[at + i]) return false;
  return true;
}
