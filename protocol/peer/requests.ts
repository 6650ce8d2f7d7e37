/**
 * Requests between nodes, in rpc envelopes (envelope.ts); those to the members of a segment are in
 * replicas.ts. All are idempotent, or carry what makes a repeat harmless (epochs, tokens, offsets),
 * since an answer may be lost. Tokens, disk ids and digests are hex text.
 */
import {
  added,
  bool,
  bytes,
  list,
  refined,
  struct,
  text,
  u32,
  u64,
} from '../../base/binary/fields.ts';
import type { ValueOf } from '../../base/binary/fields.ts';
import { logIndex } from '../../base/units.ts';
import { INTERNAL_API_KEY_MIN } from '../client/apis.ts';
import { NODE_ID, NOTHING, OFFSET, SEGMENT_ID, apiOf } from '../client/codec.ts';

const LOG_INDEX = refined(u64, (value) => logIndex(value));

const CLUSTER_INFO_RESPONSE = struct({
  clusterId: text,
  /** Peer address of the metadata leader; '' when there is none at the moment. */
  leaderAddress: text,
});
export type ClusterInfoResponse = ValueOf<typeof CLUSTER_INFO_RESPONSE>;

/** ClusterInfo: a joining node asks any member. */
export const CLUSTER_INFO = apiOf({
  apiKey: INTERNAL_API_KEY_MIN + 1,
  name: 'ClusterInfo',
  request: NOTHING,
  response: CLUSTER_INFO_RESPONSE,
});

const REGISTER_NODE_REQUEST = struct({
  nodeId: NODE_ID,
  diskId: text,
  bootEpoch: u64,
  /** 32 hex digits: a repeat of a boot has the same. */
  bootNonce: text,
  /** How long the node may be silent before it counts as dead. */
  sessionTimeoutMs: u32,
  peerAddress: text,
  clientAddress: text,
  httpAddress: text,
  zone: text,
  version: text,
  /** The operator has declared that the node's earlier disk is lost. */
  replacesLostDisk: bool,
});
export type RegisterNodeRequest = ValueOf<typeof REGISTER_NODE_REQUEST>;

/** RegisterNode: reports a node's start to the metadata leader (I2, I3). A refusal is an error. */
export const REGISTER_NODE = apiOf({
  apiKey: INTERNAL_API_KEY_MIN + 2,
  name: 'RegisterNode',
  request: REGISTER_NODE_REQUEST,
  response: NOTHING,
});

/** The most segments without a leader in one heartbeat. The others follow as these are replaced. */
export const UNLED_IDS_MAX = 256;
/** The most damaged copies in one heartbeat. The others follow as these are repaired. */
export const DAMAGED_IDS_MAX = 256;

const HEARTBEAT_REQUEST = struct({
  nodeId: NODE_ID,
  diskId: text,
  bootEpoch: u64,
  appliedIndex: LOG_INDEX,
  isDiskWritable: bool,
  isDiskFull: bool,
  usedBytes: u64,
  isDraining: bool,
  /** Segments whose copy on this disk is damaged, at most `DAMAGED_IDS_MAX` of them. */
  damagedSegmentIds: list(SEGMENT_ID),
  /** Copies here that must be completed, repaired or checked. */
  incompleteCopies: u64,
  /** At least one of them already counts as a replica, but lacks the end of its segment. */
  isCatchingUp: bool,
  /** Nodes that have lacked committed records for a while, in segments that this node leads. */
  behindNodeIds: list(NODE_ID),
  /**
   * Open segments that this node should lead according to the metadata, but cannot, at most
   * `UNLED_IDS_MAX`.
   */
  unledSegmentIds: list(SEGMENT_ID),
  /** How much longer than usual the node would like its lease to be. */
  extensionMs: added(1, u32),
});
export type HeartbeatRequest = ValueOf<typeof HEARTBEAT_REQUEST>;

/** A copy that its node has found damaged. */
const DAMAGED_COPY = struct({ nodeId: NODE_ID, segmentId: SEGMENT_ID });
export type DamagedCopy = ValueOf<typeof DAMAGED_COPY>;

const HEARTBEAT_RESPONSE = struct({
  /** False when the metadata names another disk or a newer boot epoch for this node. */
  isRegistered: bool,
  /** Nodes with a live session, as the leader sees them. */
  aliveNodeIds: list(NODE_ID),
  /** Those of them that drain, and so take nothing over. */
  drainingNodeIds: list(NODE_ID),
  /** What live nodes report about their copies. */
  damagedCopies: list(DAMAGED_COPY),
  /** The leader's index: every decision about the node before this answer is at or below it. */
  appliedIndex: LOG_INDEX,
  /** How much of the requested extension is granted. */
  extensionMs: added(1, u32),
});
export type HeartbeatResponse = ValueOf<typeof HEARTBEAT_RESPONSE>;

