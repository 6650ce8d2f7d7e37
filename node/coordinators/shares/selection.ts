/**
 * Chooses the records of one delivery: a suspect alone, or else pending and new ones by how long
 * they have been ready. It settles gaps on the way (Q2).
 */
import { RUN_AT_HEADER, runAtMsOf } from '../../../protocol/jobTime.ts';
import { type DeliveryChunk, type ChunkRecord, addedBytesOf, recordsFrom } from './chunk.ts';
import type { DeliveryDelay } from './deliveryDelay.ts';
import type { OpenDemand } from './demand.ts';
import type { Dispatcher } from './dispatcher.ts';
import type { Cohort } from './dueRanges.ts';
import type { EarlyRun } from './earlyRecords.ts';
import { type ShareRules, deliverySizeMax, failed, putJoined, undelivered } from './outcomes.ts';
import { AHEAD_COUNT_MAX, type ShareLog } from './shareLog.ts';
import type { HeldRange } from './jobStatus.ts';
import type { ShareWindow } from './shareWindow.ts';
import type { SortedRanges } from './sortedRanges.ts';
import { ownFailure } from './storedErrors.ts';
import { maySuspectStart } from './suspects.ts';

/** What a selection needs of its share partition. */
export interface SelectionSource {
  readonly window: ShareWindow;
  readonly log: ShareLog;
  readonly rules: ShareRules;
  readonly delay: DeliveryDelay;
  /** With one, only pending records are delivered. */
  readonly dispatcher: Dispatcher | null;
  /** How many more records may become pending. */
  readonly newCountMax: number;
  readonly runsSuspectElsewhere: () => boolean;
  /** The uncommitted records from the window's next offset on, if they may be locked (Q10). */
  readonly readEarly: () => EarlyRun | null;
}

/** What a lock takes over from the range that waited. */
type History = Pick<HeldRange, 'deliveryCount' | 'key' | 'error' | 'suspicion'>;

/** Consecutive records to lock. */
interface Run extends History {
  readonly from: number;
  count: number;
}

const NO_HISTORY: History = { deliveryCount: 0, suspicion: 'none' };

/** Unless the demand is one record, lock them in the same turn: the window may have passed them. */
export class Selection {
  /** Both are in order of their offsets. */
  readonly records: ChunkRecord[] = [];
  readonly runs: Run[] = [];
  /** When a record that is held back becomes available. */
  dueMs = Infinity;
  /** Their segment, if the records are not committed yet. */
  earlyIn: EarlyRun['segmentId'] | null = null;
  readonly #source: SelectionSource;
  readonly #demand: OpenDemand;
  /** The next new record, and how many more may become pending. */
  #newOffset: number;
  #newCountLeft: number;

