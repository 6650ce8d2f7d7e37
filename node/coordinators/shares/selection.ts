/**
 * Chooses the records of one delivery: pending ones that are due first, then new ones. It settles
 * gaps on the way (Q2).
 */
import { RUN_AT_HEADER, runAtMsOf } from '../../../protocol/jobTime.ts';
import { type DeliveryChunk, type ChunkRecord, addedBytesOf, recordsFrom } from './chunk.ts';
import type { DeliveryDelay } from './deliveryDelay.ts';
import type { OpenDemand } from './demand.ts';
import type { Dispatcher } from './dispatcher.ts';
import { DELAYED, NEW, SCHEDULED } from './labels.ts';
import {
  type ShareRules,
  deliverySizeMax,
  failed,
  isSuspect,
  putJoined,
  undelivered,
} from './outcomes.ts';
import { AHEAD_COUNT_MAX, type ShareLog } from './shareLog.ts';
import type { HeldRange } from './heldRange.ts';
import type { ShareWindow } from './shareWindow.ts';
import type { SortedRanges } from './sortedRanges.ts';
import { ownFailure } from './storedErrors.ts';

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
}

/** What a lock takes over from the range that waited. */
type History = Pick<HeldRange, 'deliveryCount' | 'key' | 'error'>;

/** Consecutive records to lock. */
interface Run extends History {
  readonly from: number;
  count: number;
}

const NO_HISTORY: History = { deliveryCount: 0 };

/** Unless the demand is one record, lock them in the same turn: the window may have passed them. */
export class Selection {
  /** Both are in order of their offsets. */
  readonly records: ChunkRecord[] = [];
  readonly runs: Run[] = [];
  /** Whether its one record may have killed a worker. */
  isAlone = false;
  /** When a record that is held back becomes available. */
  dueMs = Infinity;
  readonly #source: SelectionSource;
  readonly #demand: OpenDemand;

  constructor(source: SelectionSource, demand: OpenDemand) {
    const { window, rules, dispatcher } = source;
    this.#source = source;
    this.#demand = demand;
    if (rules.configs.isPaused || dispatcher?.isLoaded === false) return;
    this.dueMs = window.due.advance(rules);
    this.#addDue(window.due.abandoned);
    const abandonedCount = this.records.length;
    this.#addDue(window.due.others);
    if (dispatcher === null && !this.#isHeadWaiting()) this.#addNew();
    if (abandonedCount === 0) return;
    this.records.sort((a, b) => a.offset - b.offset);
    this.runs.sort((a, b) => a.from - b.from);
  }

  get #freeCount(): number {
    const { window, rules } = this.#source;
    const lockedCount = window.counts.Locked + window.counts.InSession + this.records.length;
    return Math.min(rules.configs.lockCountMax - lockedCount, this.#demand.records);
  }

  /** Takes ranges until one cannot go. That one goes first in a later delivery. */
  #addDue(due: SortedRanges<HeldRange>): void {
    for (let range = due.firstAfter(0); range !== undefined && this.#addRange(range, due);)
      range = due.firstAfter(range.from + range.count);
  }

  #isDelayOver(startMs: number): boolean {
    const { configs, nowMs, wallMs } = this.#source.rules;
    const atMs = nowMs + (startMs + configs.delayMs - wallMs);
    if (atMs > nowMs) this.dueMs = Math.min(this.dueMs, atMs);
    return atMs <= nowMs;
  }

