/**
 * A `DiskQueue` with a thread of its own (docs/adr/0400). A commit travels in rounds: its bytes are
 * copied into a window of shared memory, which belongs to the thread until it replies. Most commits
 * take one round, and so cost the event loop one wake-up each way. Bytes that are in the node's
 * shared region already are lent to the thread for the round instead.
 */
import path from 'node:path';
import process from 'node:process';
import { Worker } from 'node:worker_threads';
import { assert, assertDefined } from '../../../base/assert.ts';
import type { SharedRegion } from '../../../base/binary/sharedRegion.ts';
import { messageOf, WalrusError } from '../../../base/errors.ts';
import { PAGE_BYTES, type DiskFile } from '../../../base/system/disk.ts';
import { bytesOfWrite } from '../../../base/system/diskQueue.ts';
import type {
  CommitCallback,
  CommitResult,
  DiskOperation,
  DiskQueue,
  WriteOperation,
} from '../../../base/system/diskQueue.ts';
import { MIB } from '../../../base/units.ts';
import {
  IS_DIRECT,
  IS_LIST,
  LACKED_SPACE,
  MAY_LACK_SPACE,
  NO_WRITE,
  ROW,
  isSameRound,
} from './diskMessages.ts';
import type {
  ClonedError,
  DiskWorkerData,
  OtherOperation,
  Round,
  RoundReply,
  RoundReport,
} from './diskMessages.ts';
import { RealDisk, RealFile } from './realDisk.ts';
import { readCached } from '../process/linuxCalls.ts';
import { withoutPreloads } from '../threads/threadOptions.ts';

/** The bounds of a round. Only the part of the window that has been used takes memory. */
const WINDOW_BYTES = 8 * MIB;
const ROWS_MAX = 4096;
const YOUNG_HEAP_MIB = 2;
/** A process that exits does not wait for a round that has already taken this long. */
const HUNG_ROUND_MS = 2000;

interface Commit {
  readonly operations: readonly DiskOperation[];
  readonly syncPaths: readonly string[];
  readonly done: CommitCallback;
  /** The operations of the round in flight. */
  first: number;
  rowCount: number;
  /** Where the next round begins: an operation, and how many of its bytes are written. */
  next: number;
  sentBytes: number;
}

/** A file of a node. Those of the embedded engine do without `node:ffi`. */
class NodeFile extends RealFile {
  readCached(into: Uint8Array, position: number): boolean {
    return readCached(this.descriptor, into, position);
  }
}

/** The disk of a node: each of its queues is a thread. */
export class ThreadedDisk extends RealDisk {
  readonly #directory: string;
  readonly #region: SharedRegion | null;

  constructor(root: string, region: SharedRegion | null = null) {
    super(root);
    this.#region = region;
    this.#directory = path.resolve(root);
  }

  protected override fileOf(full: string, fd: number): DiskFile {
    return new NodeFile(full, fd);
  }

  openQueue(): DiskQueue {
    return new DiskThread(this.#directory, this.#region);
  }
}

class DiskThread implements DiskQueue {
  readonly #root: string;
  readonly #region: SharedRegion | null;
  /** Of the round in flight. */
  readonly #loans: Uint8Array[] = [];
  readonly #worker: Worker;
  readonly #window = Buffer.from(new SharedArrayBuffer(WINDOW_BYTES));
  readonly #table = new Float64Array(new SharedArrayBuffer(8 * ROW.SIZE * ROWS_MAX));
  readonly #signal = new Int32Array(new SharedArrayBuffer(4));
  /** The first one is in flight. */
  readonly #commits: Commit[] = [];
  readonly #exited: Promise<void>;
  #lastRound: Round | null = null;
  #roundStartMs = 0;
  #isClosing = false;
  /** Set if the thread has died. */
  #failure: WalrusError | null = null;

