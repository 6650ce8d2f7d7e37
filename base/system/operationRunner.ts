/** Carries out the operations of a `DiskQueue` with blocking calls, on whichever thread has it. */
import { assertNever } from '../assert.ts';
import { concatBytes } from '../binary/bytes.ts';
import { isWalrusError, type WalrusError } from '../errors.ts';
import type { Clock } from './clock.ts';
import type { Disk, DiskFile } from './disk.ts';
import type { CommitResult, DiskOperation, MeasureOperation, WriteOperation } from './diskQueue.ts';

/** A node has thousands of files, so only this many stay open between two commits. */
const OPEN_FILES_MAX = 128;

/** Returns the disk's error instead of throwing it. */
export function failureOf(action: () => void): WalrusError | null {
  try {
    action();
    return null;
  } catch (error) {
    if (!isWalrusError(error)) throw error;
    return error;
  }
}

export class OperationRunner {
  readonly #disk: Disk;
  readonly #clock: Pick<Clock, 'monotonicMs'> | undefined;
  /** In the order in which they were opened. */
  readonly #files = new Map<string, DiskFile>();
  /**
   * Written since their last sync. A later descriptor might not learn that writeback has failed.
   */
  readonly #unsynced = new Set<string>();

  /** @param clock - Without one, writes are not timed. */
  constructor(disk: Disk, clock?: Pick<Clock, 'monotonicMs'>) {
    this.#disk = disk;
    this.#clock = clock;
  }

  /** Runs operations up to the first failure. */
  runAll(operations: readonly DiskOperation[]): CommitResult {
    let doneCount = 0;
    const error = failureOf(() => {
      this.#closeSurplus();
      for (const operation of operations) {
        this.run(operation);
        doneCount += 1;
      }
    });
    return { error, doneCount, syncMs: 0 };
  }

  /** @throws {WalrusError} DISK_FULL, DISK_FAILED */
  run(operation: DiskOperation): void {
    const disk = this.#disk;
    switch (operation.kind) {
      case 'write':
        this.#write(operation);
        return;
      case 'sync':
        this.fileToSync(operation.path).sync();
        return;
      case 'read': {
        const bytes = new Uint8Array(operation.length);
        const count = this.#file(operation.path).read(bytes, operation.position);
        operation.bytes = bytes.subarray(0, count);
        return;
      }
      case 'open':
        operation.file = disk.open(operation.path);
        return;
      case 'measure':
        this.#measure(operation);
        return;
      case 'create':
        this.#remove(operation.path);
        this.#files.set(operation.path, disk.create(operation.path));
        return;
      case 'remove':
        this.#remove(operation.path);
        return;
      case 'rename':
        this.#close(operation.path);
        this.#close(operation.to);
        disk.rename(operation.path, operation.to);
        return;
      case 'syncDirectory':
        disk.syncDirectory(operation.path);
        return;
      default:
        assertNever(operation, 'disk operation');
    }
  }

  /** The descriptor that has written a file, for a caller that syncs it now. */
  fileToSync(path: string): DiskFile {
    this.#unsynced.delete(path);
    return this.#file(path);
  }

  /** Closes all files. Whatever matters was synced, so a failure here loses nothing. */
  close(): void {
    for (const path of this.#files.keys()) failureOf(() => this.#close(path));
  }

  #file(path: string): DiskFile {
    let file = this.#files.get(path);
    if (file === undefined) {
      file = this.#disk.open(path);
      this.#files.set(path, file);
    }
    return file;
  }

  #write(operation: WriteOperation): void {
    const { path, parts, position } = operation;
    const file = this.#file(path);
    this.#unsynced.add(path);
    const startMs = this.#clock?.monotonicMs() ?? 0;
    try {
      operation.isDirect = operation.isDirect === true && file.writeDirect(parts, position);
      if (!operation.isDirect) writeParts(file, parts, position);
    } catch (error) {
      if (operation.mayLackSpace !== true || !isWalrusError(error, 'DISK_FULL')) throw error;
      operation.noSpace = error;
    }
    operation.elapsedMs = (this.#clock?.monotonicMs() ?? 0) - startMs;
  }

  #measure(operation: MeasureOperation): void {
    operation.takenBytes = operation.paths.map((path) => takenBytesOf(this.#file(path)));
    operation.freeBytes = this.#disk.freeBytes();
  }

  #remove(path: string): void {
    this.#close(path);
    if (this.#disk.exists(path)) this.#disk.remove(path);
  }

  #closeSurplus(): void {
    for (const [path, file] of this.#files) {
      if (this.#files.size <= OPEN_FILES_MAX) return;
      if (this.#unsynced.has(path)) file.sync();
      this.#close(path);
    }
  }

  #close(path: string): void {
    const file = this.#files.get(path);
    this.#files.delete(path);
    this.#unsynced.delete(path);
    file?.close();
  }
}

/** The space that a file takes on its disk. */
export function takenBytesOf(file: DiskFile): number {
  return file.sizeBytes() - (file.holeBytes?.() ?? 0);
}

function writeParts(file: DiskFile, parts: readonly Uint8Array[], position: number): void {
  const [first] = parts;
  if (first !== undefined && parts.length === 1) file.write(first, position);
  else if (file.writeParts) file.writeParts(parts, position);
  else file.write(concatBytes(parts), position);
}

/** Syncs files side by side, and calls back with the first failure once all have ended. */
export function syncInBackground(
  files: readonly DiskFile[],
  done: (error: WalrusError | null) => void,
): void {
  let left = files.length;
  let failure: WalrusError | null = null;
  for (const file of files) {
    file.syncAsync((error) => {
      failure ??= error;
      left -= 1;
      if (left === 0) done(failure);
    });
  }
}

/**
 * Runs operations at once, for a process that is starting or stopping.
 * @throws {WalrusError} DISK_FULL, DISK_FAILED
 */
export function runBlocking(disk: Disk, operations: readonly DiskOperation[]): void {
  const runner = new OperationRunner(disk);
  const { error } = runner.runAll(operations);
  runner.close();
  if (error) throw error;
}
