/**
 * Keeps the cursors in step with what `run()` has finished, and bounds how far it reads ahead.
 * `cursor.done` never passes an unfinished record.
 */
import { firstOf } from '../../base/scheduling/firstOf.ts';
import type { Offset } from '../../base/units.ts';
import type { ClientWorld } from '../world.ts';
import type { ConsumedRecord } from './consumedBatch.ts';
import type { Cursor } from './cursor.ts';
import type { LoopSource } from './loops.ts';
import { keyOf, nameOf } from './readPartition.ts';
import { RunWindow, type Task } from './runWindow.ts';
import { throttle } from './throttle.ts';

export interface WindowLimits {
  /** Of one partition. */
  readonly taskCountMax: number;
  /** Of all together. Beyond it, a partition takes no more while one of its records waits. */
  readonly sizeBytesMax: number;
}

export class RunWindows {
  readonly #world: ClientWorld;
  readonly #source: LoopSource;
  readonly #limits: WindowLimits;
  /** The windows whose progress counts. Handlers may still be running for others. */
  readonly #windows = new Map<Cursor, RunWindow>();
  /** The functions that let full windows take records again. */
  readonly #releases = new Map<RunWindow, () => void>();
  /** Called when a window closes or ends. */
  readonly #listeners = new Set<() => void>();
  #sizeBytes = 0;

  constructor(world: ClientWorld, source: LoopSource, limits: WindowLimits) {
    this.#world = world;
    this.#source = source;
    this.#limits = limits;
  }

  get cursors(): Cursor[] {
    return [...this.#windows.keys()];
  }

  firstUnfinished(cursor: Cursor): Offset | undefined {
    return this.#windows.get(cursor)?.firstUnfinished;
  }

  add(cursor: Cursor, record: ConsumedRecord<unknown, unknown>, sizeBytes: number): Task {
    const window = this.#windows.get(cursor) ?? new RunWindow(cursor);
    this.#windows.set(cursor, window);
    this.#sizeBytes += sizeBytes;
    return window.add(record, sizeBytes);
  }

  /** Holds a partition back if its window is full. */
  limit(window: RunWindow): void {
    if (!window.isOpen || !this.#exceeds(window, 1) || this.#releases.has(window)) return;
    const name = nameOf(window.cursor.read);
    this.#releases.set(window, throttle(this.#world.clock, this.#source.ahead, name));
  }

  #exceeds({ taskCount, waitingCount }: RunWindow, ratio: number): boolean {
    const { taskCountMax, sizeBytesMax } = this.#limits;
    if (taskCount >= ratio * taskCountMax) return true;
    return waitingCount > 0 && this.#sizeBytes >= ratio * sizeBytesMax;
  }

  #release(window: RunWindow): void {
    this.#releases.get(window)?.();
    this.#releases.delete(window);
  }

  finish(task: Task): void {
    const { window } = task;
    const { cursor, sizeBytes } = window;
    window.finish(task);
    if (this.#windows.get(cursor) !== window) return;
    this.#sizeBytes -= sizeBytes - window.sizeBytes;
    cursor.done = window.firstUnfinished ?? cursor.position;
    // Waiting for half the room saves reopening the batch for each record.
    if (this.#releases.size > 0 && !this.#exceeds(window, 1 / 2)) this.#release(window);
    this.#endIfIdle(window);
  }

  drop(task: Task): void {
    task.window.drop(task);
    this.#endIfIdle(task.window);
  }

  /** As `RunWindow.close`. The window ends with its last task. */
  close(cursor: Cursor, untilMs: number): void {
    const window = this.#windows.get(cursor);
    if (window === undefined) return;
    window.close(untilMs);
    this.#notify();
    this.#endIfIdle(window);
  }

  #endIfIdle(window: RunWindow): void {
    if (window.isOpen || window.activeCount > 0) return;
    if (this.#windows.get(window.cursor) === window) this.end(window.cursor);
  }

  /** Ends a window now, and puts back what is unfinished. */
  end(cursor: Cursor): void {
    const count = this.#windows.get(cursor)?.repeatedCount ?? 0;
    const start = this.firstUnfinished(cursor);
    this.cancel(cursor);
    if (start === undefined) return;
    if (this.#source.owns(cursor)) this.#source.refetch(cursor, start);
    else cursor.position = start;
    if (count === 0) return;
    this.#world.warn?.(
      `run() has not finished the record at offset ${start} of ${keyOf(cursor.read)}, so the ` +
        `next reader continues there, and repeats ${count} of the records that the handler has got`,
    );
  }

  /** Forgets a window whose cursor has moved or is lost. Nothing more of it starts or counts. */
  cancel(cursor: Cursor): void {
    const window = this.#windows.get(cursor);
    if (window === undefined) return;
    window.close(-Infinity);
    this.#windows.delete(cursor);
    this.#sizeBytes -= window.sizeBytes;
    this.#release(window);
    this.#notify();
  }

  has(cursor: Cursor): boolean {
    return this.#windows.has(cursor);
  }

  /** Waits for a condition on windows that close or end, but no longer than a time. */
  async until(isMet: () => boolean, withinMs: number): Promise<void> {
    if (isMet()) return;
    await firstOf(this.#world.clock, withinMs, [
      (wake) => {
        const listener = (): void => (isMet() ? wake() : undefined);
        this.#listeners.add(listener);
        return () => this.#listeners.delete(listener);
      },
    ]);
  }

  #notify(): void {
    for (const listener of this.#listeners) listener();
  }
}