/**
 * Heartbeat: keeps a node's session with the metadata leader, and reports the state of the node.
 */
export const HEARTBEAT = apiOf({
  apiKey: INTERNAL_API_KEY_MIN + 3,
  name: 'Heartbeat',
  versions: { min: 0, max: 1 },
  request: HEARTBEAT_REQUEST,
  response: HEARTBEAT_RESPONSE,
});

/**
 * Propose: a metadata command for the leader's log, as encoded by node/state. The answer comes
 * after the leader has applied it. The result is the same on every node, so the sender takes it
 * from its own state once it has applied the index.
 */
export const PROPOSE = apiOf({
  apiKey: INTERNAL_API_KEY_MIN + 4,
  name: 'Propose',
  request: struct({ command: bytes }),
  response: struct({ index: LOG_INDEX }),
});

/** ProposeOwn: the same, for a command that only its proposer needs to apply at once. */
export const PROPOSE_OWN = apiOf({
  apiKey: INTERNAL_API_KEY_MIN + 112,
  name: 'ProposeOwn',
  request: struct({ serverId: text, command: bytes }),
  response: struct({ index: LOG_INDEX }),
});

const CLOSE_SEGMENT_REQUEST = struct({
  segmentId: SEGMENT_ID,
  token: text,
  endOffset: OFFSET,
  digest: text,
});
export type CloseSegmentRequest = ValueOf<typeof CLOSE_SEGMENT_REQUEST>;

/**
 * CloseSegment: a leader reports the end of its segment to the metadata leader, which seals it and
 * opens the next one.
 */
export const CLOSE_SEGMENT = apiOf({
  apiKey: INTERNAL_API_KEY_MIN + 5,
  name: 'CloseSegment',
  request: CLOSE_SEGMENT_REQUEST,
  response: struct({ nextSegmentId: SEGMENT_ID }),
});

const TAKE_NEXT_REQUEST = struct({
  topic: text,
  /** How many clients are waiting. No more records than that are returned. */
  maxCount: u32,
  /** The boot epoch of the process that asks. Together with `sequence`, it orders the requests. */
  bootEpoch: u64,
  sequence: u64,
  /**
   * The last request to this node whose answer arrived and was kept; 0 for none. Records that later
   * requests took are lost, and come first in this answer.
   */
  received: u64,
});
export type TakeNextRequest = ValueOf<typeof TAKE_NEXT_REQUEST>;

/** The bytes are copied, because the message is only valid in this turn. */
const KEPT_BYTES = refined<Uint8Array, Uint8Array>(bytes, (value) => value.slice());

const TAKE_NEXT_RESPONSE = struct({
  /**
   * The partitions whose cursors are at the end, so that there were no more records. They are
   * named, because the sender may think that this node leads others, too, and take them for empty
   * although nobody checked.
   */
  ended: list(u32),
  /** In order within each partition. */
  records: list(struct({ partition: u32, offset: OFFSET, value: KEPT_BYTES })),
});
export type TakeNextResponse = ValueOf<typeof TAKE_NEXT_RESPONSE>;

/**
 * TakeNext: the next records from a topic's shared cursor, for the partitions that the asked node
 * leads.
 */
export const TAKE_NEXT = apiOf({
  apiKey: INTERNAL_API_KEY_MIN + 18, // 13 and 14 were earlier ones
  name: 'TakeNext',
  request: TAKE_NEXT_REQUEST,
  response: TAKE_NEXT_RESPONSE,
});

const CONFIRM_DELIVERY_REQUEST = struct({
  topic: text,
  partition: u32,
  deliveries: list(struct({ offset: OFFSET, wasDelivered: bool })),
});
export type ConfirmDeliveryRequest = ValueOf<typeof CONFIRM_DELIVERY_REQUEST>;

/**
 * ConfirmDelivery: what became of the records that a node fetched from a shared cursor for its
 * clients. If an answer never reached its client, the record is given back.
 */
export const CONFIRM_DELIVERY = apiOf({
  apiKey: INTERNAL_API_KEY_MIN + 11,
  name: 'ConfirmDelivery',
  request: CONFIRM_DELIVERY_REQUEST,
  response: NOTHING,
});
