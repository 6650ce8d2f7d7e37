/**
 * The frames with which two nodes prove that they share a secret, between a hello and its answer
 * (envelope.ts). The secret is never sent.
 *
 * Challenge (from the side that was connected to)
 *
 * | size | field | notes  |
 * |------|-------|--------|
 * | 4    | magic | `WLRC` |
 * | 32   | nonce |        |
 *
 * Proof (first from the side that connected, then from the other side if that one was valid)
 *
 * | size   | field | notes                                                                |
 * |--------|-------|----------------------------------------------------------------------|
 * | 4      | magic | `WLRS`                                                               |
 * | 32     | nonce | of the side that connected                                           |
 * | 4+32*n | macs  | u32 count, then an HMAC-SHA-256 of `signedBytes` for each secret     |
 */
import { ByteReader, ByteWriter, encodeUtf8 } from '../../base/binary/bytes.ts';
import { encodeHello, hasMagic, openPeerFrame } from './envelope.ts';
import type { PeerHello } from './envelope.ts';

export const NONCE_BYTES = 32;
const MAC_BYTES = 32;
const CHALLENGE_MAGIC = encodeUtf8('WLRC');
const PROOF_MAGIC = encodeUtf8('WLRS');

export interface PeerProof {
  readonly nonce: Uint8Array;
  /** Empty from a node without a secret. */
  readonly macs: readonly Uint8Array[];
}

/** What both sides know about one connection. */
export interface Transcript {
  readonly hello: PeerHello;
  readonly challenge: Uint8Array;
  readonly nonce: Uint8Array;
}

/** Each side signs its own bytes, so that a proof cannot be sent back to its sender. */
export type Side = 'connecting' | 'accepting';

/** Returns what a side signs. The nonces make it unique to one connection. */
export function signedBytes(side: Side, { hello, challenge, nonce }: Transcript): Uint8Array {
  const writer = new ByteWriter().text(`walrus peer ${side}`);
  return writer.raw(challenge).raw(nonce).raw(encodeHello(hello)).finish();
}

/** Encodes a challenge as a payload. */
export function encodeChallenge(nonce: Uint8Array): Uint8Array {
  return new ByteWriter().raw(CHALLENGE_MAGIC).raw(nonce).finish();
}

/**
 * Reads the nonce of a challenge; null if the frame is something else.
 * @throws {WalrusError} MALFORMED, CONNECTION_FAILED
 */
export function decodeChallenge(frame: Uint8Array): Uint8Array | null {
  return decode(frame, CHALLENGE_MAGIC, (reader) => copy(reader, NONCE_BYTES));
}

/** Encodes a proof as a payload. */
export function encodeProof({ nonce, macs }: PeerProof): Uint8Array {
  const writer = new ByteWriter().raw(PROOF_MAGIC).raw(nonce);
  writer.list(macs, (each, mac) => each.raw(mac));
  return writer.finish();
}

/**
 * Reads a proof; null if the frame is something else.
 * @throws {WalrusError} MALFORMED, CONNECTION_FAILED
 */
export function decodeProof(frame: Uint8Array): PeerProof | null {
  return decode(frame, PROOF_MAGIC, (reader) => ({
    nonce: copy(reader, NONCE_BYTES),
    macs: reader.list((each) => copy(each, MAC_BYTES)),
  }));
}

function decode<T>(
  frame: Uint8Array,
  magic: Uint8Array,
  read: (reader: ByteReader) => T,
): T | null {
  if (!hasMagic(frame, magic)) return null;
  const reader = new ByteReader(openPeerFrame(frame), 'peer handshake');
  reader.raw(magic.length);
  const value = read(reader);
  reader.end();
  return value;
}

/** A frame's buffer is reused. */
function copy(reader: ByteReader, sizeBytes: number): Uint8Array {
  return new Uint8Array(reader.raw(sizeBytes));
}
