/** The unsettled records of a share partition, as its leader changes them. Pure. */
import type { PendingRange, ShareProgress, ShareUpdate } from '../../state/shares.ts';

/** A pending range, with what only the leader knows. */
export interface HeldRange extends PendingRange {
  /** When its lock or its backoff ends, on the monotonic clock. */
  readonly dueMs: number;
  /** What the worker said about a dead record. */
  readonly reason: string;
}

/** Whether a worker has the records. */
export function isLocked({ state }: PendingRange): boolean {
  return state === 'Locked' || state === 'InSession';
}

export class ShareWindow {
  nextOffset: number;
  /** Records by state. */
  readonly counts = { Waiting: 0, Locked: 0, InSession: 0, Dead: 0 };
  readonly #ranges: HeldRange[];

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
      const [low, high] = [Math.max(from, range.from), Math.min(to, end)];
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
    this.#ranges.splice(first, before.length, ...after);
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

  /** The difference from what the metadata has. */
  changesSince({ pending }: ShareProgress): Pick<ShareUpdate, 'nextOffset' | 'removed' | 'added'> {
    const removed: number[] = [];
    const added: PendingRange[] = [];
    let at = 0;
    for (const range of this.#ranges) {
      let isKept = false;
      for (let old = pending[at]; old !== undefined && old.from <= range.from; old = pending[at]) {
        isKept = isSame(old, range);
        if (!isKept) removed.push(old.from);
        at += 1;
      }
      if (!isKept) added.push(range);
    }
    for (const { from } of pending.slice(at)) removed.push(from);
    return { nextOffset: this.nextOffset, removed, added };
  }
}

function isSame(a: PendingRange, b: PendingRange): boolean {
  return (
    a.from === b.from &&
    a.count === b.count &&
    a.state === b.state &&
    a.deliveryCount === b.deliveryCount &&
    a.label === b.label &&
    a.retryAtMs === b.retryAtMs
  );
}

/** The first position that meets a condition which all later ones meet too, or the length. */
export function firstWhere<T>(items: readonly T[], isMet: (item: T) => boolean): number {
  let [low, high] = [0, items.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (isMet(items[middle] as T)) high = middle;
    else low = middle + 1;
  }
  return low;
}
