/** A snapshot file that is written slice by slice, so that the log's writes get their turns. */
import { writeOf, type DiskOperation } from '../../../base/system/diskQueue.ts';
import { MIB } from '../../../base/units.ts';
import type { OrderedWrites, WriteCallback } from './orderedWrites.ts';

/** The log waits behind a sync of the snapshot, so none covers much more than this. */
const UNSYNCED_BYTES_MAX = 2 * MIB;

export class SnapshotWriter {
  readonly path: string;
  readonly #writes: OrderedWrites;
  #position: number;
  #unsyncedBytes = 0;
  #isCreated = false;

  /**
   * @param headerBytes - Room before the data for the header, which has their length and checksum.
   */
  constructor(writes: OrderedWrites, path: string, headerBytes: number) {
    this.#writes = writes;
    this.path = path;
    this.#position = headerBytes;
  }

  /** Adds to the data. The bytes must not change before `done`, which may get DISK_FULL. */
  write(bytes: Uint8Array, done: WriteCallback): void {
    const position = this.#position;
    this.#position += bytes.length;
    this.#unsyncedBytes += bytes.length;
    this.#write(
      writeOf(this.path, bytes, position),
      this.#unsyncedBytes >= UNSYNCED_BYTES_MAX,
      done,
    );
  }

  /** Completes the file and makes it durable, but not its name. */
  finish(header: Uint8Array, done: WriteCallback): void {
    this.#write(writeOf(this.path, header, 0), true, done);
  }

  /** Abandons the file. */
  discard(): void {
    this.#writes.attempt([{ kind: 'remove', path: this.path }], () => undefined);
  }

  #write(write: DiskOperation, syncs: boolean, done: WriteCallback): void {
    const { path } = this;
    const operations: DiskOperation[] = this.#isCreated
      ? [write]
      : [{ kind: 'create', path }, write];
    this.#isCreated = true;
    if (syncs) {
      operations.push({ kind: 'sync', path });
      this.#unsyncedBytes = 0;
    }
    this.#writes.attempt(operations, done);
  }
}
