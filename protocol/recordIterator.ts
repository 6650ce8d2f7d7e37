/**
 * Reads the records of a batch (recordBatch.ts) one after the other, without an object for each;
 * compressed ones are decompressed first. Every length is checked: a record never reaches outside
 * its batch, whatever the bytes say. What does not keep a record from being read is let pass here,
 * and refused when it is produced (producedBatch.ts).
 *
 * A record (all varints zigzag, varint.ts):
 *
 * | field          | type           | notes                                |
 * |----------------|----------------|--------------------------------------|
 * | length         | varint         | bytes of the record after this field |
 * | attributes     | int8           | unused                               |
 * | timestampDelta | varlong        | from the batch's baseTimestamp       |
 * | offsetDelta    | varint         | rises, by 1 unless the batch is sparse |
 * | keyLength      | varint         | -1: no key                           |
 * | key            | bytes          |                                      |
 * | valueLength    | varint         | -1: null (a tombstone)               |
 * | value          | bytes          |                                      |
 * | headersCount   | varint         |                                      |
 * | headers        | (key, value)[] | each: varint length, bytes; the      |
 * |                |                | value's length may be -1             |
 *
 * @see Apache Kafka documentation, "Record"
 */
import { decodeUtf8Lossy } from '../base/binary/bytes.ts';
import type { Offset } from '../base/units.ts';
import { decompress } from './compression/decompress.ts';
import {
  BATCH_ATTRIBUTE,
  BATCH_HEADER_BYTES,
  TIMESTAMP_MS_END,
  attributesOf,
  baseOffsetOf,
  baseTimestampOf,
  batchError,
  batchSizeOf,
  compressionOf,
  isSparse,
  maxTimestampOf,
  recordsCountOf,
  validateBatchHeader,
} from './recordBatch.ts';
import type { RecordHeader } from './recordBatchBuilder.ts';
import { VarintCursor } from './varint.ts';

/** The length of a missing key or value. */
export const ABSENT_LENGTH = -1;
/** The attributes, and four numbers of two bytes: what may come before a key. */
const USUAL_NUMBERS_BYTES = 9;

/** The zigzag form of -1. */
const ABSENT_ZIGZAG = 1;
/** In a zigzag form of two bytes: the varint has a third byte, or is negative. */
const UNUSUAL_BITS = 0x4001;

// These are not in varint.ts, because V8 checks an imported function at each call.
/** The zigzag form in the first one or two bytes of a varint. */
function zigzagAt(bytes: Uint8Array, at: number): number {
  const first = bytes[at] as number;
  return first < 0x80 ? first : (first & 0x7f) | ((bytes[(at + 1) | 0] as number) << 7);
}

/** Where that form ends. `| 0` spares V8 its check for an overflow, also in `#readUsual`. */
function after(bytes: Uint8Array, at: number): number {
  return (bytes[at] as number) < 0x80 ? (at + 1) | 0 : (at + 2) | 0;
}

/** `subarray` looks these up for each view. That takes more than half of its time. */
interface Viewed {
  readonly View: new (buffer: ArrayBufferLike, byteOffset: number, length: number) => Uint8Array;
  readonly buffer: ArrayBufferLike;
  readonly byteOffset: number;
}

function viewedOf({ constructor, buffer, byteOffset }: Uint8Array): Viewed {
  return { View: Reflect.get(constructor, Symbol.species) as Viewed['View'], buffer, byteOffset };
}

/**
 * Reads the records of a batch. After `next()` has returned true, the properties describe the
 * present record. Keys and values are ranges of `bytes`; `key()` and `value()` return views of
 * them.
 */
export class RecordIterator {
  /** The bytes with the records: the given ones, or others if the batch is compressed. */
  readonly bytes: Uint8Array;
  /** Offset of the present record. */
  offset = 0 as Offset;
  /** Time of the present record, in ms since 1970. */
  timestampMs = 0;
  keyStart = 0;
  /** ABSENT_LENGTH when there is no key. */
  keyLength = ABSENT_LENGTH;
  valueStart = 0;
  /** ABSENT_LENGTH when the value is null. */
  valueLength = ABSENT_LENGTH;
  headersCount = 0;
  /** As stored. Only in a sparse batch does `offset` depend on it: release 0.1.0 stored any. */
  offsetDelta = 0;

  readonly #cursor: VarintCursor;
  readonly #end: number;
  readonly #count: number;
  readonly #baseOffset: number;
  readonly #isSparse: boolean;
  readonly #baseTimestampMs: number;
  /** The time of every record if the log sets it, else null. */
  readonly #logAppendTimeMs: number | null;
  #index = -1;
  #headersStart = 0;
  #viewed: Viewed | null = null;

