/**
 * Gives the core its ticks with few wake-ups. A leader gets all ticks of a heartbeat interval
 * together. A follower that has a leader gets those that are due before each message, and wakes up
 * by itself only shortly before it could stand for election. Every other server wakes up for each.
 *
 * Ticks that fall into a stall beyond the planned ones are lost. So a server that was paused reads
 * its leader's messages before it stands for election.
 */
import type { Clock, Timer } from '../../../base/system/clock.ts';
import { untilNextMultiple } from '../../../base/scheduling/timeGrid.ts';
import type { Raft } from '../raft.ts';

export interface TickerOptions {
  readonly clock: Clock;
  readonly tickMs: number;
  readonly raft: Pick<Raft, 'role' | 'leaderId' | 'electionElapsedTicks' | 'options'>;
  /** Whether reads wait, which are asked for again at a tick. */
  hasReads(): boolean;
  tick(): void;
}

export class Ticker {
  readonly #options: TickerOptions;
  #timer: Timer | null = null;
  /** When the newest tick that the core has got was due. */
  #lastMs: number;
  /** How many ticks the timer brings, and when. */
  #plannedCount = 0;
  #dueMs = 0;
  #isStopped = false;

  constructor(options: TickerOptions) {
    this.#options = options;
    this.#lastMs = options.clock.monotonicMs();
  }

  /** How long until a leader sends its next heartbeat; infinite on other servers. */
  get untilHeartbeatMs(): number {
    const { raft, clock } = this.#options;
    return raft.role === 'Leader' ? this.#dueMs - clock.monotonicMs() : Number.POSITIVE_INFINITY;
  }

  /** Delivers the ticks that are due. They must not count against a later message. */
  catchUp(): void {
    if (this.#options.raft.role === 'Leader') return;
    const count = Math.min(this.#dueCount(), this.#plannedCount - 1);
    if (count <= 0) return;
    this.#plannedCount -= count;
    this.#lastMs += count * this.#options.tickMs;
    this.#deliver(count);
  }

  /**
   * Puts a follower's wake-up off when its leader was heard. It does so a heartbeat early: Node.js
   * wakes up for a cancelled timer that was the next one.
   */
  afterMessage(): void {
    const { role, options } = this.#options.raft;
    if (role === 'Leader' || this.#plannedCount > 2 * options.heartbeatTicks) return;
    if (this.#quietCount() > this.#plannedCount) this.plan();
  }

  /** A follower has begun a read, so it needs each tick in time. */
  resumeTicking(): void {
    if (this.#options.raft.role === 'Leader' || this.#plannedCount <= 1) return;
    this.catchUp();
    this.plan();
  }

  /** Sets the timer for the present role. */
  plan(): void {
    if (this.#isStopped) return;
    const { clock, raft, tickMs } = this.#options;
    const nowMs = clock.monotonicMs();
    // Each server keeps its own phase. Followers whose ticks coincide would split their votes.
    this.#lastMs += this.#dueCount() * tickMs;
    this.#plannedCount = this.#quietCount();
    const spanMs = this.#plannedCount * tickMs;
    const delayMs =
      raft.role === 'Leader' ? untilNextMultiple(clock, spanMs) : this.#lastMs + spanMs - nowMs;
    this.#dueMs = nowMs + delayMs;
    this.#timer?.cancel();
    this.#timer = clock.setTimer(Math.max(0, delayMs), () => {
      if (raft.role !== 'Leader') this.#lastMs = clock.monotonicMs();
      this.#deliver(this.#plannedCount);
      this.plan();
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  #dueCount(): number {
    const { clock, tickMs } = this.#options;
    return Math.max(0, Math.floor((clock.monotonicMs() - this.#lastMs) / tickMs));
  }

  /** How many ticks the core can get together. */
  #quietCount(): number {
    const { role, leaderId, electionElapsedTicks, options } = this.#options.raft;
    if (role === 'Leader') return options.heartbeatTicks;
    if (leaderId === null || this.#options.hasReads()) return 1;
    return Math.max(1, options.electionTicksMin - 1 - electionElapsedTicks);
  }

  #deliver(count: number): void {
    for (let i = 0; i < count && !this.#isStopped; i += 1) this.#options.tick();
  }
}