  constructor(source: SelectionSource, demand: OpenDemand) {
    const { window, rules, dispatcher, newCountMax } = source;
    this.#source = source;
    this.#demand = demand;
    this.#newOffset = window.nextOffset;
    this.#newCountLeft = newCountMax;
    if (rules.configs.isPaused || dispatcher?.isLoaded === false) return;
    this.dueMs = window.due.advance(rules);
    if (!window.due.suspects.isEmpty) this.#addDue(window.due.suspects);
    let hasNew = dispatcher === null && !this.#isHeadWaiting();
    const first = window.due.nextCohort();
    for (let cohort = first; cohort !== undefined; cohort = window.due.nextCohort(cohort)) {
      hasNew &&= this.#addNew(cohort.from);
      if (!this.#addDue(cohort.ranges, cohort)) break;
    }
    if (hasNew) this.#addNew(Infinity);
    if (dispatcher === null) this.#addEarly();
    if (first === undefined) return;
    this.records.sort((a, b) => a.offset - b.offset);
    this.runs.sort((a, b) => a.from - b.from);
  }

  get #freeCount(): number {
    const { window, rules } = this.#source;
    const lockedCount = window.counts.Locked + window.counts.InSession + this.records.length;
    return Math.min(rules.configs.lockCountMax - lockedCount, this.#demand.records);
  }

  /**
   * Takes ranges until one cannot go. That one goes first in a later delivery.
   * @returns whether it has passed them all.
   */
  #addDue(due: SortedRanges<HeldRange>, cohort?: Cohort): boolean {
    let range = due.firstAfter(0);
    for (; range !== undefined; range = due.firstAfter(range.from + range.count)) {
      if (range.suspicion === 'suspect' && !this.#maySuspectGo(range)) return false;
      if (this.#isEarly(range)) continue;
      if (!this.#addRecords(range, due, cohort)) return false;
    }
    return true;
  }

  #isDelayOver(startMs: number): boolean {
    const { configs, nowMs, wallMs } = this.#source.rules;
    const atMs = nowMs + (startMs + configs.delayMs - wallMs);
    if (atMs > nowMs) this.dueMs = Math.min(this.dueMs, atMs);
    return atMs <= nowMs;
  }

  /** @returns whether later ranges may follow. */
  #addRecords(range: HeldRange, due: SortedRanges<HeldRange>, cohort?: Cohort): boolean {
    const { window, log } = this.#source;
    const end = range.from + range.count;
    for (let at = range.from; at < end;) {
      if (this.#freeCount <= 0) return false;
      const from = at;
      const wanted = (): number[] => this.#nextOffsets(from, due, cohort);
      const chunk = log.chunkAt(at, 'retry', this.#demand.reads, wanted);
      if (chunk === undefined) return false;
      const [record] = recordsFrom(chunk, at, 1);
      if (record?.offset === at) {
        if (this.#admits(range, record) && !this.#add(record, range)) return false;
        at += 1;
        continue;
      }
      // Compaction or a forced recovery has removed records since they became pending.
      const gapEnd = Math.min(record?.offset ?? chunk.to, end);
      window.edit(at, gapEnd, () => null);
      at = gapEnd;
    }
    return true;
  }

  /** The offsets that are next in line, from one on, sorted. */
  #nextOffsets(from: number, due: SortedRanges<HeldRange>, cohort?: Cohort): number[] {
    const line = this.#source.window.due;
    const offsets = offsetsIn(due, from, AHEAD_COUNT_MAX);
    let later = cohort && line.nextCohort(cohort);
    for (let count = 0; later !== undefined && count < AHEAD_COUNT_MAX; count += 1) {
      offsets.push(...offsetsIn(later.ranges, 0, AHEAD_COUNT_MAX - offsets.length));
      later = line.nextCohort(later);
    }
    return offsets.sort((a, b) => a - b);
  }

  /** The wall clock may have been put back since a scheduled job became due. It waits again. */
  #isEarly(range: HeldRange): boolean {
    const { window, rules } = this.#source;
    const { status } = range;
    if (status.type !== 'Scheduled' || status.atMs <= rules.wallMs) return false;
    const dueMs = rules.nowMs + status.atMs - rules.wallMs;
    window.put({ ...range, dueMs });
    this.dueMs = Math.min(this.dueMs, dueMs);
    return true;
  }

  #admits(range: HeldRange, record: ChunkRecord): boolean {
    if (range.status.type === 'New' && this.#failsForTime(record, range)) return false;
    return this.#source.dispatcher?.admits(range, record) ?? true;
  }

  /** A new job whose time the queue cannot keep must not run early. @returns whether it failed. */
  #failsForTime(record: ChunkRecord, history: History): boolean {
    const { window, rules } = this.#source;
    const atMs = runAtMsOf(record);
    if (atMs <= rules.wallMs) return false;
    const reason = Number.isNaN(atMs)
      ? `The header ${RUN_AT_HEADER} must be a time in ms since 1970, at most a year ahead.`
      : `The job has a time, but the queue's share.delivery.mode is not scheduled.`;
    const range = { ...undelivered(record.offset), key: history.key };
    window.put(failed(range, 'rejected', ownFailure(reason)));
    return true;
  }

  #maySuspectGo(range: HeldRange): boolean {
    const { window, rules, runsSuspectElsewhere } = this.#source;
    if (this.#demand.takenCount > 0) return false;
    return maySuspectStart(range, window, rules) && !runsSuspectElsewhere();
  }

  /** A record that is known to be delayed is not read again just to see that. */
  #isHeadWaiting(): boolean {
    const { window, log } = this.#source;
    const head = window.delayedHead;
    return (
      head?.offset === window.nextOffset &&
      !log.has(head.offset) &&
      !this.#isDelayOver(head.startMs)
    );
  }

