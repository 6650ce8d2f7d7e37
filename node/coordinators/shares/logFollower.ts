/** Reads a partition to its end, again and again, and knows up to what time it has read. */
import { orNull } from '../../../base/orNull.ts';
import { sleep } from '../../../base/system/clock.ts';
import type { ChunkRecord } from './chunk.ts';
import type { DispatcherHost } from './dispatcher.ts';
import { AHEAD_COUNT_MAX, END_CHECK_MS } from './shareLog.ts';

/** The pause while the end is unknown, or an open transaction or a lagging replica hides it. */
const RETRY_MS = 50;
/** Commits wake the follower, so it checks the end of a quiet log ever more rarely. */
const QUIET_MS_MAX = 16 * END_CHECK_MS;

/** The log is read from an offset on, after some single records before that. */
interface Start {
  readonly from: number;
  readonly singles: readonly number[];
}

type Visitor = (records: readonly ChunkRecord[], to: number) => void;

export class LogFollower {
  /** Every record that was acknowledged before this wall time has been visited. */
  confirmedMs = -Infinity;
  readonly #host: DispatcherHost;
  readonly #visit: Visitor;
  #nextOffset: number;
  #singles: readonly number[];
  #quietMs = END_CHECK_MS;
  /** The end of the log at a time that is not confirmed yet. */
  #goal: { readonly atMs: number; readonly offset: number } | null = null;
  /** When to read again, on the monotonic clock. */
  #readAtMs = -Infinity;
  #isReading = false;
  #isLookingUp = false;
  #isClosed = false;

  constructor(host: DispatcherHost, { from, singles }: Start, visit: Visitor) {
    this.#host = host;
    this.#nextOffset = from;
    this.#singles = singles;
    this.#visit = visit;
  }

  /** The records from here on have yet to be visited. */
  get nextOffset(): number {
    return this.#nextOffset;
  }

  get isBusy(): boolean {
    return this.#isReading || this.#isLookingUp;
  }

  /** The log may have grown. */
  moved(): void {
    this.#quietMs = END_CHECK_MS;
    this.#readAtMs = -Infinity;
    this.poll();
  }

  /** Reads if it is time to. */
  poll(): void {
    const { context, wakeAt } = this.#host;
    if (this.#isClosed) return;
    if (this.confirmedMs === -Infinity) this.confirm();
    if (this.#isReading) return;
    if (context.clock.monotonicMs() < this.#readAtMs) wakeAt(this.#readAtMs);
    else this.#read().catch((bug: unknown) => context.onBug(bug));
  }

  /** Starts to bring `confirmedMs` up to the present, unless that is under way. */
  confirm(): void {
    if (this.#goal !== null || this.#isLookingUp) return;
    this.#lookUpEnd().catch((bug: unknown) => this.#host.context.onBug(bug));
  }

  /** Visits the records from an offset on again. Not while it is busy. */
  rewind(from: number): void {
    this.#nextOffset = from;
    this.#goal = null;
    this.#readAtMs = this.confirmedMs = -Infinity;
  }

  /** A fetch does not do: during a failover, its end lacks acknowledged records. */
  async #lookUpEnd(): Promise<void> {
    const { context, offsets, stored, wakeAt } = this.#host;
    const { clock } = context;
    this.#isLookingUp = true;
    const atMs = clock.wallMs();
    const end = await orNull(offsets.end(stored));
    if (end === null) await sleep(clock, RETRY_MS);
    else this.#goal = { atMs, offset: end.highWatermark };
    this.#isLookingUp = false;
    if (!this.#reachGoal()) this.#readAtMs = -Infinity;
    wakeAt(clock.monotonicMs());
  }

  /** @returns whether no goal is left. */
  #reachGoal(): boolean {
    if (this.#singles.length > 0) return false;
    if (this.#goal !== null && this.#nextOffset < this.#goal.offset) return false;
    this.confirmedMs = this.#goal?.atMs ?? this.confirmedMs;
    this.#goal = null;
    return true;
  }

  async #read(): Promise<void> {
    const { context, log, logStartOffset, wakeAt } = this.#host;
    const { clock } = context;
    this.#isReading = true;
    this.#readAtMs = Infinity;
    if (this.#singles.length > 0) await this.#readSingles();
    const found = await log.scan(Math.max(this.#nextOffset, logStartOffset()));
    this.#isReading = false;
    if (this.#isClosed) return;
    let waitMs = 0;
    if (found !== null) {
      const { chunk, end } = found;
      this.#nextOffset = chunk.to;
      this.#visit(chunk.records, chunk.to);
      // New jobs may be due at once.
      if (this.confirmedMs > -Infinity && chunk.records.length > 0) log.keep(chunk);
      const isReached = this.#reachGoal();
      if (chunk.to >= end) waitMs = isReached ? this.#quietMs : RETRY_MS;
      this.#quietMs =
        chunk.to > chunk.from ? END_CHECK_MS : Math.min(2 * this.#quietMs, QUIET_MS_MAX);
    }
    this.#readAtMs = Math.min(this.#readAtMs, clock.monotonicMs() + waitMs);
    wakeAt(clock.monotonicMs());
  }

  async #readSingles(): Promise<void> {
    const { log, logStartOffset } = this.#host;
    for (let at = 0; at < this.#singles.length;) {
      const offsets = this.#singles.slice(at, at + AHEAD_COUNT_MAX);
      const kept = offsets.filter((offset) => offset >= logStartOffset());
      const chunks = kept.length === 0 ? [] : await log.scanSingles(kept);
      if (this.#isClosed) return;
      this.#visit(
        chunks.flatMap(({ records }) => records),
        this.#nextOffset,
      );
      at += offsets.length - kept.length + chunks.length;
    }
    this.#singles = [];
  }

  close(): void {
    this.#isClosed = true;
  }
}
