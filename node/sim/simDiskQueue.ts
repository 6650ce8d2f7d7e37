/**
 * The queue of a simulated disk. Each sync takes virtual time, so a crash can end a commit between
 * any two. It checks that the bytes of a commit do not change while it is in flight.
 */
import { assert } from '../../base/assert.ts';
import { crc32c } from '../../base/binary/crc32c.ts';
import type { Clock } from '../../base/system/clock.ts';
import type { Disk } from '../../base/system/disk.ts';
import type {
  CommitCallback,
  CommitResult,
  DiskOperation,
  DiskQueue,
} from '../../base/system/diskQueue.ts';
import { OperationRunner, syncInBackground } from '../../base/system/operationRunner.ts';

/** As in SimDisk. */
interface QueueFates extends Disk {
  beforeWrites(callback: () => void): void;
  afterSync(path: string, callback: () => void): void;
  inBackground<Result>(work: () => Result): Result;
}

interface Commit {
  readonly operations: readonly DiskOperation[];
  readonly syncPaths: readonly string[];
  readonly done: CommitCallback;
  readonly checksum: number;
}

/** Of a large part, only both ends are compared. A reused buffer changes at its start. */
const CHECKED_BYTES = 256;

export class SimDiskQueue implements DiskQueue {
  readonly #disk: QueueFates;
  readonly #clock: Clock;
  readonly #isAlive: () => boolean;
  readonly #runner: OperationRunner;
  /** The first one is running. */
  readonly #commits: Commit[] = [];
  #onClosed: (() => void) | null = null;

  constructor(disk: QueueFates, clock: Clock, isAlive: () => boolean) {
    this.#disk = disk;
    this.#clock = clock;
    this.#isAlive = isAlive;
    this.#runner = new OperationRunner(disk, clock);
  }

  commit(
    operations: readonly DiskOperation[],
    syncPaths: readonly string[],
    done: CommitCallback,
  ): void {
    assert(this.#onClosed === null, 'A closed queue takes no commit');
    if (!this.#isAlive()) return;
    this.#commits.push({ operations, syncPaths, done, checksum: checksumOf(operations) });
    if (this.#commits.length === 1) this.#startNext();
  }

  close(): Promise<void> {
    return new Promise((resolve) => {
      this.#onClosed = resolve;
      if (this.#commits.length === 0 || !this.#isAlive()) resolve();
    });
  }

  #startNext(): void {
    const [commit] = this.#commits;
    if (commit) this.#disk.beforeWrites(() => this.#runFrom(commit, 0, false));
    else this.#onClosed?.();
  }

  /** @param hasWaited - The time for the sync at `first` has passed. */
  #runFrom(commit: Commit, first: number, hasWaited: boolean): void {
    const { operations } = commit;
    let end = hasWaited ? first + 1 : first;
    while (end < operations.length && syncedPathOf(operations[end]) === null) end += 1;
    const result = this.#disk.inBackground(() => this.#runner.runAll(operations.slice(first, end)));
    const path = syncedPathOf(operations[end]);
    if (result.error) this.#end(commit, { ...result, doneCount: first + result.doneCount });
    else if (path !== null) this.#disk.afterSync(path, () => this.#runFrom(commit, end, true));
    else this.#sync(commit);
  }

  #sync(commit: Commit): void {
    const doneCount = commit.operations.length;
    const startMs = this.#clock.monotonicMs();
    const end = (error: CommitResult['error']): void =>
      this.#end(commit, { error, doneCount, syncMs: this.#clock.monotonicMs() - startMs });
    const files = commit.syncPaths.map((path) => this.#runner.fileToSync(path));
    if (files.length === 0) end(null);
    else syncInBackground(files, end);
  }

  #end(commit: Commit, result: CommitResult): void {
    assert(
      checksumOf(commit.operations) === commit.checksum,
      'The bytes of a commit do not change in flight',
    );
    this.#commits.shift();
    this.#startNext();
    commit.done(result);
  }
}

function syncedPathOf(operation: DiskOperation | undefined): string | null {
  return operation?.kind === 'sync' || operation?.kind === 'syncDirectory' ? operation.path : null;
}

function checksumOf(operations: readonly DiskOperation[]): number {
  let checksum = 0;
  for (const operation of operations) {
    if (operation.kind !== 'write') continue;
    for (const part of operation.parts) {
      checksum = crc32c(part.subarray(0, CHECKED_BYTES), checksum);
      if (part.length > CHECKED_BYTES) checksum = crc32c(part.subarray(-CHECKED_BYTES), checksum);
    }
  }
  return checksum;
}
