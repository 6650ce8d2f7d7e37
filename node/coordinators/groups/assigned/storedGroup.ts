/**
 * The stored members of a consumer or share group. The layout is in
 * docs/internals/metadata-format.md.
 */
import { ByteReader, ByteWriter } from '../../../../base/binary/bytes.ts';
import {
  choice,
  list,
  nullable,
  struct,
  text,
  u32,
  u64,
  type ValueOf,
} from '../../../../base/binary/fields.ts';
import { I32 } from '../../../state/codec/fields.ts';
import { STORED_SUBSCRIPTION } from '../classic/storedMembers.ts';
import { ASSIGNED_MEMBERS_VERSION, MIXED_MEMBERS_VERSION } from '../groupType.ts';
import type { AssignedMember, TopicShape } from './member.ts';

const HELD = list(struct({ key: text, epoch: u32 }));
const STORED = struct({
  state: choice({ Reconciling: 1, Stable: 2 }, 'a group state'),
  shapes: list(struct({ name: text, topicId: u64, partitionCount: u32 })),
  members: list(
    struct({
      id: text,
      instanceId: nullable(text),
      rackId: nullable(text),
      clientId: text,
      clientAddress: text,
      epoch: I32,
      previousEpoch: I32,
      rebalanceTimeoutMs: u32,
      topics: list(text),
      pattern: text,
      matched: list(text),
      assignor: nullable(text),
      assigned: HELD,
      revoking: HELD,
      target: list(text),
    }),
  ),
});

/** Follows in a group with classic members, with an entry for each member. */
const CLASSIC = list(nullable(STORED_SUBSCRIPTION));

interface StoredAssigned {
  readonly state: 'Reconciling' | 'Stable';
  readonly shapes: readonly TopicShape[];
  readonly members: readonly AssignedMember[];
}

/** Encodes a group for StoreMembers. */
export function encodeAssigned(group: StoredAssigned): Uint8Array {
  const listed = (held: Map<string, number>) => [...held].map(([key, epoch]) => ({ key, epoch }));
  const members = group.members.map((each) => ({
    ...each,
    assigned: listed(each.assigned),
    revoking: listed(each.revoking),
    target: [...each.target],
  }));
  const classic = members.map((each) => each.classic ?? null);
  const isMixed = classic.some((each) => each !== null);
  const writer = new ByteWriter().u8(isMixed ? MIXED_MEMBERS_VERSION : ASSIGNED_MEMBERS_VERSION);
  STORED.write(writer, { ...group, members });
  if (isMixed) CLASSIC.write(writer, classic);
  return writer.finish();
}

/**
 * @returns null if there are no members, or they did not fit.
 * @throws {WalrusError} MALFORMED
 */
export function decodeAssigned(stored: Uint8Array | undefined): StoredAssigned | null {
  if (stored === undefined || stored.length === 0) return null;
  const reader = new ByteReader(stored.subarray(1), 'the members of a group');
  const group = STORED.read(reader);
  const classic = stored[0] === MIXED_MEMBERS_VERSION ? CLASSIC.read(reader) : [];
  reader.end();
  const mapped = (held: ValueOf<typeof HELD>) =>
    new Map(held.map(({ key, epoch }) => [key, epoch]));
  const members = group.members.map((each, at) => ({
    ...each,
    classic: classic[at] ?? undefined,
    assigned: mapped(each.assigned),
    revoking: mapped(each.revoking),
    target: new Set(each.target),
  }));
  return { ...group, members };
}
