/**
 * The header of a record batch: Kafka's RecordBatch v2, on the wire, between replicas and on disk.
 * Nodes keep the records as they come: they check them once (producedBatch.ts), then only this
 * header and the CRC, and patch the two fields that the CRC does not cover. All integers are
 * big-endian (Kafka's order; our own formats are little-endian).
 *
 * | at | size | field                | notes                                                         |
 * |----|------|----------------------|---------------------------------------------------------------|
 * | 0  | 8    | baseOffset           | the first offset that it covers; set by the segment's leader  |
 * | 8  | 4    | batchLength          | bytes after this field; the whole batch is 12 bytes larger    |
 * | 12 | 4    | partitionLeaderEpoch | set by nodes                                                  |
 * | 16 | 1    | magic                | 2                                                             |
 * | 17 | 4    | crc                  | CRC-32C of everything from `attributes` to the end            |
 * | 21 | 2    | attributes           | bits 0-2 compression, 3 log append time, 4 transactional,     |
 * |    |      |                      | 5 control, 6 delete horizon                                   |
 * | 23 | 4    | lastOffsetDelta      | it covers lastOffsetDelta + 1 offsets: its span               |
 * | 27 | 8    | baseTimestamp        | ms since 1970 of the first record                             |
 * | 35 | 8    | maxTimestamp         | the highest of the records                                    |
 * | 43 | 8    | producerId           | -1 without idempotence                                        |
 * | 51 | 2    | producerEpoch        | -1 without idempotence                                        |
 * | 53 | 4    | baseSequence         | sequence of the first record; -1 without idempotence          |
 * | 57 | 4    | recordsCount         | the span, or less in a sparse batch                           |
 * | 61 |      | records              | see recordIterator.ts                                         |
 *
 * The spans of a segment's batches adjoin. Only compaction and mirrors write sparse batches, which
 * may have no record at all.
 *
 * @see Apache Kafka documentation, "Record Batch"; KIP-98
 */
import { assert } from '../base/assert.ts';
import { concatBytes } from '../base/binary/bytes.ts';
import { crc32c } from '../base/binary/crc32c.ts';
import { crc32cOfReceived } from '../base/binary/runningChecksums.ts';
import { WalrusError } from '../base/errors.ts';
import type { Offset, SegmentId } from '../base/units.ts';
import {
  readInt16,
  readInt32,
  readInt64,
  readInt8,
  readUint32,
  writeInt16,
  writeInt32,
  writeInt64,
} from './bigEndian.ts';

/** Where each field of the header begins. */
export const BATCH_FIELD = {
  BASE_OFFSET: 0,
  BATCH_LENGTH: 8,
  PARTITION_LEADER_EPOCH: 12,
  MAGIC: 16,
  CRC: 17,
  ATTRIBUTES: 21,
  LAST_OFFSET_DELTA: 23,
  BASE_TIMESTAMP: 27,
  MAX_TIMESTAMP: 35,
  PRODUCER_ID: 43,
  PRODUCER_EPOCH: 51,
  BASE_SEQUENCE: 53,
  RECORDS_COUNT: 57,
} as const;

/** The size of a batch without its records. */
export const BATCH_HEADER_BYTES = 61;
/** The bytes that `batchLength` does not count: `baseOffset` and itself. */
export const BATCH_LOG_OVERHEAD_BYTES = 12;
export const BATCH_MAGIC = 2;
/** The smallest record: length, attributes, two deltas, no key, no value, no headers. */
export const RECORD_MIN_BYTES = 7;
/** Sequences are 31 bits and start again at 0 after the highest. */
export const SEQUENCE_MODULUS = 2 ** 31;

/** All times of records are below it. */
export const TIMESTAMP_MS_END = 2 ** 52;

/** Bits of `attributes`. */
export const BATCH_ATTRIBUTE = {
  COMPRESSION_MASK: 0x07,
  LOG_APPEND_TIME: 0x08,
  TRANSACTIONAL: 0x10,
  CONTROL: 0x20,
} as const;

