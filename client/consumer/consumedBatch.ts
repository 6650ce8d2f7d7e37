/** A record batch, as a consumer returns it. */
import { WalrusError, isWalrusError, messageOf } from '../../base/errors.ts';
import type { Offset } from '../../base/units.ts';
import { isSparse } from '../../protocol/recordBatch.ts';
import type { RecordHeader } from '../../protocol/recordBatchBuilder.ts';
import { RecordIterator } from '../../protocol/recordIterator.ts';
import { isSendResult } from '../producer/sendResults.ts';
import { awaited, deserialized, isPending, isPromise } from '../serializers.ts';
import type { Deserializers } from '../serializers.ts';
import { Outage } from './outages.ts';

/** A header of a record that was read. */
export interface ConsumedHeader extends RecordHeader {
  readonly value: Buffer | null;
}

/** A record and its position. Key and value are views of the batch. */
export interface ConsumedRecord<Value = Buffer, Key = Buffer> {
  readonly topic: string;
  readonly partition: number;
  readonly offset: Offset;
  /** In ms since 1970. */
  readonly timestampMs: number;
  readonly key: Key | null;
  /** null is a tombstone. */
  readonly value: Value | null;
  readonly headers: readonly ConsumedHeader[];
}

/** A record's headers by name. Of a repeated name, the last one counts. */
export function headersOf({
  headers,
}: Pick<ConsumedRecord, 'headers'>): Record<string, Buffer | null | undefined> {
  // Without a prototype: the names come from whoever wrote the record.
  const byName = Object.create(null) as Record<string, Buffer | null>;
  for (const { key, value } of headers) byName[key] = value;
  return byName;
}

/** The present record of `ConsumedBatch.forEach`. */
export interface VisitedRecord extends RecordIterator {
  readonly bytes: Buffer;
  key(): Buffer | null;
  value(): Buffer | null;
  headers(): ConsumedHeader[];
}

/** A fetched batch, and which of its records are wanted. */
export interface FetchedBatch {
  /** The whole batch in the format of protocol/recordBatch.ts. */
  readonly bytes: Uint8Array;
  readonly topic: string;
  readonly partition: number;
  /** The first record to read. It is not always the first one in `bytes`. */
  readonly firstOffset: Offset;
  /** The offset after the last record. */
  readonly nextOffset: Offset;
}

/** What a batch needs from its consumer. */
export interface BatchReader {
  /** Called with the error of a batch that cannot be read, before the program gets it. */
  onUnreadable(error: WalrusError): void;
  readonly deserializers?: Deserializers;
  /** The same for a record that a deserializer rejects. */
  onMalformed?(offset: Offset): void;
}

const NO_HEADERS: readonly ConsumedHeader[] = [];

export class ConsumedBatch<Value = Buffer, Key = Buffer> implements FetchedBatch {
  readonly bytes: Buffer;
  readonly topic: string;
  readonly partition: number;
  readonly firstOffset: Offset;
  readonly nextOffset: Offset;
  readonly #reader: BatchReader;
  /** The first pass over the records. Others may follow. */
  readonly #records: VisitedRecord;
  #recordsCount: number | undefined;

  /** @throws {WalrusError} CORRUPT_BATCH, UNSUPPORTED_VERSION when it cannot be read. */
  constructor(fetched: FetchedBatch, reader: BatchReader) {
    const { bytes, topic, partition, firstOffset, nextOffset } = fetched;
    // Use a Buffer, so that keys and values are Buffers, too.
    this.bytes = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    this.topic = topic;
    this.partition = partition;
    this.nextOffset = nextOffset;
    this.#reader = reader;
    this.firstOffset = firstOffset;
    this.#records = this.#open();
    if (this.#hasEveryOffset) return;
    this.firstOffset = this.#next(this.#records) ? this.#records.offset : nextOffset;
  }

  /** Whether each offset from `firstOffset` on has a record that is wanted. */
  get #hasEveryOffset(): boolean {
    return !isSparse(this.bytes);
  }

  get sizeBytes(): number {
    return this.bytes.length;
  }

  /** The number of records to read. */
  get recordsCount(): number {
    if (this.#hasEveryOffset) return this.nextOffset - this.firstOffset;
    return (this.#recordsCount ??= this.#count());
  }

  /**
   * Calls `visit` for each record in order, without creating an object for each. This is the fast
   * way.
   * @throws {WalrusError} CORRUPT_BATCH when the rest cannot be read; INVALID_CONFIG if `visit`
   *   returns a promise, since the batch would be done before its records are.
   */
  forEach(visit: (record: VisitedRecord) => void): void {
    const call: (record: VisitedRecord) => unknown = visit;
    const checked = (record: VisitedRecord): void => {
      const result = call(record);
      if (isPromise(result) && !isSendResult(result)) throw notAwaited();
    };
    const records = this.#open(this.#records);
    while (this.#next(records)) {
      checked(records);
      RecordIterator.visitUsual(records, checked);
    }
  }

  /**
   * The records as objects.
   * @throws {WalrusError} MALFORMED if a deserializer throws; INVALID_CONFIG if it returns a
   *   promise, for which the batch needs `for await`.
   */
  toRecords(): Generator<ConsumedRecord<Value, Key>, void, undefined> {
    return this.#deserialize(({ offset }) => {
      this.#reader.onMalformed?.(offset);
      const advice = 'read the batch with `for await (const record of batch)`';
      const message = `toRecords() cannot wait for an asynchronous deserializer: ${advice}`;
      throw new WalrusError('INVALID_CONFIG', message);
    });
  }

