/**
 * Replication messages: what a segment's leader sends to a member of its ensemble, and the answer.
 * One-way messages; both may be lost, repeated or reordered. Cumulative: an answer speaks of all
 * before it. From feature level 7, Append and AppendAck travel as rows of tables (table.ts).
 *
 * Append (leader -> member)
 *
 * | at | size | field |
 * |---|---|---|
 * | 0 | 1 | message kind = 2 (replication) |
 * | 1 | 1 | type = 1 |
 * | 2 | 8 | segmentId u64 |
 * | 10 | 16 | leader session token |
 * | 26 | 16 | diskId of the member that is meant |
 * | 42 | 8 | highWatermark u64 (W5) |
 * | 50 | 8 | firstOffset u64: where the batches begin; without batches: where the leader believes the tail is |
 * | 58 | - | record batches, one after the other, to the end of the message |
 *
 * Open (leader -> member): creates the member's replica; answered by an AppendAck
 *
 * | at | size | field |
 * |---|---|---|
 * | 0 | 1 | message kind = 2 (replication) |
 * | 1 | 1 | type = 3 |
 * | 2 | 8 | segmentId u64 |
 * | 10 | 16 | leader session token |
 * | 26 | 16 | diskId of the member that is meant |
 * | 42 | - | the producers' state at the segment's base offset, to the end of the message |
 *
 * AppendAck (member -> leader)
 *
 * | at | size | field |
 * |---|---|---|
 * | 0 | 1 | message kind = 2 (replication) |
 * | 1 | 1 | type = 2 |
 * | 2 | 8 | segmentId u64 |
 * | 10 | 16 | leader session token |
 * | 26 | 16 | diskId of the member |
 * | 42 | 1 | status, see APPEND_STATUS |
 * | 43 | 8 | tail u64 |
 * | 51 | 8 | durableTail u64: all below is durable on the member (W3) |
 * | 59 | 8 | highWatermark u64 that the member knows |
 */
import { ByteReader, ByteWriter } from '../../base/binary/bytes.ts';
import { offset, segmentId as toSegmentId } from '../../base/units.ts';
import type { Offset, SegmentId } from '../../base/units.ts';
import { idBytes, readId } from './idCache.ts';

/** The first byte of every replication message. */
export const REPLICATION_MESSAGE_KIND = 2;
export const APPEND_HEADER_SIZE_BYTES = 58;
export const APPEND_ACK_SIZE_BYTES = 67;

const TYPE_APPEND = 1;
const TYPE_APPEND_ACK = 2;
const TYPE_OPEN = 3;
/** For the messages of every append. */
const writer = new ByteWriter();
/** Acknowledgements share buffers: above 64 bytes, V8 allocates each one outside its heap. */
const ACKS_BYTES = 128 * APPEND_ACK_SIZE_BYTES;
let acks = new ByteWriter(ACKS_BYTES);

/** A member's answer to an Append. */
export const APPEND_STATUS = {
  /** Everything up to `tail` is accepted. */
  OK: 0,
  /** The batches begin above `tail`: send from there. */
  GAP: 1,
  /** The member's metadata does not know the segment yet: send again a little later. */
  NOT_READY: 2,
  /** The segment is fenced, sealed or deleted: this leader is deposed. */
  FENCED: 3,
  /** Token or disk do not match: not a member. */
  REFUSED: 4,
  /** The member's disk is full, failed or its copy is damaged. */
  UNAVAILABLE: 5,
  /** The member has no replica yet: send an Open. */
  NEED_OPEN: 6,
  /** Not an answer: the member has restarted, and asks what is committed. */
  RESTARTED: 7,
  /** The member's disk has too much to write: send from `tail`, later. */
  BUSY: 8,
  /** As OK, for a replica that nobody reads: what is committed can wait for the next batch. */
  UNREAD: 9,
} as const;

export type AppendStatus = keyof typeof APPEND_STATUS;

export const STATUS_NAMES = Object.keys(APPEND_STATUS) as AppendStatus[];

export interface AppendHeader {
  readonly segmentId: SegmentId;
  readonly token: string;
  readonly diskId: string;
  readonly highWatermark: Offset;
  readonly firstOffset: Offset;
}

