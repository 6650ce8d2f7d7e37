/**
 * Runs each key's jobs one at a time, in the order of the log (Q7).
 *
 * Of a key's unfinished jobs, at most two are pending: its head, which runs or retries, and the
 * next one, whose status is Behind. That marker stands for all later records of the key below
 * `nextOffset`. The leader remembers their offsets. A new leader reads them from the log, and only
 * once a key needs them, so a key that is stuck costs a failover nothing.
 */
import { assert, assertDefined } from '../../../base/assert.ts';
import { sleep } from '../../../base/system/clock.ts';
import type { WaitingJobs } from '../../state/shares.ts';
import { type ChunkRecord, recordsFrom } from './chunk.ts';
import {
  type Allowance,
  type Dispatcher,
  type DispatcherHost,
  TURN_COUNT_MAX,
} from './dispatcher.ts';
import { hashKey, shortHashOf } from './keyHash.ts';
import { type ShareRules, putJoined, undelivered } from './outcomes.ts';
import { END_CHECK_MS } from './shareLog.ts';
import type { HeldRange } from './jobStatus.ts';

/** Scans at once, so that one which starts far back does not hold up the other keys. */
const SCAN_COUNT_MAX = 4;
/** A scan also serves the keys whose markers are up to this many offsets before its own. */
const SCAN_DETOUR_MAX = 100_000;

/** The unfinished jobs of one key. */
interface Lane {
  readonly key: number;
  /** Its heads. There is one at most, except after a write that was interrupted. */
  headCount: number;
  /** Redriven jobs, which go first. */
  readonly parked: number[];
  /** The offsets of the marker and the jobs after it, from position `first` on. */
  behind: number[];
  first: number;
  /** While `behind` lacks jobs that a former leader has passed: those that this one has. */
  later: number[] | null;
}

export class KeyOrder implements Dispatcher {
  readonly isLoaded = true;
  readonly #host: DispatcherHost;
  readonly #lanes = new Map<number, Lane>();
  /** Lanes without a head. */
  readonly #free = new Set<Lane>();
  /** Lanes that lack jobs, and that no scan serves yet. */
  readonly #unscanned = new Set<Lane>();
  /** Those of them that cannot continue without. */
  readonly #stalled = new Set<Lane>();
  /** Where the former leader had got to. */
  readonly #inheritedTo: number;
  #scanCount = 0;
  /** The jobs after the markers: those in memory, and those that no scan has found yet. */
  #knownCount = 0;
  #unknownCount: number;
  #isClosed = false;

  constructor(host: DispatcherHost) {
    const { window, stored } = host;
    this.#host = host;
    this.#inheritedTo = stored.nextOffset;
    this.#unknownCount = stored.waiting?.count ?? 0;
    for (const range of window.overlapping(0, Infinity))
      if (range.key !== undefined) this.#restore(range, this.#laneOf(range.key));
    for (const lane of this.#lanes.values()) if (lane.headCount === 0) this.#free.add(lane);
    this.#count(0);
  }

  #restore({ from, status }: HeldRange, lane: Lane): void {
    if (status.type === 'Parked') lane.parked.push(from);
    else if (status.type !== 'Behind') lane.headCount += 1;
    // After an interrupted write, the first marker stands for the others too.
    else if (lane.behind.length > 0) this.#host.window.edit(from, from + 1, () => []);
    else {
      lane.behind.push(from);
      lane.later = [];
      this.#unscanned.add(lane);
    }
  }