  constructor(root: string, region: SharedRegion | null) {
    this.#root = root;
    this.#region = region;
    // The npm package runs compiled files.
    const file = new URL(`./diskWorker${path.extname(import.meta.url)}`, import.meta.url);
    this.#worker = new Worker(file, {
      workerData: {
        root,
        window: this.#window.buffer,
        region: region?.memory ?? null,
        table: this.#table.buffer,
        signal: this.#signal.buffer,
      } satisfies DiskWorkerData,
      trackUnmanagedFds: false, // it hands descriptors to this thread
      ...withoutPreloads(),
      resourceLimits: { maxYoungGenerationSizeMb: YOUNG_HEAP_MIB },
    });
    this.#worker.on('message', (reply: RoundReply) => this.#onReply(reply));
    this.#worker.on('error', (cause) => {
      const message = `The disk thread has failed: ${messageOf(cause)}`;
      this.#failure = new WalrusError('DISK_FAILED', message, { cause });
      this.#startNext();
    });
    this.#exited = new Promise((resolve) => this.#worker.once('exit', () => resolve()));
    this.#worker.unref();
    const onExit = (): void => this.#killIfHung();
    process.on('exit', onExit);
    this.#worker.once('exit', () => process.off('exit', onExit));
  }

  /** Node.js joins its threads at exit, so only a signal ends a process whose disk hangs. */
  #killIfHung(): void {
    if (this.#commits.length === 0 || performance.now() - this.#roundStartMs < HUNG_ROUND_MS)
      return;
    process.stderr.write(`walrus: the disk of ${this.#root} hangs, so the process kills itself\n`);
    process.kill(process.pid, 'SIGKILL');
  }

  commit(
    operations: readonly DiskOperation[],
    syncPaths: readonly string[],
    done: CommitCallback,
  ): void {
    assert(!this.#isClosing, 'A closed queue takes no commit');
    this.#commits.push({
      operations,
      syncPaths,
      done,
      first: 0,
      rowCount: 0,
      next: 0,
      sentBytes: 0,
    });
    if (this.#commits.length > 1) return;
    this.#worker.ref();
    this.#startNext();
  }

  close(): Promise<void> {
    this.#isClosing = true;
    this.#worker.ref();
    if (this.#commits.length === 0) this.#startNext();
    return this.#exited;
  }

  #startNext(): void {
    const [commit] = this.#commits;
    const error = this.#failure;
    for (const bytes of this.#loans.splice(0)) this.#region?.endLoan(bytes);
    if (error) {
      for (const { done } of this.#commits.splice(0))
        setImmediate(done, { error, doneCount: 0, syncMs: 0 });
    } else if (commit) this.#start(this.#nextRound(commit));
    else if (this.#isClosing) this.#start(null);
    else this.#worker.unref();
  }

  #start(round: Round | null): void {
    const last = this.#lastRound;
    if (round === null || last === null || !isSameRound(round, last))
      this.#worker.postMessage(round);
    this.#lastRound = round;
    Atomics.store(this.#signal, 0, 1);
    Atomics.notify(this.#signal, 0);
  }

  #nextRound(commit: Commit): Round {
    const { operations } = commit;
    const paths: string[] = [];
    const others: OtherOperation[] = [];
    let start = 0;
    this.#roundStartMs = performance.now();
    commit.first = commit.next;
    commit.rowCount = 0;
    while (commit.rowCount < ROWS_MAX && start + PAGE_BYTES <= WINDOW_BYTES) {
      const operation = operations[commit.next];
      if (operation === undefined) break;
      const at = commit.rowCount * ROW.SIZE;
      commit.rowCount += 1;
      if (operation.kind === 'write') {
        if (!paths.includes(operation.path)) paths.push(operation.path);
        this.#table[at + ROW.PATH] = paths.indexOf(operation.path);
        const listEnd = commit.sentBytes === 0 ? this.#addList(operation, at, start) : null;
        start = listEnd ?? this.#addWrite(commit, operation, at, start);
        if (commit.sentBytes > 0) break;
      } else {
        this.#table[at + ROW.PATH] = NO_WRITE;
        others.push(operation);
      }
      commit.next += 1;
    }
    return [
      commit.rowCount,
      paths,
      others,
      commit.next === operations.length ? commit.syncPaths : [],
    ];
  }

  /** Adds a write, or as many whole pages of it as fit. Returns where the next one may start. */
  #addWrite(commit: Commit, write: WriteOperation, at: number, start: number): number {
    const { sentBytes } = commit;
    const leftBytes = bytesOfWrite(write) - sentBytes;
    const length = Math.min(
      leftBytes,
      Math.floor((WINDOW_BYTES - start) / PAGE_BYTES) * PAGE_BYTES,
    );
    let partStart = start - sentBytes;
    for (const part of write.parts) {
      const from = Math.max(start, partStart);
      const to = Math.min(start + length, partStart + part.length);
      // `set` and `copy` move unaligned bytes into shared memory one by one, 15 times as slowly.
      if (from < to)
        this.#window.fill(from > partStart ? part.subarray(from - partStart) : part, from, to);
      partStart += part.length;
    }
    const table = this.#table;
    table[at + ROW.POSITION] = write.position + sentBytes;
    table[at + ROW.START] = start;
    table[at + ROW.LENGTH] = length;
    table[at + ROW.FLAGS] = flagsOf(write);
    commit.sentBytes = length < leftBytes ? sentBytes + length : 0;
    return (start + length + 7) & ~7;
  }

  /** As `addWrite`, for a whole write with parts in the region. Returns null if it does not fit. */
  #addList(write: WriteOperation, at: number, start: number): number | null {
    const region = this.#region;
    const { parts } = write;
    if (region === null || !parts.some((part) => region.has(part))) return null;
    let end = start + 2 * Float64Array.BYTES_PER_ELEMENT * parts.length;
    const copiedBytes = parts.reduce((sum, part) => sum + (region.has(part) ? 0 : part.length), 0);
    if (end + copiedBytes > WINDOW_BYTES) return null;
    const list = new Float64Array(this.#window.buffer, start, 2 * parts.length);
    for (const [index, part] of parts.entries()) {
      const isLent = region.lend(part);
      list[2 * index] = isLent ? part.byteOffset : end;
      list[2 * index + 1] = isLent ? part.length : -part.length;
      if (isLent) this.#loans.push(part);
      else {
        this.#window.fill(part, end, end + part.length);
        end += part.length;
      }
    }
    const table = this.#table;
    table[at + ROW.POSITION] = write.position;
    table[at + ROW.START] = start;
    table[at + ROW.LENGTH] = parts.length;
    table[at + ROW.FLAGS] = flagsOf(write) | IS_LIST;
    return (end + 7) & ~7;
  }

  #onReply(reply: RoundReply): void {
    if (this.#failure) return;
    const commit = assertDefined(this.#commits[0], 'A reply belongs to the commit in flight');
    const report: RoundReport =
      typeof reply === 'number'
        ? { doneCount: commit.rowCount, syncMs: reply, error: null, noSpace: null, others: [] }
        : reply;
    this.#takeResults(commit, report);
    const isOver = report.error !== null || commit.next === commit.operations.length;
    if (isOver) this.#commits.shift();
    this.#startNext();
    if (!isOver) return;
    const result: CommitResult = {
      error: report.error && deserializeError(report.error),
      doneCount: commit.first + report.doneCount,
      syncMs: report.syncMs,
    };
    commit.done(result);
  }

  #takeResults({ operations, first }: Commit, { doneCount, noSpace, others }: RoundReport): void {
    for (let row = 0, other = 0; row < doneCount; row += 1) {
      const operation = assertDefined(operations[first + row], 'A row has an operation');
      if (operation.kind === 'write') {
        const flags = this.#table[row * ROW.SIZE + ROW.FLAGS] ?? 0;
        operation.isDirect = (flags & IS_DIRECT) !== 0;
        operation.elapsedMs =
          (operation.elapsedMs ?? 0) + (this.#table[row * ROW.SIZE + ROW.ELAPSED_MS] ?? 0);
        if ((flags & LACKED_SPACE) !== 0)
          operation.noSpace = deserializeError(
            assertDefined(noSpace, 'A write that lacked space has an error'),
          );
        continue;
      }
      const result = others[other];
      other += 1;
      if (operation.kind === 'open' && typeof result === 'number')
        operation.file = new NodeFile(path.join(this.#root, operation.path), result);
      else Object.assign(operation, result);
    }
  }
}

function flagsOf({ isDirect, mayLackSpace }: WriteOperation): number {
  return (isDirect === true ? IS_DIRECT : 0) | (mayLackSpace === true ? MAY_LACK_SPACE : 0);
}

function deserializeError({ code, message, details }: ClonedError): WalrusError {
  return new WalrusError(code, message, { details });
}
