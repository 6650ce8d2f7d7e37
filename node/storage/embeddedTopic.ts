/**
 * One topic of an embedded store: a log of records with offsets from 0, on one segment replica.
 *
 * A record is copied into the open batch. Everything else (room, limits, checksum, the engine) is
 * done once per batch. A batch has its space on the disk before it accepts a record, so an offset
 * that was returned is never given to another record.
 */
import { BYTES, checkArgument, number, toBytes, wholeNumber } from '../../base/arguments.ts';
import type { Kind } from '../../base/arguments.ts';
import { assert } from '../../base/assert.ts';
import { isWalrusError, WalrusError } from '../../base/errors.ts';
import { KIB, MIB, offset, type Offset } from '../../base/units.ts';
import { checkTimestamp, toNewRecord, wantedPartition } from '../../protocol/outgoingRecord.ts';
import type { OutgoingRecord, WholeRecord } from '../../protocol/outgoingRecord.ts';
import {
  batchError,
  batchSizeOf,
  setBaseOffset,
  validateBatchHeader,
} from '../../protocol/recordBatch.ts';
import { RecordBatchBuilder } from '../../protocol/recordBatchBuilder.ts';
import type { RecordHeader } from '../../protocol/recordBatchBuilder.ts';
import { RecordIterator } from '../../protocol/recordIterator.ts';
import type { StoredReplica } from './replica.ts';
import type { AppendCredentials, ReadResult } from './types.ts';

/** There are no other writers, so the token has nothing to distinguish. */
export const EMBEDDED_TOKEN = '0'.repeat(32);
const CREDENTIALS: AppendCredentials = { token: EMBEDDED_TOKEN, epoch: 0 };
/** A batch is sealed at about this size. */
const BATCH_BYTES = 64 * KIB;
/**
 * The most that a record takes in addition to its key, value and headers. Also the most that a
 * header takes in addition to its value.
 */
const RECORD_OVERHEAD_BYTES_MAX = 64;
const RECORD_OVERHEAD_BYTES_MIN = 7;
const DISK_ERRORS: readonly string[] = ['DISK_FULL', 'DISK_FAILED', 'CORRUPT_SEGMENT'];
/** The size of the buffer that an idle topic keeps. */
const BUILDER_BYTES = KIB;
/** The largest record, a batch of its own. */
export const RECORD_BYTES_MAX = 2 * MIB;
/** How much one step of an iteration reads. */
const ITERATION_BYTES = MIB;
const NO_HEADERS: readonly EmbeddedHeader[] = [];

/** The time of a record whose time is not known yet. No real record has it. */
const NO_TIME = -1;

const OFFSET = wholeNumber(0);
const MAX_BYTES = number(0, Infinity);
const TIME = number(-Infinity, Infinity);
const VALUES: Kind = {
  wanted: 'a list of strings or bytes',
  accepts: Array.isArray,
};

/** What a topic needs from its store. */
export interface TopicHost {
  /** @throws {WalrusError} SHUTTING_DOWN when the store is closed */
  checkOpen(): void;
  /** `bytes` more are about to be accepted. @throws {WalrusError} OVERLOADED, DISK_FAILED */
  admit(bytes: number): void;
  /** Admits a whole list, so that `accept` is not interrupted by OVERLOADED. */
  admitList(bytes: number, accept: () => void): void;
  /** `StoredReplica.reserve`. After DISK_FULL, the rest of the turn gets the same error. */
  reserve(topic: EmbeddedTopic, batchBytes: number): number;
  /** A promise that rejects. If nobody looks at it, the next `flushed()` or `close()` rejects too. */
  reject(error: WalrusError): Promise<void>;
  /** The room that a batch has got or returned, which counts as pending. */
  addOpenBytes(bytes: number): void;
  /**
   * The open batch of a topic is about to get its first record. It is sealed at the end of the
   * turn.
   */
  enlist(topic: EmbeddedTopic): void;
  /** Seals the open batch. Callers that wait for the turn get the failure. */
  seal(topic: EmbeddedTopic): void;
  flushed(): Promise<void>;
  wallMs(): number;
}