const COMPRESSIONS = ['none', 'gzip', 'snappy', 'lz4', 'zstd'] as const;
/** How the records are compressed. */
export type Compression = (typeof COMPRESSIONS)[number];

/** The first offset that the batch covers. A sparse batch may have no record there. */
export function baseOffsetOf(bytes: Uint8Array, at = 0): Offset {
  return readInt64(bytes, at + BATCH_FIELD.BASE_OFFSET) as Offset;
}

/** The whole size of the batch in bytes, header included, as the header states it. */
export function batchSizeOf(bytes: Uint8Array, at = 0): number {
  return readInt32(bytes, at + BATCH_FIELD.BATCH_LENGTH) + BATCH_LOG_OVERHEAD_BYTES;
}

export function partitionLeaderEpochOf(bytes: Uint8Array, at = 0): number {
  return readInt32(bytes, at + BATCH_FIELD.PARTITION_LEADER_EPOCH);
}

/** The stored CRC-32C, unsigned. */
export function crcOf(bytes: Uint8Array, at = 0): number {
  return readUint32(bytes, at + BATCH_FIELD.CRC);
}

export function attributesOf(bytes: Uint8Array, at = 0): number {
  return readInt16(bytes, at + BATCH_FIELD.ATTRIBUTES);
}

export function lastOffsetDeltaOf(bytes: Uint8Array, at = 0): number {
  return readInt32(bytes, at + BATCH_FIELD.LAST_OFFSET_DELTA);
}

/** How many offsets the batch covers. */
export function spanOf(bytes: Uint8Array, at = 0): number {
  return lastOffsetDeltaOf(bytes, at) + 1;
}

/** Whether the batch has fewer records than offsets. */
export function isSparse(bytes: Uint8Array, at = 0): boolean {
  return recordsCountOf(bytes, at) !== spanOf(bytes, at);
}

/** The offset after the batch's span. */
export function nextOffsetOf(bytes: Uint8Array, at = 0): Offset {
  return (baseOffsetOf(bytes, at) + lastOffsetDeltaOf(bytes, at) + 1) as Offset;
}

/** The time of the first record, in ms since 1970. */
export function baseTimestampOf(bytes: Uint8Array, at = 0): number {
  return readInt64(bytes, at + BATCH_FIELD.BASE_TIMESTAMP);
}

/** The highest time of a record, in ms since 1970. */
export function maxTimestampOf(bytes: Uint8Array, at = 0): number {
  return readInt64(bytes, at + BATCH_FIELD.MAX_TIMESTAMP);
}

/**
 * The time up to which a batch may have records. Some producers set a first timestamp only, and
 * leave the highest at -1.
 */
export function latestTimestampOf(bytes: Uint8Array, at = 0): number {
  return Math.max(baseTimestampOf(bytes, at), maxTimestampOf(bytes, at));
}

/** The producer's id, -1 without idempotence. */
export function producerIdOf(bytes: Uint8Array, at = 0): number {
  return readInt64(bytes, at + BATCH_FIELD.PRODUCER_ID);
}

export function producerEpochOf(bytes: Uint8Array, at = 0): number {
  return readInt16(bytes, at + BATCH_FIELD.PRODUCER_EPOCH);
}

/** The sequence of the first record, -1 without idempotence. */
export function baseSequenceOf(bytes: Uint8Array, at = 0): number {
  return readInt32(bytes, at + BATCH_FIELD.BASE_SEQUENCE);
}

/** The sequence of the last record, -1 without idempotence. */
export function lastSequenceOf(bytes: Uint8Array, at = 0): number {
  const base = baseSequenceOf(bytes, at);
  if (base < 0) return -1;
  return (base + lastOffsetDeltaOf(bytes, at)) % SEQUENCE_MODULUS;
}

