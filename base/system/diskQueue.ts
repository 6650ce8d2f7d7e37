/**
 * Disk work that the event loop does not wait for (docs/adr/0400). A commit is a list of
 * operations, which run in order, and then a sync of several files. The first failure ends it.
 * A queue names files by their paths, and has descriptors of its own.
 */
import type { WalrusError } from '../errors.ts';
import type { Clock } from './clock.ts';
import type { Disk, DiskFile } from './disk.ts';

export interface WriteOperation {
  readonly kind: 'write';
  readonly path: string;
  readonly position: number;
  /** Written one after the other. They must not change until the commit is done. */
  readonly parts: readonly Uint8Array[];
  /** As `DiskFile.writeDirect`. Reset if the page cache has taken the bytes instead. */
  isDirect?: boolean;
  /** DISK_FULL does not end the commit, and is reported in `noSpace`. */
  readonly mayLackSpace?: boolean;
  noSpace?: WalrusError;
  /** Result: how long the write took. */
  elapsedMs?: number;
}

export interface ReadOperation {
  readonly kind: 'read';
  readonly path: string;
  readonly position: number;
  readonly length: number;
  /** Result: fewer bytes only at the end of the file. */
  bytes?: Uint8Array;
}

export interface OpenOperation {
  readonly kind: 'open';
  readonly path: string;
  /** Result: the caller's own descriptor, for reads. */
  file?: DiskFile;
}

export interface MeasureOperation {
  readonly kind: 'measure';
  readonly paths: readonly string[];
  /** Results: the space that each of these files takes, and what is free beside it. */
  takenBytes?: readonly number[];
  freeBytes?: number;
}

export type DiskOperation =
  | WriteOperation
  | ReadOperation
  | OpenOperation
  | MeasureOperation
  | { readonly kind: 'rename'; readonly path: string; readonly to: string }
  /** `create` replaces a file that exists, and `remove` accepts one that does not. */
  | { readonly kind: 'create' | 'remove' | 'sync' | 'syncDirectory'; readonly path: string };

export interface CommitResult {
  readonly error: WalrusError | null;
  /** How many operations have succeeded. */
  readonly doneCount: number;
  /** How long the final syncs took. */
  readonly syncMs: number;
}

export type CommitCallback = (result: CommitResult) => void;

/** Its callers bound it: each has a fixed number of commits in flight. */
export interface DiskQueue {
  /**
   * Runs the operations after those of earlier commits, and then syncs the files.
   * @param done - Called once. Only an inline queue may call it before it returns.
   */
  commit(
    operations: readonly DiskOperation[],
    syncPaths: readonly string[],
    done: CommitCallback,
  ): void;
  /** Resolves once no earlier commit can change the disk any more. */
  close(): Promise<void>;
}

export function writeOf(path: string, bytes: Uint8Array, position: number): WriteOperation {
  return { kind: 'write', path, position, parts: [bytes] };
}

export function bytesOfWrite({ parts }: Pick<WriteOperation, 'parts'>): number {
  let bytes = 0;
  for (const part of parts) bytes += part.length;
  return bytes;
}

/** The operations that give a file new content atomically and durably, through a temporary name. */
export function replacementOf(path: string, temporary: string, bytes: Uint8Array): DiskOperation[] {
  return [
    { kind: 'create', path: temporary },
    writeOf(temporary, bytes, 0),
    { kind: 'sync', path: temporary },
    { kind: 'rename', path: temporary, to: path },
    { kind: 'syncDirectory', path: path.slice(0, path.lastIndexOf('/')) },
  ];
}

/** The disk of a running node. */
export interface QueuedDisk extends Disk {
  /** Opens a queue that works beside the event loop, and beside the other queues. */
  openQueue(clock: Clock): DiskQueue;
}
