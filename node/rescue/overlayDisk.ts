/**
 * A disk whose changes stay in memory. Opening the storage engine or the Raft log writes to them,
 * for example to cut off a torn write. On an overlay, the same code reads a disk without changing
 * it.
 */
import { PAGE_BYTES } from '../../base/system/disk.ts';
import type { Disk, DiskFile, DiskLock } from '../../base/system/disk.ts';
import { WalrusError } from '../../base/errors.ts';

/** A file that can only be read. */
export type SourceFile = Pick<DiskFile, 'sizeBytes' | 'read' | 'close'>;

/** A disk that can only be read. */
export interface SourceDisk extends Pick<Disk, 'list' | 'exists'> {
  open(path: string): SourceFile;
}

class OverlayFile implements DiskFile {
  readonly #source: SourceFile | null;
  /** The pages that were written, by number. */
  readonly #pages = new Map<number, Uint8Array>();
  #sizeBytes: number;
  /** How much of the source has not been truncated. */
  #sourceBytes: number;

  constructor(source: SourceFile | null) {
    this.#source = source;
    this.#sizeBytes = source?.sizeBytes() ?? 0;
    this.#sourceBytes = this.#sizeBytes;
  }

  sizeBytes(): number {
    return this.#sizeBytes;
  }

  write(bytes: Uint8Array, position: number): void {
    for (let done = 0; done < bytes.length;) {
      const at = (position + done) % PAGE_BYTES;
      const part = bytes.subarray(done, done + PAGE_BYTES - at);
      this.#page(Math.floor((position + done) / PAGE_BYTES)).set(part, at);
      done += part.length;
    }
    this.#sizeBytes = Math.max(this.#sizeBytes, position + bytes.length);
  }

  #page(number: number): Uint8Array {
    let page = this.#pages.get(number);
    if (page === undefined) {
      page = new Uint8Array(PAGE_BYTES);
      this.read(page, number * PAGE_BYTES);
      this.#pages.set(number, page);
    }
    return page;
  }

  writeDirect(): boolean {
    return false;
  }

  read(into: Uint8Array, position: number): number {
    const length = Math.max(0, Math.min(into.length, this.#sizeBytes - position));
    const stored = Math.max(0, Math.min(length, this.#sourceBytes - position));
    if (stored > 0) this.#source?.read(into.subarray(0, stored), position);
    into.fill(0, stored, length);
    for (let done = 0; done < length;) {
      const at = (position + done) % PAGE_BYTES;
      const count = Math.min(PAGE_BYTES - at, length - done);
      const page = this.#pages.get(Math.floor((position + done) / PAGE_BYTES));
      if (page !== undefined) into.set(page.subarray(at, at + count), done);
      done += count;
    }
    return length;
  }

  readAsync(into: Uint8Array, position: number): Promise<number> {
    return Promise.resolve().then(() => this.read(into, position));
  }

  truncate(sizeBytes: number): void {
    for (const [number, page] of this.#pages) {
      page.fill(0, Math.max(0, sizeBytes - number * PAGE_BYTES));
    }
    this.#sizeBytes = sizeBytes;
    this.#sourceBytes = Math.min(this.#sourceBytes, sizeBytes);
  }

  sync(): void {
    // Nothing becomes durable.
  }

  syncAsync(done: (error: null) => void): void {
    void Promise.resolve(null).then(done);
  }

  close(): void {
    // The changes stay for the next `open`.
  }
}

/** Reads through to a source, which it never changes. */
export class OverlayDisk implements Disk {
  readonly #source: SourceDisk;
  /** Files that were opened or created; null: removed. */
  readonly #files = new Map<string, OverlayFile | null>();
  readonly #opened: SourceFile[] = [];

  constructor(source: SourceDisk) {
    this.#source = source;
  }

  list(directory: string): string[] {
    const prefix = directory === '' ? '' : `${directory}/`;
    const own = [...this.#files.keys()]
      .filter((path) => path.startsWith(prefix) && !path.includes('/', prefix.length))
      .map((path) => path.slice(prefix.length));
    const names = new Set([...this.#source.list(directory), ...own]);
    return [...names].filter((name) => this.#files.get(prefix + name) !== null).sort();
  }

  exists(path: string): boolean {
    const file = this.#files.get(path);
    return file === undefined ? this.#source.exists(path) : file !== null;
  }

  create(path: string): DiskFile {
    const file = new OverlayFile(null);
    this.#files.set(path, file);
    return file;
  }

  open(path: string): OverlayFile {
    const known = this.#files.get(path);
    if (known === null) throw new WalrusError('DISK_FAILED', `Cannot open ${path}: it was removed`);
    if (known !== undefined) return known;
    const source = this.#source.open(path);
    this.#opened.push(source);
    const file = new OverlayFile(source);
    this.#files.set(path, file);
    return file;
  }

  rename(from: string, to: string): void {
    this.#files.set(to, this.open(from));
    this.remove(from);
  }

  remove(path: string): void {
    this.#files.set(path, null);
  }

  makeDirectory(): void {
    // Directories are only prefixes of names here.
  }

  syncDirectory(): void {
    // Nothing becomes durable.
  }

  lock(): DiskLock {
    return { release: () => undefined };
  }

  freeBytes(): number {
    return Number.MAX_SAFE_INTEGER;
  }

  /** Closes the files of the source. */
  close(): void {
    for (const file of this.#opened.splice(0)) file.close();
  }
}
