/**
 * Chooses the records of one delivery: retries first, then new ones. It settles gaps on the way
 * (Q2).
 */
import { type ChunkRecord, recordsFrom } from './chunk.ts';
import { type ShareRules, ABANDONED } from './outcomes.ts';
import type { ShareLog } from './shareLog.ts';
import type { HeldRange, ShareWindow } from './shareWindow.ts';

/** How much a request can still take. Each partition subtracts what it delivers. */
export interface Demand {
  records: number;
  bytes: number;
}

/** What a selection needs of its share partition. */
export interface SelectionSource {
  readonly window: ShareWindow;
  readonly log: ShareLog;
  readonly rules: ShareRules;
  /** How many more records may become pending. */
  readonly newCountMax: number;

  /** How long the delivery delay still holds a record back. */
  readonly waitMsOf: (record: ChunkRecord) => number;
}

export class Selection {
  readonly records: ChunkRecord[] = [];
  readonly ranges: { readonly from: number; count: number; readonly deliveryCount: number }[] = [];
  hasSettledGap = false;
  /** When a record that is held back becomes available. */
  dueMs = Infinity;
  readonly #source: SelectionSource;
  readonly #demand: Demand;

  constructor(source: SelectionSource, demand: Demand) {
    this.#source = source;
    this.#demand = demand;
    if (source.window.counts.Waiting > 0) this.#addRetries();
    this.#addNew();
  }

  get #freeCount(): number {
    const {
      window: { counts },
      rules,
    } = this.#source;
    const lockCount =
      rules.settings.lockCountMax - counts.Locked - counts.InSession - this.records.length;
    return this.#demand.bytes > 0 ? Math.min(lockCount, this.#demand.records) : 0;
  }

  #addRetries(): void {
    const { window, rules } = this.#source;
    for (const range of window.pending.filter(({ state }) => state === 'Waiting')) {
      if (range.dueMs > rules.nowMs) this.dueMs = Math.min(this.dueMs, range.dueMs);
      else if (!this.#addRetry(range)) return;
    }
  }

  /** @returns whether all of the range was taken. */
  #addRetry({ from, count, deliveryCount, label }: HeldRange): boolean {
    const { window, log, rules } = this.#source;
    // The last attempt goes alone, so that a record which kills its worker takes no other along.
    const isAlone = label === ABANDONED && deliveryCount + 1 >= rules.settings.deliveryCountMax;
    if (isAlone)
      this.#demand.records = Math.min(this.#demand.records, Number(this.records.length === 0));
    for (let at = from; at < from + count;) {
      const chunk = this.#freeCount > 0 ? log.chunkAt(at, 'retry') : undefined;
      if (chunk === undefined) return false;
      const [record] = recordsFrom(chunk, at, 1);
      if (record?.offset === at) {
        this.#add(record, deliveryCount + 1);
        at += 1;
        continue;
      }
      // Compaction or a forced recovery has removed records since their last delivery.
      const gapEnd = Math.min(record?.offset ?? chunk.to, from + count);
      window.edit(at, gapEnd, () => null);
      this.hasSettledGap = true;
      at = gapEnd;
    }
    return true;
  }

  #addNew(): void {
    const { window, log, newCountMax } = this.#source;
    const countMax = this.records.length + newCountMax;
    for (let at = window.nextOffset; ;) {
      const wanted = Math.min(this.#freeCount, countMax - this.records.length);
      const chunk = wanted > 0 ? log.chunkAt(at, 'new') : undefined;
      if (chunk === undefined) return;
      const records = recordsFrom(chunk, at, wanted);
      const gapEnd = records[0]?.offset ?? chunk.to;
      if (at === window.nextOffset && gapEnd > at) {
        window.nextOffset = gapEnd;
        this.hasSettledGap = true;
      }
      if (!records.every((record) => this.#addIfDue(record))) return;
      at = chunk.to;
    }
  }

  #addIfDue(record: ChunkRecord): boolean {
    const { rules, waitMsOf } = this.#source;
    const waitMs = rules.settings.delayMs === 0 ? 0 : waitMsOf(record);
    if (waitMs > 0) this.dueMs = Math.min(this.dueMs, rules.nowMs + waitMs);
    if (waitMs > 0 || this.#demand.bytes <= 0) return false;
    this.#add(record, 1);
    return true;
  }

  #add(record: ChunkRecord, deliveryCount: number): void {
    const last = this.ranges.at(-1);
    if (last?.deliveryCount === deliveryCount && last.from + last.count === record.offset)
      last.count += 1;
    else this.ranges.push({ from: record.offset, count: 1, deliveryCount });
    this.records.push(record);
    this.#demand.records -= 1;
    this.#demand.bytes -= record.end - record.start;
  }
}
