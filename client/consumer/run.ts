/**
 * `run()`: calls a handler for several records at once, and for each key's records in order.
 *
 * The records of a key form a lane, and a worker handles one lane until it is empty. A record is
 * taken only while a worker is free, so only records whose key is busy ever wait. A failing record
 * keeps its worker: an outage then costs `concurrency` attempts per backoff, and with one worker
 * nothing overtakes.
 */
import { assertDefined } from '../../base/assert.ts';
import type { Offset } from '../../base/units.ts';
import { limitedLog } from '../limitedLog.ts';
import type { ClientWorld } from '../world.ts';
import type { ConsumedRecord, VisitedRecord } from './consumedBatch.ts';
import type { Cursor } from './cursor.ts';
import type { LoopSource, Loops, RecordSink } from './loops.ts';
import { keyOf } from './readPartition.ts';
import { RETRY_BACKOFF } from './retryDelays.ts';
import type { RunSettings } from './runOptions.ts';
import type { Task } from './runWindow.ts';
import { RunWindows } from './runWindows.ts';

/** How far a partition is read past its first unfinished record. A crash repeats that many. */
const AHEAD_COUNT_MIN = 1000;
const AHEAD_COUNT_PER_WORKER = 4;
/** How long overtaken records still start, once a partition is being given up. */
const CATCH_UP_MS_MAX = 10_000;

interface Lane {
  /** null for a record without a key, which has a lane of its own. */
  readonly name: string | null;
  readonly tasks: Task[];
}

type Source = LoopSource & { readonly loops: Loops };

export class Run implements RecordSink {
  readonly #world: ClientWorld;
  readonly #source: Source;
  readonly #settings: RunSettings;
  readonly #windows: RunWindows;
  readonly #log: (message: string, error: unknown) => void;
  /** By partition and key. They outlast seeks and rebalances, as running handlers do. */
  readonly #lanes = new Map<string, Lane>();
  /** The lanes without a worker: a new one, and those of paused partitions. */
  #unserved: Lane[] = [];
  #workerCount = 0;
  /** Of the record that `add` gets next, before it is deserialized. */
  #key: string | null = null;
  #sizeBytes = 0;
  /** The window that `add` has grown last. */
  #grown: Task['window'] | null = null;
  /** Whether a position has moved since the records began to be read. */
  #hasMoved = false;
  #isStopped = false;
  #wake: (() => void) | null = null;
  readonly #abandoned = Promise.withResolvers<undefined>();
  readonly #nowMs = (): number => this.#world.clock.monotonicMs();

