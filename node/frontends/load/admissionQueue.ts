/**
 * Keeps the large requests in progress within the write window, so that the queues of disks and
 * peers stay short (docs/adr/0410). A request that waits here stays in its client's socket.
 * Connections with little in flight have a line and a window of their own.
 *
 * A slow sender must not keep the window from others, so its reservation expires. Many such
 * requests could then complete together. So none is read while complete ones fill the window.
 */
import { assert } from '../../../base/assert.ts';
import { SMALL_BYTES_MAX } from '../../../base/scheduling/transferMemory.ts';
import { PROMPT_MS_MAX } from '../../../base/scheduling/transferPace.ts';
import type { Clock } from '../../../base/system/clock.ts';
import type { Budget, FrontendContext } from '../../server/serverContext.ts';
import { WriteWindow } from './writeWindow.ts';

/** How long the window stays reserved for a request that is arriving. The disks idle meanwhile. */
const RESERVED_MS_MAX = PROMPT_MS_MAX / 10;

/** A connection. It has at most one request that waits or arrives. */
export interface Sender {
  /** The window has space. @returns whether the request is expected to arrive at once. */
  onTurn(): boolean;
  /** `isPaused` has changed. */
  onPauseChanged(): void;
}

interface Lane {
  /** The size of each request, oldest first. */
  readonly waiting: Map<Sender, number>;
  /** Those that have had their turn, and whose request is not complete. */
  readonly admitted: Set<Sender>;
  isPaused: boolean;
  /** When it last was. */
  pausedMs: number;
  readonly reserved: ExpiringBytes;
  /** Until they are answered, but not for as long as a partition stalls. */
  readonly arrived: ExpiringBytes;
}

export class AdmissionQueue {
  /** Each lane has a window of this size. */
  readonly window: WriteWindow;
  readonly #small = createLane();
  readonly #large = createLane();
  readonly #lanes = [this.#small, this.#large];
  /** The lane of each request, until it has arrived. */
  readonly #entered = new Map<Sender, Lane>();
  readonly #budget: Budget;
  readonly #limitBytes: number;
  readonly #clock: Clock;
  #isRetryPlanned = false;

  constructor(
    { budget, clock, smallWriters }: Pick<FrontendContext, 'budget' | 'clock' | 'smallWriters'>,
    limitBytes: number,
  ) {
    this.window = new WriteWindow(limitBytes, clock, () => smallWriters.areInCluster);
    this.#budget = budget;
    this.#limitBytes = limitBytes;
    this.#clock = clock;
  }

  get waitingCount(): number {
    return this.#small.waiting.size + this.#large.waiting.size;
  }

  get usedBytes(): number {
    return this.#lanes.reduce((sum, lane) => sum + lane.reserved.bytes + lane.arrived.bytes, 0);
  }

  isPaused(sender: Sender): boolean {
    return this.#entered.get(sender)?.isPaused === true;
  }

