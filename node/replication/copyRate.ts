/**
 * Limits how many bytes a node copies per second for copies that move. It is a token bucket that
 * may go below zero: a piece is copied first, then the next one waits until its bytes are paid for.
 * While clients write, a busy disk also gets a rest after each piece, so that they notice little.
 */
import type { Clock } from '../../base/system/clock.ts';
import { KIB, MIB } from '../../base/units.ts';
import { PIECE_BYTES_MAX } from './segmentCopier.ts';

/** How much of the limit is saved up while nothing moves. */
const BURST_MS = 100;
/** How long a disk with spare bandwidth takes for each MiB of a piece. */
const CALM_MS_PER_MIB = 2;
/** How many times as long as a piece took beyond that, the disk is left to clients. */
const RESTS = 100;
/** Even so, copies get this part of the limit, or a node could never leave. */
const RATE_PART_MIN = 0.1;
/** Appends wait while a piece is stored and synced, so pieces are small while clients write. */
const QUIET_PIECE_BYTES_MIN = 128 * KIB;
/** After a longer time between two pieces, the second one begins a new move. */
const ROUND_MS_MAX = 1000;

/** A piece that is on the disk. */
export interface CopiedPiece {
  readonly bytes: number;
  readonly tookMs: number;
  readonly areClientsWriting: boolean;
}

export class CopyRate {
  readonly #clock: Clock;
  readonly #bytesPerSecond: number;
  /** When everything copied so far is paid for. */
  #paidMs = Number.NEGATIVE_INFINITY;
  /** When the present piece was allowed, and how long the last one took to fetch and to store. */
  #allowedMs = Number.NEGATIVE_INFINITY;
  #roundMs = 0;

  constructor(clock: Clock, bytesPerSecond: number) {
    this.#clock = clock;
    this.#bytesPerSecond = bytesPerSecond;
  }

  /** The smallest piece that reaches the minimum rate: each waits for a round trip and a sync. */
  get quietPieceBytes(): number {
    const bytes = Math.ceil((RATE_PART_MIN * this.#bytesPerSecond * this.#roundMs) / 1000);
    return Math.min(PIECE_BYTES_MAX, Math.max(QUIET_PIECE_BYTES_MIN, bytes));
  }

  /** The caller has paused until now, which must not make the next piece larger. */
  excludePause(): void {
    this.#allowedMs = this.#clock.monotonicMs();
  }

  /** Resolves when the next piece may follow. */
  async copied({ bytes, tookMs, areClientsWriting }: CopiedPiece): Promise<void> {
    const nowMs = this.#clock.monotonicMs();
    const sinceMs = Math.max(this.#paidMs, nowMs - BURST_MS);
    const costMs = (bytes / this.#bytesPerSecond) * 1000;
    const calmMs = (CALM_MS_PER_MIB * bytes) / MIB;
    const lateMs = areClientsWriting ? Math.max(0, tookMs - calmMs) : 0;
    const roundMs = nowMs - this.#allowedMs;
    this.#roundMs = roundMs <= ROUND_MS_MAX ? roundMs : tookMs;
    const restMs = Math.min(RESTS * lateMs, costMs / RATE_PART_MIN - this.#roundMs);
    this.#paidMs = sinceMs + costMs;
    const waitMs = Math.max(this.#paidMs - nowMs, restMs, 0);
    this.#allowedMs = nowMs + waitMs;
    if (waitMs === 0) return;
    await new Promise<void>((resolve) => this.#clock.setTimer(waitMs, resolve));
  }
}