export function recordsCountOf(bytes: Uint8Array, at = 0): number {
  return readInt32(bytes, at + BATCH_FIELD.RECORDS_COUNT);
}

export function isTransactional(bytes: Uint8Array, at = 0): boolean {
  return (attributesOf(bytes, at) & BATCH_ATTRIBUTE.TRANSACTIONAL) !== 0;
}

/** Whether the batch only has markers for the log itself, which consumers skip. */
export function isControl(bytes: Uint8Array, at = 0): boolean {
  return (attributesOf(bytes, at) & BATCH_ATTRIBUTE.CONTROL) !== 0;
}

/** How the records are compressed; undefined for a number that no codec has. */
export function compressionOf(bytes: Uint8Array, at = 0): Compression | undefined {
  return COMPRESSIONS[attributesOf(bytes, at) & BATCH_ATTRIBUTE.COMPRESSION_MASK];
}

/** Sets the offset of the batch in its partition. The CRC does not cover it. */
export function setBaseOffset(bytes: Uint8Array, at: number, offset: Offset): void {
  assert(at + BATCH_HEADER_BYTES <= bytes.length, 'setBaseOffset() needs a whole batch header');
  writeInt64(bytes, at + BATCH_FIELD.BASE_OFFSET, offset);
}

/** The epoch of a segment's leader. Each leader of a partition has a higher one than the last. */
export function leaderEpochOf(segmentId: SegmentId): number {
  return Math.min(segmentId, 2 ** 31 - 1);
}

/** Sets the leader's epoch (0..2^31-1). The CRC does not cover it. */
export function setPartitionLeaderEpoch(bytes: Uint8Array, at: number, epoch: number): void {
  assert(at + BATCH_HEADER_BYTES <= bytes.length, 'setPartitionLeaderEpoch() needs a whole header');
  writeInt32(bytes, at + BATCH_FIELD.PARTITION_LEADER_EPOCH, epoch);
}

/** Corrects the highest time of a record, which the CRC covers. */
export function setMaxTimestamp(bytes: Uint8Array, at: number, timestampMs: number): void {
  writeInt64(bytes, at + BATCH_FIELD.MAX_TIMESTAMP, timestampMs);
  const crc = computeBatchCrc(bytes, at, batchSizeOf(bytes, at));
  writeInt32(bytes, at + BATCH_FIELD.CRC, crc);
}

/** Gives all records of a batch the leader's time, without rewriting them (KIP-32). */
export function setLogAppendTime(batch: Uint8Array, timestampMs: number): void {
  writeInt16(batch, BATCH_FIELD.ATTRIBUTES, attributesOf(batch) | BATCH_ATTRIBUTE.LOG_APPEND_TIME);
  writeInt64(batch, BATCH_FIELD.BASE_TIMESTAMP, timestampMs); // the time index reads both
  setMaxTimestamp(batch, 0, timestampMs);
}

/** Copies a batch, with its records in another encoding. */
export function withRecords(
  batch: Uint8Array,
  codec: Compression,
  parts: readonly Uint8Array[],
): Uint8Array {
  const copy = concatBytes([batch.subarray(0, BATCH_HEADER_BYTES), ...parts]);
  const flags = attributesOf(batch) & ~BATCH_ATTRIBUTE.COMPRESSION_MASK;
  writeInt16(copy, BATCH_FIELD.ATTRIBUTES, flags | COMPRESSIONS.indexOf(codec));
  writeInt32(copy, BATCH_FIELD.BATCH_LENGTH, copy.length - BATCH_LOG_OVERHEAD_BYTES);
  writeInt32(copy, BATCH_FIELD.CRC, computeBatchCrc(copy, 0, copy.length));
  return copy;
}

/** Computes the correct CRC-32C of the batch. */
export function computeBatchCrc(bytes: Uint8Array, at: number, sizeBytes: number): number {
  return crc32c(bytes.subarray(at + BATCH_FIELD.ATTRIBUTES, at + sizeBytes));
}

