/** What the metadata leader asks each node for once a second: what a heartbeat need not carry. */
import { bool, choice, list, optional, struct, text, u32, u64 } from '../../base/binary/fields.ts';
import type { ValueOf } from '../../base/binary/fields.ts';
import { INTERNAL_API_KEY_MIN } from '../client/apis.ts';
import { NOTHING, apiOf } from '../client/codec.ts';

const NODE_FACTS_RESPONSE = struct({
  diskId: text,
  bootEpoch: u64,
  /** The highest feature level that its version understands. */
  featureLevelMax: u32,
  usedBytes: u64,
  /** What records can still take. */
  freeBytes: u64,
  /** Its clock, in ms since 1970. */
  wallMs: u64,
  /** How much room its disk has for records (node/segments/diskSpace.ts). */
  space: choice({ Enough: 0, Low: 1, Full: 2 }, 'a level of free space'),
  /** Until the disk is full at the present rate; absent when it does not fill. */
  secondsUntilFull: optional(u64),
  /** For people: why it stores no more records; '' while it does. */
  fullReason: text,
  /** How long a sync takes, absent when there was none lately. */
  syncMs: optional(u32),
});
export type NodeFacts = ValueOf<typeof NODE_FACTS_RESPONSE>;

export const NODE_FACTS = apiOf({
  apiKey: INTERNAL_API_KEY_MIN + 21,
  name: 'NodeFacts',
  request: NOTHING,
  response: NODE_FACTS_RESPONSE,
});

/** NodeHeap: the limit of a node's heap; 0 if it has none. */
export const NODE_HEAP = apiOf({
  apiKey: INTERNAL_API_KEY_MIN + 64,
  name: 'NodeHeap',
  request: NOTHING,
  response: struct({ heapBytes: u64 }),
});

/** CountClientUses: a decommission waits while this is above zero. */
export const COUNT_CLIENT_USES = apiOf({
  apiKey: INTERNAL_API_KEY_MIN + 231,
  name: 'CountClientUses',
  request: NOTHING,
  response: struct({ count: u32 }),
});

/**
 * CountCoordinatorSeekers: only 0.10.0 asks, and the count is zero. Without a response, its
 * decommissions would wait for their bound. It goes when the floor is raised.
 */
export const COUNT_COORDINATOR_SEEKERS = apiOf({
  apiKey: INTERNAL_API_KEY_MIN + 232,
  name: 'CountCoordinatorSeekers',
  request: NOTHING,
  response: struct({ count: u32 }),
});

const SEED_STATE_RESPONSE = struct({
  nodeId: u32,
  address: text,
  /** Its disk is empty, and it has found no cluster. */
  isEmpty: bool,
  replaceDisk: bool,
  /** The settings that seeds must agree on; '' for one that is not set. */
  flags: list(struct({ name: text, value: text })),
  /** '' until its disk is open. */
  clusterId: text,
  /** The cluster whose backup its cluster began with; '' if it knows of none. */
  originId: text,
  hasLeader: bool,
});
export type SeedState = ValueOf<typeof SEED_STATE_RESPONSE>;

/** SeedState: a node also serves it before it has a cluster. */
export const SEED_STATE = apiOf({
  apiKey: INTERNAL_API_KEY_MIN + 127,
  name: 'SeedState',
  request: NOTHING,
  response: SEED_STATE_RESPONSE,
});
