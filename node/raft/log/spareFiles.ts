/**
 * Files for the next segments, written to their full length and synced: a sync of existing space is
 * cheaper than one that must also record a new length. Old segments are
 * reused.
 */
import { PAGE_BYTES, type Disk } from '../../../base/system/disk.ts';
import { writeOf, type DiskOperation } from '../../../base/system/diskQueue.ts';
import { failureOf, takenBytesOf } from '../../../base/system/operationRunner.ts';
import { KIB } from '../../../base/units.ts';
import type { OrderedWrites } from './orderedWrites.ts';

/** How many spare files are kept. Further old segments are removed. */
const SPARES_MAX = 2;
const SLICE_BYTES = 256 * KIB;
/** Linux caches each write as one folio, and a sync walks through all of a changed folio. */
const ZEROS = new Uint8Array(PAGE_BYTES);
const NAME = /^spare-([0-9]+)$/;

export class SpareFiles {
  /** Whether the last slice of a spare found the disk full. */
  lacksSpace = false;
  readonly #writes: OrderedWrites;
  readonly #directory: string;
  readonly #sizeBytes: number;
  #ready: string[] = [];
  #nextNumber = 1;
  #making: { readonly path: string; written: number } | null = null;
  #isWriting = false;

  /** Keeps the complete spare files of an earlier process, whose space others might take. */
  constructor(disk: Disk, writes: OrderedWrites, directory: string, sizeBytes: number) {
    this.#writes = writes;
    this.#directory = directory;
    this.#sizeBytes = sizeBytes;
    for (const name of disk.list(directory)) {
      const number = Number(NAME.exec(name)?.[1]);
      if (Number.isNaN(number)) continue;
      const path = `${directory}/${name}`;
      this.#nextNumber = Math.max(this.#nextNumber, number + 1);
      if (this.#ready.length < SPARES_MAX && takesBytes(disk, path, sizeBytes))
        this.#ready.push(path);
      else disk.remove(path);
    }
  }

  #newPath(): string {
    const path = `${this.#directory}/spare-${this.#nextNumber}`;
    this.#nextNumber += 1;
    return path;
  }

  /** The path of a spare file to rename. If none is ready, it is created now. */
  take(): string {
    const ready = this.#ready.shift();
    if (ready !== undefined) return ready;
    const path = this.#newPath();
    for (let at = 0; at < this.#sizeBytes; at += SLICE_BYTES)
      this.#writes.add(...this.#slice(path, at));
    return path;
  }

  /** Begins a slice of the work on the next spare, unless one is ready. */
  prepare(): void {
    if (this.#ready.length > 0) this.lacksSpace = false;
    if (this.#ready.length > 0 || this.#isWriting) return;
    const making = (this.#making ??= { path: this.#newPath(), written: 0 });
    this.#isWriting = true;
    this.#writes.attempt(this.#slice(making.path, making.written), (noSpace) => {
      this.#isWriting = false;
      this.lacksSpace = noSpace !== null;
      if (noSpace === null) making.written += SLICE_BYTES;
      if (making.written < this.#sizeBytes) return;
      this.#ready.push(making.path);
      this.#making = null;
    });
  }

  #slice(path: string, at: number): DiskOperation[] {
    const end = Math.min(at + SLICE_BYTES, this.#sizeBytes);
    const operations: DiskOperation[] = at === 0 ? [{ kind: 'create', path }] : [];
    for (let page = at; page < end; page += PAGE_BYTES)
      operations.push(writeOf(path, ZEROS.subarray(0, end - page), page));
    if (end === this.#sizeBytes) operations.push({ kind: 'sync', path });
    return operations;
  }

  /**
   * Takes segments that are no longer needed, oldest first. Each is durably gone before the next
   * goes, since a power failure may keep only a later change, and a log with a gap does not open.
   */
  retire(paths: readonly string[]): void {
    for (const path of paths) {
      if (this.#ready.length >= SPARES_MAX) {
        this.#writes.add({ kind: 'remove', path });
      } else {
        const spare = this.#newPath();
        this.#writes.add({ kind: 'rename', path, to: spare });
        this.#ready.push(spare);
      }
      this.#writes.add({ kind: 'syncDirectory', path: this.#directory });
    }
  }
}

/** Whether a file has this much space of its own. Its content does not matter. */
function takesBytes(disk: Disk, path: string, sizeBytes: number): boolean {
  let takenBytes = 0;
  failureOf(() => {
    const file = disk.open(path);
    takenBytes = takenBytesOf(file);
    file.close();
  });
  return takenBytes >= sizeBytes;
}