/** A record to append. Without a time, it gets the time at which its batch began. */
export type EmbeddedNewRecord = OutgoingRecord;

/** A header of a record that was read. */
export interface EmbeddedHeader extends RecordHeader {
  readonly value: Buffer | null;
}

/**
 * A record of an iteration. Key, value and values of headers are views that are valid until the
 * next step.
 */
export interface EmbeddedRecord {
  readonly offset: Offset;
  /** In ms since 1970. */
  readonly timestampMs: number;
  readonly key: Buffer | null;
  /** null for a tombstone. */
  readonly value: Buffer | null;
  readonly headers: readonly EmbeddedHeader[];
}

export class EmbeddedTopic {
  readonly name: string;
  /** For the store only. */
  readonly replica: StoredReplica;
  readonly #host: TopicHost;
  readonly #builder = new RecordBatchBuilder({
    maxBytes: RECORD_BYTES_MAX + KIB,
    initialBytes: BUILDER_BYTES,
  });
  /**
   * Of the open batch: the offset of its first record, its time, and the size that it has been
   * given room for.
   */
  #firstOffset = 0;
  #batchTimeMs = 0;
  #admittedBytes = 0;
  /** How large the open batch may become within its space on the disk. */
  #reservedBytes = 0;
  #isDeleted = false;

  /** For the store only. */
  constructor(host: TopicHost, name: string, replica: StoredReplica) {
    this.#host = host;
    this.name = name;
    this.replica = replica;
  }

  /** The offset of the next record. */
  get nextOffset(): Offset {
    return offset(this.replica.tail + this.#builder.count);
  }

  /** The offset below which everything is durable and can be read. */
  get durableOffset(): Offset {
    return this.replica.durableTail;
  }

  /**
   * Accepts and copies a record, and returns its offset. It is durable when `flushed()` of the
   * store resolves.
   * @param timestampMs - In ms since 1970. Default: the time at which its batch began.
   * @throws {WalrusError} INVALID_CONFIG, OVERLOADED, TOO_LARGE, DISK_FULL, DISK_FAILED,
   *   TOPIC_NOT_FOUND, SHUTTING_DOWN
   */
  push(value: string | Uint8Array, timestampMs?: number): Offset {
    if (timestampMs !== undefined) checkTimestamp(timestampMs);
    return this.#push(toBytes('The value of a record', value), timestampMs);
  }

  #push(value: Uint8Array, timestampMs: number | undefined): Offset {
    const builder = this.#builder;
    const sizeBytes = builder.sizeBytes + value.length + RECORD_OVERHEAD_BYTES_MAX;
    if (sizeBytes > this.#admittedBytes) this.#makeRoom(value.length);
    const at = this.#firstOffset + builder.count;
    const isAdded = builder.appendValue(value, timestampMs ?? this.#batchTimeMs);
    assert(isAdded, 'A record fits into a batch that has been given room for it');
    return at as Offset; // the first one is the engine's, and a batch has few records
  }

  /** The same for a record with a key or headers. */
  pushRecord(record: EmbeddedNewRecord): Offset {
    return this.#pushRecord('pushRecord()', record);
  }

  #pushRecord(call: string, given: EmbeddedNewRecord): Offset {
    const record = toNewRecord(call, given, NO_TIME);
    wantedPartition(given, 0); // rejects any other
    const bytes = sizeOf(record);
    const builder = this.#builder;
    if (builder.sizeBytes + bytes + RECORD_OVERHEAD_BYTES_MAX > this.#admittedBytes) {
      this.#makeRoom(bytes);
    }
    const at = this.#firstOffset + builder.count;
    if (record.timestampMs === NO_TIME) record.timestampMs = this.#batchTimeMs;
    const isAdded = builder.append(record);
    assert(isAdded, 'A record fits into a batch that has been given room for it');
    return at as Offset;
  }

  /** Begins a batch, or lets it grow. This work is done once for many records. */
  #makeRoom(bytes: number): void {
    this.#checkUsable();
    checkRecordSize(bytes);
    const builder = this.#builder;
    const recordBytes = bytes + RECORD_OVERHEAD_BYTES_MAX;
    const batchBytesMax = Math.min(BATCH_BYTES, this.#reservedBytes);
    if (builder.count > 0 && builder.sizeBytes + recordBytes > batchBytesMax) this.#host.seal(this);
    const wanted = builder.sizeBytes + recordBytes;
    const size = Math.max(wanted, BUILDER_BYTES, Math.min(BATCH_BYTES, 2 * this.#admittedBytes));
    this.#host.admit(size - this.#admittedBytes);
    this.#reservedBytes = this.#host.reserve(this, wanted);
    this.#setAdmitted(Math.min(size, this.#reservedBytes));
    if (builder.count > 0) return;
    this.#firstOffset = this.replica.tail;
    this.#batchTimeMs = this.#host.wallMs();
    this.#host.enlist(this);
  }

  #setAdmitted(bytes: number): void {
    this.#host.addOpenBytes(bytes - this.#admittedBytes);
    this.#admittedBytes = bytes;
  }

  #checkUsable(): void {
    this.#host.checkOpen();
    if (!this.#isDeleted) return;
    throw new WalrusError('TOPIC_NOT_FOUND', `The topic "${this.name}" has been deleted`);
  }

  /**
   * Accepts a record, and resolves when it is durable. All appends of one turn share the promise.
   */
  append(value: string | Uint8Array, timestampMs?: number): Promise<void> {
    try {
      this.push(value, timestampMs);
    } catch (error) {
      return this.#rejectIfFromDisk(error);
    }
    return this.#host.flushed();
  }

  /** The same for a record with a key or headers. */
  appendRecord(record: EmbeddedNewRecord): Promise<void> {
    try {
      this.#pushRecord('appendRecord()', record);
    } catch (error) {
      return this.#rejectIfFromDisk(error);
    }
    return this.#host.flushed();
  }

  /** Accepts several records; resolves when they are durable. */
  appendAll(values: readonly (string | Uint8Array)[], timestampMs?: number): Promise<void> {
    checkArgument('The values of appendAll()', values, VALUES);
    if (timestampMs !== undefined) checkTimestamp(timestampMs);
    const list = allBytes(values);
    let bytes = 0;
    for (const { length } of list) {
      checkRecordSize(length);
      bytes += length + RECORD_OVERHEAD_BYTES_MIN;
    }
    try {
      this.#host.admitList(bytes, () => {
        for (const value of list) this.#push(value, timestampMs);
      });
    } catch (error) {
      return this.#rejectIfFromDisk(error);
    }
    return this.#host.flushed();
  }

  /** A call that returns a promise reports the disk's problems through it, and throws the rest. */
  #rejectIfFromDisk(error: unknown): Promise<void> {
    if (isWalrusError(error) && DISK_ERRORS.includes(error.code)) return this.#host.reject(error);
    throw error;
  }

  /**
   * Accepts a whole record batch, sets its base offset in place, and returns that offset.
   * @throws {WalrusError} INVALID_CONFIG, CORRUPT_BATCH, OVERLOADED, TOO_LARGE, DISK_FULL,
   *   DISK_FAILED, TOPIC_NOT_FOUND, SHUTTING_DOWN
   */
  pushBatch(batch: Uint8Array): Offset {
    checkArgument('A record batch', batch, BYTES);
    const problem = validateBatchHeader(batch, 0, batch.length);
    if (problem !== null) throw batchError(problem);
    this.#checkUsable();
    this.#host.admit(batch.length);
    this.#host.seal(this);
    const at = this.replica.tail;
    setBaseOffset(batch, 0, at);
    this.replica.append(batch, CREDENTIALS);
    this.#host.enlist(this);
    return at;
  }

  /** The same; resolves when it is durable. */
  appendBatch(batch: Uint8Array): Promise<void> {
    this.pushBatch(batch);
    return this.#host.flushed();
  }

  /**
   * Whole durable batches from the one that contains `from`, up to about `maxBytes` but at least
   * one; empty at the durable end.
   * @throws {WalrusError} OFFSET_OUT_OF_RANGE, CORRUPT_SEGMENT, DISK_FAILED, TOPIC_NOT_FOUND,
   *   SHUTTING_DOWN
   */
  read(from: Offset | number, maxBytes: number): ReadResult {
    checkArgument('The offset of read()', from, OFFSET);
    checkArgument('The maxBytes of read()', maxBytes, MAX_BYTES);
    this.#checkUsable();
    return this.replica.read(offset(from), this.durableOffset, maxBytes);
  }

  /**
   * The durable records from an offset on, in order, including those that become durable during the
   * iteration.
   */
  records(from: Offset | number = 0): Generator<EmbeddedRecord, void, undefined> {
    checkArgument('The offset of records()', from, OFFSET);
    return this.#records(offset(from));
  }

  *#records(first: Offset): Generator<EmbeddedRecord, void, undefined> {
    for (let at = first; at < this.durableOffset;) {
      const { bytes, nextOffset } = this.read(at, ITERATION_BYTES);
      const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
      for (let start = 0; start < bytes.length; start += batchSizeOf(bytes, start)) {
        yield* recordsOf(buffer, start, first);
      }
      at = nextOffset;
    }
  }

  /**
   * The offset of the first batch that has a record at or after this time; null if there is none.
   */
  offsetAt(timestampMs: number): Offset | null {
    checkArgument('The time of offsetAt()', timestampMs, TIME);
    this.#checkUsable();
    return this.replica.findByTime(timestampMs);
  }

  /** Passes the open batch to the engine. For the store only. */
  sealNow(): void {
    this.#setAdmitted(0);
    const builder = this.#builder;
    if (builder.count === 0) return;
    const batch = builder.finishView(); // the engine stages a copy
    setBaseOffset(batch, 0, this.replica.tail);
    this.replica.appendReserved(batch);
  }

  /**
   * The topic is deleted: drops everything that the engine does not have yet. For the store only.
   */
  discard(): void {
    this.#isDeleted = true;
    this.#setAdmitted(0);
  }
}

