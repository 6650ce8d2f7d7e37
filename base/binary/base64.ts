/** Base64 (RFC 4648, section 4), strictly: with its padding, and without anything between. */
import { WalrusError } from '../errors.ts';

const INVALID = 'Cannot read base64: it has invalid characters or padding';

/** Encodes bytes, with padding. */
export function toBase64(bytes: Uint8Array): string {
  return bytes.toBase64();
}

/** @throws {WalrusError} MALFORMED unless `text` is what `toBase64` returns for some bytes. */
export function fromBase64(text: string): Uint8Array<ArrayBuffer> {
  let bytes: Uint8Array<ArrayBuffer>;
  try {
    bytes = Uint8Array.fromBase64(text, { lastChunkHandling: 'strict' });
  } catch (cause) {
    throw new WalrusError('MALFORMED', INVALID, { cause });
  }
  // Even the strict decoder skips white space.
  if (text.length !== 4 * Math.ceil(bytes.length / 3)) throw new WalrusError('MALFORMED', INVALID);
  return bytes;
}
