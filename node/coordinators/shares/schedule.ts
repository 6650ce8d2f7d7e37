/**
 * Runs each job at its own time, unless a later record replaces or cancels it (Q8).
 *
 * The metadata has a watermark: the time and offset of the last job that became pending because it
 * was due. A job from `fromOffset` up to `nextOffset` still waits exactly if it is above the
 * watermark and no later record replaces it. So a new leader rebuilds its index from that part of
 * the log, and from the single records of the pending jobs before it. A job that arrives at or
 * below the watermark becomes pending when `nextOffset` passes it.
 *
 * Invariants from feature level 11, which let a new leader skip finished jobs:
 * - No record below the stored `fromOffset` replaces a pending job that has a key.
 * - `fromOffset` never falls. It may pass a job that is not due, by making that pending early.
 */
import { assert } from '../../../base/assert.ts';
import { supports } from '../../../base/cluster/features.ts';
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
import type { HeldRange } from './jobStatus.ts';
import { type KeyHash, hashKey, shortHashOf } from './keyHash.ts';
import { LogFollower } from './logFollower.ts';
import { type ShareRules, putJoined, undelivered } from './outcomes.ts';
import { earlyCountMaxOf } from './pendingLimit.ts';
import { RedriveSearch } from './redriveSearch.ts';
import { ReplaceableJobs } from './replaceableJobs.ts';
import { isReplacement, untimedReplaceToOf } from './replacement.ts';

/** A new leader may have to read so many records for each waiting job, and so many more. */
const READ_RATIO_MAX = 4;
const READ_SLACK_COUNT = 64;

export class Schedule implements Dispatcher {
  readonly #host: DispatcherHost;
  readonly #index: JobIndex;
  readonly #follower: LogFollower;
  readonly #pending: ReplaceableJobs;
  readonly #redriven: RedriveSearch;
  /** The step to that level replaces this leader. */
  readonly #skipsFinished: boolean;
  /** What the former leader has stored. */
  readonly #inherited: Pick<WaitingJobs, 'fromOffset' | 'count'> & { readonly to: number };
  #watermark: { readonly atMs: number; readonly offset: number };
  /** The first job that `nextOffset` has not passed. */
  #unpassed = NO_SLOT;
  /** The index has the jobs below this offset. Without memory, it stays behind the follower. */
  #indexedTo: number;
  #isOverflowing = false;
  #hasLoaded = false;

