/**
 * Builds record batches (recordBatch.ts) by writing records directly into the bytes of the batch:
 * each value is copied once, the CRC is computed once per batch, and no objects are created for
 * records.
 *
 * Invariant: `#bytes` has BATCH_HEADER_BYTES of room for the header, then `#count` whole records up
 * to `#length`.
 */
import { assert } from '../base/assert.ts';
import { encodeSmallUtf8 } from '../base/binary/smallBytes.ts';
import { WalrusError } from '../base/errors.ts';
import { writeInt16, writeInt32, writeInt64 } from './bigEndian.ts';
import {
  BATCH_ATTRIBUTE,
  BATCH_FIELD,
  BATCH_HEADER_BYTES,
  BATCH_LOG_OVERHEAD_BYTES,
  BATCH_MAGIC,
  SEQUENCE_MODULUS,
  computeBatchCrc,
} from './recordBatch.ts';
import type { SpareBuffers } from './spareBuffers.ts';
import { varintSize, varlongSize, writeVarint, writeVarlong } from './varint.ts';

/** A header: a named value that belongs to a record. */
export interface RecordHeader {
  readonly key: string;
  readonly value: Uint8Array | null;
}

/** A record to append. */
export interface NewRecord {
  /** Time of the record, in ms since 1970. */
  readonly timestampMs: number;
  readonly key?: Uint8Array | null;
  /** null is a tombstone. */
  readonly value: Uint8Array | null;
  readonly headers?: readonly RecordHeader[];
}

/** Who produced a batch, for idempotence. */
export interface ProducerInfo {
  readonly producerId: number;
  /** 0..32767. */
  readonly producerEpoch: number;
  /** The sequence of the batch's first record, 0..2^31-1. */
  readonly baseSequence: number;
  readonly isTransactional?: boolean;
}

export interface RecordBatchBuilderOptions {
  /** The largest batch, header included, in bytes. */
  readonly maxBytes: number;
  /** The first size of the buffer, in bytes. It grows up to `maxBytes`. */
  readonly initialBytes?: number;
  /** Where `reuse` keeps buffers. Without it, none are kept. */
  readonly spares?: SpareBuffers;
}

/** The latest time of a record. */
export const TIMESTAMP_MS_MAX = 2 ** 51;
const INITIAL_BYTES = 16 * 1024;
/** Larger records do not fit the 32-bit lengths of the format. */
const RECORD_MAX_BYTES = 2 ** 30;
/** Values up to this size are written by faster code. */
const SHORT_VALUE_BYTES_MAX = 2 ** 20;
/**
 * The most that a record with such a value takes in addition to it: three single bytes and four
 * varints of 32 bits.
 */
const SHORT_OVERHEAD_BYTES = 3 + 4 * 5;
/** The first number whose varint takes three bytes. */
const TWO_BYTES_END = 2 ** 13;
/** The varint of -1: no key. */
const ABSENT = 1;

interface EncodedHeader {
  readonly key: Uint8Array;
  readonly value: Uint8Array | null;
}

const NO_HEADERS: readonly EncodedHeader[] = [];

/** Collects records into a batch, then gives its bytes and starts the next one. */
export class RecordBatchBuilder {
  readonly #maxBytes: number;
  #bytes: Uint8Array<ArrayBuffer>;
  readonly #spares: SpareBuffers | undefined;
  #length = BATCH_HEADER_BYTES;
  #count = 0;
  #baseTimestampMs = 0;
  #maxTimestampMs = 0;
  /**
   * The time of the batch's last record, and its distance from the base. The next record with this
   * time needs no checks. NaN in an empty batch, and if the distance needs more than 32 bits.
   */
  #lastTimestampMs = NaN;
  #lastDelta = 0;

