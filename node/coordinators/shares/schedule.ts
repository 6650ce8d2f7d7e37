/**
 * Runs each job at its own time, unless a later record with its key replaces or cancels it (Q8).
 *
 * The metadata has only a watermark: the time and offset of the last job that became pending
 * because it was due. A job below `nextOffset` still waits exactly if it is above the watermark
 * and the log has no later record with its key. So a new leader rebuilds its index from the log.
 * A job that arrives at or below the watermark becomes pending when `nextOffset` passes it.
 */
import { assert } from '../../../base/assert.ts';
import { runAtMsOf } from '../../../protocol/jobTime.ts';
import type { WaitingJobs } from '../../state/shares.ts';
import type { ChunkRecord } from './chunk.ts';
import {
  type Allowance,
  type Dispatcher,
  type DispatcherHost,
  TURN_COUNT_MAX,
} from './dispatcher.ts';
import { JobIndex, NO_SLOT } from './jobIndex.ts';
import { type KeyHash, hashKey, shortHashOf } from './keyHash.ts';
import { LogFollower } from './logFollower.ts';
import { type ShareRules, putJoined, undelivered } from './outcomes.ts';
import { type HeldRange, isWaiting } from './jobStatus.ts';

export class Schedule implements Dispatcher {
  readonly #host: DispatcherHost;
  readonly #index: JobIndex;
  readonly #follower: LogFollower;
  /** The slots of pending jobs that can still be replaced, by offset. */
  readonly #pending = new Map<number, number>();
  /** Jobs that were running when they were replaced. They are not retried. */
  readonly #replaced = new Set<number>();
  /** What the former leader has stored. */
  readonly #inherited: Pick<WaitingJobs, 'fromOffset' | 'count'> & { readonly to: number };
  #watermark: { readonly atMs: number; readonly offset: number };
  /** The first job that `nextOffset` has not passed. */
  #unpassed = NO_SLOT;
  /** The index has the jobs below this offset. Without memory, it stays behind the follower. */
  #indexedTo: number;
  #isOverflowing = false;
  #budgetCount = 0;