  #laneOf(key: number): Lane {
    let lane = this.#lanes.get(key);
    if (lane === undefined) {
      lane = { key, headCount: 0, parked: [], behind: [], first: 0, later: null };
      this.#lanes.set(key, lane);
    }
    return lane;
  }

  get waiting(): WaitingJobs {
    const { nextOffset, startOffset } = this.#host.window;
    return {
      mode: 'ordered',
      count: this.#waitingCount,
      fromOffset: startOffset,
      countedTo: nextOffset,
      watermarkMs: 0,
      watermarkOffset: 0,
    };
  }

  get #waitingCount(): number {
    const isComplete = this.#unscanned.size + this.#scanCount === 0;
    return this.#knownCount + (isComplete ? 0 : Math.max(0, this.#unknownCount));
  }

  get isReading(): boolean {
    return this.#scanCount > 0;
  }

  dispatch({ wallMs }: ShareRules, allowance: Allowance): void {
    const sinceMs = Math.floor(wallMs);
    for (const { key = 0 } of this.#host.window.takeSettled()) this.#endHead(key);
    for (const lane of this.#free) {
      if (allowance.readyCount <= 0) break;
      this.#free.delete(lane);
      if (this.#promote(lane, sinceMs)) allowance.readyCount -= 1;
    }
    this.#startScans();
    this.#passNew(sinceMs, allowance);
  }

  #endHead(key: number): void {
    const lane = assertDefined(this.#lanes.get(key), 'A pending job has its lane');
    assert(lane.headCount > 0, 'Only the head of a lane settles');
    lane.headCount -= 1;
    if (lane.headCount === 0) this.#free.add(lane);
  }

  /** Gives a lane its next head. @returns whether it has one. */
  #promote(lane: Lane, sinceMs: number): boolean {
    assert(lane.headCount === 0, 'A key has one job at a time');
    const { window } = this.#host;
    const { key } = lane;
    const from = lane.parked.shift();
    const marker = lane.behind[lane.first];
    if (from !== undefined) window.put({ ...undelivered(from), key });
    else if (marker === undefined) {
      this.#lanes.delete(key);
      return false;
    } else if (this.#moveMarker(lane))
      window.put({ ...undelivered(marker, { type: 'New', sinceMs }), key });
    else return false;
    lane.headCount = 1;
    return true;
  }

  /** @returns false if the job after the marker is not known yet. */
  #moveMarker(lane: Lane): boolean {
    const { window, logStartOffset } = this.#host;
    const start = logStartOffset();
    let at = lane.first + 1;
    while ((lane.behind[at] ?? Infinity) < start) at += 1; // the new head reports that loss
    const next = lane.behind[at];
    if (next === undefined && lane.later !== null) {
      if (this.#unscanned.has(lane)) this.#stalled.add(lane);
      return false;
    }
    if (next !== undefined) window.revive(markerAt(next, lane));
    this.#count(lane.first - Math.min(at, lane.behind.length - 1));
    lane.first = at;
    if (2 * lane.first >= lane.behind.length) {
      lane.behind = lane.behind.slice(lane.first);
      lane.first = 0;
    }
    return true;
  }

  #passNew(sinceMs: number, allowance: Allowance): void {
    const { window, log, context, wakeAt } = this.#host;
    const mayPass = (): boolean => allowance.newCount > 0 && allowance.readyCount > 0;
    for (let passedCount = 0; mayPass();) {
      const chunk = log.chunkAt(window.nextOffset, 'new');
      if (chunk === undefined) return;
      const records = recordsFrom(chunk, window.nextOffset, TURN_COUNT_MAX);
      for (const record of records) {
        if (!mayPass() || !this.#pass(record, sinceMs, allowance)) return;
        window.nextOffset = record.offset + 1;
      }
      window.nextOffset = chunk.to;
      passedCount += records.length;
      if (passedCount < TURN_COUNT_MAX) continue;
      wakeAt(context.clock.monotonicMs());
      return;
    }
  }

  /** @returns false if there is no memory for the job. */
  #pass(record: ChunkRecord, sinceMs: number, allowance: Allowance): boolean {
    const { window, budget } = this.#host;
    const key = record.keyLength < 0 ? undefined : shortHashOf(hashKey(record));
    const lane = key === undefined ? undefined : this.#lanes.get(key);
    if (lane !== undefined && lane.behind.length > lane.first) {
      if (budget.isSpent) return false;
      (lane.later ?? lane.behind).push(record.offset);
      this.#count(1);
      return true;
    }
    allowance.newCount -= 1;
    if (lane !== undefined) {
      window.put(markerAt(record.offset, lane));
      lane.behind.push(record.offset);
      return true;
    }
    allowance.readyCount -= 1;
    const head = undelivered(record.offset, { type: 'New', sinceMs });
    if (key === undefined) putJoined(window, head);
    else {
      window.put({ ...head, key });
      this.#laneOf(key).headCount = 1;
    }
    return true;
  }

  /** The jobs that no scan has found yet will need their memory too. */
  #count(difference: number): void {
    this.#knownCount += difference;
    this.#host.budget.use(this.#waitingCount);
  }

  /** The latest marker goes first, since its scan is the shortest. */
  #startScans(): void {
    while (this.#stalled.size > 0 && this.#scanCount < SCAN_COUNT_MAX) {
      const latest = [...this.#stalled].reduce((last, lane) => Math.max(last, markerOf(lane)), 0);
      const lanes = [...this.#unscanned].filter(
        (lane) => markerOf(lane) >= latest - SCAN_DETOUR_MAX,
      );
      for (const lane of lanes) {
        this.#unscanned.delete(lane);
        this.#stalled.delete(lane);
      }
      this.#scanCount += 1;
      this.#scan(lanes).catch((bug: unknown) => this.#host.context.onBug(bug));
    }
  }

  /** Finds the jobs that a former leader has passed. */
  async #scan(lanes: readonly Lane[]): Promise<void> {
    const { log, logStartOffset, context, wakeAt } = this.#host;
    const byKey = new Map(lanes.map((lane) => [lane.key, lane]));
    let from = lanes.reduce((first, lane) => Math.min(first, markerOf(lane)), Infinity);
    while (Math.max(from, logStartOffset()) < this.#inheritedTo) {
      const found = await log.scan(Math.max(from, logStartOffset()));
      if (this.#isClosed) return;
      if (found === null) continue;
      for (const record of found.chunk.records) {
        const isWanted = record.keyLength >= 0 && record.offset < this.#inheritedTo;
        const lane = isWanted ? byKey.get(shortHashOf(hashKey(record))) : undefined;
        if (lane !== undefined) this.#recover(lane, record.offset);
      }
      if (found.chunk.to <= from) await sleep(context.clock, END_CHECK_MS);
      from = found.chunk.to;
      wakeAt(context.clock.monotonicMs());
    }
    for (const lane of lanes) {
      lane.behind = lane.behind.concat(lane.later ?? []);
      lane.later = null;
      if (lane.headCount === 0) this.#free.add(lane);
    }
    this.#scanCount -= 1;
    this.#count(0);
    wakeAt(context.clock.monotonicMs());
  }

  #recover(lane: Lane, offset: number): void {
    if (offset <= (lane.behind.at(-1) ?? Infinity)) return;
    lane.behind.push(offset);
    this.#unknownCount -= 1;
    this.#count(1);
    if (lane.headCount === 0) this.#free.add(lane);
  }

  /** A redriven job has no lane yet. One that its key has yet to reach is not pending twice. */
  admits(range: HeldRange, record: ChunkRecord): boolean {
    if (range.key !== undefined || record.keyLength < 0) return true;
    const { window } = this.#host;
    const { offset } = record;
    const lane = this.#laneOf(shortHashOf(hashKey(record)));
    if (offset > (lane.behind[lane.first] ?? Infinity)) {
      window.edit(offset, offset + 1, () => null);
      return false;
    }
    window.put({ ...undelivered(offset, { type: 'Parked' }), key: lane.key, dueMs: Infinity });
    lane.parked.push(offset);
    if (lane.headCount === 0) this.#free.add(lane);
    return false;
  }

  moved(): void {
    // The next `dispatch` reads on.
  }

  upcoming(): [] {
    return [];
  }

  close(): void {
    this.#isClosed = true;
    this.#host.budget.use(0);
  }
}

function markerOf({ behind, first }: Lane): number {
  return assertDefined(behind[first], 'A lane that lacks jobs has a marker');
}

function markerAt(offset: number, { key }: Lane): HeldRange {
  return { ...undelivered(offset, { type: 'Behind' }), key, dueMs: Infinity };
}