  /**
   * Begins before the first record of the batch at `at`. The CRC must have been checked
   * (`validateBatch`).
   * @param earlier - An iterator of the same batch, whose decompressed data is reused.
   * @param memory - For the decompressed records, as for `decompress`.
   * @throws {WalrusError} CORRUPT_BATCH if the header or the compressed data is wrong, TOO_LARGE if
   *   it would take too much memory, UNSUPPORTED_VERSION if this program does not have the codec.
   */
  constructor(bytes: Uint8Array, at = 0, earlier?: RecordIterator, memory?: Memory) {
    const problem = validateBatchHeader(bytes, at, bytes.length);
    if (problem !== null) throw batchError(problem);
    const start = at + BATCH_HEADER_BYTES;
    const end = at + batchSizeOf(bytes, at);
    const codec = compressionOf(bytes, at) ?? 'none';
    const isPlain = codec === 'none';
    this.bytes = isPlain
      ? bytes
      : (earlier?.bytes ??
        likeGiven(bytes, decompressInto(codec, bytes.subarray(start, end), memory)));
    this.#end = isPlain ? end : this.bytes.length;
    this.#cursor = new VarintCursor(this.bytes, isPlain ? start : 0, this.#end);
    this.#count = recordsCountOf(bytes, at);
    this.#baseOffset = baseOffsetOf(bytes, at);
    this.#isSparse = isSparse(bytes, at);
    this.#baseTimestampMs = baseTimestampOf(bytes, at);
    const isLogTime = (attributesOf(bytes, at) & BATCH_ATTRIBUTE.LOG_APPEND_TIME) !== 0;
    this.#logAppendTimeMs = isLogTime ? maxTimestampOf(bytes, at) : null;
  }

  /** How many records the batch has. */
  get count(): number {
    return this.#count;
  }

  /** How many bytes follow the present record. */
  get bytesLeft(): number {
    return this.#end - this.#cursor.at;
  }

