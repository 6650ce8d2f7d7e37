/**
 * The unsettled records of a share partition, as its leader changes them. No operation on a job
 * looks at the others, so waiting retries cost nothing. Pure.
 */
import { assert } from '../../../base/assert.ts';
import type { PendingRange } from '../../state/pendingRanges.ts';
import { DueRanges } from './dueRanges.ts';
import {
  type DeadStatus,
  type HeldRange,
  type RunningStatus,
  isDead,
  isRunning,
  isWaiting,
  stateOf,
} from './jobStatus.ts';
import { SortedRanges } from './sortedRanges.ts';

/** How a window has changed. */
export interface WindowChanges {
  readonly nextOffset: number;
  /** Where ranges began that were added or removed, in order. */
  readonly offsets: readonly number[];
  /** The ranges that begin there now. */
  readonly pending: readonly PendingRange[];
  /** As they were given to `revive`. */
  readonly revived: readonly PendingRange[];
}

export class ShareWindow {
  nextOffset: number;
  /** The last new record that was not due, and when its delivery delay started. */
  delayedHead: { readonly offset: number; readonly startMs: number } | null = null;
  /** Records by state. */
  readonly counts = { Waiting: 0, Locked: 0, InSession: 0, Dead: 0 };
  readonly due = new DueRanges();
  readonly locked = new Set<HeldRange<RunningStatus>>();
  readonly dead = new SortedRanges<HeldRange<DeadStatus>>();
  readonly #ranges = new SortedRanges<HeldRange>();
  readonly #changed = new Set<number>();
  readonly #revived: HeldRange[] = [];
  readonly #settled: HeldRange[] = [];
  #takenOffset: number;

  /** @param restore - Takes over a stored range. */
  constructor(
    { nextOffset, pending }: Pick<WindowChanges, 'nextOffset' | 'pending'>,
    restore: (stored: PendingRange) => HeldRange,
  ) {
    this.nextOffset = this.#takenOffset = nextOffset;
    for (const stored of pending) {
      const range = restore(stored);
      this.#add(range);
      if (stateOf(range) === stored.state) this.#changed.delete(range.from);
    }
  }

  /** The first offset that is pending, or else the next one. */
  get startOffset(): number {
    return this.#ranges.firstAfter(0)?.from ?? this.nextOffset;
  }

  get hasChanges(): boolean {
    return this.#changed.size > 0 || this.nextOffset !== this.#takenOffset;
  }

  /** Since the last `takeChanges`. */
  get revivedCount(): number {
    return this.#revived.length;
  }

  /** The range that has an offset. */
  at(offset: number): HeldRange | undefined {
    const range = this.#ranges.firstAfter(offset);
    return range !== undefined && range.from <= offset ? range : undefined;
  }

  /** The ranges that overlap `from` to `to`, which is exclusive. */
  overlapping(from: number, to: number): HeldRange[] {
    return from < to ? this.#ranges.overlapping(from, to) : [];
  }

  /** Replaces what is pending between two offsets. What `change` maps to null is settled. */
  edit(
    from: number,
    to: number,
    change: (part: HeldRange) => HeldRange | readonly HeldRange[] | null,
  ): void {
    for (const range of this.overlapping(from, to)) {
      const end = range.from + range.count;
      const low = Math.max(from, range.from);
      const high = Math.min(to, end);
      const part = high - low === range.count ? range : { ...range, from: low, count: high - low };
      const changed = change(part);
      if (changed === part) continue;
      this.#delete(range);
      if (low > range.from) this.#add({ ...range, count: low - range.from });
      if (high < end) this.#add({ ...range, from: high, count: end - high });
      if (changed === null) {
        if (part.key !== undefined) this.#settled.push(part);
      } else if ('from' in changed) this.#add(changed);
      else for (const each of changed) this.#add(each);
    }
  }

  /** Sets the state of records that are pending, or the next in the log. */
  put(range: HeldRange): void {
    const end = range.from + range.count;
    this.edit(range.from, end, () => []);
    this.#add(range);
    this.nextOffset = Math.max(this.nextOffset, end);
  }

  /** Makes a job pending that has waited in the log. It is stored before what frees it there. */
  revive(range: HeldRange): void {
    assert(range.count === 1, 'Jobs stop waiting one by one');
    assert(this.at(range.from)?.key === undefined, 'A job stops waiting only once');
    this.put(range);
    this.#revived.push(range);
  }

  /** Locks records that wait, or were never delivered. */
  lock(range: HeldRange<RunningStatus>): void {
    assert(range.status.lockId !== '', 'A lock has an owner');
    for (const each of this.overlapping(range.from, range.from + range.count)) {
      assert(isWaiting(each), 'A record has one lock at a time, and a dead one has none');
      assert(each.dueMs < Infinity, 'A record that waits for its key is not locked');
      assert(each.deliveryCount + 1 === range.deliveryCount, 'Each delivery counts once');
      assert(each.key === range.key, 'A lock keeps the key');
    }
    this.put(range);
  }

  /** Returns the records with keys that have settled since the last call. */
  takeSettled(): HeldRange[] {
    return this.#settled.splice(0);
  }

  /** Returns what has changed since the last call, in its stored form. */
  takeChanges(encode: (range: HeldRange) => PendingRange): WindowChanges {
    const offsets = [...this.#changed].sort((a, b) => a - b);
    const pending: PendingRange[] = [];
    for (const offset of offsets) {
      const range = this.#ranges.firstAfter(offset);
      if (range?.from === offset) pending.push(encode(range));
    }
    assert(
      this.#ranges.firstAfter(this.nextOffset) === undefined,
      'Pending records are below the next offset',
    );
    this.#changed.clear();
    this.#takenOffset = this.nextOffset;
    const revived = this.#revived.splice(0).map(encode);
    return { nextOffset: this.nextOffset, offsets, pending, revived };
  }

  #add(range: HeldRange): void {
    assert(range.key === undefined || range.count === 1, 'A range with a key has one record');
    this.#ranges.add(range);
    this.#changed.add(range.from);
    this.counts[stateOf(range)] += range.count;
    if (isRunning(range)) this.locked.add(range);
    else if (isDead(range)) this.dead.add(range);
    else this.due.add(range);
  }

  #delete(range: HeldRange): void {
    this.#ranges.delete(range);
    this.#changed.add(range.from);
    this.counts[stateOf(range)] -= range.count;
    if (isRunning(range)) this.locked.delete(range);
    else if (isDead(range)) this.dead.delete(range);
    else this.due.delete(range);
  }
}
