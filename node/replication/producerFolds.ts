/**
 * The producers' state at an offset of a stored replica, computed from its replay point or its
 * snapshot, and the records since. That is done piece by piece, with other work in
 * between. Requests for the same state share one computation, and the newest results are kept.
 */
import type { Clock } from '../../base/system/clock.ts';
import { WalrusError } from '../../base/errors.ts';
import type { Offset, SegmentId } from '../../base/units.ts';
import type { ReplayPoint, Replica } from '../storage/types.ts';
import { ProducerStates } from './producerStates.ts';

/** Bytes processed in one turn. */
export const FOLD_SLICE_BYTES = 1024 * 1024;
/** How many results are kept, including unfinished ones. Each has the size of one snapshot. */
export const FOLD_COUNT_MAX = 64;

interface Fold {
  readonly end: Offset;
  readonly snapshot: Promise<Uint8Array>;
}

export class ProducerFolds {
  readonly #clock: Clock;
  /** Oldest first. */
  readonly #folds = new Map<SegmentId, Fold>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * The encoded state of everything below `end`, a batch boundary of the replica.
   * @param base - The replica's producer snapshot.
   * @throws {WalrusError} As Replica.read; REPLICA_UNKNOWN when no batch ends there.
   */
  at(replica: Replica, base: Uint8Array, end: Offset): Promise<Uint8Array> {
    const { segmentId } = replica;
    const found = this.#folds.get(segmentId);
    if (found?.end === end) return found.snapshot;
    const fold: Fold = { end, snapshot: this.#encodedAt(replica, base, end) };
    fold.snapshot.catch(() => {
      if (this.#folds.get(segmentId) === fold) this.#folds.delete(segmentId);
    });
    this.#folds.delete(segmentId); // inserted again as the newest
    this.#folds.set(segmentId, fold);
    for (const oldest of this.#folds.keys()) {
      if (this.#folds.size <= FOLD_COUNT_MAX) break;
      this.#folds.delete(oldest);
    }
    return fold.snapshot;
  }

  /** Drops the result for a segment. */
  forget(segmentId: SegmentId): void {
    this.#folds.delete(segmentId);
  }

  /** Replays up to a tail that may be growing, and calls `use` in the turn that reaches it. */
  atTail(replica: Replica, base: Uint8Array, use: (state: ProducerStates) => void): Promise<void> {
    return this.#fold(replica, base, () => replica.tail, use);
  }

  #encodedAt(replica: Replica, base: Uint8Array, end: Offset): Promise<Uint8Array> {
    return this.#fold(
      replica,
      base,
      () => end,
      (producers) => producers.encode(),
    );
  }

  async #fold<Result>(
    replica: Replica,
    base: Uint8Array,
    getEnd: () => Offset,
    use: (producers: ProducerStates) => Result,
  ): Promise<Result> {
    const point = await usablePoint(replica, getEnd());
    const producers = ProducerStates.decode(point?.snapshot ?? base);
    for (let at = point?.offset ?? replica.baseOffset; at < getEnd();) {
      const { bytes, nextOffset } = await replica.deviceReads.run(() =>
        replica.read(at, getEnd(), FOLD_SLICE_BYTES),
      );
      if (nextOffset === at) {
        const message = `No batch of segment ${replica.segmentId} ends at offset ${getEnd()} here`;
        throw new WalrusError('REPLICA_UNKNOWN', message);
      }
      producers.recordAll(bytes, at);
      at = nextOffset;
      if (at < getEnd()) await this.#turn();
    }
    return use(producers);
  }

  #turn(): Promise<void> {
    return new Promise((resolve) => this.#clock.setTimer(0, resolve));
  }
}

/** A point beyond the end would know batches that the seal has cut off (ADR 0111). */
async function usablePoint(replica: Replica, end: Offset): Promise<ReplayPoint | null> {
  const point = replica.replayPoint;
  if (point === null || point.offset > end) return null;
  const digest = await replica.deviceReads.run(() => replica.digestAt(point.offset));
  return digest === point.digest ? point : null;
}
