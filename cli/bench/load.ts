/**
 * One run of load: decides when each record is sent, and from when its latency counts. Pure: the
 * clock and the connections are passed in.
 *
 * With a rate, record i is due i / rate seconds after the start, and the connections take turns.
 * The schedule never moves. A latency counts from when the record was due, so a stall is billed to
 * all records that it delays, as in wrk2.
 *
 * Timers count whole milliseconds. A record that waited for the next tick would bill that wait to
 * the cluster, and spinning would take a core. So a record goes out up to one tick early, and its
 * latency then counts from when it was sent.
 */
import type { Clock } from '../../base/system/clock.ts';
import { Histogram } from './histogram.ts';
import type { Percentiles } from './histogram.ts';

/** One client, which makes up its records itself. */
export interface Connection {
  /** All records that the cluster has acknowledged, also those of earlier runs. */
  readonly acknowledgedRecords: number;
  /** Whether its buffer is full. */
  readonly isFull: boolean;
  /** Sends records. @returns a promise to wait for if the buffer is full. */
  send(count: number): Promise<void> | undefined;
  /** Sends a record, and resolves when it is acknowledged. */
  deliver(): Promise<unknown>;
  /** Resolves when all records are acknowledged. */
  flush(): Promise<void>;
}

/** What to send. The run ends at the first of its two limits. */
export interface LoadPlan {
  /** Whether a connection waits for each acknowledgement before it sends the next record. */
  readonly isOneByOne: boolean;
  /** Records per second of all connections together; null: as fast as possible. */
  readonly rate: number | null;
  readonly durationMs: number;
  readonly recordsMax: number;
  /** How many records a connection sends before it lets sockets and other connections work. */
  readonly burstRecords: number;
}

/** What a run has measured. */
export interface LoadResult {
  readonly records: number;
  readonly seconds: number;
  readonly latencyMs: Percentiles | null;
  readonly uncorrectedLatencyMs: Percentiles | null;
  readonly isRateReached: boolean | null;
  /** How long after a record was due the timer woke its connection. The latencies include it. */
  readonly timerDelayMs: Percentiles | null;
}

const TICK_MS = 1;
/** A sleeping connection notices the end of the run after this time. */
const SLEEP_MS_MAX = 100;
/** How long after the end of its time a run still sends records that were due before. */
const CATCH_UP_MS = 100;
/** A timed record costs a promise, so at higher rates only every nth record is timed. */
const TIMED_PER_SECOND_MAX = 5000;
/** The records that were never sent are counted in at most this many groups per connection. */
const UNSENT_GROUPS_MAX = 1000;
/** A rate is reached if the run ends at most this far behind its schedule, whichever is more. */
const BEHIND_SHARE_MAX = 0.02;
const BEHIND_MS_MAX = 50;

/** A connection and its place in the schedule. */
interface Lane {
  readonly connection: Connection;
  /** The number of its next record among those of all connections. */
  next: number;
}

/** A timed record that is not acknowledged yet. */
interface Pending {
  readonly fromMs: number;
  readonly sentMs: number;
}

/** Begins when it is made. All its times are in ms since then. */
export class Load {
  readonly #clock: Clock;
  readonly #plan: LoadPlan;
  readonly #lanes: readonly Lane[];
  readonly #startMs: number;
  readonly #recordsBefore: number;
  /** The number of records to send, as far as it is known in advance. */
  readonly #recordsCount: number;
  /** Each connection times one of this many records. */
  readonly #stride: number;
  readonly #pending = new Set<Pending>();
  readonly #sinceDue = new Histogram();
  readonly #sinceSent = new Histogram();
  readonly #timerDelays = new Histogram();
  #isOver = false;

  constructor(clock: Clock, connections: readonly Connection[], plan: LoadPlan) {
    const { rate, durationMs, recordsMax, isOneByOne } = plan;
    this.#clock = clock;
    this.#plan = plan;
    this.#lanes = connections.map((connection, next) => ({ connection, next }));
    this.#startMs = clock.monotonicMs();
    this.#recordsBefore = this.#acknowledgedRecords;
    const scheduled = rate === null ? Infinity : Math.ceil((rate * durationMs) / 1000);
    this.#recordsCount = Math.min(recordsMax, scheduled);
    this.#stride = isOneByOne || rate === null ? 1 : Math.ceil(rate / TIMED_PER_SECOND_MAX);
  }

  /** The records of this run that are acknowledged. */
  get records(): number {
    return this.#acknowledgedRecords - this.#recordsBefore;
  }

