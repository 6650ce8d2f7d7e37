/** Collects the matching records of fetched batches, up to the bounds of one page. */
import type { Sliced } from '../../../../base/scheduling/sliced.ts';
import { KIB, MIB } from '../../../../base/units.ts';
import type { FetchedPartition } from '../../../../protocol/client/fetch.ts';
import type { HttpRecord } from '../../../../protocol/http/records.ts';
import {
  baseOffsetOf,
  isControl,
  recordsCountOf,
  splitBatches,
} from '../../../../protocol/recordBatch.ts';
import { RecordIterator } from '../../../../protocol/recordIterator.ts';
import { recordOf } from './data.ts';
import { RecordSearch, type Search } from './recordSearch.ts';

const DEFAULT_LIMIT = 100;
/** A page ends after the record that exceeds this. */
const PAGE_BYTES_MAX = MIB;
/** The most decompressed bytes that one page looks at, but for its last batch. */
export const SCAN_BYTES_MAX = 16 * MIB;
/** Other work runs after so many bytes, or records of one batch. */
const SLICE_BYTES = 256 * KIB;
const SLICE_RECORDS = 4096;

export interface Selection extends Search {
  readonly limit?: number | undefined;
  readonly truncate?: number | undefined;
}

/** From an offset up to, but without, another. */
interface Range {
  readonly from: number;
  readonly to: number;
}

export class PageBuilder {
  readonly records: HttpRecord[] = [];
  readonly #selection: Selection;
  readonly #search: RecordSearch;
  #keptBytes = 0;
  #scannedBytes = 0;
  #pausedAtBytes = 0;

  constructor(selection: Selection) {
    this.#selection = selection;
    this.#search = new RecordSearch(selection);
  }

  /** How many more records fit. */
  get capacity(): number {
    return this.#keptBytes >= PAGE_BYTES_MAX
      ? 0
      : (this.#selection.limit ?? DEFAULT_LIMIT) - this.records.length;
  }

  get isFull(): boolean {
    return this.capacity === 0 || this.#scannedBytes >= SCAN_BYTES_MAX;
  }

  /**
   * Adds up to `share` records of a partition, from a range of offsets.
   * @returns the first offset that was not looked at.
   */
  *add(
    { batches, nextOffset }: FetchedPartition,
    partition: number,
    { from, to }: Range,
    share: number,
  ): Sliced<number> {
    const countMax = this.records.length + share;
    for (const batch of splitBatches(batches)) {
      if (baseOffsetOf(batch) >= to) break;
      if (this.isFull) return Math.max(from, baseOffsetOf(batch));
      if (isControl(batch) || recordsCountOf(batch) === 0) continue;
      const records = new RecordIterator(batch);
      this.#scannedBytes += records.bytes.length;
      // One search of the whole batch rules most batches out.
      const mayMatch = this.#search.mayBeIn(records.bytes);
      const stoppedAt =
        mayMatch || this.#search.wantsEncoded
          ? yield* this.#addBatch(records, partition, { from, to }, { countMax, mayMatch })
          : null;
      if (stoppedAt !== null) return stoppedAt;
      if (this.#scannedBytes - this.#pausedAtBytes < SLICE_BYTES) continue;
      this.#pausedAtBytes = this.#scannedBytes;
      yield;
    }
    return Math.max(from, Math.min(to, nextOffset));
  }

  *#addBatch(
    record: RecordIterator,
    partition: number,
    { from, to }: Range,
    { countMax, mayMatch }: { readonly countMax: number; readonly mayMatch: boolean },
  ): Sliced<number | null> {
    for (let count = 1; record.next() && record.offset < to; count += 1) {
      if (count % SLICE_RECORDS === 0) yield;
      if (record.offset < from) continue;
      const isEncoded = this.#search.isEncoded(record);
      if (!isEncoded && !(mayMatch && this.#search.matches(record))) continue;
      if (this.capacity === 0 || this.records.length >= countMax) return record.offset;
      const kept = recordOf(record, partition, isEncoded ? Infinity : this.#selection.truncate);
      this.records.push(kept);
      this.#keptBytes += kept.isTruncated === true ? JSON.stringify(kept).length : kept.sizeBytes;
    }
    return null;
  }
}
