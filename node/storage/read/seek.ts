/**
 * A search that reads a few bytes here and there, each read depending on the one before. It keeps
 * what it learns, so a second run reads nothing. That lets a reader that may not wait for the
 * device have the first run made in the thread pool (docs/adr/0345).
 *
 * No other read continues after a thread; they all start over. So a seek must name its log, and is
 * never resumed once that log has lost its blocks.
 */
import { failureOf } from '../../../base/system/operationRunner.ts';
import type { ByteRange } from '../geometry.ts';
import type { ArenaSet } from '../space/arenaSet.ts';

/** Yields the ranges that it needs, and gets their bytes, or null if they cannot be read. */
export type Seek<Result> = Generator<ByteRange, Result, Uint8Array | null>;

/** The log that a seek searches. */
export interface SoughtLog {
  /** Its replica was deleted, moved away or rebuilt, and its blocks may have other owners. */
  readonly isDiscarded: boolean;
}

interface Readers {
  readonly arenas: Pick<ArenaSet, 'read'>;
  /** See `DeviceReads`. */
  readonly deviceReads: {
    readonly canInterrupt: boolean;
    seekAside(log: SoughtLog, range: ByteRange, seek: Seek<unknown>): never;
  };
}

/** Runs a seek to its end, or interrupts an attempt if it needs the disk. */
export function runSeek<Result>(
  { arenas, deviceReads }: Readers,
  log: SoughtLog,
  seek: Seek<Result>,
): Result {
  let step = seek.next();
  if (step.done !== true && deviceReads.canInterrupt) deviceReads.seekAside(log, step.value, seek);
  while (step.done !== true) {
    const { address, end } = step.value;
    const bytes = new Uint8Array(end - address);
    const error = failureOf(() => arenas.read(bytes, address));
    if (error && error.code !== 'DISK_FAILED') throw error;
    step = seek.next(error ? null : bytes);
  }
  return step.value;
}
