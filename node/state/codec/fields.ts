/** Fields that commands and snapshots share. Whatever is read is in the range of its type. */
import {
  field,
  hex,
  list,
  nullable,
  refined,
  struct,
  text,
  u32,
  u64,
  u8,
} from '../../../base/binary/fields.ts';
import { logIndex, nodeId, offset, segmentId } from '../../../base/units.ts';

/** A cluster id, a disk id, a token or a nonce. */
export const IDENTIFIER = hex(16);
/** Of a segment. */
export const DIGEST = hex(8);
export const OFFSET = refined(u64, (value) => offset(value));
export const LOG_INDEX = refined(u64, (value) => logIndex(value));

/** Signed, in two's complement. */
export const I32 = field<number>(
  'i32',
  (writer, value) => void writer.u32(value >>> 0),
  (reader) => reader.u32() | 0,
);

/** The same for a safe integer. */
export const I64 = field<number>(
  'i64',
  (writer, value) => I32.write(writer.u32(value >>> 0), Math.floor(value / 2 ** 32)),
  (reader) => {
    const value = reader.u32() + I32.read(reader) * 2 ** 32;
    return Number.isSafeInteger(value) ? value : reader.fail('an integer is beyond 2^53');
  },
);

export const NODE_ID = refined(u32, (value, reader) => {
  if (value === 0) reader.fail('a node id is 0');
  return nodeId(value);
});

export const SEGMENT_ID = refined(u64, (value, reader) => {
  if (value === 0) reader.fail('a segment id is 0');
  return segmentId(value);
});

export const PLACE = struct({ nodeId: NODE_ID, diskId: IDENTIFIER });
export const PLACES = list(PLACE);
export const LOSSY = nullable(struct({ from: OFFSET, to: OFFSET }));
export const REPLICATION = struct({ replicas: u8, ackQuorum: u8 });

export const CONFIG = struct({
  metadataVoters: u64,
  maxSegmentEntries: u64,
  maxSegmentBytes: u64,
  maxSegmentAgeMs: u64,
});

/** Of a node, for clients of further listeners. */
export const LISTENER_ADDRESSES = list(struct({ listener: text, address: text }));

export const NODE = struct({
  nodeId: NODE_ID,
  diskId: IDENTIFIER,
  peerAddress: text,
  clientAddress: text,
  httpAddress: text,
  zone: text,
  version: text,
});

/** The fields of a partition's compaction progress. */
export const COMPACTION_FIELDS = {
  cleanOffset: OFFSET,
  firstTombstone: nullable(OFFSET),
  settled: list(struct({ offset: OFFSET, atMs: u64 })),
} as const;

/** Where a new segment opens. */
export const PLAN = struct({
  token: IDENTIFIER,
  leader: PLACE,
  leaderBootEpoch: u64,
  ensemble: PLACES,
});

export const AVAILABILITY_FIELDS = { drainingIds: list(NODE_ID), downIds: list(NODE_ID) } as const;