  constructor(
    world: ClientWorld,
    source: Source,
    settings: RunSettings & { readonly maxBufferedBytes: number },
  ) {
    this.#world = world;
    this.#source = source;
    this.#settings = settings;
    this.#log = limitedLog(world);
    this.#windows = new RunWindows(world, source, {
      taskCountMax: Math.max(AHEAD_COUNT_MIN, AHEAD_COUNT_PER_WORKER * settings.concurrency),
      sizeBytesMax: settings.maxBufferedBytes,
    });
  }

  /** Ends once no handler is running, or at `abandon`. @throws What a loop would throw. */
  async execute(): Promise<void> {
    await Promise.race([this.#readAll(), this.#abandoned.promise]);
    this.#source.ahead.throwIfFailed();
  }

  async #readAll(): Promise<void> {
    try {
      // After the end of `until`, a running handler may still seek, or learn of a failed send.
      do {
        this.#hasMoved = false;
        await this.#read();
        await this.#untilIdle();
      } while (this.#mustReadAgain);
    } finally {
      this.stop();
      await this.#untilIdle();
    }
  }

  get #mustReadAgain(): boolean {
    return this.#hasMoved && !this.#isStopped;
  }

  async #read(): Promise<void> {
    const records = this.#source.loops.feed();
    while ((await records.next()).done !== true) {
      this.#startWorkers();
      this.#windows.limit(assertDefined(this.#grown, 'The loop has added a record'));
      while (this.#workerCount >= this.#settings.concurrency) await this.#changed();
    }
  }

  async #untilIdle(): Promise<void> {
    while (this.#workerCount + this.#unserved.length > 0) {
      if (this.#mustReadAgain) return;
      await this.#changed();
    }
  }

  #changed(): Promise<void> {
    return new Promise((resolve) => (this.#wake = resolve));
  }

  visit(record: VisitedRecord): void {
    const { bytes, keyStart, keyLength, valueLength } = record;
    this.#key = keyLength < 0 ? null : bytes.toString('latin1', keyStart, keyStart + keyLength);
    this.#sizeBytes = Math.max(keyLength, 0) + Math.max(valueLength, 0);
  }

  add(cursor: Cursor, record: ConsumedRecord<unknown, unknown>): void {
    let sizeBytes = this.#sizeBytes;
    for (const { key, value } of record.headers) sizeBytes += key.length + (value?.length ?? 0);
    const task = this.#windows.add(cursor, record, sizeBytes);
    this.#grown = task.window;
    const name = this.#key === null ? null : `${keyOf(record)}/${this.#key}`;
    const busy = name === null ? undefined : this.#lanes.get(name);
    if (busy !== undefined) {
      busy.tasks.push(task);
      return;
    }
    const lane = { name, tasks: [task] };
    if (name !== null) this.#lanes.set(name, lane);
    this.#unserved.push(lane);
  }

  firstUnfinished(cursor: Cursor): Offset | undefined {
    return this.#windows.firstUnfinished(cursor);
  }

  /** Whether a partition has records that are running or may still start. */
  isBusyWith(cursor: Cursor): boolean {
    return this.#windows.has(cursor);
  }

  /** Continues with the records of partitions that are no longer paused. */
  resume(): void {
    // Later, so that no handler runs inside the program's call.
    void Promise.resolve().then(() => this.#startWorkers());
  }

  /** Starts only what the last commit of a partition needs. */
  wrapUp(cursor: Cursor): void {
    this.#windows.close(cursor, this.#nowMs() + CATCH_UP_MS_MAX);
    this.#dropUnserved();
  }

  /** Waits for partitions that `wrapUp` has got. What finishes after the time does not count. */
  async untilWrappedUp(cursors: readonly Cursor[], withinMs: number): Promise<void> {
    await this.#windows.until(() => !cursors.some((each) => this.isBusyWith(each)), withinMs);
    for (const cursor of cursors) this.#windows.end(cursor);
    this.#dropUnserved();
  }

  /** Forgets the records of a partition that has moved or is lost. */
  cancel(cursor: Cursor): void {
    this.#hasMoved = true;
    this.#windows.cancel(cursor);
    this.#dropUnserved();
  }

  /** Wraps up all partitions. The caller ends the loop. */
  stop(): void {
    this.#isStopped = true;
    for (const cursor of this.#windows.cursors) this.wrapUp(cursor);
  }

  /** Ends without waiting for the running handlers, whose records stay unfinished. */
  abandon(): void {
    for (const cursor of this.#windows.cursors) this.#windows.end(cursor);
    this.#dropUnserved();
    this.#abandoned.resolve(undefined);
  }

  /** Drops the records that will not start, without waiting for a free worker. */
  #dropUnserved(): void {
    this.#unserved = this.#unserved.filter((lane) => this.#nextOf(lane) !== undefined);
    this.resume();
    this.#wake?.();
  }

  /** Returns a lane's next record, after dropping those that will not start. */
  #nextOf({ name, tasks }: Lane): Task | undefined {
    for (let task = tasks[0]; task !== undefined; task = tasks[0]) {
      const { window } = task;
      if (window.isOpen || (window.mayStart(task, this.#nowMs) && !this.#isPaused(task)))
        return task;
      tasks.shift();
      this.#windows.drop(task);
    }
    if (name !== null) this.#lanes.delete(name);
    return undefined;
  }

  #isPaused({ window }: Task): boolean {
    return this.#source.ahead.pauses.isPaused(window.cursor.read);
  }

  #startWorkers(): void {
    const isDue = ({ tasks: [task] }: Lane): boolean =>
      task?.window.isOpen !== true || !this.#isPaused(task);
    while (this.#workerCount < this.#settings.concurrency) {
      const at = this.#unserved.findIndex(isDue);
      const [lane] = at < 0 ? [] : this.#unserved.splice(at, 1);
      if (lane === undefined) return;
      this.#workerCount += 1;
      void this.#work(lane).then(() => {
        this.#workerCount -= 1;
        this.#startWorkers();
        this.#wake?.();
      });
    }
  }

  async #work(lane: Lane): Promise<void> {
    const { handler } = this.#settings;
    for (let task = this.#nextOf(lane); task !== undefined; task = this.#nextOf(lane)) {
      if (this.#isPaused(task)) {
        this.#unserved.unshift(lane);
        return;
      }
      const record = assertDefined(task.record, 'A lane has only unfinished records');
      task.window.start(task);
      try {
        await handler(record);
      } catch (error) {
        await this.#backOff(task, error);
        continue;
      }
      this.#repeatAfterFailedSend();
      lane.tasks.shift();
      this.#windows.finish(task);
    }
  }

  async #backOff(task: Task, error: unknown): Promise<void> {
    const { window, offset, attemptCount } = task;
    const place = `offset ${offset} of ${keyOf(window.cursor.read)}`;
    this.#log(`attempt ${attemptCount} at ${place} failed in run()`, error);
    this.#repeatAfterFailedSend();
    const delayMs = RETRY_BACKOFF.jitteredMs(attemptCount - 1, this.#world.random);
    await this.#windows.until(() => !window.mayStart(task, this.#nowMs), delayMs);
  }

  /** The handler that gets the error of a buffered record need not be the one that has sent it. */
  #repeatAfterFailedSend(): void {
    const error = this.#source.barrier.reported;
    if (error === null || this.#isStopped) return;
    this.#log('run() repeats its uncommitted records, because a sent record is not stored', error);
    this.#source.repeatUnsafe();
  }
}
