/**
 * Bounds what a node must replay to know its producers after a restart (docs/adr/0491). When its
 * open replicas together have more bytes than that behind their replay points, the largest get new
 * ones.
 *
 * Invariant: a point is saved only once its offset is committed and durable here. So no seal cuts
 * it off, and it never replaces a point that could still be needed.
 */
import { isWalrusError } from '../../base/errors.ts';
import type { Clock, Timer } from '../../base/system/clock.ts';
import { MIB, type SegmentId } from '../../base/units.ts';
import type { ReplayPoint } from '../storage/types.ts';
import type { Hosted } from './hostedReplicas.ts';

/** What arrives within two intervals comes on top. */
export const REPLAY_BYTES_MAX = 64 * MIB;
const INTERVAL_MS = 250;
/** A point must save this many times its own size, or it would only add to the writes. */
const SAVING_MIN = 8;

export interface ReplayBudgetOptions {
  readonly clock: Clock;
  readonly bytesMax: number;
  /** Grows with the bytes that this disk takes. */
  readonly takenBytes: () => number;
  /** The replicas of unsealed segments. */
  readonly openReplicas: () => readonly Hosted[];
  /** Replays a replica whose producers are not in memory, and keeps them there. */
  readonly loadProducers: (hosted: Hosted) => Promise<void>;
}

export class ReplayBudget {
  readonly #options: ReplayBudgetOptions;
  /** Points that are not committed yet. */
  readonly #pending = new Map<SegmentId, ReplayPoint>();
  /** The value of `takenBytes` from which the bound may be exceeded. */
  #dueBytes = 0;
  #isLoading = false;
  #timer: Timer;

  constructor(options: ReplayBudgetOptions) {
    this.#options = options;
    this.#timer = options.clock.setTimer(INTERVAL_MS, this.#tick);
  }

  stop(): void {
    this.#timer.cancel();
  }

  readonly #tick = (): void => {
    const { clock, takenBytes, openReplicas } = this.#options;
    this.#timer = clock.setTimer(INTERVAL_MS, this.#tick);
    if (this.#pending.size === 0 && takenBytes() < this.#dueBytes) return;
    const open = openReplicas();
    this.#saveCommitted(open);
    if (takenBytes() >= this.#dueBytes) this.#takePoints(open);
  };

  #saveCommitted(open: readonly Hosted[]): void {
    const pending = new Map(this.#pending);
    this.#pending.clear(); // also of segments that have been sealed
    for (const { replica, highWatermark } of open) {
      const point = pending.get(replica.segmentId);
      if (point === undefined) continue;
      if (point.offset <= Math.min(highWatermark, replica.durableTail))
        replica.saveReplayPoint(point);
      else this.#pending.set(replica.segmentId, point);
    }
  }

  #takePoints(open: readonly Hosted[]): void {
    const { bytesMax, takenBytes } = this.#options;
    const largestFirst = open
      .map((hosted) => ({ hosted, bytes: this.#unrecordedBytes(hosted) }))
      .filter(({ hosted, bytes }) => canTakePoint(hosted, bytes))
      .sort((a, b) => b.bytes - a.bytes);
    let totalBytes = largestFirst.reduce((sum, { bytes }) => sum + bytes, 0);
    let isWaiting = false;
    for (const { hosted, bytes } of totalBytes >= (3 / 4) * bytesMax ? largestFirst : []) {
      if (totalBytes <= bytesMax / 4) break;
      totalBytes -= bytes;
      isWaiting = !this.#takePoint(hosted) || isWaiting;
    }
    this.#dueBytes = takenBytes() + (isWaiting ? 0 : bytesMax - totalBytes);
  }

  /** Returns false if that has to wait. */
  #takePoint(hosted: Hosted): boolean {
    const { replica, producers } = hosted;
    if (this.#pending.has(replica.segmentId)) return false;
    if (producers === null) {
      void this.#load(hosted);
      return false;
    }
    const { tail, digest } = replica.soundTail();
    const point = { offset: tail, digest, sizeBytes: replica.sizeBytes };
    this.#pending.set(replica.segmentId, { ...point, snapshot: producers.encode() });
    return true;
  }

  #unrecordedBytes({ replica }: Hosted): number {
    const point = this.#pending.get(replica.segmentId) ?? replica.replayPoint;
    return replica.sizeBytes - (point?.sizeBytes ?? 0);
  }

  /** One at a time, so that clients keep most of the disk. */
  async #load(hosted: Hosted): Promise<void> {
    if (this.#isLoading) return;
    this.#isLoading = true;
    try {
      await this.#options.loadProducers(hosted);
    } catch (error) {
      // It is damaged or deleted now, and is not chosen again.
      if (!isWalrusError(error)) throw error;
    } finally {
      this.#isLoading = false;
    }
  }
}

function canTakePoint({ replica, producers }: Hosted, unrecordedBytes: number): boolean {
  if (replica.damage !== null || unrecordedBytes <= 0) return false;
  return producers
    ? unrecordedBytes >= SAVING_MIN * producers.sizeBytes
    : replica.hasProducerSnapshot;
}
