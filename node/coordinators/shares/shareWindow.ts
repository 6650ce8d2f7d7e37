/** The unsettled records of a share partition, as its leader changes them. Pure. */
import { assert } from '../../../base/assert.ts';
import type { PendingRange } from '../../state/shares.ts';

/** More arguments might overflow the stack. */
const SPLICED_COUNT_MAX = 10_000;

/** A pending range, with what only the leader knows. */
export interface HeldRange extends PendingRange {
  /** When its lock or its backoff ends, on the monotonic clock. */
  readonly dueMs: number;
  /** What the worker said about a dead record. */
  readonly reason: string;
  /** While locked: whether it is one record that may have killed a worker. */
  readonly isAlone?: boolean;
}

/** Whether a worker has the records. */
export function isLocked({ state }: PendingRange): boolean {
  return state === 'Locked' || state === 'InSession';
}

export class ShareWindow {
  nextOffset: number;
  /** The last new record that was not due, and when its delivery delay started. */
  delayedHead: { readonly offset: number; readonly startMs: number } | null = null;
  /** Records by state. */
  readonly counts = { Waiting: 0, Locked: 0, InSession: 0, Dead: 0 };
  #ranges: HeldRange[];

  constructor(nextOffset: number, ranges: HeldRange[]) {
    this.nextOffset = nextOffset;
    this.#ranges = ranges;
    for (const { state, count } of ranges) this.counts[state] += count;
  }

  get pending(): readonly HeldRange[] {
    return this.#ranges;
  }

  /** The ranges that overlap `from` to `to`, which is exclusive. */
  overlapping(from: number, to: number): HeldRange[] {
    const first = firstWhere(this.#ranges, (range) => range.from + range.count > from);
    return this.#ranges.slice(
      first,
      firstWhere(this.#ranges, (range) => range.from >= to),
    );
  }

  /** Replaces what is pending between two offsets. What `change` maps to null is settled. */
  edit(from: number, to: number, change: (part: HeldRange) => HeldRange | null): void {
    const before = from < to ? this.overlapping(from, to) : [];
    const after: HeldRange[] = [];
    for (const range of before) {
      const end = range.from + range.count;
      const low = Math.max(from, range.from);
      const high = Math.min(to, end);
      if (low > range.from) after.push({ ...range, count: low - range.from });
      const changed = change(
        high - low === range.count ? range : { ...range, from: low, count: high - low },
      );
      if (changed !== null) after.push(changed);
      if (high < end) after.push({ ...range, from: high, count: end - high });
      this.counts[range.state] -= range.count;
    }
    for (const { state, count } of after) this.counts[state] += count;
    const first = firstWhere(this.#ranges, (range) => range.from + range.count > from);
    if (after.length <= SPLICED_COUNT_MAX) this.#ranges.splice(first, before.length, ...after);
    else
      this.#ranges = this.#ranges
        .slice(0, first)
        .concat(after, this.#ranges.slice(first + before.length));
  }

  /** Sets the state of records that are pending, or the next in the log. */
  put(range: HeldRange): void {
    const end = range.from + range.count;
    this.edit(range.from, end, () => null);
    this.#ranges.splice(
      firstWhere(this.#ranges, ({ from }) => from >= end),
      0,
      range,
    );
    this.counts[range.state] += range.count;
    this.nextOffset = Math.max(this.nextOffset, end);
  }

  /** Locks records that wait, or were never delivered. */
  lock(range: HeldRange): void {
    assert(isLocked(range), 'A lock has a locked state');
    assert(range.label !== '', 'A lock has an owner');
    for (const { state, deliveryCount } of this.overlapping(range.from, range.from + range.count)) {
      assert(state === 'Waiting', 'A record has one lock at a time, and a dead one has none');
      assert(deliveryCount + 1 === range.deliveryCount, 'Each delivery counts once');
    }
    this.put(range);
  }

  /** A copy to store. The metadata would ignore one that breaks an invariant. */
  snapshot(): { readonly nextOffset: number; readonly pending: readonly PendingRange[] } {
    const { Waiting, Locked, InSession, Dead } = this.counts;
    let end = 0;
    let lockedCount = 0;
    let otherCount = 0;
    for (const range of this.#ranges) {
      assert(range.from >= end, 'Pending ranges are in order, and do not overlap');
      assert(range.count > 0, 'A pending range has records');
      end = range.from + range.count;
      if (isLocked(range)) lockedCount += range.count;
      else otherCount += range.count;
    }
    assert(end <= this.nextOffset, 'Pending records are below the next offset');
    assert(lockedCount === Locked + InSession, 'Every lock is counted');
    assert(otherCount === Waiting + Dead, 'Every pending record is counted');
    return { nextOffset: this.nextOffset, pending: this.#ranges.slice() };
  }
}

/** The first position that meets a condition which all later ones meet too, or the length. */
export function firstWhere<T>(items: readonly T[], isMet: (item: T) => boolean): number {
  let low = 0;
  let high = items.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (isMet(items[middle] as T)) high = middle;
    else low = middle + 1;
  }
  return low;
}