  constructor(options: RecordBatchBuilderOptions) {
    assert(options.maxBytes >= 2 * BATCH_HEADER_BYTES, 'A batch must have room for a record');
    assert(options.maxBytes <= RECORD_MAX_BYTES, 'A batch can have at most 2^30 bytes');
    this.#maxBytes = options.maxBytes;
    this.#spares = options.spares;
    this.#bytes = new Uint8Array(
      Math.max(BATCH_HEADER_BYTES, Math.min(options.initialBytes ?? INITIAL_BYTES, this.#maxBytes)),
    );
  }

  /** How many records the batch holds so far. */
  get count(): number {
    return this.#count;
  }

  /** The size of the batch if it were finished now, header included. */
  get sizeBytes(): number {
    return this.#length;
  }

  get isEmpty(): boolean {
    return this.#count === 0;
  }

  /**
   * Appends a record with only a value. This is the fast way.
   * @returns false if the batch has no room left: finish it, then append again.
   * @throws {WalrusError} TOO_LARGE if the record does not even fit into an empty batch.
   */
  appendValue(value: Uint8Array, timestampMs: number): boolean {
    const { length } = value;
    const isPlain =
      timestampMs === this.#lastTimestampMs &&
      length <= SHORT_VALUE_BYTES_MAX &&
      this.#length + length + SHORT_OVERHEAD_BYTES <= this.#bytes.length;
    if (!isPlain) return this.append({ value, timestampMs });
    const bytes = this.#bytes;
    const count = this.#count;
    const delta = this.#lastDelta;
    // attributes, no key, no headers: one byte each
    const bodyBytes = 3 + varintSize(delta) + varintSize(count) + varintSize(length) + length;
    let at = writeVarint(bytes, this.#length, bodyBytes);
    bytes[at] = 0; // attributes
    at = writeVarint(bytes, writeVarint(bytes, at + 1, delta), count);
    bytes[at] = ABSENT;
    at = writeVarint(bytes, at + 1, length);
    bytes.set(value, at);
    at += length;
    bytes[at] = 0; // no headers
    this.#count = count + 1;
    this.#length = at + 1;
    return true;
  }

  /**
   * Appends values from the index `from` on, as long as that is simple: they are small, fit into
   * the buffer, and have the time of the batch's last record. This is the fastest way.
   * @returns the index of the first value that is left for `appendValue`.
   */
  appendValues(values: readonly Uint8Array[], from: number, timestampMs: number): number {
    const delta = this.#lastDelta | 0;
    if (timestampMs !== this.#lastTimestampMs || delta < 0 || delta >= TWO_BYTES_END) return from;
    const bytes = this.#bytes;
    const limit = (bytes.length - SHORT_OVERHEAD_BYTES) | 0;
    const fixedBytes = 3 + smallSize(delta);
    let count = this.#count | 0;
    let at = this.#length | 0;
    let index = from | 0;
    for (; index < values.length; index += 1, count += 1) {
      const value = values[index] as Uint8Array;
      const { length } = value;
      if (length + SHORT_OVERHEAD_BYTES > TWO_BYTES_END || count >= TWO_BYTES_END) break;
      if (at + length > limit) break;
      at = writeSmall(bytes, at, fixedBytes + smallSize(count) + smallSize(length) + length);
      bytes[at] = 0; // attributes
      at = writeSmall(bytes, writeSmall(bytes, at + 1, delta), count);
      bytes[at] = ABSENT;
      at = writeSmall(bytes, at + 1, length);
      bytes.set(value, at);
      bytes[at + length] = 0; // no headers
      at = (at + length + 1) | 0;
    }
    this.#count = count;
    this.#length = at;
    return index;
  }

  /**
   * Appends a record with a key or headers.
   * @returns false when the batch has no room left: finish it, then append again.
   * @throws {WalrusError} TOO_LARGE when the record does not even fit into an empty batch.
   */
  append(record: NewRecord): boolean {
    const key = record.key ?? null;
    const headers = record.headers?.map(encodeHeader) ?? NO_HEADERS;
    const delta = this.#timestampDelta(record.timestampMs);
    let bodyBytes = 1 + varlongSize(delta) + varintSize(this.#count);
    bodyBytes += nullableSize(key) + nullableSize(record.value) + varintSize(headers.length);
    for (const header of headers)
      bodyBytes += nullableSize(header.key) + nullableSize(header.value);
    if (!this.#reserve(bodyBytes)) return false;
    let at = this.#beginRecord(bodyBytes, delta);
    at = writeNullable(this.#bytes, at, key);
    at = writeNullable(this.#bytes, at, record.value);
    at = writeVarint(this.#bytes, at, headers.length);
    for (const header of headers) {
      at = writeNullable(this.#bytes, at, header.key);
      at = writeNullable(this.#bytes, at, header.value);
    }
    this.#endRecord(at, record.timestampMs);
    return true;
  }

  /**
   * Finishes the batch with base offset 0 and returns its bytes. The builder then has an empty
   * batch.
   * @param producer - Without it, the batch is not idempotent.
   */
  finish(producer?: ProducerInfo): Uint8Array<ArrayBuffer> {
    const sizeBytes = this.#close(producer);
    const bytes = this.#bytes;
    // If a buffer is mostly empty, only the content is copied and the buffer kept, because the
    // batch may live long.
    if (sizeBytes < bytes.length / 2) return bytes.slice(0, sizeBytes);
    this.#bytes = this.#spares?.take(bytes.length) ?? new Uint8Array(bytes.length);
    return bytes.subarray(0, sizeBytes);
  }

  /** Takes back the bytes of a finished batch to reuse them. Nothing may read them any more. */
  reuse(batch: Uint8Array<ArrayBuffer>): void {
    const isWhole = batch.byteOffset === 0 && batch.buffer.byteLength === this.#maxBytes;
    assert(batch.buffer !== this.#bytes.buffer, 'The bytes of a batch come back once');
    if (isWhole) this.#spares?.give(batch.buffer);
  }

  /**
   * The same for a receiver that copies the batch at once: returns a view that is valid until the
   * next record is appended. It needs no new buffer, so a builder in steady use allocates nothing.
   */
  finishView(producer?: ProducerInfo): Uint8Array<ArrayBuffer> {
    const sizeBytes = this.#close(producer);
    return this.#bytes.subarray(0, sizeBytes);
  }

  /**
   * Completes the batch and begins the next one in the same buffer; returns the size of the
   * completed one.
   */
  #close(producer: ProducerInfo | undefined): number {
    assert(this.#count > 0, 'A batch must have at least one record');
    const sizeBytes = this.#length;
    this.#writeHeader(producer);
    writeInt32(this.#bytes, BATCH_FIELD.CRC, computeBatchCrc(this.#bytes, 0, sizeBytes));
    this.#length = BATCH_HEADER_BYTES;
    this.#count = 0;
    this.#lastTimestampMs = NaN;
    return sizeBytes;
  }

  #writeHeader(producer: ProducerInfo | undefined): void {
    if (producer !== undefined) checkProducer(producer);
    const bytes = this.#bytes;
    const attributes = producer?.isTransactional === true ? BATCH_ATTRIBUTE.TRANSACTIONAL : 0;
    writeInt64(bytes, BATCH_FIELD.BASE_OFFSET, 0);
    writeInt32(bytes, BATCH_FIELD.BATCH_LENGTH, this.#length - BATCH_LOG_OVERHEAD_BYTES);
    writeInt32(bytes, BATCH_FIELD.PARTITION_LEADER_EPOCH, -1);
    bytes[BATCH_FIELD.MAGIC] = BATCH_MAGIC;
    writeInt16(bytes, BATCH_FIELD.ATTRIBUTES, attributes);
    writeInt32(bytes, BATCH_FIELD.LAST_OFFSET_DELTA, this.#count - 1);
    writeInt64(bytes, BATCH_FIELD.BASE_TIMESTAMP, this.#baseTimestampMs);
    writeInt64(bytes, BATCH_FIELD.MAX_TIMESTAMP, this.#maxTimestampMs);
    writeInt64(bytes, BATCH_FIELD.PRODUCER_ID, producer?.producerId ?? -1);
    writeInt16(bytes, BATCH_FIELD.PRODUCER_EPOCH, producer?.producerEpoch ?? -1);
    writeInt32(bytes, BATCH_FIELD.BASE_SEQUENCE, producer?.baseSequence ?? -1);
    writeInt32(bytes, BATCH_FIELD.RECORDS_COUNT, this.#count);
  }

  #timestampDelta(timestampMs: number): number {
    assert(isTimestampMs(timestampMs), 'A timestamp must be an integer in 0..2^51 ms');
    return this.#count === 0 ? 0 : timestampMs - this.#baseTimestampMs;
  }

  /** Makes room for a record of `bodyBytes` and its length. Returns false if the batch is full. */
  #reserve(bodyBytes: number): boolean {
    const needed = this.#length + varintSize(bodyBytes) + bodyBytes;
    if (needed <= this.#bytes.length) return true;
    if (bodyBytes > RECORD_MAX_BYTES || needed > this.#maxBytes) {
      if (this.#count > 0) return false;
      throw tooLarge(bodyBytes, this.#maxBytes);
    }
    const grown = new Uint8Array(
      Math.min(this.#maxBytes, Math.max(2 * this.#bytes.length, needed)),
    );
    grown.set(this.#bytes.subarray(0, this.#length));
    this.#bytes = grown;
    return true;
  }

  /** Writes what every record begins with; returns where the key goes. */
  #beginRecord(bodyBytes: number, timestampDelta: number): number {
    const bytes = this.#bytes;
    const at = writeVarint(bytes, this.#length, bodyBytes);
    bytes[at] = 0; // attributes
    return writeVarint(bytes, writeVarlong(bytes, at + 1, timestampDelta), this.#count);
  }

  #endRecord(end: number, timestampMs: number): void {
    const isFirst = this.#count === 0;
    if (isFirst) this.#baseTimestampMs = timestampMs;
    if (isFirst || timestampMs > this.#maxTimestampMs) this.#maxTimestampMs = timestampMs;
    const delta = timestampMs - this.#baseTimestampMs;
    this.#lastDelta = delta | 0;
    this.#lastTimestampMs = this.#lastDelta === delta ? timestampMs : NaN;
    this.#count += 1;
    this.#length = end;
  }
}

/** As `varintSize`, for a number from 0 to below TWO_BYTES_END. */
function smallSize(value: number): number {
  return value < 64 ? 1 : 2;
}

/** As `writeVarint`, for such a number. V8 inlines this one. */
function writeSmall(bytes: Uint8Array, at: number, value: number): number {
  if (value < 64) {
    bytes[at] = value << 1;
    return (at + 1) | 0;
  }
  bytes[at] = (value << 1) | 0x80;
  bytes[at + 1] = value >> 6;
  return (at + 2) | 0;
}

export function isTimestampMs(value: number): boolean {
  return Number.isSafeInteger(value) && value >= 0 && value <= TIMESTAMP_MS_MAX;
}

function checkProducer(producer: ProducerInfo): void {
  const { producerId, producerEpoch, baseSequence } = producer;
  assert(isIntegerUpTo(producerId, Number.MAX_SAFE_INTEGER), 'A producer id is 0..2^53-1');
  assert(isIntegerUpTo(producerEpoch, 0x7fff), 'A producer epoch is 0..32767');
  assert(isIntegerUpTo(baseSequence, SEQUENCE_MODULUS - 1), 'A sequence is 0..2^31-1');
}

function isIntegerUpTo(value: number, max: number): boolean {
  return Number.isSafeInteger(value) && value >= 0 && value <= max;
}

function tooLarge(recordBytes: number, maxBytes: number): WalrusError {
  const message = `Cannot batch a record of ${recordBytes} bytes: a batch may have ${maxBytes} bytes`;
  return new WalrusError('TOO_LARGE', message, { details: { recordBytes, maxBytes } });
}

function encodeHeader(header: RecordHeader): EncodedHeader {
  return { key: encodeSmallUtf8(header.key), value: header.value };
}

function nullableSize(bytes: Uint8Array | null): number {
  return bytes === null ? 1 : varintSize(bytes.length) + bytes.length;
}

function writeNullable(bytes: Uint8Array, at: number, value: Uint8Array | null): number {
  if (value === null) {
    bytes[at] = ABSENT;
    return at + 1;
  }
  const start = writeVarint(bytes, at, value.length);
  bytes.set(value, start);
  return start + value.length;
}
