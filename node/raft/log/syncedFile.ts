/**
 * The file `synced`: how far the log is known to be durable. The log's own records say that too,
 * but they are lost with the end of their file (D3). Little-endian:
 *
 * | offset | bytes | what                                    |
 * |--------|-------|-----------------------------------------|
 * | 0      | 4     | CRC-32C of bytes 4 to 23                |
 * | 4      | 4     | format version, 1                       |
 * | 8      | 8     | sequence number of a segment (f64)      |
 * | 16     | 8     | where its durable records end (f64)     |
 *
 * It is written after each sync of the log, and synced in the background. So it may lag or be
 * lost, but never claims too much. A log only grows, so it stays true while an earlier release
 * runs.
 */
import { crc32c } from '../../../base/binary/crc32c.ts';
import type { Disk } from '../../../base/system/disk.ts';
import { writeOf, type WriteOperation } from '../../../base/system/diskQueue.ts';
import { failureOf } from '../../../base/system/operationRunner.ts';

const VERSION = 1;
const SIZE_BYTES = 24;

export interface LogPosition {
  readonly sequence: number;
  readonly end: number;
}

export function syncedPath(directory: string): string {
  return `${directory}/synced`;
}

/** The write that records a position. It must follow the sync of that position. */
export function recordSynced(directory: string, { sequence, end }: LogPosition): WriteOperation {
  const bytes = new Uint8Array(SIZE_BYTES);
  const view = new DataView(bytes.buffer);
  view.setUint32(4, VERSION, true);
  view.setFloat64(8, sequence, true);
  view.setFloat64(16, end, true);
  view.setUint32(0, crc32c(bytes.subarray(4)), true);
  return { ...writeOf(syncedPath(directory), bytes, 0), mayLackSpace: true };
}

/** Returns null if the file is missing, damaged or of a later version. */
export function readSynced(disk: Disk, directory: string): LogPosition | null {
  const path = syncedPath(directory);
  if (!disk.exists(path)) return null;
  const bytes = new Uint8Array(SIZE_BYTES);
  const file = disk.open(path);
  const error = failureOf(() => file.read(bytes, 0));
  file.close();
  const view = new DataView(bytes.buffer);
  if (error || view.getUint32(0, true) !== crc32c(bytes.subarray(4))) return null;
  if (view.getUint32(4, true) !== VERSION) return null;
  return { sequence: view.getFloat64(8, true), end: view.getFloat64(16, true) };
}

/** Creates the file if it is missing. Returns false if the disk has no space for it. */
export function ensureSynced(disk: Disk, directory: string): boolean {
  const path = syncedPath(directory);
  const error = disk.exists(path) ? null : failureOf(() => disk.create(path).close());
  if (error && error.code !== 'DISK_FULL') throw error;
  return error === null;
}
