/**
 * Checks whether a batch may be stored. As by Kafka's brokers, a batch is rejected if the Java
 * client could not read it. Everything that Kafka's producers send is accepted. The header and the
 * CRC are checked before (`validateBatch`).
 */
import { WalrusError, isWalrusError } from '../base/errors.ts';
import { MIB } from '../base/units.ts';
import {
  BATCH_ATTRIBUTE,
  TIMESTAMP_MS_END,
  attributesOf,
  batchError,
  isControl,
  isSparse,
  lastOffsetDeltaOf,
  producerIdOf,
  recordsCountOf,
  isTransactional,
  maxTimestampOf,
  setMaxTimestamp,
} from './recordBatch.ts';
import { RecordIterator } from './recordIterator.ts';

/** No record outlives its check, so all checks decompress into the same memory. */
const SCRATCH = new Uint8Array(MIB);

/** What a node requires of a batch. */
export interface Demands {
  /** The most that the records may take once they are decompressed. */
  readonly maxBytes?: number | undefined;
  /** The producer whose transactional id the request has named. */
  readonly transactionalProducerId?: number | undefined;
  /** What `inspectRecords` has returned for the batch. Its records are then not read again. */
  readonly facts?: RecordFacts | null | undefined;
}

/** What a topic's rules need to know about the records of a batch. */
export interface RecordFacts {
  /** Of a record's key, value and headers. */
  readonly largestBytes: number;
  readonly lacksKey: boolean;
  /** -1 if the records have no time. */
  readonly latestMs: number;
}

export interface InspectorCall {
  /** One batch with a valid header and CRC, in memory of its own. */
  readonly batch: Uint8Array;
  readonly maxBytes: number;
}

/** Runs `inspectRecords` on another thread, or returns null at once if that is not ready. */
export interface Inspector {
  inspect(call: InspectorCall): Promise<RecordFacts | null>;
}

/** The error for a record without a key. */
export function keyMissing(topic: string): WalrusError {
  const message = `Cannot append a record without a key: topic ${topic} is compacted`;
  return new WalrusError('MALFORMED', message, { details: { problem: 'KEY' } });
}

/**
 * Checks the records of the batch at `at`, also compressed ones. A wrong `maxTimestamp` is
 * corrected, as Kafka's brokers do: some producers leave it out, and reading from a time depends on
 * it.
 * @throws {WalrusError} CORRUPT_BATCH, TOO_LARGE, MALFORMED for control batches,
 *   TRANSACTIONAL_ID_NOT_FOUND for another producer's transactional batch.
 */
export function checkProducedBatch(
  bytes: Uint8Array,
  at: number,
  demands: Demands = {},
): RecordFacts {
  if (isSparse(bytes, at)) {
    const count = recordsCountOf(bytes, at);
    const delta = lastOffsetDeltaOf(bytes, at);
    const message = `has ${count} records and lastOffsetDelta ${delta}: it must fill its offsets`;
    throw batchError({ kind: 'COUNT', message });
  }
  if (isControl(bytes, at)) {
    throw new WalrusError('MALFORMED', 'Cannot append a control batch: only nodes write them', {
      details: { problem: 'CONTROL' },
    });
  }
  if (isTransactional(bytes, at) && producerIdOf(bytes, at) !== demands.transactionalProducerId) {
    const why = "the request does not name its producer's transactional id";
    throw new WalrusError(
      'TRANSACTIONAL_ID_NOT_FOUND',
      `Cannot append a transactional batch: ${why}`,
    );
  }
  const facts = demands.facts ?? checkRecords(bytes, at, demands.maxBytes);
  const { latestMs } = facts;
  const isLogTime = (attributesOf(bytes, at) & BATCH_ATTRIBUTE.LOG_APPEND_TIME) !== 0;
  if (!isLogTime && latestMs !== maxTimestampOf(bytes, at)) setMaxTimestamp(bytes, at, latestMs);
  return facts;
}

/** Does the costly part of `checkProducedBatch`. @returns null for records that it rejects. */
export function inspectRecords({ batch, maxBytes }: InspectorCall): RecordFacts | null {
  try {
    return checkRecords(batch, 0, maxBytes);
  } catch (error) {
    if (!isWalrusError(error)) throw error;
    return null;
  }
}

/** An iterator with what the check has found so far. */
class CheckedRecords extends RecordIterator {
  checkedCount = 0;
  latestMs = -1;
  largestBytes = 0;
  lacksKey = false;
}

function checkRecords(bytes: Uint8Array, at: number, maxBytes: number | undefined): RecordFacts {
  const records = new CheckedRecords(bytes, at, undefined, {
    maxBytes,
    scratch: SCRATCH,
    isStrict: true,
  });
  while (records.next()) {
    checkRecord(records);
    RecordIterator.visitUsual(records, checkRecord);
  }
  const { latestMs, largestBytes, lacksKey, bytesLeft, count } = records;
  if (latestMs >= TIMESTAMP_MS_END) fail('has a record with a timestamp beyond 2^52 ms');
  if (bytesLeft > 0) fail(`has ${bytesLeft} bytes behind its ${count} records`);
  return { largestBytes, lacksKey, latestMs };
}

function checkRecord(records: CheckedRecords): void {
  const { checkedCount: index, offsetDelta, timestampMs, sizeBytes } = records;
  if (offsetDelta !== index) fail(`has the offsetDelta ${offsetDelta} in record ${index}`);
  if (timestampMs > records.latestMs) records.latestMs = timestampMs;
  if (sizeBytes > records.largestBytes) records.largestBytes = sizeBytes;
  if (records.keyLength < 0) records.lacksKey = true;
  records.checkedCount = index + 1;
}

function fail(message: string): never {
  throw batchError({ kind: 'RECORDS', message });
}