export interface Append extends AppendHeader {
  readonly type: 'Append';
  /** A view of the message. */
  readonly batches: Uint8Array;
}

export interface Open {
  readonly type: 'Open';
  readonly segmentId: SegmentId;
  readonly token: string;
  readonly diskId: string;
  /** A view of the message. */
  readonly producerSnapshot: Uint8Array;
}

export interface AppendAck {
  readonly type: 'AppendAck';
  readonly segmentId: SegmentId;
  readonly token: string;
  readonly diskId: string;
  readonly status: AppendStatus;
  readonly tail: Offset;
  readonly durableTail: Offset;
  readonly highWatermark: Offset;
}

/**
 * From the leader, and without a response: the member has acknowledged `highWatermark`, which is
 * now the end of the partition, with no open transaction. It exists only as a row of a table.
 */
export interface CommitNotice extends Omit<AppendHeader, 'firstOffset'> {
  readonly type: 'CommitNotice';
  readonly logEndOffset: Offset;
}

export type ReplicationMessage = Append | AppendAck | CommitNotice | Open;

/** The header of an Append; the batches follow as parts of their own, not copied. */
export function encodeAppendHeader(header: AppendHeader): Uint8Array {
  writer.clear();
  return writer
    .u8(REPLICATION_MESSAGE_KIND)
    .u8(TYPE_APPEND)
    .u64(header.segmentId)
    .raw(idBytes(header.token))
    .raw(idBytes(header.diskId))
    .u64(header.highWatermark)
    .u64(header.firstOffset)
    .finish();
}

export function encodeOpen(open: Omit<Open, 'type'>): Uint8Array {
  return new ByteWriter(42 + open.producerSnapshot.length)
    .u8(REPLICATION_MESSAGE_KIND)
    .u8(TYPE_OPEN)
    .u64(open.segmentId)
    .raw(idBytes(open.token))
    .raw(idBytes(open.diskId))
    .raw(open.producerSnapshot)
    .finish();
}

export function encodeAppendAck(ack: Omit<AppendAck, 'type'>): Uint8Array {
  if (acks.length >= ACKS_BYTES) acks = new ByteWriter(ACKS_BYTES);
  return acks
    .u8(REPLICATION_MESSAGE_KIND)
    .u8(TYPE_APPEND_ACK)
    .u64(ack.segmentId)
    .raw(idBytes(ack.token))
    .raw(idBytes(ack.diskId))
    .u8(APPEND_STATUS[ack.status])
    .u64(ack.tail)
    .u64(ack.durableTail)
    .u64(ack.highWatermark)
    .view()
    .subarray(-APPEND_ACK_SIZE_BYTES);
}

/** @throws {WalrusError} MALFORMED */
export function decodeReplicationMessage(message: Uint8Array): ReplicationMessage {
  const reader = new ByteReader(message, 'replication message');
  const kind = reader.u8();
  if (kind !== REPLICATION_MESSAGE_KIND) reader.fail(`its kind is ${kind}`);
  const type = reader.u8();
  const segmentId = readSegmentId(reader);
  const token = readId(reader, message);
  const diskId = readId(reader, message);
  if (type === TYPE_APPEND) {
    const highWatermark = offset(reader.u64());
    const firstOffset = offset(reader.u64());
    const batches = reader.raw(reader.remaining);
    return { type: 'Append', segmentId, token, diskId, highWatermark, firstOffset, batches };
  }
  if (type === TYPE_OPEN) {
    const producerSnapshot = reader.raw(reader.remaining);
    return { type: 'Open', segmentId, token, diskId, producerSnapshot };
  }
  if (type !== TYPE_APPEND_ACK) return reader.fail(`its type is ${type}`);
  const status = STATUS_NAMES[reader.u8()];
  if (status === undefined) return reader.fail('its status is unknown');
  const tail = offset(reader.u64());
  const durableTail = offset(reader.u64());
  const highWatermark = offset(reader.u64());
  reader.end();
  return {
    type: 'AppendAck',
    segmentId,
    token,
    diskId,
    status,
    tail,
    durableTail,
    highWatermark,
  };
}

function readSegmentId(reader: ByteReader): SegmentId {
  const id = reader.u64();
  if (id === 0) reader.fail('its segment id is 0');
  return toSegmentId(id);
}
