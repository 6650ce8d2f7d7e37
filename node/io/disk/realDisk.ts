/**
 * The real file system below one data directory (`base/system/disk.ts`), on node:fs.
 *
 * - A write is one pwrite; a partial one is a failure, never continued: the caller must not believe
 *   in its tail.
 * - A failed fdatasync is reported as DISK_FAILED whatever its cause, a full disk included: the
 *   kernel may have dropped the dirty pages, so nothing can be said about earlier writes.
 * - Asynchronous calls run in libuv's thread pool. A file that is closed while some are under way
 *   stays open until the last one is back, so that its descriptor cannot come to mean another file.
 */
import fs from 'node:fs';
import path from 'node:path';
import process from 'node:process';
import { assert } from '../../../base/assert.ts';
import type { Disk, DiskFile, DiskLock } from '../../../base/system/disk.ts';
import { WalrusError, messageOf } from '../../../base/errors.ts';
import { allowsDirectWrites, endDirectWrites, writeDirect } from './directWrite.ts';
import { diskError, guarded } from './diskErrors.ts';
import { errnoOf } from '../process/errno.ts';
import { lockFile } from './fileLock.ts';
import { canSyncDirectories, retryWhileBusy } from './windowsFiles.ts';

const { O_CREAT, O_EXCL, O_NOATIME, O_RDONLY, O_RDWR } = fs.constants;

const FILE_MODE = 0o640;
/** The largest pwrite that Linux does in one call (MAX_RW_COUNT, with 4 KiB pages). */
const MAX_IO_BYTES = 0x7ffff000;

export class RealFile implements DiskFile {
  readonly #path: string;
  readonly #fd: number;
  #inFlight = 0;
  #isClosed = false;
  #allowsDirect: boolean | undefined;

  constructor(filePath: string, fd: number) {
    this.#path = filePath;
    this.#fd = fd;
  }

  /** Descriptors belong to the process, so another thread can take this file over. */
  get descriptor(): number {
    this.#assertOpen();
    return this.#fd;
  }