  /** Resolves when all records are acknowledged, and rejects with the first failure. */
  run(): Promise<void> {
    return new Promise((resolve, reject) => {
      const lanes = this.#lanes.map(async (lane) => {
        if (this.#plan.rate === null) await this.#sendFreely(lane);
        else await this.#sendOnSchedule(lane, reject);
        await lane.connection.flush();
        await this.#yield(); // lets the last timed records report their failure first
      });
      Promise.all(lanes).then(() => resolve(), reject);
    });
  }

  /**
   * Ends the run, also before its time. Call it once. Records that still wait for their turn or
   * their answer count with what they have waited so far: they are the slowest of all.
   */
  end(): LoadResult {
    this.#isOver = true;
    const { records } = this;
    const nowMs = this.#nowMs;
    for (const pending of this.#pending) this.#count(pending, nowMs);
    const uncorrectedLatencyMs = this.#sinceSent.percentiles();
    const timerDelayMs = this.#timerDelays.percentiles();
    const measured = { records, uncorrectedLatencyMs, timerDelayMs };
    if (this.#plan.rate === null) {
      // As in wrk, the usual interval is the mean time between two records of a connection.
      const intervalMs = records === 0 ? Infinity : (nowMs * this.#lanes.length) / records;
      const latencyMs = this.#sinceSent.corrected(intervalMs || Infinity).percentiles();
      return { ...measured, seconds: nowMs / 1000, latencyMs, isRateReached: null };
    }
    for (const lane of this.#lanes) this.#countUnsent(lane, nowMs);
    const behindMs = nowMs - this.#dueMs(records);
    return {
      ...measured,
      // The last record has its interval, too. Otherwise a short run would exceed its rate.
      seconds: Math.max(nowMs, this.#dueMs(records)) / 1000,
      latencyMs: this.#sinceDue.percentiles(),
      isRateReached: behindMs <= Math.max(BEHIND_MS_MAX, BEHIND_SHARE_MAX * nowMs),
    };
  }

  async #sendFreely(lane: Lane): Promise<void> {
    const { connection } = lane;
    const { isOneByOne, durationMs, burstRecords } = this.#plan;
    const step = this.#lanes.length;
    while (this.#hasMore(lane) && this.#nowMs < durationMs) {
      if (isOneByOne) {
        lane.next += step;
        await this.#deliver(connection, Infinity);
        continue;
      }
      await this.#send(lane, burstRecords);
      await this.#yield();
    }
  }

  async #sendOnSchedule(lane: Lane, fail: (error: unknown) => void): Promise<void> {
    while (this.#hasMore(lane) && this.#nowMs < this.#plan.durationMs + CATCH_UP_MS) {
      const dueMs = this.#dueMs(lane.next);
      if (dueMs - this.#nowMs >= TICK_MS) {
        await this.#sleepUntil(dueMs);
      } else if (this.#plan.isOneByOne) {
        lane.next += this.#lanes.length;
        await this.#deliver(lane.connection, dueMs);
      } else {
        await this.#sendDue(lane, fail);
      }
    }
  }

  /** Sends a burst of the records that are due before the next tick. */
  async #sendDue(lane: Lane, fail: (error: unknown) => void): Promise<void> {
    const { connection } = lane;
    const step = this.#lanes.length;
    const untilMs = this.#nowMs + TICK_MS;
    const end = lane.next + this.#plan.burstRecords * step;
    while (lane.next < end) {
      const dueMs = this.#dueMs(lane.next);
      if (dueMs > untilMs || !this.#hasMore(lane)) return;
      const sinceTimed = Math.floor(lane.next / step) % this.#stride;
      if (sinceTimed === 0) {
        lane.next += step;
        const delivery = this.#deliver(connection, dueMs).catch(fail);
        if (connection.isFull) await delivery;
      } else {
        const dueCount = 1 + Math.floor((untilMs - dueMs) / this.#dueMs(step));
        const count = Math.min(dueCount, this.#stride - sinceTimed, (end - lane.next) / step);
        const backpressure = this.#send(lane, count);
        if (backpressure !== undefined) await backpressure;
      }
    }
    await this.#yield();
  }

  /** Sends up to so many records, and does not time them. */
  #send(lane: Lane, countMax: number): Promise<void> | undefined {
    const step = this.#lanes.length;
    const count = Math.min(countMax, Math.ceil((this.#recordsCount - lane.next) / step));
    lane.next += count * step;
    return lane.connection.send(count);
  }

  async #deliver(connection: Connection, dueMs: number): Promise<void> {
    const sentMs = this.#nowMs;
    const pending = { fromMs: Math.min(dueMs, sentMs), sentMs };
    this.#pending.add(pending);
    await connection.deliver();
    this.#pending.delete(pending);
    this.#count(pending, this.#nowMs);
  }

  #count({ fromMs, sentMs }: Pending, nowMs: number): void {
    this.#sinceDue.add(nowMs - fromMs, this.#stride);
    this.#sinceSent.add(nowMs - sentMs, this.#stride);
  }

  #countUnsent({ next }: Lane, nowMs: number): void {
    const step = this.#lanes.length;
    const dueCount = Math.min(this.#recordsCount, Math.ceil(nowMs / this.#dueMs(1)));
    const unsent = Math.ceil((dueCount - next) / step);
    const groupSize = Math.ceil(unsent / UNSENT_GROUPS_MAX);
    for (let i = 0; i < unsent; i += groupSize) {
      this.#sinceDue.add(nowMs - this.#dueMs(next + i * step), Math.min(groupSize, unsent - i));
    }
  }

  /** Sleeps until the last tick before that time, or for a part of the way. */
  async #sleepUntil(dueMs: number): Promise<void> {
    const delayMs = Math.min(Math.floor(dueMs - this.#nowMs), SLEEP_MS_MAX);
    await new Promise<void>((resolve) => this.#clock.setTimer(Math.max(delayMs, 0), resolve));
    const lateMs = this.#nowMs - dueMs;
    if (lateMs > -TICK_MS) this.#timerDelays.add(Math.max(lateMs, 0));
  }

  #yield(): Promise<void> {
    return new Promise((resolve) => this.#clock.defer(resolve));
  }

  #hasMore(lane: Lane): boolean {
    return !this.#isOver && lane.next < this.#recordsCount;
  }

  #dueMs(record: number): number {
    return (record * 1000) / (this.#plan.rate ?? Infinity);
  }

  get #nowMs(): number {
    return this.#clock.monotonicMs() - this.#startMs;
  }

  get #acknowledgedRecords(): number {
    return this.#lanes.reduce((sum, { connection }) => sum + connection.acknowledgedRecords, 0);
  }
}