  /** @returns whether later ranges may follow. */
  #addRange(range: HeldRange, due: SortedRanges<HeldRange>): boolean {
    const isAlone = isSuspect(range, this.#source.rules.configs);
    if (isAlone && !this.#maySuspectGo(range)) return false;
    if (this.#isEarly(range)) return true;
    return this.#addRecords(range, due, isAlone);
  }

  #addRecords(range: HeldRange, due: SortedRanges<HeldRange>, isAlone: boolean): boolean {
    const { window, log } = this.#source;
    const end = range.from + range.count;
    for (let at = range.from; at < end;) {
      if (this.#freeCount <= 0) return false;
      const from = at;
      const chunk = log.chunkAt(at, 'retry', this.#demand.reads, () => offsetsIn(due, from));
      if (chunk === undefined) return false;
      const [record] = recordsFrom(chunk, at, 1);
      if (record?.offset === at) {
        if (this.#admits(range, record) && !this.#add(record, range, isAlone)) return false;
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

  /** The wall clock may have been put back since a scheduled job became due. It waits again. */
  #isEarly(range: HeldRange): boolean {
    const { window, rules } = this.#source;
    if (range.label !== SCHEDULED || range.retryAtMs <= rules.wallMs) return false;
    const dueMs = rules.nowMs + range.retryAtMs - rules.wallMs;
    window.put({ ...range, dueMs });
    this.dueMs = Math.min(this.dueMs, dueMs);
    return true;
  }

  #admits(range: HeldRange, record: ChunkRecord): boolean {
    if (range.label === NEW && this.#failsForTime(record, range)) return false;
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

  /** A worker may run several deliveries at once, so last attempts also wait for each other. */
  #maySuspectGo({ deliveryCount }: HeldRange): boolean {
    const { window, rules } = this.#source;
    const { deliveryCountMax } = rules.configs;
    if (this.#demand.takenCount > 0) return false;
    if (deliveryCount + 1 < deliveryCountMax) return true;
    return ![...window.locked].some(
      (range) => range.isAlone === true && range.deliveryCount >= deliveryCountMax,
    );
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

  #addNew(): void {
    const { window, log, newCountMax } = this.#source;
    let at = window.nextOffset;
    let leftCount = newCountMax;
    for (;;) {
      const wanted = Math.min(this.#freeCount, leftCount);
      const chunk = wanted > 0 ? log.chunkAt(at, 'new', this.#demand.reads) : undefined;
      if (chunk === undefined) return;
      const records = recordsFrom(chunk, at, wanted);
      const gapEnd = records[0]?.offset ?? chunk.to;
      if (at === window.nextOffset && gapEnd > at) window.nextOffset = gapEnd;
      if (!records.every((record) => this.#pass(record, chunk))) return;
      leftCount -= records.length;
      const last = records.at(-1);
      at = last === undefined ? chunk.to : last.offset + 1;
    }
  }

  /** Takes a new record, or sets it aside until it is due. @returns whether it did either. */
  #pass(record: ChunkRecord, chunk: DeliveryChunk): boolean {
    const { window, log, rules, delay } = this.#source;
    if (record.headersAt !== 0 && this.#failsForTime(record, NO_HISTORY)) return true;
    const startMs = rules.configs.delayMs === 0 ? -Infinity : delay.startMsOf(record, chunk);
    if (this.#isDelayOver(startMs)) return this.#add(record, NO_HISTORY, false);
    if (!delay.isOutOfOrder(record, chunk, log.chunkAt(chunk.to, 'new', this.#demand.reads))) {
      window.delayedHead = { offset: record.offset, startMs };
      return false;
    }
    putJoined(window, { ...undelivered(record.offset), label: DELAYED, retryAtMs: startMs });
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
  #add(record: ChunkRecord, history: History, isAlone: boolean): boolean {
    const { key, error } = history;
    const deliveryCount = history.deliveryCount + 1;
    const countMax = this.#sizeMax(deliveryCount, isAlone);
    if (this.#demand.takenCount >= countMax) {
      this.#demand.lacksSlots ||= this.#demand.freeSlots !== undefined;
      return false;
    }
    if (!this.#demand.take(addedBytesOf(record, this.records.at(-1)), countMax)) return false;
    const last = this.runs.at(-1);
    const isAlike = last?.deliveryCount === deliveryCount && last.error === error;
    if (isAlike && (key ?? last.key) === undefined && last.from + last.count === record.offset)
      last.count += 1;
    else this.runs.push({ from: record.offset, count: 1, deliveryCount, key, error });
    this.records.push(record);
    this.isAlone = isAlone;
    return true;
  }
}

/** The next offsets that are due. */
function offsetsIn(due: SortedRanges<HeldRange>, from: number): number[] {
  const offsets: number[] = [];
  for (let at = from; offsets.length < AHEAD_COUNT_MAX; at += 1) {
    const range = due.firstAfter(at);
    if (range === undefined) break;
    at = Math.max(at, range.from);
    offsets.push(at);
  }
  return offsets;
}
