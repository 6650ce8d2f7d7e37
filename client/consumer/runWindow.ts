/**
 * The records of one partition that `run()` has taken, from the first unfinished one on. They
 * finish in any order, and only those before that one may be committed. Pure.
 */
import type { Offset } from '../../base/units.ts';
import type { ConsumedRecord } from './consumedBatch.ts';
import type { Cursor } from './cursor.ts';

/** In a closed window. More would let a record that always fails delay every stop and rebalance. */
const CLOSING_ATTEMPT_COUNT_MAX = 4;

/** One record's way through the handler. */
export interface Task {
  readonly window: RunWindow;
  readonly offset: Offset;
  readonly sizeBytes: number;
  /** null once it is finished, so that it keeps no buffer alive. */
  record: ConsumedRecord<unknown, unknown> | null;
  attemptCount: number;
}

export class RunWindow {
  readonly cursor: Cursor;
  /** Of its tasks, including the finished ones: a waiting record keeps their buffer alive too. */
  sizeBytes = 0;
  /** The tasks that have neither finished nor been dropped. */
  activeCount = 0;
  /** The tasks that have not had an attempt. */
  waitingCount = 0;
  /** In the order of their offsets, which may have gaps. The first one is unfinished. */
  readonly #tasks: Task[] = [];
  #lastStarted = -1;
  /** null while it is open. Afterwards, only tasks before this offset start, until this time. */
  #closing: { beforeOffset: number; readonly untilMs: number } | null = null;

  constructor(cursor: Cursor) {
    this.cursor = cursor;
  }

  get isOpen(): boolean {
    return this.#closing === null;
  }

  get taskCount(): number {
    return this.#tasks.length;
  }

  get firstUnfinished(): Offset | undefined {
    return this.#tasks[0]?.offset;
  }

  /** How many records the handler has got that a commit would leave out. */
  get repeatedCount(): number {
    return this.#tasks.filter(({ attemptCount }) => attemptCount > 0).length;
  }

  add(record: ConsumedRecord<unknown, unknown>, sizeBytes: number): Task {
    const task = { window: this, offset: record.offset, sizeBytes, record, attemptCount: 0 };
    this.#tasks.push(task);
    this.sizeBytes += sizeBytes;
    this.activeCount += 1;
    this.waitingCount += 1;
    return task;
  }

  /**
   * Takes no more records. Until a time, those that others have overtaken may still start or be
   * retried, so that the commit can cover everything that has finished.
   */
  close(untilMs: number): void {
    this.#closing = {
      beforeOffset: this.#closing?.beforeOffset ?? this.#lastStarted,
      untilMs: Math.min(untilMs, this.#closing?.untilMs ?? Infinity),
    };
  }

  mayStart({ offset, attemptCount }: Task, nowMs: () => number): boolean {
    const closing = this.#closing;
    if (closing === null) return true;
    if (attemptCount >= CLOSING_ATTEMPT_COUNT_MAX) return false;
    return offset < closing.beforeOffset && nowMs() < closing.untilMs;
  }

  start(task: Task): void {
    if (task.attemptCount === 0) this.waitingCount -= 1;
    task.attemptCount += 1;
    this.#lastStarted = Math.max(this.#lastStarted, task.offset);
  }

  finish(task: Task): void {
    task.record = null;
    this.activeCount -= 1;
    for (let first = this.#tasks[0]; first?.record === null; first = this.#tasks[0]) {
      this.sizeBytes -= first.sizeBytes;
      this.#tasks.shift();
    }
  }

  /** Leaves a task of a closed window unfinished. Later ones must not overtake it. */
  drop({ offset }: Task): void {
    this.activeCount -= 1;
    if (this.#closing !== null)
      this.#closing.beforeOffset = Math.min(this.#closing.beforeOffset, offset);
  }
}
