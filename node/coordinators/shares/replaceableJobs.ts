/**
 * The pending jobs of a scheduled share partition that have a time and a key (Q8). Pure.
 *
 * - A job that is replaced is dropped at once. If it runs, it is dropped when that attempt ends.
 * - Until then, its key's next job is held back, so the two never overlap.
 * - A redriven job is held back until the log after it has been searched for a replacement. It gets
 *   its key only then, so a new leader repeats a search that was interrupted.
 */
import { innerMap } from '../../../base/innerMap.ts';
import { type JobIndex, NO_SLOT } from './jobIndex.ts';
import { type HeldRange, isRunning, isWaiting } from './jobStatus.ts';
import { type KeyHash, shortHashOf } from './keyHash.ts';
import type { ShareWindow } from './shareWindow.ts';

export class ReplaceableJobs {
  readonly #window: ShareWindow;
  readonly #index: JobIndex;
  /** Their slots, by offset. */
  readonly #slots = new Map<number, number>();
  /**
   * By the short hash of their key: the offsets of replaced jobs that still run, each with the
   * record that has replaced it. A key has several only if an earlier release has started them.
   */
  readonly #replaced = new Map<number, Map<number, number>>();
  /** Likewise: the offset of the job that waits for them. */
  readonly #successors = new Map<number, number>();

  constructor(window: ShareWindow, index: JobIndex) {
    this.#window = window;
    this.#index = index;
  }

  /** The first record that a new leader must see to know that a running job is replaced. */
  get firstReplacement(): number {
    let first = Infinity;
    for (const jobs of this.#replaced.values()) first = Math.min(first, ...jobs.values());
    return first;
  }

  /** Takes a job out of the index's list. It can still be found by its key. */
  add(slot: number): void {
    this.#index.unlist(slot);
    this.#slots.set(this.#index.offsetOf(slot), slot);
  }

  forget(offset: number): void {
    const slot = this.#slots.get(offset);
    if (slot !== undefined) this.#index.delete(slot);
    this.#slots.delete(offset);
  }

  replace(offset: number, by: number, nowMs: number): void {
    this.forget(offset);
    const range = this.#window.at(offset);
    if (range?.key !== undefined && mayRun(range, nowMs))
      innerMap(this.#replaced, range.key).getOrInsert(offset, by);
    else this.#drop(offset);
  }

  /** Jobs whose records a new leader has not found were replaced, and then compacted. */
  replaceMissing(by: number, nowMs: number): void {
    for (const { key, from } of this.#window.overlapping(0, Infinity))
      if (key !== undefined && !this.#slots.has(from)) this.replace(from, by, nowMs);
  }

  /** Follows the window: forgets the jobs that have settled, and frees the keys of ended ones. */
  update(nowMs: number): void {
    const window = this.#window;
    for (const [key, jobs] of this.#replaced) {
      for (const offset of jobs.keys()) {
        const range = window.at(offset);
        if (range !== undefined && mayRun(range, nowMs)) continue;
        this.#drop(offset);
        jobs.delete(offset);
      }
      if (jobs.size > 0) continue;
      this.#replaced.delete(key);
      const successor = window.at(this.#successors.get(key) ?? Infinity);
      if (successor?.dueMs === Infinity && isWaiting(successor))
        window.put({ ...successor, dueMs: -Infinity });
      this.#successors.delete(key);
    }
    for (const { from } of window.takeSettled()) this.forget(from);
  }

  /** A dead job stays, for its letter. A redrive then finds the replacement. */
  #drop(offset: number): void {
    this.#window.edit(offset, offset + 1, (range) => (isWaiting(range) ? null : range));
  }

  /** @returns whether a job that is due waits for an earlier one of its key instead. */
  holdsBack(range: HeldRange, key: number): boolean {
    const earlier = this.#replaced.get(key);
    if (earlier === undefined) return false;
    // The lock of a Kafka worker that has lost its leader ends without any event.
    if (earlier.has(range.from)) this.#drop(range.from);
    else {
      this.#window.put({ ...range, dueMs: Infinity });
      this.#successors.set(key, range.from);
    }
    return true;
  }

  /**
   * From now on, new records can replace a redriven job.
   * @returns whether it waits for the search. Otherwise it is dropped, for another job of its key.
   */
  addRedriven(offset: number, key: KeyHash, nowMs: number): boolean {
    const index = this.#index;
    const slot = index.find(key);
    const other = slot === NO_SLOT ? -1 : index.offsetOf(slot);
    // A redrive can name any offset, also one that still waits in the log.
    if (other > offset || (slot !== NO_SLOT && index.isListed(slot))) {
      this.#drop(offset);
      return false;
    }
    if (other >= 0) this.forget(other);
    if (other >= 0 && other < offset) this.replace(other, offset, nowMs);
    this.#slots.set(offset, index.addUnlisted(offset, key));
    this.#window.edit(offset, offset + 1, (range) => ({ ...range, dueMs: Infinity }));
    return true;
  }

  /** Ends the wait of a redriven job, unless the search has replaced it. It is due at a time. */
  admitRedriven(offset: number, atMs: number): void {
    const slot = this.#slots.get(offset);
    const key = slot === undefined ? null : this.#index.keyOf(slot);
    const range = this.#window.at(offset);
    if (key === null || range?.key !== undefined) return;
    if (range?.dueMs !== Infinity || !isWaiting(range)) this.forget(offset);
    else {
      const status = { type: 'Scheduled', atMs } as const;
      this.#window.put({ ...range, status, key: shortHashOf(key), dueMs: -Infinity });
    }
  }
}

function mayRun(range: HeldRange, nowMs: number): boolean {
  return isRunning(range) || (range.status.type === 'Interrupted' && range.dueMs > nowMs);
}
