/**
 * The background bytes that are in flight in one direction, and the work that waits for its turn.
 * A piece counts for at least `TURN_MS`, so the window also bounds the rate of work that is quick
 * here, and costs elsewhere: in a worker thread, or on the way to the object store.
 */
import { assert } from '../../../base/assert.ts';
import type { Clock } from '../../../base/system/clock.ts';
import { MIB } from '../../../base/units.ts';
import { FLOOR_BYTES, WindowSize } from './windowSize.ts';

/** At the floor, this makes 12.5 MiB/s. */
export const TURN_MS = 10;
/**
 * An overdue piece stops counting, so that a dead node holds up no other. It is overdue after this
 * many times what the last one on its path took, and at least this long.
 */
const OVERDUE = { factor: 4, msMin: 500, firstMs: 1000 };
/** What work that outranks the latency of clients may have in flight, at least. */
const URGENT_BYTES = 2 * MIB;

/** A request for a turn. */
export interface Claim {
  readonly bytesMax: number;
  /** Whether a smaller piece will do. */
  readonly isDivisible: boolean;
  /** It gives way to claims that come up to this much later. So nothing starves. */
  readonly yieldMs: number;
  /** `Urgent` has a higher floor. `Immediate` never waits, but makes others wait. */
  readonly rank: 'Immediate' | 'Urgent' | 'Usual';
  /** Pieces with the same path take about the same time. */
  readonly path: string;
}

/** The turn of one piece. */
export interface Turn {
  /** How much to ask for. A single larger batch may come instead. */
  readonly bytes: number;
  /** The piece is here, with this size. */
  arrived(sizeBytes: number): void;
  /** The piece is done with, or has failed. Further calls do nothing. */
  end(): void;
}

/** The last piece that has arrived on a path. */
interface Arrival {
  readonly tookMs: number;
  /** Its size, if it was a single batch that is larger than was asked for; otherwise 0. */
  readonly batchBytes: number;
}

interface Waiter {
  readonly claim: Claim;
  readonly dueMs: number;
  readonly resolve: (turn: Turn) => void;
}

export class Window {
  readonly size = new WindowSize();
  readonly #clock: Clock;
  /** By `dueMs`. Each job has one piece waiting, and the number of jobs is bounded. */
  readonly #waiters: Waiter[] = [];
  readonly #arrivals = new Map<string, Arrival>();
  #inFlightBytes = 0;
  /** Of these, those of usual claims. */
  #usualBytes = 0;
  /** Whether it has held back any work since the last piece ended, and when it last did. */
  #isLimited = false;
  #limitedMs = Number.NEGATIVE_INFINITY;
  #usedMs = Number.NEGATIVE_INFINITY;
  #aboveFloorMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  wasLimitedSince(sinceMs: number): boolean {
    return this.#limitedMs > sinceMs;
  }

  wasUsedSince(sinceMs: number): boolean {
    return this.#inFlightBytes > 0 || this.#usedMs > sinceMs;
  }

  /** Whether more has been in flight than a smaller window could prevent. */
  wasAboveFloorSince(sinceMs: number): boolean {
    return this.#isAboveFloor || this.#aboveFloorMs > sinceMs;
  }

  get #isAboveFloor(): boolean {
    return Math.min(this.#inFlightBytes, this.size.bytes) > FLOOR_BYTES;
  }

  /** Resolves when it is the turn of this piece. */
  take(claim: Claim): Promise<Turn> {
    if (claim.rank === 'Immediate') return Promise.resolve(this.#begin(claim, claim.bytesMax));
    return new Promise((resolve) => {
      const dueMs = this.#clock.monotonicMs() + claim.yieldMs;
      const at = this.#waiters.findLastIndex((other) => other.dueMs <= dueMs) + 1;
      this.#waiters.splice(at, 0, { claim, dueMs, resolve });
      this.#admit();
    });
  }

  #admit(): void {
    const nowMs = this.#clock.monotonicMs();
    for (let at = 0; at < this.#waiters.length;) {
      const { claim, resolve } = this.#waiters[at] as Waiter;
      const limitBytes = Math.max(this.size.bytes, claim.rank === 'Urgent' ? URGENT_BYTES : 0);
      // With two pieces in a window, one is on its way while the other is stored.
      const bytes = Math.min(
        claim.bytesMax,
        claim.isDivisible ? Math.ceil(limitBytes / 2) : Infinity,
      );
      // Other ranks may fill the window for hours, and usual work still gets one piece at a time.
      const isOnlyUsual = claim.rank === 'Usual' && this.#usualBytes === 0;
      const fits = this.#inFlightBytes < limitBytes || isOnlyUsual;
      if (!fits || bytes < claim.bytesMax) {
        this.#isLimited = true;
        this.#limitedMs = nowMs;
      }
      if (fits) {
        this.#waiters.splice(at, 1);
        resolve(this.#begin(claim, bytes));
      } else at += 1;
    }
  }

  #count(claim: Claim, changeBytes: number): void {
    const nowMs = this.#clock.monotonicMs();
    if (this.#isAboveFloor) this.#aboveFloorMs = nowMs;
    this.#usedMs = nowMs;
    this.#inFlightBytes += changeBytes;
    if (claim.rank === 'Usual') this.#usualBytes += changeBytes;
    assert(this.#inFlightBytes >= 0, 'No more bytes end than have begun');
  }

  #begin(claim: Claim, bytes: number): Turn {
    const clock = this.#clock;
    const beganMs = clock.monotonicMs();
    let countedBytes = 0;
    let state: 'Requested' | 'Arrived' | 'Ended' = 'Requested';
    const countAs = (sizeBytes: number): void => {
      this.#count(claim, sizeBytes - countedBytes);
      countedBytes = sizeBytes;
    };
    const release = (): void => {
      countAs(0);
      this.#admit();
    };
    const last = this.#arrivals.get(claim.path);
    const overdueMs = last
      ? Math.max(OVERDUE.msMin, OVERDUE.factor * last.tookMs)
      : OVERDUE.firstMs;
    const expiry = clock.setTimer(overdueMs, release);
    countAs(Math.max(bytes, last?.batchBytes ?? 0));
    return {
      bytes,
      arrived: (sizeBytes) => {
        assert(state === 'Requested', 'A piece arrives once');
        state = 'Arrived';
        expiry.cancel();
        const batchBytes = sizeBytes > bytes ? sizeBytes : 0;
        this.#arrivals.set(claim.path, { tookMs: clock.monotonicMs() - beganMs, batchBytes });
        countAs(sizeBytes);
        this.#admit();
      },
      end: () => {
        if (state === 'Ended') return;
        const nowMs = clock.monotonicMs();
        if (state === 'Arrived' && claim.rank !== 'Immediate') this.#time(claim, beganMs, nowMs);
        // A piece that is larger than the window takes several turns.
        const turns = claim.rank === 'Usual' ? Math.max(1, countedBytes / this.size.bytes) : 1;
        const restMs = beganMs + turns * TURN_MS - nowMs;
        state = 'Ended';
        expiry.cancel();
        if (restMs > 0) clock.setTimer(restMs, release);
        else release();
      },
    };
  }

  #time({ path }: Claim, beganMs: number, nowMs: number): void {
    this.size.notePiece({ path, beganMs, isLimited: this.#isLimited }, nowMs);
    this.#isLimited = false;
  }
}
