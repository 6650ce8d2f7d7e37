/**
 * How an error names the records for which their batch was rejected (KIP-467): by their indexes,
 * with commas between them. `details.invalidRecords` has those that break the error's own rule, and
 * `details.otherInvalidRecords` those that break another.
 */
import { WalrusError } from '../base/errors.ts';
import { FRAME_LIMIT_BYTES_MAX } from '../base/net/frameLimit.ts';
import { KIB } from '../base/units.ts';
import { RecordBatchBuilder, isTimestampMs } from './recordBatchBuilder.ts';
import { RecordIterator } from './recordIterator.ts';

/** An error names no more. A batch that is sent again without them gets the next ones named. */
export const INVALID_RECORDS_MAX = 10_000;

/** Indexes within a batch. */
export interface InvalidRecords {
  readonly own: readonly number[];
  readonly others: readonly number[];
}

/** Returns the same error, which names these records. */
export function withInvalidRecords(
  { code, message, details }: WalrusError,
  { own, others }: InvalidRecords,
): WalrusError {
  const named = {
    invalidRecords: own.join(),
    ...(others.length > 0 && { otherInvalidRecords: others.join() }),
  };
  return new WalrusError(code, message, { details: { ...details, ...named } });
}

/** Returns the records that an error names: none if it is about the whole batch. */
export function invalidRecordsOf({ details }: WalrusError): InvalidRecords {
  const indexesIn = (text: unknown): number[] =>
    typeof text === 'string' ? text.split(',').map(Number) : [];
  return {
    own: indexesIn(details['invalidRecords']),
    others: indexesIn(details['otherInvalidRecords']),
  };
}

/** What is left of a batch. */
interface Remainder {
  /** Not compressed. */
  readonly bytes: Uint8Array<ArrayBuffer>;
  /** From the old index of each record that is left to its new one. */
  readonly indexes: ReadonlyMap<number, number>;
}

/** Removes the records that an error is about. @returns null if that is all of them, or none. */
export function withoutInvalid(batch: Uint8Array, error: WalrusError): Remainder | null {
  const invalid = new Set(invalidRecordsOf(error).own);
  if (invalid.size === 0) return null;
  const builder = new RecordBatchBuilder({ maxBytes: FRAME_LIMIT_BYTES_MAX, initialBytes: KIB });
  const indexes = new Map<number, number>();
  const records = new RecordIterator(batch, 0);
  while (records.next()) {
    if (invalid.has(records.offsetDelta)) continue;
    // Kafka's clients can send timestamps that the builder does not take.
    if (!isTimestampMs(records.timestampMs)) return null;
    indexes.set(records.offsetDelta, builder.count);
    const key = records.key();
    const value = records.value();
    const headers = records.headers();
    if (!builder.append({ key, value, headers, timestampMs: records.timestampMs })) return null;
  }
  if (builder.isEmpty || builder.count === records.count) return null;
  return { bytes: builder.finish(), indexes };
}
