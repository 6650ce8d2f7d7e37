/**
 * A disk, as a parameter: what the storage engine and the Raft log need of a file system.
 * The real one is in node/io, the simulated one (torn writes, lost unsynced writes, bit rot, full,
 * failing and slow syncs) in node/sim. Paths are relative to the node's data directory, with `/`.
 *
 * Durability contract: after `write` the bytes are readable but not durable. They are durable once
 * a `sync` or `syncAsync` of the same file that STARTED after the write has succeeded, and the
 * file's name once `syncDirectory` of its directory has succeeded after `create` or `rename`. A
 * failed sync is final: the caller must treat the disk as failed and never retry it.
 *
 * All methods throw WalrusError: DISK_FULL when there is no space (nothing written that counts),
 * DISK_FAILED for anything else (short write, I/O error, vanished file).
 *
 * These calls block, so a node uses them only while it starts and stops, and for reads from the
 * page cache. In between it uses a queue (diskQueue.ts).
 */
import type { WalrusError } from '../errors.ts';

/** The unit of direct writes. */
export const PAGE_BYTES = 4096;

/** A length, rounded up to whole pages. */
export function wholePagesBytes(length: number): number {
  return Math.ceil(length / PAGE_BYTES) * PAGE_BYTES;
}

const ZERO_PAGE = new Uint8Array(PAGE_BYTES);

/**
 * The zeros that fill the page in which an append ends, unless an earlier append has begun it. The
 * kernel reads an uncached page from the device before a write that covers only a part of it.
 */
export function pagePadding(position: number, length: number): Uint8Array {
  const end = position + length;
  const isNewPage = wholePagesBytes(position) < end;
  return ZERO_PAGE.subarray(0, isNewPage ? wholePagesBytes(end) - end : 0);
}

export interface DiskFile {
  /** The present length in bytes. */
  sizeBytes(): number;
  /** How much of that length takes no space yet. Absent if the file is never sparse. */
  holeBytes?(): number;
  /** Writes all of `bytes` at `position`, growing the file where needed. */
  write(bytes: Uint8Array, position: number): void;
  /** The same for several parts, without joining them first. */
  writeParts?(parts: readonly Uint8Array[], position: number): void;
  /**
   * Writes the parts one after the other, and bypasses the page cache. `position` is the start of a
   * page, and zeros fill up the last one. The bytes need a sync like any others.
   * @returns false if the file system did not take all of them that way. `write` still may.
   */
  writeDirect(parts: readonly Uint8Array[], position: number): boolean;
  /**
   * Reads up to `into.length` bytes at `position`; returns how many (fewer only at the end of the
   * file).
   */
  read(into: Uint8Array, position: number): number;
  /**
   * Fills `into` from the page cache, and never waits for the device.
   * @returns false if any of the bytes is not there, or if the system cannot tell.
   */
  readCached?(into: Uint8Array, position: number): boolean;
  /** As `read`, without blocking the event loop, for reads that may miss the page cache. */
  readAsync(into: Uint8Array, position: number): Promise<number>;
  /** Makes every earlier write durable (fdatasync), blocking. */
  sync(): void;
  /**
   * The same without blocking; `done(null)` on success. Called exactly once, never synchronously.
   */
  syncAsync(done: (error: WalrusError | null) => void): void;
  /** Cuts or grows (with zeros) the file. */
  truncate(sizeBytes: number): void;
  close(): void;
}

/** A lock on a data directory, held until released or until the process ends. */
export interface DiskLock {
  release(): void;
}

export interface Disk {
  /** The names in a directory, sorted; empty when the directory does not exist. */
  list(directory: string): string[];
  exists(path: string): boolean;
  /** Makes a directory and its parents; harmless when it exists. */
  makeDirectory(path: string): void;
  /** Creates a file that does not exist yet. Its name is durable after `syncDirectory`. */
  create(path: string): DiskFile;
  /** Opens a file that exists for reading and writing. */
  open(path: string): DiskFile;
  /** Replaces `to` by `from`, atomically. */
  rename(from: string, to: string): void;
  remove(path: string): void;
  /** Makes creations, renames and removals in a directory durable. */
  syncDirectory(path: string): void;
  /** @throws {WalrusError} DATA_DIR_LOCKED when another process holds it, naming the process. */
  lock(path: string): DiskLock;
  /** Free bytes of the file system below. */
  freeBytes(): number;
  /** Whether all of it is in memory, so that no read can wait for a device. */
  readonly isCached?: boolean | undefined;
}