  constructor(host: DispatcherHost) {
    const { stored, random } = host;
    const { nextOffset, waiting } = stored;
    this.#host = host;
    this.#index = new JobIndex(random.uint32());
    const fromOffset = Math.min(waiting?.fromOffset ?? Infinity, nextOffset);
    this.#inherited = { fromOffset, count: waiting?.count ?? 0, to: nextOffset };
    this.#watermark = { atMs: waiting?.watermarkMs ?? 0, offset: waiting?.watermarkOffset ?? 0 };
    const replaceable = stored.pending.flat().find(({ key }) => key !== undefined);
    this.#indexedTo = Math.min(fromOffset, replaceable?.from ?? Infinity);
    this.#follower = new LogFollower(host, this.#indexedTo, (records, to) =>
      this.#indexAll(records, to),
    );
  }

  #forget({ from }: HeldRange): void {
    const slot = this.#pending.get(from);
    if (slot !== undefined) this.#index.delete(slot);
    this.#pending.delete(from);
    this.#replaced.delete(from);
  }

  /** Before the whole log is read, a cancellation could be missed. */
  get isLoaded(): boolean {
    return this.#follower.confirmedMs > -Infinity;
  }

  get isReading(): boolean {
    return this.#follower.isBusy;
  }

  get waiting(): WaitingJobs {
    const index = this.#index;
    const { window, stored } = this.#host;
    const { atMs: watermarkMs, offset: watermarkOffset } = this.#watermark;
    const common = { mode: 'scheduled', watermarkMs, watermarkOffset } as const;
    if (this.#indexedTo < this.#inherited.to) {
      const { fromOffset, count, to } = this.#inherited;
      return { ...common, fromOffset, count, countedTo: stored.waiting?.countedTo ?? to };
    }
    const first = index.first === NO_SLOT ? Infinity : index.offsetOf(index.first);
    const fromOffset = Math.min(first, window.nextOffset);
    return { ...common, fromOffset, count: index.count, countedTo: this.#indexedTo };
  }

  #indexAll(records: readonly ChunkRecord[], to: number): void {
    const { budget } = this.#host;
    if (this.#indexedTo >= this.#inherited.to && budget.isSpent) this.#isOverflowing = true;
    for (const record of records) {
      const key = record.keyLength < 0 ? null : hashKey(record);
      if (key !== null) this.#replace(key, record.offset);
      if (!this.#isOverflowing && (record.hasValue || key === null)) this.#add(record, key);
    }
    if (!this.#isOverflowing) this.#indexedTo = to;
    this.#updateBudget();
  }

  #replace(key: KeyHash, by: number): void {
    const index = this.#index;
    const slot = index.find(key);
    if (slot === NO_SLOT) return;
    const offset = index.offsetOf(slot);
    assert(offset < by, 'Only a later record replaces a job');
    const wasPending = !index.isListed(slot);
    this.#delete(slot);
    if (!wasPending) return;
    this.#pending.delete(offset);
    this.#replaced.add(offset);
    this.#host.window.edit(offset, offset + 1, (range) => (isWaiting(range) ? null : range));
  }

  #delete(slot: number): void {
    if (slot === this.#unpassed) this.#unpassed = this.#index.after(slot);
    this.#index.delete(slot);
  }

  /** A job without a valid time is due at once, and nothing replaces it. */
  #add(record: ChunkRecord, key: KeyHash | null): void {
    const index = this.#index;
    const { offset } = record;
    const atMs = runAtMsOf(record) || 0;
    if (offset >= this.#inherited.to) {
      const slot = index.add(offset, atMs, atMs === 0 ? null : key);
      if (this.#unpassed === NO_SLOT) this.#unpassed = slot;
      return;
    }
    const range = this.#host.window.at(offset);
    if (range?.key !== undefined) this.#keepReplaceable(index.add(offset, atMs, key));
    else if (offset >= this.#inherited.fromOffset && this.#isAboveWatermark(atMs, offset))
      index.schedule(index.add(offset, atMs, key));
  }

  #keepReplaceable(slot: number): void {
    this.#index.unlist(slot);
    this.#pending.set(this.#index.offsetOf(slot), slot);
  }

  #isAboveWatermark(atMs: number, offset: number): boolean {
    const watermark = this.#watermark;
    return (
      atMs > watermark.atMs || (atMs > 0 && atMs === watermark.atMs && offset > watermark.offset)
    );
  }

  dispatch(rules: ShareRules, allowance: Allowance): void {
    const { budget, logStartOffset } = this.#host;
    const index = this.#index;
    for (const range of this.#host.window.takeSettled()) this.#forget(range);
    if (this.#isOverflowing && budget.isAmple && !this.isReading) {
      this.#isOverflowing = false;
      this.#follower.rewind(this.#indexedTo);
    }
    this.#follower.poll();
    if (!this.isLoaded) return;
    const start = logStartOffset(); // only a user can delete them
    while (index.first !== NO_SLOT && index.offsetOf(index.first) < start)
      this.#delete(index.first);
    const room = { count: Math.min(allowance.newCount, allowance.readyCount) };
    this.#promoteDue(rules, room);
    this.#passNew(rules, room);
    this.#promoteDue(rules, room);
    this.#updateBudget();
  }

  /**
   * A job is due only once the log was read after its time, so that an earlier cancellation holds.
   * If it is not, `dispatch` is called again when it may be.
   */
  #isDue(atMs: number, { nowMs, wallMs }: ShareRules): boolean {
    if (atMs > wallMs) this.#host.wakeAt(nowMs + atMs - wallMs);
    else if (atMs > this.#follower.confirmedMs) this.#follower.confirm();
    else return true;
    return false;
  }

  #promoteDue(rules: ShareRules, room: { count: number }): void {
    const index = this.#index;
    for (; room.count > 0 && index.earliest !== NO_SLOT; room.count -= 1) {
      const slot = index.earliest;
      const atMs = index.timeOf(slot);
      if (!this.#isDue(atMs, rules)) return;
      const offset = index.offsetOf(slot);
      assert(this.#isAboveWatermark(atMs, offset), 'The watermark only rises');
      this.#watermark = { atMs, offset };
      const range = this.#take(slot, rules);
      // A redrive can name any offset.
      if (this.#host.window.at(offset) === undefined) this.#host.window.revive(range);
      else this.#forget(range);
    }
  }

  #passNew(rules: ShareRules, room: { count: number }): void {
    const index = this.#index;
    const { window, wakeAt } = this.#host;
    for (let passedCount = 0; this.#unpassed !== NO_SLOT; passedCount += 1) {
      if (passedCount === TURN_COUNT_MAX) {
        wakeAt(rules.nowMs);
        return;
      }
      const slot = this.#unpassed;
      const offset = index.offsetOf(slot);
      const waits = this.#isAboveWatermark(index.timeOf(slot), offset);
      if (!waits && room.count <= 0) return;
      this.#unpassed = index.after(slot);
      window.nextOffset = Math.max(window.nextOffset, offset + 1);
      if (waits) index.schedule(slot);
      else {
        room.count -= 1;
        const range = this.#take(slot, rules);
        if (range.key === undefined) putJoined(window, range);
        else window.put(range);
      }
    }
    window.nextOffset = Math.max(window.nextOffset, this.#indexedTo);
  }

  /** Ends a job's wait in the log. @returns its range, which also waits for its time. */
  #take(slot: number, { nowMs, wallMs }: ShareRules): HeldRange {
    const index = this.#index;
    const range = undelivered(index.offsetOf(slot));
    const atMs = index.timeOf(slot);
    const key = index.keyOf(slot);
    if (key === null) index.delete(slot);
    else this.#keepReplaceable(slot);
    if (atMs === 0) return { ...range, status: { type: 'New', sinceMs: Math.floor(wallMs) } };
    const dueMs = atMs <= wallMs ? -Infinity : nowMs + atMs - wallMs;
    return {
      ...range,
      status: { type: 'Scheduled', atMs },
      dueMs,
      key: key ? shortHashOf(key) : undefined,
    };
  }

  /** A job that is redriven before its time waits for that. */
  admits(range: HeldRange, record: ChunkRecord): boolean {
    const { window, context } = this.#host;
    const { offset } = record;
    const atMs =
      range.deliveryCount === 0 && range.status.type === 'Available' ? runAtMsOf(record) : 0;
    const waitMs = atMs - context.clock.wallMs();
    if (this.#replaced.has(offset)) window.edit(offset, offset + 1, () => null);
    else if (waitMs > 0) {
      const dueMs = context.clock.monotonicMs() + waitMs;
      window.put({
        ...undelivered(offset),
        key: range.key,
        status: { type: 'Scheduled', atMs },
        dueMs,
      });
    } else return true;
    return false;
  }

  moved(): void {
    this.#follower.moved();
  }

  upcoming(countMax: number, key?: Uint8Array): { offset: number; atMs: number }[] {
    const index = this.#index;
    const slots =
      key === undefined
        ? index.earliestOnes(countMax)
        : [index.find(hashKey({ bytes: key, keyStart: 0, keyLength: key.length }))];
    // The metadata lists the jobs that are pending.
    return slots
      .filter((slot) => slot !== NO_SLOT && index.isListed(slot))
      .map((slot) => ({ offset: index.offsetOf(slot), atMs: index.timeOf(slot) }));
  }

  #updateBudget(count = this.#index.count): void {
    this.#host.budget.usedCount += count - this.#budgetCount;
    this.#budgetCount = count;
  }

  close(): void {
    this.#follower.close();
    this.#updateBudget(0);
  }
}
