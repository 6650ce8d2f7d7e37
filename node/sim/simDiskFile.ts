/**
 * A process's descriptor of a file on a simulated disk. This class draws the faults of each call.
 */
import { concatBytes } from '../../base/binary/bytes.ts';
import { wholePagesBytes } from '../../base/system/disk.ts';
import type { DiskFile } from '../../base/system/disk.ts';
import { WalrusError } from '../../base/errors.ts';
import type { SimFile } from './simFile.ts';
import type { SimPageCache } from './simPageCache.ts';

/** What a handle needs from its disk. Everything except for the counts is as in SimDisk. */
interface DiskFates {
  readonly counts: { reads: number };
  readonly pageCache: SimPageCache | null;
  waitForDevice(): void;
  observe(bytes: Uint8Array): void;
  drawWrite(growth: number, length: number): number;
  drawReadMs(): number;
  afterSync(path: string, callback: () => void): void;
  inBackground(work: () => void): void;
  beginSync(what: string): void;
  later(delayMs: number, callback: () => void): void;
}

/** A handle of a file. It no longer works after a crash. */
export class SimDiskFile implements DiskFile {
  readonly #disk: DiskFates;
  readonly #path: string;
  readonly #file: SimFile;
  readonly #isAlive: () => boolean;
  /** Failures of syncs that this descriptor has reported, or that are older than it. */
  #toldErrors: number;
  #isClosed = false;

  constructor(disk: DiskFates, path: string, file: SimFile, isAlive: () => boolean) {
    this.#disk = disk;
    this.#path = path;
    this.#file = file;
    this.#isAlive = isAlive;
    this.#toldErrors = file.syncErrors;
  }

  sizeBytes(): number {
    this.#check();
    return this.#file.sizeBytes;
  }

  write(bytes: Uint8Array, position: number): void {
    this.#write(bytes, position);
    this.#disk.pageCache?.add(this.#file, position, bytes.length);
  }

  #write(bytes: Uint8Array, position: number): void {
    this.#check();
    const growth = Math.max(0, position + bytes.length - this.#file.sizeBytes);
    const count = this.#disk.drawWrite(growth, bytes.length);
    this.#disk.observe(bytes);
    this.#file.write(bytes.subarray(0, count), position);
    if (count < bytes.length) {
      throw failed(`Cannot write ${this.#path}: ${count} of ${bytes.length} bytes were written`);
    }
  }

  writeDirect(parts: readonly Uint8Array[], position: number): boolean {
    const bytes = concatBytes(parts);
    const pages = new Uint8Array(wholePagesBytes(bytes.length));
    pages.set(bytes);
    this.#write(pages, position);
    return true;
  }

  read(into: Uint8Array, position: number): number {
    this.#check();
    this.#disk.counts.reads += 1;
    const count = this.#file.read(into, position);
    if (this.#disk.pageCache?.has(this.#file, position, count) === false)
      this.#disk.waitForDevice();
    return count;
  }

  readCached(into: Uint8Array, position: number): boolean {
    this.#check();
    if (this.#disk.pageCache?.admits(this.#file, position, into.length) !== true) return false;
    return this.read(into, position) === into.length;
  }

  readAsync(into: Uint8Array, position: number): Promise<number> {
    this.#check();
    this.#disk.counts.reads += 1;
    const readMs = this.#disk.drawReadMs();
    return new Promise<void>((resolve) => this.#disk.later(readMs, resolve)).then(() => {
      this.#disk.pageCache?.add(this.#file, position, into.length);
      return this.#file.read(into, position);
    });
  }

  sync(): void {
    this.#check();
    this.#syncTo(this.#file.sequence);
  }

  /**
   * Each descriptor reports a failure once, whichever sync it was that failed (Linux since 4.13).
   */
  #syncTo(sequence: number): void {
    try {
      this.#disk.beginSync(this.#path);
    } catch (error) {
      this.#file.failSync(sequence);
      this.#toldErrors = this.#file.syncErrors;
      throw error;
    }
    this.#file.commit(sequence);
    if (this.#toldErrors === this.#file.syncErrors) return;
    this.#toldErrors = this.#file.syncErrors;
    throw failed(`Cannot sync ${this.#path}: an earlier input/output error (simulated)`);
  }

  syncAsync(done: (error: WalrusError | null) => void): void {
    this.#check();
    const sequence = this.#file.sequence;
    this.#disk.afterSync(this.#path, () => {
      try {
        this.#disk.inBackground(() => this.#syncTo(sequence));
      } catch (error) {
        done(error as WalrusError);
        return;
      }
      done(null);
    });
  }

  truncate(sizeBytes: number): void {
    this.#check();
    this.#disk.drawWrite(Math.max(0, sizeBytes - this.#file.sizeBytes), 0);
    this.#file.truncate(sizeBytes);
  }

  close(): void {
    this.#check();
    this.#isClosed = true;
  }

  #check(): void {
    if (!this.#isAlive()) throw failed(`Cannot use ${this.#path}: its process has crashed`);
    if (this.#isClosed) throw failed(`Cannot use ${this.#path}: it is closed`);
  }
}

export function failed(message: string): WalrusError {
  return new WalrusError('DISK_FAILED', message);
}
