/**
 * Heartbeat: a member of a group shows that it is there, and saves how far it has read. Only the
 * coordinator of the group serves it (joinGroup.ts).
 */
import { bool, list, struct, text, u32 } from '../../base/binary/fields.ts';
import type { ValueOf } from '../../base/binary/fields.ts';
import { GROUP_NAME, apiOf } from './codec.ts';
import { newOffsetSince } from './commitPositions.ts';

const REQUEST = struct({
  group: GROUP_NAME,
  memberId: text,
  generation: u32,
  /** Either all offsets are set, or none. */
  offsets: list(newOffsetSince(1)),
});
export type HeartbeatRequest = ValueOf<typeof REQUEST>;

const RESPONSE = struct({
  /** Whether the offsets are saved. */
  isSaved: bool,
  /** Whether the member has to join again. */
  mustJoin: bool,
});
export type HeartbeatResponse = ValueOf<typeof RESPONSE>;

export const heartbeat = apiOf({
  apiKey: 38,
  name: 'Heartbeat',
  versions: { min: 0, max: 1 },
  request: REQUEST,
  response: RESPONSE,
});