  /**
   * Moves to the next record.
   * @returns false after the last one.
   * @throws {WalrusError} CORRUPT_BATCH if the record is wrong.
   */
  next(): boolean {
    const cursor = this.#cursor;
    cursor.limit = this.#end;
    const index = this.#index + 1;
    if (index >= this.#count) return false;
    if (this.#readUsual(null)) return true;
    const length = cursor.varint();
    if (length < 0 || length > this.#end - cursor.at) {
      cursor.fail(`it states ${length} bytes and ${this.#end - cursor.at} are left`);
    }
    cursor.limit = cursor.at + length;
    this.#readBody(cursor, index);
    if (cursor.at !== cursor.limit)
      cursor.fail(`it has ${cursor.limit - cursor.at} bytes too many`);
    this.#index = index;
    return true;
  }

  /**
   * Moves on as long as the records are usual ones, and calls `visit` for each. `next()` continues
   * with the first other record, so every error that this throws is one of `visit`.
   */
  static visitUsual<T extends RecordIterator>(records: T, visit: (record: T) => void): void {
    records.#readUsual(visit);
  }

  /**
   * The fast way for a usual record: a sound one without headers, whose numbers take at most two
   * bytes each. The loop is in here because V8 inlines no function of this size, but inlines
   * `visit` into it.
   * @param visit - null: reads one record.
   * @returns whether that one was read. Of any other record, nothing is read.
   */
  #readUsual(visit: ((record: this) => void) | null): boolean {
    const { bytes } = this;
    const cursor = this.#cursor;
    const lastAt = (this.#end - USUAL_NUMBERS_BYTES) | 0;
    const end = this.#end | 0;
    const count = this.#count | 0;
    const baseOffset = this.#baseOffset;
    const isGapped = this.#isSparse;
    let at = cursor.at | 0;
    let lastTimeDelta = -1;
    for (let index = this.#index + 1; index < count && at <= lastAt; index += 1) {
      const length = zigzagAt(bytes, at);
      at = after(bytes, at);
      const limit = (at + (length >> 1)) | 0;
      at = (at + 1) | 0; // the attributes
      const timeDelta = zigzagAt(bytes, at);
      at = after(bytes, at);
      const offsetDelta = zigzagAt(bytes, at);
      at = after(bytes, at);
      const key = zigzagAt(bytes, at);
      const keyStart = after(bytes, at);
      at = (keyStart + (key >> 1)) | 0;
      if (limit > end || ((at + 2) | 0) > limit) return false;
      const value = zigzagAt(bytes, at);
      const valueStart = after(bytes, at);
      at = (valueStart + (value >> 1)) | 0;
      const forms = length | timeDelta | offsetDelta | (key === ABSENT_ZIGZAG ? 0 : key) | value;
      if ((forms & UNUSUAL_BITS) !== 0 || ((at + 1) | 0) !== limit || bytes[at] !== 0) return false;
      if (timeDelta !== lastTimeDelta) this.#setTime(timeDelta >> 1);
      lastTimeDelta = timeDelta;
      this.offsetDelta = offsetDelta >> 1;
      this.offset = (baseOffset + placeOf(isGapped, offsetDelta >> 1, index)) as Offset;
      this.keyLength = (key >> 1) - (key & 1); // ABSENT_LENGTH for ABSENT_ZIGZAG
      this.keyStart = keyStart;
      this.valueLength = value >> 1;
      this.valueStart = valueStart;
      this.headersCount = 0;
      this.#headersStart = cursor.at = cursor.limit = at = limit;
      this.#index = index;
      if (visit === null) return true;
      visit(this);
      if (this.#index !== index) return false; // it has called `next`
    }
    return false;
  }

  #readBody(cursor: VarintCursor, index: number): void {
    cursor.int8();
    this.#setTime(cursor.varlong());
    this.offsetDelta = cursor.varint();
    this.offset = (this.#baseOffset + placeOf(this.#isSparse, this.offsetDelta, index)) as Offset;
    this.keyLength = readLength(cursor);
    this.keyStart = cursor.skip(Math.max(this.keyLength, 0));
    this.valueLength = readLength(cursor);
    this.valueStart = cursor.skip(Math.max(this.valueLength, 0));
    this.headersCount = cursor.varint();
    this.#headersStart = cursor.at;
    if (this.headersCount !== 0) skipHeaders(cursor, this.headersCount);
  }

  #setTime(deltaMs: number): void {
    // With `??`, V8 would allocate a number for each record.
    if (this.#logAppendTimeMs !== null) this.timestampMs = this.#logAppendTimeMs;
    else this.timestampMs = Math.min(this.#baseTimestampMs + deltaMs, TIMESTAMP_MS_END);
  }

  /** Where the present record ends in `bytes`. */
  get recordEnd(): number {
    return this.#cursor.limit;
  }

  /** The size of the present record's key, value and headers. */
  get sizeBytes(): number {
    const headersBytes = this.#cursor.limit - this.#headersStart;
    return Math.max(this.keyLength, 0) + Math.max(this.valueLength, 0) + headersBytes;
  }

  /** A view of the present record's key; null when it has none. */
  key(): Uint8Array | null {
    if (this.keyLength < 0) return null;
    return this.#view(this.keyStart, this.keyLength);
  }

  /** A view of the present record's value; null when it is a tombstone. */
  value(): Uint8Array | null {
    if (this.valueLength < 0) return null;
    return this.#view(this.valueStart, this.valueLength);
  }

  #view(start: number, length: number): Uint8Array {
    const { View, buffer, byteOffset } = (this.#viewed ??= viewedOf(this.bytes));
    return new View(buffer, byteOffset + start, length);
  }

  /**
   * The present record's headers, their values as views. What is not UTF-8 in a key becomes U+FFFD,
   * as in Kafka.
   */
  headers(): RecordHeader[] {
    const headers: RecordHeader[] = [];
    const cursor = new VarintCursor(this.bytes, this.#headersStart, this.#cursor.limit);
    for (let i = 0; i < this.headersCount; i += 1) {
      const keyLength = cursor.varint();
      const keyStart = cursor.skip(keyLength);
      const key = decodeUtf8Lossy(this.bytes.subarray(keyStart, keyStart + keyLength));
      const length = readLength(cursor);
      const start = cursor.skip(Math.max(length, 0));
      headers.push({ key, value: length < 0 ? null : this.bytes.subarray(start, start + length) });
    }
    return headers;
  }
}

/**
 * If the caller passed a Buffer, the results are Buffers, whose `toString()` returns the text, also
 * for a compressed batch.
 */
function likeGiven(given: Uint8Array, bytes: Uint8Array): Uint8Array {
  const prototype: unknown = Object.getPrototypeOf(given);
  if (prototype !== Uint8Array.prototype) Object.setPrototypeOf(bytes, prototype as object);
  return bytes;
}

interface Memory {
  readonly maxBytes?: number | undefined;
  readonly scratch?: Uint8Array;
  /** As for `decompress`. */
  readonly isStrict?: boolean;
}

function decompressInto(
  codec: Parameters<typeof decompress>[0],
  input: Uint8Array,
  { maxBytes, scratch, isStrict }: Memory = {},
): Uint8Array {
  return decompress(codec, input, maxBytes, { scratch, isStrict });
}

function readLength(cursor: VarintCursor): number {
  const length = cursor.varint();
  if (length < ABSENT_LENGTH) cursor.fail(`a length is ${length}`);
  return length;
}

function skipHeaders(cursor: VarintCursor, count: number): void {
  if (count < 0) cursor.fail(`it has ${count} headers`);
  for (let i = 0; i < count; i += 1) {
    const keyLength = cursor.varint();
    if (keyLength < 0) cursor.fail(`a header key has the length ${keyLength}`);
    cursor.skip(keyLength);
    cursor.skip(Math.max(readLength(cursor), 0));
  }
}

/** A record's distance from the base offset of its batch. */
function placeOf(isGapped: boolean, offsetDelta: number, index: number): number {
  return isGapped ? offsetDelta : index;
}