/**
 * The problem with a batch. INCOMPLETE: the bytes end before the batch does, after a torn write or
 * a partial read. Every other kind is damage, or a mistake of the producer.
 */
export type BatchProblemKind =
  | 'INCOMPLETE'
  | 'LENGTH'
  | 'MAGIC'
  | 'COUNT'
  | 'FIELD'
  | 'CRC'
  | 'RECORDS'
  | 'TIMESTAMP';

export interface BatchProblem {
  readonly kind: BatchProblemKind;
  /** The end of a sentence that begins with "the batch": "has magic 1, not 2". */
  readonly message: string;
}

/**
 * Checks the batch that begins at `at` and must end at or before `limit`: lengths, magic, counts,
 * ranges of the fields, then the CRC. The records are not looked into.
 * @returns null when the batch is sound; it then takes `batchSizeOf(bytes, at)` bytes.
 */
export function validateBatch(bytes: Uint8Array, at: number, limit: number): BatchProblem | null {
  const problem = validateBatchHeader(bytes, at, limit);
  if (problem !== null) return problem;
  const covered = bytes.subarray(at + BATCH_FIELD.ATTRIBUTES, at + batchSizeOf(bytes, at));
  // Nodes patch the header of a batch in place, but never its records.
  const computed = crc32cOfReceived(covered, BATCH_HEADER_BYTES);
  const stored = crcOf(bytes, at);
  if (computed === stored) return null;
  return {
    kind: 'CRC',
    message: `has CRC-32C ${hex(computed)}, but its header says ${hex(stored)}`,
  };
}

/** The same without the CRC, which the caller checks at another time. */
export function validateBatchHeader(
  bytes: Uint8Array,
  at: number,
  limit: number,
): BatchProblem | null {
  assert(at >= 0 && limit <= bytes.length, 'A batch must be looked for inside the bytes');
  const available = limit - at;
  if (available < BATCH_HEADER_BYTES) {
    return { kind: 'INCOMPLETE', message: `ends after ${available} bytes, inside its header` };
  }
  const magic = readInt8(bytes, at + BATCH_FIELD.MAGIC);
  if (magic !== BATCH_MAGIC) {
    return { kind: 'MAGIC', message: `has magic ${magic}, not ${BATCH_MAGIC}` };
  }
  const sizeBytes = batchSizeOf(bytes, at);
  if (sizeBytes < BATCH_HEADER_BYTES) {
    return { kind: 'LENGTH', message: `states ${sizeBytes} bytes, fewer than its header takes` };
  }
  if (sizeBytes > available) {
    return { kind: 'INCOMPLETE', message: `states ${sizeBytes} bytes and ${available} are there` };
  }
  return countProblem(bytes, at, sizeBytes) ?? fieldProblem(bytes, at);
}

function countProblem(bytes: Uint8Array, at: number, sizeBytes: number): BatchProblem | null {
  const count = recordsCountOf(bytes, at);
  const lastOffsetDelta = lastOffsetDeltaOf(bytes, at);
  if (count < 0 || lastOffsetDelta < Math.max(0, count - 1)) {
    const message = `has ${count} records and lastOffsetDelta ${lastOffsetDelta}`;
    return { kind: 'COUNT', message };
  }
  const isPlain = compressionOf(bytes, at) === 'none';
  if (isPlain && count * RECORD_MIN_BYTES > sizeBytes - BATCH_HEADER_BYTES) {
    const message = `announces ${count} records, which do not fit into ${sizeBytes} bytes`;
    return { kind: 'COUNT', message };
  }
  return null;
}