  holeBytes(): number {
    this.#assertOpen();
    const { size, blocks } = guarded('read the size of', this.#path, () => fs.fstatSync(this.#fd));
    return Math.max(0, size - blocks * 512); // the unit of st_blocks
  }

  sizeBytes(): number {
    this.#assertOpen();
    return guarded('read the size of', this.#path, () => fs.fstatSync(this.#fd).size);
  }

  write(bytes: Uint8Array, position: number): void {
    this.#assertOpen();
    assert(bytes.length <= MAX_IO_BYTES, 'One write takes less than 2 GiB');
    // A disk that gets full takes a part, and says why with the rest.
    for (let written = 0; written < bytes.length;) {
      const count = guarded('write to', this.#path, () =>
        fs.writeSync(this.#fd, bytes, written, bytes.length - written, position + written),
      );
      if (count === 0) {
        const reason = `only ${written} of ${bytes.length} bytes were written`;
        throw diskError('write to', this.#path, { reason });
      }
      written += count;
    }
  }

  writeParts(parts: readonly Uint8Array[], position: number): void {
    this.#assertOpen();
    const end =
      position + guarded('write to', this.#path, () => fs.writevSync(this.#fd, parts, position));
    let at = position;
    for (const part of parts) {
      if (at + part.length > end) this.write(part, at);
      at += part.length;
    }
  }

  writeDirect(parts: readonly Uint8Array[], position: number): boolean {
    this.#assertOpen();
    this.#allowsDirect ??= allowsDirectWrites(path.dirname(this.#path));
    if (!this.#allowsDirect) return false;
    return guarded('write to', this.#path, () => writeDirect(this.#fd, parts, position));
  }

  read(into: Uint8Array, position: number): number {
    this.#assertOpen();
    return guarded('read', this.#path, () => {
      let count = 0;
      while (count < into.length) {
        const got = fs.readSync(this.#fd, into, count, into.length - count, position + count);
        if (got === 0) break;
        count += got;
      }
      return count;
    });
  }

  async readAsync(into: Uint8Array, position: number): Promise<number> {
    this.#assertOpen();
    let count = 0;
    this.#inFlight += 1;
    try {
      while (count < into.length) {
        const got = await this.#readOnce(into, count, position + count);
        if (got === 0) break;
        count += got;
      }
      return count;
    } finally {
      this.#finishOne();
    }
  }

  #readOnce(into: Uint8Array, at: number, position: number): Promise<number> {
    return new Promise((resolve, reject) => {
      fs.read(this.#fd, into, at, into.length - at, position, (error, got) => {
        if (error === null) resolve(got);
        else reject(diskError('read', this.#path, { cause: error }));
      });
    });
  }

  sync(): void {
    this.#assertOpen();
    try {
      fs.fdatasyncSync(this.#fd);
    } catch (cause) {
      throw diskError('sync', this.#path, { cause, isFinal: true });
    }
  }

  syncAsync(done: (error: WalrusError | null) => void, fdatasync: SyncCall = fs.fdatasync): void {
    this.#assertOpen();
    this.#inFlight += 1;
    fdatasync(this.#fd, (cause) => {
      this.#finishOne();
      done(cause === null ? null : diskError('sync', this.#path, { cause, isFinal: true }));
    });
  }

  truncate(sizeBytes: number): void {
    this.#assertOpen();
    guarded('truncate', this.#path, () => fs.ftruncateSync(this.#fd, sizeBytes));
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    if (this.#inFlight === 0) this.#closeNow();
  }

  #finishOne(): void {
    this.#inFlight -= 1;
    if (this.#isClosed && this.#inFlight === 0) this.#closeNow();
  }

  #closeNow(): void {
    guarded('close', this.#path, () => {
      endDirectWrites(this.#fd);
      fs.closeSync(this.#fd);
    });
  }

  #assertOpen(): void {
    assert(!this.#isClosed, `${this.#path} is used after its close`);
  }
}

/** The file system below a data directory. */
export class RealDisk implements Disk {
  readonly #root: string;
  /** Files are opened for reading only: for the source of an OverlayDisk. */
  readonly #isReadOnly: boolean;
  readonly #renewsLocks: boolean;

  /**
   * Makes the directory, durably, when it does not exist, and sees to it that it can be used.
   * @param root - The data directory.
   * @param options - `isPrepared`: another thread has done that. `renewsLocks`: see `lockFile`.
   * @throws {WalrusError} INVALID_CONFIG when it cannot be a data directory; DISK_FULL or
   *   DISK_FAILED when it cannot be made for another reason.
   */
  constructor(root: string, { isReadOnly = false, isPrepared = false, renewsLocks = false } = {}) {
    this.#root = path.resolve(root);
    this.#isReadOnly = isReadOnly;
    this.#renewsLocks = renewsLocks;
    if (isReadOnly || isPrepared) return;
    makeDurably(this.#root);
    try {
      fs.accessSync(this.#root, fs.constants.R_OK | fs.constants.W_OK | fs.constants.X_OK);
    } catch (cause) {
      throw directoryError(this.#root, cause);
    }
  }

  list(directory: string): string[] {
    const full = this.#resolve(directory);
    const names = guarded('list', full, () => {
      try {
        return fs.readdirSync(full);
      } catch (error) {
        if (errnoOf(error) === 'ENOENT') return [];
        throw error;
      }
    });
    return names.sort((a, b) => (a < b ? -1 : 1));
  }

  exists(relative: string): boolean {
    const full = this.#resolve(relative);
    return guarded(
      'look for',
      full,
      () => fs.statSync(full, { throwIfNoEntry: false }) !== undefined,
    );
  }

  makeDirectory(relative: string): void {
    const full = this.#resolve(relative);
    guarded('make', full, () => fs.mkdirSync(full, { recursive: true }));
  }

  create(relative: string): DiskFile {
    return this.#openWith(relative, O_RDWR | O_CREAT | O_EXCL, 'create');
  }

  open(relative: string): DiskFile {
    return this.#openWith(relative, this.#isReadOnly ? O_RDONLY : O_RDWR, 'open');
  }

  #openWith(relative: string, flags: number, verb: string): DiskFile {
    const full = this.#resolve(relative);
    const fd = guarded(verb, full, () => openWithoutAccessTime(full, flags));
    return this.fileOf(full, fd);
  }

  protected fileOf(full: string, fd: number): DiskFile {
    return new RealFile(full, fd);
  }

  rename(from: string, to: string): void {
    const source = this.#resolve(from);
    const target = this.#resolve(to);
    guarded('rename', source, () => {
      retryWhileBusy(() => fs.renameSync(source, target));
    });
  }

  remove(relative: string): void {
    const full = this.#resolve(relative);
    guarded('remove', full, () => {
      retryWhileBusy(() => fs.unlinkSync(full));
    });
  }

  syncDirectory(relative: string): void {
    syncDirectoryAt(this.#resolve(relative));
  }

  lock(relative: string): DiskLock {
    return lockFile(this.#resolve(relative), { isRenewed: this.#renewsLocks });
  }

  freeBytes(): number {
    return guarded('read the free space of', this.#root, () => {
      const stats: { bavail: number; bsize: number; frsize?: number } = fs.statfsSync(this.#root);
      // On Docker Desktop's mounts, bsize is far above the unit. Older runtimes have no frsize.
      return stats.bavail * (stats.frsize ?? stats.bsize);
    });
  }

  #resolve(relative: string): string {
    const full = path.resolve(this.#root, relative);
    const isInside = full === this.#root || full.startsWith(this.#root + path.sep);
    assert(
      isInside && !path.isAbsolute(relative),
      `A path stays below the data directory: ${relative}`,
    );
    return full;
  }
}

/** Even a cached read updates the access time, which can wait for the file system's journal. */
function openWithoutAccessTime(full: string, flags: number): number {
  try {
    return fs.openSync(full, process.platform === 'linux' ? flags | O_NOATIME : flags, FILE_MODE);
  } catch (error) {
    if (errnoOf(error) !== 'EPERM') throw error;
    // Only a file's owner may use that flag. Linux checks this after it has created the file.
    return fs.openSync(full, flags & ~O_EXCL, FILE_MODE);
  }
}

/** Errors that come from the choice of the directory, and that another choice solves. */
const CHOICE_CODES: readonly unknown[] = [
  'EACCES',
  'EEXIST',
  'ELOOP',
  'ENAMETOOLONG',
  'ENOENT',
  'ENOTDIR',
  'EPERM',
  'EROFS',
];

function directoryError(full: string, cause: unknown): WalrusError {
  const errno = errnoOf(cause);
  if (errno === undefined || !CHOICE_CODES.includes(errno))
    return diskError('make', full, { cause });
  // The operator replaces a volume on these words (operator/plan/volumes/missingDisk.ts).
  const state = errno === 'EACCES' && isKnownEmpty(full) ? 'it is empty and not writable: ' : '';
  const message = `Cannot use ${full} as data directory: ${state}${messageOf(cause)}`;
  return new WalrusError('INVALID_CONFIG', message, { details: { directory: full, errno }, cause });
}

function isKnownEmpty(full: string): boolean {
  try {
    return fs.readdirSync(full).every((name) => name === 'lost+found');
  } catch {
    return false; // an unreadable directory may hold data
  }
}

/**
 * Creates a directory and its parents, each one durable before the next. This is done level by
 * level, because Node's recursive call never returns where a file system answers ENOENT below an
 * existing directory (/proc).
 */
function makeDurably(full: string): void {
  const missing: string[] = [];
  // A missing drive is its own parent.
  for (let at = full; at !== missing.at(-1) && !isDirectory(at); at = path.dirname(at))
    missing.push(at);
  for (const directory of missing.reverse()) {
    try {
      fs.mkdirSync(directory);
    } catch (cause) {
      if (!isDirectory(directory)) throw directoryError(full, cause); // another process was faster
    }
    syncDirectoryAt(path.dirname(directory));
  }
}

function isDirectory(full: string): boolean {
  try {
    return fs.statSync(full, { throwIfNoEntry: false })?.isDirectory() === true;
  } catch (cause) {
    if (errnoOf(cause) === 'ENOTDIR') return false; // a parent is a file, which is reported later
    throw directoryError(full, cause);
  }
}

function syncDirectoryAt(full: string): void {
  if (!canSyncDirectories()) return;
  try {
    const fd = fs.openSync(full, 'r');
    try {
      fs.fsyncSync(fd);
    } finally {
      fs.closeSync(fd);
    }
  } catch (cause) {
    throw diskError('sync', full, { cause, isFinal: true });
  }
}

/** Syncs a file on another thread. */
export type SyncCall = (descriptor: number, done: (error: Error | null) => void) => void;
