/**
 * Sorts waiting ranges into those that are due and those that are not, without a search. The due
 * ones stand in line by how long they have been ready. Pure.
 */
import type { ShareConfigs } from '../groups/groupConfigs.ts';
import { Heap } from './heap.ts';
import { type HeldRange, dueAtMsOf } from './jobStatus.ts';
import { SortedRanges } from './sortedRanges.ts';

/** Jobs that become ready within this time go in order of their offsets, so they share reads. */
const COHORT_MS = 1000;

/** The clocks and the configs of a decision. */
export interface DueRules {
  readonly nowMs: number;
  readonly wallMs: number;
  readonly configs: Pick<ShareConfigs, 'delayMs' | 'backoffMs'>;
}

/** The ranges that became ready in the `count` ms from the time `from` on. It is never empty. */
export interface Cohort {
  readonly from: number;
  readonly count: number;
  readonly ranges: SortedRanges<HeldRange>;
}

interface Entry {
  readonly range: HeldRange;
  readonly atMs: number;
  position: number;
}

export class DueRanges {
  /** Those that are due. They are apart from the line, since they wait for each other. */
  readonly suspects = new SortedRanges<HeldRange>();
  /** The records in the line that a dispatcher has made pending, and no worker has had yet. */
  newCount = 0;
  /** The scheduled jobs that are not due yet. */
  earlyCount = 0;
  readonly #line = new SortedRanges<Cohort>();
  readonly #cohorts = new Map<HeldRange, Cohort>();
  readonly #entries = new Map<HeldRange, Entry>();
  readonly #timed = newHeap();
  /** By the start of their delay, whose length may change. */
  readonly #delayed = newHeap();

  add(range: HeldRange): void {
    const { status, dueMs } = range;
    const atMs = status.type === 'Delayed' ? status.startMs : dueMs;
    if (atMs === -Infinity) this.#addDue(range, dueAtMsOf(status, 0));
    else if (atMs < Infinity) {
      const entry = { range, atMs, position: 0 };
      this.#entries.set(range, entry);
      this.#heapOf(range).add(entry);
      if (status.type === 'Scheduled') this.earlyCount += range.count;
    }
  }

  delete(range: HeldRange): void {
    const cohort = this.#cohorts.get(range);
    if (cohort !== undefined) {
      this.#cohorts.delete(range);
      cohort.ranges.delete(range);
      if (cohort.ranges.isEmpty) this.#line.delete(cohort);
      this.newCount -= newCountOf(range);
      return;
    }
    const entry = this.#entries.get(range);
    if (entry === undefined) this.suspects.delete(range);
    else {
      this.#entries.delete(range);
      this.#heapOf(range).removeAt(entry.position);
      if (range.status.type === 'Scheduled') this.earlyCount -= range.count;
    }
  }

  /** The first cohort of the line, or the one that follows another. */
  nextCohort(before?: Cohort): Cohort | undefined {
    return this.#line.firstAfter(before === undefined ? 0 : before.from + before.count);
  }

  /** Lists what has become due. @returns when the next range will, on the monotonic clock. */
  advance({ nowMs, wallMs, configs }: DueRules): number {
    const startedMs = wallMs - configs.delayMs;
    return Math.min(
      this.#advance(this.#timed, nowMs, configs),
      nowMs + this.#advance(this.#delayed, startedMs, configs) - startedMs,
    );
  }

  #advance(heap: Heap<Entry>, untilMs: number, configs: DueRules['configs']): number {
    for (let next = heap.first; next !== undefined; next = heap.first) {
      if (next.atMs > untilMs) return next.atMs;
      this.delete(next.range);
      this.#addDue(next.range, readySinceMsOf(next.range, configs));
    }
    return Infinity;
  }

  #addDue(range: HeldRange, sinceMs: number): void {
    if (range.suspicion === 'suspect') {
      this.suspects.add(range);
      return;
    }
    const from = sinceMs - (sinceMs % COHORT_MS);
    let cohort = this.#line.firstAfter(from);
    if (cohort?.from !== from) {
      cohort = { from, count: COHORT_MS, ranges: new SortedRanges() };
      this.#line.add(cohort);
    }
    cohort.ranges.add(range);
    this.#cohorts.set(range, cohort);
    this.newCount += newCountOf(range);
  }

  #heapOf({ status }: HeldRange): Heap<Entry> {
    return status.type === 'Delayed' ? this.#delayed : this.#timed;
  }
}

/** A job that had no backoff to wait for has not left the front of the line, as in Kafka. */
function readySinceMsOf({ status }: HeldRange, configs: DueRules['configs']): number {
  const keepsPlace =
    status.type === 'Interrupted' || (status.type === 'Backoff' && configs.backoffMs === 0);
  return keepsPlace ? 0 : dueAtMsOf(status, configs.delayMs);
}

function newCountOf({ status, count }: HeldRange): number {
  return status.type === 'New' || status.type === 'Scheduled' ? count : 0;
}

function newHeap(): Heap<Entry> {
  return new Heap<Entry>({
    isBefore: (a, b) => a.atMs < b.atMs,
    onMoved: (entry, at) => void (entry.position = at),
  });
}
