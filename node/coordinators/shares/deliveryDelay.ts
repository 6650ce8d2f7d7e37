/**
 * When the delivery delay of a record starts: at its timestamp, however old. A record cannot be
 * newer than its append, so a later timestamp is a producer's wrong clock.
 */
import { offset } from '../../../base/units.ts';
import type { PartitionName } from '../../log/router.ts';
import { segmentContaining } from '../../state/queries.ts';
import type { Metadata } from '../../state/types.ts';
import { appendedAtMs } from '../lag/recordTime.ts';
import type { DeliveryChunk, ChunkRecord } from './chunk.ts';

/** A record may hold up one behind it for this long. */
const HOLD_UP_MS_MAX = 1000;
/** The metadata has no times for a segment that is only in the object store. */
const UNKNOWN_TIMES = { openedAtMs: 0, sealedAtMs: null };

/** For one selection. */
export class DeliveryDelay {
  readonly #metadata: Metadata;
  readonly #name: PartitionName;
  /** The last record that was found to be older than one before it. */
  #overtaker: ChunkRecord | undefined;

  constructor(metadata: Metadata, name: PartitionName) {
    this.#metadata = metadata;
    this.#name = name;
  }

  /** In ms since 1970. A record existed when it was read, whatever its timestamp says. */
  startMsOf(record: ChunkRecord, { readAtMs }: DeliveryChunk): number {
    const segment = this.#segmentOf(record);
    const atMs = record.timestampMs < 0 ? Infinity : record.timestampMs;
    return Math.floor(Math.min(atMs, segment.sealedAtMs ?? Infinity, readAtMs));
  }

  /** The same for its place among the retries. It has not waited since before its segment. */
  queuedAtMsOf(record: ChunkRecord, chunk: DeliveryChunk): number {
    return Math.max(this.startMsOf(record, chunk), this.#segmentOf(record).openedAtMs);
  }

  /**
   * Whether a record that is not due must wait apart from the log: it would hold up a later one, or
   * its delay would start again with each read.
   */
  isOutOfOrder(
    record: ChunkRecord,
    chunk: DeliveryChunk,
    next: DeliveryChunk | undefined,
  ): boolean {
    const segment = this.#segmentOf(record);
    if (appendedAtMs(record.timestampMs, segment, chunk.readAtMs) === null) return true;
    const beforeMs = this.startMsOf(record, chunk) - HOLD_UP_MS_MAX;
    const overtakes = (other: ChunkRecord): boolean =>
      other.offset > record.offset && other.timestampMs >= 0 && other.timestampMs < beforeMs;
    if (this.#overtaker === undefined || !overtakes(this.#overtaker))
      this.#overtaker = next?.records.findLast(overtakes) ?? chunk.records.findLast(overtakes);
    return this.#overtaker !== undefined;
  }

  #segmentOf(record: ChunkRecord): Parameters<typeof appendedAtMs>[1] {
    return segmentContaining(this.#metadata, this.#name, offset(record.offset)) ?? UNKNOWN_TIMES;
  }
}