  /**
   * Takes the new records that were ready before a time.
   * @returns whether it has stopped at one that was not.
   */
  #addNew(beforeMs: number): boolean {
    const { window, log, rules, delay } = this.#source;
    const queuedBeforeMs = beforeMs - rules.configs.delayMs;
    for (;;) {
      const at = this.#newOffset;
      const wanted = Math.min(this.#freeCount, this.#newCountLeft);
      const chunk = wanted > 0 ? log.chunkAt(at, 'new', this.#demand.reads) : undefined;
      if (chunk === undefined) return false;
      const records = recordsFrom(chunk, at, wanted);
      const gapEnd = records[0]?.offset ?? chunk.to;
      if (at === window.nextOffset && gapEnd > at) window.nextOffset = gapEnd;
      this.#newOffset = gapEnd;
      for (const record of records) {
        if (beforeMs < Infinity && delay.queuedAtMsOf(record, chunk) >= queuedBeforeMs) return true;
        if (!this.#pass(record, chunk)) return false;
        this.#newCountLeft -= 1;
        this.#newOffset = record.offset + 1;
      }
    }
  }

  /** Only a worker that would otherwise get nothing waits for a commit. */
  #addEarly(): void {
    const { rules, readEarly } = this.#source;
    const wanted = Math.min(this.#freeCount, this.#newCountLeft);
    if (wanted <= 0 || this.#demand.takenCount > 0 || rules.configs.delayMs > 0) return;
    const early = readEarly();
    if (early === null) return;
    this.earlyIn = early.segmentId;
    for (const record of early.records.slice(0, wanted)) if (!this.#add(record, NO_HISTORY)) return;
  }

  /** Takes a new record, or sets it aside until it is due. @returns whether it did either. */
  #pass(record: ChunkRecord, chunk: DeliveryChunk): boolean {
    const { window, log, rules, delay } = this.#source;
    if (record.headersAt !== 0 && this.#failsForTime(record, NO_HISTORY)) return true;
    const startMs = rules.configs.delayMs === 0 ? -Infinity : delay.startMsOf(record, chunk);
    if (this.#isDelayOver(startMs)) return this.#add(record, NO_HISTORY);
    if (!delay.isOutOfOrder(record, chunk, log.chunkAt(chunk.to, 'new', this.#demand.reads))) {
      window.delayedHead = { offset: record.offset, startMs };
      return false;
    }
    putJoined(window, undelivered(record.offset, { type: 'Delayed', startMs }));
    return true;
  }

  /** The most jobs in a response that has this attempt of one. */
  #sizeMax(deliveryCount: number, isAlone: boolean): number {
    const { configs } = this.#source.rules;
    const { freeSlots } = this.#demand;
    // A last attempt must not wait in a worker, which could crash before it has started.
    const startedCount =
      deliveryCount >= configs.deliveryCountMax ? (freeSlots ?? Infinity) : Infinity;
    if (isAlone) return Math.min(1, startedCount);
    return freeSlots === undefined ? deliverySizeMax(deliveryCount, configs) : startedCount;
  }

  /** @returns whether the record fits. */
  #add(record: ChunkRecord, history: History): boolean {
    const { key, error, suspicion } = history;
    const deliveryCount = history.deliveryCount + 1;
    const countMax = this.#sizeMax(deliveryCount, suspicion === 'suspect');
    if (this.#demand.takenCount >= countMax) {
      this.#demand.lacksSlots ||= this.#demand.freeSlots !== undefined;
      return false;
    }
    if (!this.#demand.take(addedBytesOf(record, this.records.at(-1)), countMax)) return false;
    const last = this.runs.at(-1);
    const isAlike =
      last?.deliveryCount === deliveryCount && last.error === error && last.suspicion === suspicion;
    if (isAlike && (key ?? last.key) === undefined && last.from + last.count === record.offset)
      last.count += 1;
    else this.runs.push({ from: record.offset, count: 1, deliveryCount, key, error, suspicion });
    this.records.push(record);
    return true;
  }
}

/** The next offsets that are due. */
function offsetsIn(due: SortedRanges<HeldRange>, from: number, countMax: number): number[] {
  const offsets: number[] = [];
  for (let at = from; offsets.length < countMax; at += 1) {
    const range = due.firstAfter(at);
    if (range === undefined) break;
    at = Math.max(at, range.from);
    offsets.push(at);
  }
  return offsets;
}