function checkRecordSize(bytes: number): void {
  if (bytes <= RECORD_BYTES_MAX) return;
  const message = `Cannot append a record of ${bytes} bytes: at most ${RECORD_BYTES_MAX}`;
  throw new WalrusError('TOO_LARGE', message);
}

/**
 * Converts all values before the first one is accepted, so that none is stored if one is invalid.
 */
function allBytes(values: readonly (string | Uint8Array)[]): readonly Uint8Array[] {
  for (const value of values) {
    if (value instanceof Uint8Array) continue;
    return Array.from(values, (each) => toBytes('The value of a record', each));
  }
  return values as readonly Uint8Array[];
}

/** The approximate size of the record, never too small. */
function sizeOf({ key, value, headers }: WholeRecord): number {
  let bytes = (key?.length ?? 0) + (value?.length ?? 0);
  for (const header of headers) {
    bytes += RECORD_OVERHEAD_BYTES_MAX + 3 * header.key.length + (header.value?.length ?? 0);
  }
  return bytes;
}

/**
 * @param bytes - Views of a Buffer are Buffers, so programs get keys and values in the form that
 *   they expect.
 */
function* recordsOf(bytes: Buffer, start: number, from: Offset): Generator<EmbeddedRecord> {
  const records = new RecordIterator(bytes, start);
  while (records.next()) {
    if (records.offset < from) continue;
    yield {
      offset: records.offset,
      timestampMs: records.timestampMs,
      key: records.key() as Buffer | null,
      value: records.value() as Buffer | null,
      headers: records.headersCount === 0 ? NO_HEADERS : (records.headers() as EmbeddedHeader[]),
    };
  }
}