  /**
   * The same, and waits for asynchronous deserializers, one record after the other.
   * @throws {WalrusError} MALFORMED; CONNECTION_FAILED if a deserializer's outage lasts.
   */
  async *[Symbol.asyncIterator](): AsyncGenerator<ConsumedRecord<Value, Key>, void, undefined> {
    const records = this.#deserialize((record) =>
      awaited(record).catch((cause: unknown) => {
        this.#reader.onMalformed?.(record.offset);
        throw malformed(record, cause);
      }),
    );
    for (const record of records) yield await record;
  }

  /**
   * For a consumer's own loop: the records, or promises of them. The caller keeps the position
   * before a record whose promise rejects.
   * @param visit - Gets each record as bytes first.
   */
  static recordsOrPromises<Value, Key>(
    batch: ConsumedBatch<Value, Key>,
    visit?: (record: VisitedRecord) => void,
  ): Generator<ConsumedRecord<Value, Key> | Promise<ConsumedRecord<Value, Key>>, void, undefined> {
    return batch.#deserialize(
      (record) =>
        awaited(record).catch((cause: unknown) => {
          throw malformed(record, cause);
        }),
      visit,
    );
  }

  /** @param onPending - Returns what to yield for a record whose key or value is `Pending`. */
  *#deserialize<Later>(
    onPending: (record: ConsumedRecord<Value, Key>) => Later,
    visit?: (record: VisitedRecord) => void,
  ): Generator<ConsumedRecord<Value, Key> | Later, void, undefined> {
    const { topic, partition } = this;
    const { keyDeserializer, valueDeserializer } = this.#reader.deserializers ?? {};
    const isTyped = (keyDeserializer ?? valueDeserializer) !== undefined;
    const records = this.#open(this.#records);
    while (this.#next(records)) {
      visit?.(records);
      const { offset, timestampMs } = records;
      const headers = records.headersCount === 0 ? NO_HEADERS : records.headers();
      const key = this.#decode(records.key(), keyDeserializer, offset) as Key;
      const value = this.#decode(records.value(), valueDeserializer, offset) as Value;
      const record = { topic, partition, offset, timestampMs, key, value, headers };
      yield isTyped && isPending(record) ? onPending(record) : record;
    }
  }

  #decode(bytes: Buffer | null, by: Deserializers['keyDeserializer'], offset: Offset): unknown {
    const { topic, partition } = this;
    try {
      return deserialized(bytes, by, topic);
    } catch (cause) {
      this.#reader.onMalformed?.(offset);
      throw malformed({ topic, partition, offset }, cause);
    }
  }

  #open(earlier?: VisitedRecord): VisitedRecord {
    try {
      return new RecordIterator(this.bytes, 0, earlier) as VisitedRecord;
    } catch (error) {
      throw this.#unreadable(error);
    }
  }

  /** Moves to the next record that is wanted. */
  #next(records: VisitedRecord): boolean {
    const { firstOffset } = this;
    try {
      while (records.next()) {
        if (records.offset >= firstOffset) return true;
      }
      return false;
    } catch (error) {
      throw this.#unreadable(error);
    }
  }

  #count(): number {
    let count = 0;
    this.forEach(() => (count += 1));
    return count;
  }

  #unreadable(cause: unknown): unknown {
    if (!isWalrusError(cause)) return cause;
    const error = unreadable(this, cause);
    this.#reader.onUnreadable(error);
    return error;
  }
}

function notAwaited(): WalrusError {
  const advice = 'use run(), or read the batch with `for await (const record of batch)`';
  const message = `forEach() cannot wait for the promise that its callback has returned: ${advice}`;
  return new WalrusError('INVALID_CONFIG', message);
}

function malformed(
  { topic, partition, offset }: Pick<ConsumedRecord, 'topic' | 'partition' | 'offset'>,
  cause: unknown,
): WalrusError {
  const message = `Cannot deserialize the record at offset ${offset} of ${topic}/${partition}: ${messageOf(cause)}`;
  const details = { topic, partition, offset };
  return cause instanceof Outage
    ? new WalrusError(cause.code, message, { details, cause: cause.cause })
    : new WalrusError('MALFORMED', message, { details, cause });
}

/** @param batch - Without `nextOffset` if it is unknown where the batch ends. */
export function unreadable(
  batch: Omit<FetchedBatch, 'bytes' | 'nextOffset'> & Partial<FetchedBatch>,
  cause: WalrusError,
): WalrusError {
  const { topic, partition, firstOffset: offset, nextOffset } = batch;
  const end = nextOffset === undefined ? {} : { nextOffset };
  const next = nextOffset === undefined ? '' : `; the next records begin at ${nextOffset}`;
  const message = `Cannot read ${topic}/${partition} from offset ${offset}: ${cause.message}${next}`;
  const details = { ...cause.details, topic, partition, offset, ...end };
  return new WalrusError(cause.code, message, { details, cause });
}