  constructor(host: DispatcherHost) {
    const { context, stored, window, random } = host;
    const { nextOffset, waiting } = stored;
    this.#host = host;
    this.#index = new JobIndex(random.uint32());
    const fromOffset = Math.min(waiting?.fromOffset ?? Infinity, nextOffset);
    this.#inherited = { fromOffset, count: waiting?.count ?? 0, to: nextOffset };
    this.#watermark = { atMs: waiting?.watermarkMs ?? 0, offset: waiting?.watermarkOffset ?? 0 };
    this.#pending = new ReplaceableJobs(window, this.#index);
    this.#skipsFinished = supports(context.metadata.state, 'timedReplacement');
    const earlier = stored.pending
      .flat()
      .flatMap(({ key, from }) => (key !== undefined && from < fromOffset ? from : []));
    const start = this.#skipsFinished
      ? { from: fromOffset, singles: earlier }
      : { from: earlier[0] ?? fromOffset, singles: [] };
    this.#indexedTo = start.from;
    this.#follower = new LogFollower(host, start, (records, to) => this.#indexAll(records, to));
    this.#redriven = new RedriveSearch(host, {
      endOffset: () => this.#follower.nextOffset,
      visit: (records) => this.#replaceAll(records),
      onEnd: (offset, atMs) => this.#pending.admitRedriven(offset, atMs),
    });
  }

  /** Before the whole log is read, a cancellation could be missed. */
  get isLoaded(): boolean {
    return this.#follower.confirmedMs > -Infinity;
  }

  get isReading(): boolean {
    return this.#follower.isBusy || this.#redriven.isBusy;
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
    const needed = Math.max(this.#pending.firstReplacement, this.#inherited.fromOffset);
    const fromOffset = Math.min(first, window.nextOffset, needed);
    return { ...common, fromOffset, count: index.count, countedTo: this.#indexedTo };
  }

  #indexAll(records: readonly ChunkRecord[], to: number): void {
    const { budget, context, stored } = this.#host;
    const untimedReplaceTo = untimedReplaceToOf(context.metadata.state, stored);
    if (this.#indexedTo >= this.#inherited.to && budget.isSpent) this.#isOverflowing = true;
    for (const record of records) {
      const key = isReplacement(record, untimedReplaceTo) ? hashKey(record) : null;
      if (key !== null) this.#replace(key, record.offset);
      if (this.#isOverflowing && record.offset >= this.#inherited.to) continue;
      if (record.hasValue || record.keyLength < 0) this.#add(record, key);
    }
    if (!this.#isOverflowing) this.#indexedTo = to;
    budget.use(this.#index.count);
  }

  #replaceAll(records: readonly ChunkRecord[]): void {
    const { context, stored } = this.#host;
    const untimedReplaceTo = untimedReplaceToOf(context.metadata.state, stored);
    for (const record of records)
      if (isReplacement(record, untimedReplaceTo)) this.#replace(hashKey(record), record.offset);
  }

  #replace(key: KeyHash, by: number): void {
    const index = this.#index;
    const slot = index.find(key);
    if (slot === NO_SLOT || index.offsetOf(slot) >= by) return;
    if (index.isListed(slot)) this.#delete(slot);
    else this.#pending.replace(index.offsetOf(slot), by, this.#host.context.clock.monotonicMs());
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
    if (range?.key !== undefined) this.#pending.add(index.addUnlisted(offset, key));
    else if (offset >= this.#inherited.fromOffset && this.#isAboveWatermark(atMs, offset))
      index.schedule(index.add(offset, atMs, key));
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
    this.#pending.update(rules.nowMs);
    if (this.#isOverflowing && budget.isAmple && !this.isReading) {
      this.#isOverflowing = false;
      this.#follower.rewind(this.#indexedTo);
    }
    this.#follower.poll();
    if (!this.isLoaded) return;
    if (!this.#hasLoaded) this.#pending.replaceMissing(this.#inherited.fromOffset, rules.nowMs);
    this.#hasLoaded = true;
    const start = logStartOffset(); // only a user can delete them
    while (index.first !== NO_SLOT && index.offsetOf(index.first) < start)
      this.#delete(index.first);
    const room = { count: Math.min(allowance.newCount, allowance.readyCount) };
    this.#promoteDue(rules, room);
    this.#passNew(rules, room);
    this.#promoteDue(rules, room);
    if (this.#skipsFinished) this.#promoteLonely(rules, room);
    budget.use(index.count);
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
      this.#promote(slot, rules);
    }
  }

  /** Makes old jobs pending early, if a new leader would read many finished ones only for them. */
  #promoteLonely(rules: ShareRules, room: { count: number }): void {
    const index = this.#index;
    const { window, context } = this.#host;
    const end = Math.min(window.nextOffset, this.#pending.firstReplacement);
    const countMax = earlyCountMaxOf(context.metadata.state);
    for (; room.count > 0 && index.first !== NO_SLOT; room.count -= 1) {
      const readCount = end - index.offsetOf(index.first);
      if (readCount <= READ_RATIO_MAX * index.count + READ_SLACK_COUNT) return;
      if (window.due.earlyCount >= countMax) return;
      this.#promote(index.first, rules);
    }
  }

  #promote(slot: number, rules: ShareRules): void {
    const { window } = this.#host;
    const range = this.#take(slot, rules);
    // A redrive can name any offset.
    if (window.at(range.from) === undefined) window.revive(range);
    else this.#pending.forget(range.from);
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
    else this.#pending.add(slot);
    if (atMs === 0) return { ...range, status: { type: 'New', sinceMs: Math.floor(wallMs) } };
    const dueMs = atMs <= wallMs ? -Infinity : nowMs + atMs - wallMs;
    return {
      ...range,
      status: { type: 'Scheduled', atMs },
      dueMs,
      key: key ? shortHashOf(key) : undefined,
    };
  }

  admits(range: HeldRange, record: ChunkRecord): boolean {
    const { status, key } = range;
    if (key === undefined) return this.#admitsRedriven(range, record);
    if (this.#pending.holdsBack(range, key)) {
      this.#host.wakeAt(-Infinity);
      return false;
    }
    // A job that became pending before its time has not been through `#isDue`.
    if (status.type !== 'Scheduled' || status.atMs <= this.#follower.confirmedMs) return true;
    this.#follower.confirm();
    return false;
  }

  /** A redriven job waits for its time, and for the search of what has replaced it. */
  #admitsRedriven({ status }: HeldRange, record: ChunkRecord): boolean {
    if (status.type === 'New' || status.type === 'Scheduled') return true;
    const atMs = runAtMsOf(record);
    if (Number.isNaN(atMs) || atMs === 0) return true;
    const { window, context, wakeAt } = this.#host;
    const { offset } = record;
    const nowMs = context.clock.monotonicMs();
    const wallMs = Math.floor(context.clock.wallMs());
    if (record.keyLength >= 0) {
      this.#pending.update(nowMs);
      // The later time also has the log read to its end, with any cancellation before the redrive.
      if (this.#pending.addRedriven(offset, hashKey(record), nowMs))
        this.#redriven.add(offset, Math.max(atMs, wallMs));
    } else if (atMs <= wallMs) return true;
    else {
      const dueMs = nowMs + atMs - wallMs;
      window.put({ ...undelivered(offset, { type: 'Scheduled', atMs }), dueMs });
      wakeAt(dueMs);
    }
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

  close(): void {
    this.#follower.close();
    this.#redriven.close();
    this.#host.budget.use(0);
  }
}
