/**
 * The descriptors with which a disk's arenas are read, and written while it is being opened. A disk
 * has thousands of arenas, so only those that were opened last stay open.
 */
import { assertDefined } from '../../../base/assert.ts';
import { isWalrusError, WalrusError } from '../../../base/errors.ts';
import type { Disk, DiskFile } from '../../../base/system/disk.ts';
import type { DiskQueue, OpenOperation } from '../../../base/system/diskQueue.ts';

/** They cover 64 GiB. */
export const OPEN_ARENAS_MAX = 256;

/**
 * Errors that say nothing about the disk: the process may not open the file, or has too many open.
 */
const NOT_LET: readonly unknown[] = ['EACCES', 'EPERM', 'EROFS', 'EMFILE', 'ENFILE'];

/** Whether an error shows that a file is gone, or cannot be read from its device. */
export function isFileLost(error: unknown): error is WalrusError {
  return isWalrusError(error, 'DISK_FAILED') && !NOT_LET.includes(error.details['errno']);
}

export interface ArenaFilesOptions {
  readonly disk: Disk;
  readonly queue: DiskQueue;
  readonly countMax: number;
  /** A file is about to be closed. */
  readonly beforeClose: (path: string, file: DiskFile) => void;
}

export class ArenaFiles {
  readonly #options: ArenaFilesOptions;
  /** By path, in the order in which they were opened. */
  readonly #files = new Map<string, DiskFile>();
  #isClosed = false;

  constructor(options: ArenaFilesOptions) {
    this.#options = options;
  }

  entries(): Iterable<[string, DiskFile]> {
    return this.#files.entries();
  }

  /** Takes over a file that was opened elsewhere, and returns the one to use. */
  add(path: string, file: DiskFile): DiskFile {
    const known = this.#files.get(path);
    if (known || this.#isClosed) file.close();
    else this.#files.set(path, file);
    for (const [oldPath, old] of this.#files) {
      if (this.#files.size <= this.#options.countMax) break;
      this.#options.beforeClose(oldPath, old);
      this.#files.delete(oldPath);
      old.close();
    }
    return known ?? file;
  }

  ifOpen(path: string): DiskFile | undefined {
    return this.#files.get(path);
  }

  /**
   * Opens a file again if needed, blocking. It has just been read, so its name is cached.
   * @throws {WalrusError} DISK_FAILED if it is lost, else OVERLOADED
   */
  get(path: string): DiskFile {
    try {
      return this.#files.get(path) ?? this.add(path, this.#options.disk.open(path));
    } catch (error) {
      throw explained(error);
    }
  }

  /**
   * Reads in the thread pool. The disk's thread opens the file if needed.
   * @returns how many bytes the file had
   * @throws {WalrusError} As `get`
   */
  async readAside(path: string, into: Uint8Array, position: number): Promise<number> {
    const open = this.#files.get(path);
    if (open) return await open.readAsync(into, position);
    const file = await this.#openAside(path);
    if (!this.#isClosed) return await this.add(path, file).readAsync(into, position);
    file.close();
    return 0;
  }

  #openAside(path: string): Promise<DiskFile> {
    const open: OpenOperation = { kind: 'open', path };
    return new Promise((resolve, reject) => {
      this.#options.queue.commit([open], [], ({ error }) => {
        if (error) reject(explained(error));
        else resolve(assertDefined(open.file, 'An opened arena has a file'));
      });
    });
  }

  close(): void {
    this.#isClosed = true;
    for (const file of this.#files.values()) file.close();
  }
}

/** A lack of descriptors must not pass for damage. */
function explained(error: unknown): Error {
  if (isFileLost(error) || !isWalrusError(error)) return error as Error;
  return new WalrusError('OVERLOADED', `${error.message}; try again`, { cause: error });
}
