/**
 * The members of a group as the metadata stores them for the next coordinator. The layout is in
 * docs/internals/metadata-format.md.
 */
import { ByteReader, ByteWriter } from '../../../../base/binary/bytes.ts';
import {
  bytes,
  choice,
  list,
  nullable,
  struct,
  text,
  u32,
} from '../../../../base/binary/fields.ts';
import type { ValueOf } from '../../../../base/binary/fields.ts';

const VERSION = 1;

/** What a member has joined with. */
export const STORED_SUBSCRIPTION = struct({
  sessionTimeoutMs: u32,
  rebalanceTimeoutMs: u32,
  protocols: list(struct({ name: text, metadata: bytes })),
});

const STORED_MEMBERS = struct({
  state: choice({ PreparingRebalance: 1, CompletingRebalance: 2, Stable: 3 }, 'a group state'),
  protocolType: text,
  protocol: text,
  leaderId: text,
  members: list(
    struct({
      id: text,
      instanceId: nullable(text),
      clientId: text,
      clientAddress: text,
      subscription: STORED_SUBSCRIPTION,
      assignment: bytes,
    }),
  ),
});

/** Only members that have been part of a generation: new ones have nothing to lose. */
export type StoredMembers = ValueOf<typeof STORED_MEMBERS>;

/** Encodes members for StoreMembers. */
export function encodeMembers(members: StoredMembers): Uint8Array {
  const writer = new ByteWriter().u8(VERSION);
  STORED_MEMBERS.write(writer, members);
  return writer.finish();
}

/**
 * Decodes stored members. Their bytes are views of the input.
 * @returns null if there are none, or they did not fit.
 * @throws {WalrusError} MALFORMED
 */
export function decodeMembers(stored: Uint8Array | undefined): StoredMembers | null {
  if (stored === undefined || stored.length === 0) return null;
  const reader = new ByteReader(stored, 'the members of a group');
  if (reader.u8() !== VERSION) reader.fail('their version is unknown');
  const members = STORED_MEMBERS.read(reader);
  reader.end();
  return members;
}
