/**
 * Chooses the records of one delivery: retries first, then new ones. It settles gaps on the way
 * (Q2).
 */
import { type DeliveryChunk, type ChunkRecord, addedBytesOf, recordsFrom } from './chunk.ts';
import type { DeliveryDelay } from './deliveryDelay.ts';
import type { OpenDemand } from './demand.ts';
import { type ShareRules, DELAYED, deliverySizeMax, isSuspect, undelivered } from './outcomes.ts';
import type { ShareLog } from './shareLog.ts';
import { type HeldRange, type ShareWindow, isLocked } from './shareWindow.ts';

/** What a selection needs of its share partition. */
export interface SelectionSource {
  readonly window: ShareWindow;
  readonly log: ShareLog;
  readonly rules: ShareRules;
  readonly delay: DeliveryDelay;
  /** How many more records may become pending. */
  readonly newCountMax: number;
}

/** Unless the demand is one record, lock them in the same turn: the window may have passed them. */
export class Selection {
  readonly records: ChunkRecord[] = [];
  readonly ranges: { readonly from: number; count: number; readonly deliveryCount: number }[] = [];
  hasChangedWindow = false;
  /** Whether its one record may have killed a worker. */
  isAlone = false;
  /** When a record that is held back becomes available. */
  dueMs = Infinity;
  readonly #source: SelectionSource;
  readonly #demand: OpenDemand;
  #isLastAttemptRunning: boolean | undefined;

  constructor(source: SelectionSource, demand: OpenDemand) {
    this.#source = source;
    this.#demand = demand;
    if (source.window.counts.Waiting > 0) this.#addRetries();
    if (!this.#isHeadWaiting()) this.#addNew();
  }

  get #freeCount(): number {
    const { window, rules } = this.#source;
    const lockedCount = window.counts.Locked + window.counts.InSession + this.records.length;
    return Math.min(rules.settings.lockCountMax - lockedCount, this.#demand.records);
  }

  #addRetries(): void {
    const due = this.#source.window.pending.filter(
      ({ state, label, retryAtMs, dueMs }) =>
        state === 'Waiting' &&
        (label === DELAYED ? this.#isDelayOver(retryAtMs) : this.#isDue(dueMs)),
    );
    for (const range of due) if (!this.#addRetry(range)) return;
  }

  #isDue(atMs: number): boolean {
    if (atMs <= this.#source.rules.nowMs) return true;
    this.dueMs = Math.min(this.dueMs, atMs);
    return false;
  }

  #isDelayOver(startMs: number): boolean {
    const { settings, nowMs, wallMs } = this.#source.rules;
    return this.#isDue(nowMs + (startMs + settings.delayMs - wallMs));
  }

  /** @returns whether later ranges may follow. */
  #addRetry(range: HeldRange): boolean {
    const { window, log, rules } = this.#source;
    const end = range.from + range.count;
    const isAlone = isSuspect(range, rules.settings);
    if (isAlone && !this.#maySuspectGo(range)) return true;
    if (this.#demand.takenCount >= deliverySizeMax(range.deliveryCount + 1, rules.settings))
      return true;
    for (let at = range.from; at < end;) {
      const chunk = this.#freeCount > 0 ? log.chunkAt(at, 'retry', this.#demand.reads) : undefined;
      if (chunk === undefined) return false;
      const [record] = recordsFrom(chunk, at, 1);
      if (record?.offset === at) {
        this.#add(record, range.deliveryCount + 1, isAlone);
        at += 1;
        continue;
      }
      // Compaction or a forced recovery has removed records since their last delivery.
      const gapEnd = Math.min(record?.offset ?? chunk.to, end);
      window.edit(at, gapEnd, () => null);
      this.hasChangedWindow = true;
      at = gapEnd;
    }
    return true;
  }

  /** A worker may run several deliveries at once, so last attempts also wait for each other. */
  #maySuspectGo({ deliveryCount }: HeldRange): boolean {
    const { window, rules } = this.#source;
    const { deliveryCountMax } = rules.settings;
    if (this.#demand.takenCount > 0) return false;
    if (deliveryCount + 1 < deliveryCountMax) return true;
    this.#isLastAttemptRunning ??= window.pending.some(
      (range) =>
        isLocked(range) && range.isAlone === true && range.deliveryCount >= deliveryCountMax,
    );
    return !this.#isLastAttemptRunning;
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
      if (at === window.nextOffset && gapEnd > at) {
        window.nextOffset = gapEnd;
        this.hasChangedWindow = true;
      }
      if (!records.every((record) => this.#pass(record, chunk))) return;
      leftCount -= records.length;
      const last = records.at(-1);
      at = last === undefined ? chunk.to : last.offset + 1;
    }
  }

  /** Takes a new record, or sets it aside until it is due. @returns whether it did either. */
  #pass(record: ChunkRecord, chunk: DeliveryChunk): boolean {
    const { window, log, rules, delay } = this.#source;
    const startMs = rules.settings.delayMs === 0 ? -Infinity : delay.startMsOf(record, chunk);
    if (this.#isDelayOver(startMs)) return this.#add(record, 1, false);
    if (!delay.isOutOfOrder(record, chunk, log.chunkAt(chunk.to, 'new', this.#demand.reads))) {
      window.delayedHead = { offset: record.offset, startMs };
      return false;
    }
    const [last] = window.overlapping(record.offset - 1, record.offset);
    window.put(
      last?.label === DELAYED && last.retryAtMs === startMs
        ? { ...last, count: last.count + 1 }
        : { ...undelivered(record.offset), label: DELAYED, retryAtMs: startMs },
    );
    this.hasChangedWindow = true;
    return true;
  }

  /** @returns whether the record fits. If not, the demand is met. */
  #add(record: ChunkRecord, deliveryCount: number, isAlone: boolean): boolean {
    const countMax = isAlone ? 1 : deliverySizeMax(deliveryCount, this.#source.rules.settings);
    if (!this.#demand.take(addedBytesOf(record, this.records.at(-1)), countMax)) return false;
    const last = this.ranges.at(-1);
    if (last?.deliveryCount === deliveryCount && last.from + last.count === record.offset)
      last.count += 1;
    else this.ranges.push({ from: record.offset, count: 1, deliveryCount });
    this.records.push(record);
    this.isAlone = isAlone;
    return true;
  }
}
