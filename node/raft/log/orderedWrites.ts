/**
 * All changes of a Raft server's files, in one order. They block until `useQueue`, while the server
 * starts, and run in the background from then on.
 *
 * An operation runs only after all that were added before it have succeeded. So a record may state
 * that something is durable as soon as the sync for it has been added. Nothing outside this disk
 * may learn that before `whenDone`.
 */
import type { WalrusError } from '../../../base/errors.ts';
import type { Clock } from '../../../base/system/clock.ts';
import type { Disk } from '../../../base/system/disk.ts';
import type { DiskOperation, DiskQueue } from '../../../base/system/diskQueue.ts';
import { OperationRunner } from '../../../base/system/operationRunner.ts';

export type WriteCallback = (error: WalrusError | null) => void;

interface Job {
  readonly operations: readonly DiskOperation[];
  /** Whether DISK_FULL is the caller's matter. Every other failure is final. */
  readonly mayLackSpace: boolean;
  readonly done: WriteCallback;
}

export class OrderedWrites {
  /** The first failure. Nothing runs after it. */
  failure: WalrusError | null = null;
  readonly #runner: OperationRunner;
  #queue: DiskQueue | null = null;
  #onFailure: (error: WalrusError) => void = () => undefined;
  /** Added, and not in a job yet. */
  #operations: DiskOperation[] = [];
  /** The first one is in flight. */
  readonly #jobs: Job[] = [];
  #clock: Clock | null = null;
  #jobStartMs = 0;
  #isClosed = false;

  constructor(disk: Disk) {
    this.#runner = new OperationRunner(disk);
  }

  useQueue(queue: DiskQueue, clock: Clock, onFailure: (error: WalrusError) => void): void {
    this.#runner.close();
    this.#queue = queue;
    this.#clock = clock;
    this.#onFailure = onFailure;
  }

  /** How long the disk has been at its present job; 0 without one. */
  get ageMs(): number {
    return this.#clock && this.#jobs.length > 0 ? this.#clock.monotonicMs() - this.#jobStartMs : 0;
  }

  /**
   * Adds operations that must succeed. With a queue, they begin at the next `whenDone` or
   * `attempt`.
   * @throws {WalrusError} `failure`
   */
  add(...operations: DiskOperation[]): void {
    if (this.#queue) this.#operations.push(...operations);
    else this.failure ??= this.#runner.runAll(operations).error;
    if (this.failure) throw this.failure;
  }

  /**
   * Calls back once all that was added has succeeded, which may be at once. Never after a failure.
   */
  whenDone(done: () => void = () => undefined): void {
    this.#submit({ operations: this.#operations.splice(0), mayLackSpace: false, done });
  }

  /**
   * Runs operations that may find the disk full, and calls back with that error or null.
   * @throws {WalrusError} `failure`, without a queue
   */
  attempt(operations: readonly DiskOperation[], done: WriteCallback): void {
    if (this.#operations.length > 0) this.whenDone();
    this.#submit({ operations, mayLackSpace: true, done });
    if (this.failure && !this.#queue) throw this.failure;
  }

  /** Drops what has not begun. Resolves once the files no longer change. */
  close(): Promise<void> {
    this.#isClosed = true;
    this.#runner.close();
    return this.#queue?.close() ?? Promise.resolve();
  }

  #submit(job: Job): void {
    if (this.failure || this.#isClosed) return;
    this.#jobs.push(job);
    if (this.#jobs.length === 1) this.#run(job);
  }

  #run(job: Job): void {
    this.#jobStartMs = this.#clock?.monotonicMs() ?? 0;
    if (this.#queue && job.operations.length > 0)
      this.#queue.commit(job.operations, [], ({ error }) => this.#end(job, error));
    else this.#end(job, this.#runner.runAll(job.operations).error);
  }

  #end(job: Job, error: WalrusError | null): void {
    if (this.#isClosed) return;
    if (error && !(job.mayLackSpace && error.code === 'DISK_FULL')) {
      this.failure = error;
      this.#onFailure(error);
      return;
    }
    job.done(error); // still in the list, so that jobs which it adds wait their turn
    this.#jobs.shift();
    this.#runNext();
  }

  #runNext(): void {
    const [next] = this.#jobs;
    if (next && !this.#isClosed) this.#run(next);
  }
}