  /** Joins a line. Call `serve` next, and later `arrive` or `leave`. */
  enter(sender: Sender, sizeBytes: number, inFlightBytes: number): void {
    assert(!this.#entered.has(sender), 'A connection sends one request at a time');
    const lane = sizeBytes + inFlightBytes <= SMALL_BYTES_MAX ? this.#small : this.#large;
    this.#entered.set(sender, lane);
    lane.waiting.set(sender, sizeBytes);
  }

  /** The sender's request is complete. */
  arrive(sender: Sender, sizeBytes: number): void {
    const lane = this.#entered.get(sender);
    if (lane === undefined) return;
    this.#entered.delete(sender);
    lane.waiting.delete(sender);
    lane.admitted.delete(sender);
    lane.reserved.limit(sender, 0);
    lane.arrived.add(sender, sizeBytes, this.#clock.monotonicMs() + PROMPT_MS_MAX);
  }

  /** Frees the window of what has been answered. */
  noteInFlight(sender: Sender, bytes: number): void {
    for (const { arrived } of this.#lanes) arrived.limit(sender, bytes);
  }

  leave(sender: Sender): void {
    this.arrive(sender, 0);
    this.noteInFlight(sender, 0);
  }

  /** Admits the requests that fit now. */
  serve(): void {
    if (this.#entered.size === 0) return;
    const nowMs = this.#clock.monotonicMs();
    for (const lane of this.#lanes) {
      lane.arrived.expire(nowMs);
      this.#updatePause(lane, nowMs);
      expireReservations(lane, nowMs);
      for (const [sender, sizeBytes] of lane.waiting) {
        if (!this.#hasSpace(lane, sizeBytes)) break;
        lane.waiting.delete(sender);
        lane.admitted.add(sender);
        if (sender.onTurn()) lane.reserved.add(sender, sizeBytes, nowMs + RESERVED_MS_MAX);
      }
    }
    this.#planRetry();
  }

  #updatePause(lane: Lane, nowMs: number): void {
    const isPaused = lane.arrived.bytes >= this.window.sizeBytes;
    if (isPaused) lane.pausedMs = nowMs;
    if (isPaused === lane.isPaused) return;
    lane.isPaused = isPaused;
    for (const sender of lane.admitted) sender.onPauseChanged();
  }

  #hasSpace(lane: Lane, sizeBytes: number): boolean {
    const { reserved, arrived } = lane;
    if (reserved.bytes + arrived.bytes >= this.window.sizeBytes) return false;
    if (lane === this.#small) return true;
    // Beyond the limit, writes are rejected. A request that is alone may have any size.
    const expectedBytes = reserved.bytes === 0 ? 0 : reserved.bytes + sizeBytes;
    return this.#budget.inFlightBytes + expectedBytes < this.#limitBytes;
  }

  #planRetry(): void {
    const isBlocked = this.waitingCount > 0 || this.#small.isPaused || this.#large.isPaused;
    if (this.#isRetryPlanned || !isBlocked) return;
    this.#isRetryPlanned = true;
    this.#clock.setTimer(RESERVED_MS_MAX, () => {
      this.#isRetryPlanned = false;
      this.serve();
    });
  }
}

/** After a pause, the node is the bottleneck. More requests would only take memory. */
function expireReservations({ reserved, pausedMs }: Lane, nowMs: number): void {
  const graceMs = nowMs - pausedMs < PROMPT_MS_MAX ? PROMPT_MS_MAX - RESERVED_MS_MAX : 0;
  reserved.expire(nowMs - graceMs);
}

function createLane(): Lane {
  return {
    waiting: new Map(),
    admitted: new Set(),
    isPaused: false,
    pausedMs: -Infinity,
    reserved: new ExpiringBytes(),
    arrived: new ExpiringBytes(),
  };
}

/** A sum of bytes by sender. A sender's bytes expire together, at the time of its last `add`. */
class ExpiringBytes {
  /** In the order in which they expire. */
  readonly #entries = new Map<Sender, { bytes: number; readonly untilMs: number }>();
  #bytes = 0;

  get bytes(): number {
    return this.#bytes;
  }

  add(sender: Sender, bytes: number, untilMs: number): void {
    const earlierBytes = this.#entries.get(sender)?.bytes ?? 0;
    this.#entries.delete(sender);
    this.#entries.set(sender, { bytes: earlierBytes + bytes, untilMs });
    this.#bytes += bytes;
  }

  limit(sender: Sender, bytesMax: number): void {
    const entry = this.#entries.get(sender);
    if (entry === undefined || entry.bytes < bytesMax) return;
    this.#bytes -= entry.bytes - bytesMax;
    assert(this.#bytes >= 0, 'Bytes leave the window only once');
    entry.bytes = bytesMax;
    if (bytesMax === 0) this.#entries.delete(sender);
  }

  expire(nowMs: number): void {
    for (const [sender, { untilMs }] of this.#entries) {
      if (untilMs > nowMs) return;
      this.limit(sender, 0);
    }
  }
}