function fieldProblem(bytes: Uint8Array, at: number): BatchProblem | null {
  const fail = (message: string): BatchProblem => ({ kind: 'FIELD', message });
  const baseOffset = baseOffsetOf(bytes, at);
  if (baseOffset < 0) return fail(`has the base offset ${baseOffset}`);
  if (!Number.isSafeInteger(nextOffsetOf(bytes, at)))
    return fail(`reaches beyond the highest offset, 2^53-1`);
  if (!isTimestamp(baseTimestampOf(bytes, at)) || !isTimestamp(maxTimestampOf(bytes, at)))
    return fail('has a timestamp beyond 2^52 ms');
  if (compressionOf(bytes, at) === undefined)
    return fail('names a compression that does not exist');
  const producerId = producerIdOf(bytes, at);
  if (producerId < -1 || producerId > Number.MAX_SAFE_INTEGER)
    return fail(`has the producer id ${producerId}`);
  const lacksSequence = baseSequenceOf(bytes, at) < 0 && !isControl(bytes, at);
  if (producerId >= 0 && (producerEpochOf(bytes, at) < 0 || lacksSequence))
    return fail(`has a producer id without an epoch and a sequence`);
  return null;
}

function isTimestamp(value: number): boolean {
  return value >= -1 && value < TIMESTAMP_MS_END;
}

function hex(crc: number): string {
  return crc.toString(16).padStart(8, '0');
}

/** Turns a problem into an error. */
export function batchError(problem: BatchProblem): WalrusError {
  return new WalrusError(
    'CORRUPT_BATCH',
    `Cannot use a record batch: the batch ${problem.message}`,
    {
      details: { problem: problem.kind },
    },
  );
}

/**
 * Visits the batches of a concatenation in order, checking each as `validateBatch` does.
 * @param visit - Gets where a batch begins and its size.
 * @param validate - `validateBatchHeader` leaves the CRCs to the caller.
 * @returns the first problem, or null when the batches take all the bytes, without a rest.
 */
export function walkBatches(
  bytes: Uint8Array,
  visit: (at: number, sizeBytes: number) => void,
  validate = validateBatch,
): BatchProblem | null {
  let at = 0;
  while (at < bytes.length) {
    const problem = validate(bytes, at, bytes.length);
    if (problem !== null) return problem;
    const sizeBytes = batchSizeOf(bytes, at);
    visit(at, sizeBytes);
    at += sizeBytes;
  }
  return null;
}

/**
 * Cuts a concatenation into views of its batches, checking headers but not CRCs.
 * @throws {WalrusError} CORRUPT_BATCH when the bytes are not whole batches.
 */
export function splitBatches(bytes: Uint8Array): Uint8Array[] {
  const batches: Uint8Array[] = [];
  let at = 0;
  while (at < bytes.length) {
    const problem = validateBatchHeader(bytes, at, bytes.length);
    if (problem !== null) throw batchError(problem);
    const sizeBytes = batchSizeOf(bytes, at);
    batches.push(bytes.subarray(at, at + sizeBytes));
    at += sizeBytes;
  }
  return batches;
}

/** Whether any batch of a checked concatenation meets a condition. */
export function someBatch(
  bytes: Uint8Array,
  isMet: (bytes: Uint8Array, at: number) => boolean,
): boolean {
  for (let at = 0; at < bytes.length; at += batchSizeOf(bytes, at)) {
    if (isMet(bytes, at)) return true;
  }
  return false;
}

/** The batches of a checked concatenation that meet a condition: the same bytes, if all do. */
export function filterBatches(
  bytes: Uint8Array,
  isKept: (bytes: Uint8Array, at: number) => boolean,
): Uint8Array {
  if (!someBatch(bytes, (_, at) => !isKept(bytes, at))) return bytes;
  return concatBytes(splitBatches(bytes).filter((batch) => isKept(batch, 0)));
}

/** The offset after the last batch of a checked concatenation, which must not be empty. */
export function endOffsetOf(bytes: Uint8Array): Offset {
  let at = 0;
  while (at + batchSizeOf(bytes, at) < bytes.length) at += batchSizeOf(bytes, at);
  return nextOffsetOf(bytes, at);
}
