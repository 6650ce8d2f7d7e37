/**
 * Writes that bypass the page cache (`O_DIRECT`), on Linux with ext4 or XFS.
 *
 * These file systems write and drop the cached pages of such a write's range, so later reads see
 * the new bytes. They do so again after the write, for pages that a reader's readahead has cached
 * meanwhile. A cached write of the file must not run at the same time: one thread makes all writes.
 */
import { copyBytes } from '../../../base/binary/copy.ts';
import fs from 'node:fs';
import process from 'node:process';
import { assert } from '../../../base/assert.ts';
import { PAGE_BYTES, wholePagesBytes } from '../../../base/system/disk.ts';
import { MIB } from '../../../base/units.ts';
import { errnoOf } from '../process/errno.ts';

/** The most bytes in one write. */
const ALIGNED_BYTES = 2 * MIB;

/** The types of ext4 and XFS in statfs(2). */
const FILE_SYSTEMS: readonly number[] = [0xef53, 0x58465342];

/** A node has thousands of files, so only the last few keep their second descriptor. */
const DESCRIPTORS_MAX = 8;

let aligned: Uint8Array | undefined;
/** The descriptors for direct writes by those of their files, oldest first. */
const descriptors = new Map<number, number>();

/** Whether the files of a directory may be written directly. */
export function allowsDirectWrites(directory: string): boolean {
  try {
    return process.platform === 'linux' && FILE_SYSTEMS.includes(fs.statfsSync(directory).type);
  } catch {
    return false;
  }
}

/**
 * As `DiskFile.writeDirect`.
 * @throws the system's error, unless it only refuses this kind of write.
 */
export function writeDirect(fd: number, parts: readonly Uint8Array[], position: number): boolean {
  assert(position % PAGE_BYTES === 0, 'A direct write begins with a page');
  const direct = descriptors.get(fd) ?? reopen(fd);
  if (direct === null) return false;
  try {
    return writeParts(direct, parts, position);
  } catch (error) {
    if (errnoOf(error) === 'EINVAL') return false; // the file system wants another alignment
    throw error;
  }
}

/** Must be called before a file is closed, since its descriptor may then mean another file. */
export function endDirectWrites(fd: number): void {
  const direct = descriptors.get(fd);
  descriptors.delete(fd);
  if (direct !== undefined) fs.closeSync(direct);
}

/** Opens the same file again, whatever has become of its name. */
function reopen(fd: number): number | null {
  const { O_DIRECT, O_WRONLY } = fs.constants;
  const [oldest] = descriptors.keys();
  if (oldest !== undefined && descriptors.size >= DESCRIPTORS_MAX) endDirectWrites(oldest);
  try {
    const direct = fs.openSync(`/proc/self/fd/${fd}`, O_WRONLY | O_DIRECT);
    descriptors.set(fd, direct);
    return direct;
  } catch {
    return null;
  }
}

function writeParts(fd: number, parts: readonly Uint8Array[], position: number): boolean {
  // The memory must be aligned, too. V8 maps whole pages for a buffer that may grow.
  aligned ??= new Uint8Array(
    new ArrayBuffer(ALIGNED_BYTES, { maxByteLength: ALIGNED_BYTES }),
    0,
    ALIGNED_BYTES,
  );
  const totalBytes = parts.reduce((sum, part) => sum + part.length, 0);
  for (let done = 0; done < totalBytes; done += ALIGNED_BYTES) {
    const length = Math.min(ALIGNED_BYTES, totalBytes - done);
    const padded = wholePagesBytes(length);
    copyFrom(parts, done, aligned.subarray(0, length));
    aligned.fill(0, length, padded);
    if (fs.writeSync(fd, aligned, 0, padded, position + done) < padded) return false;
  }
  return true;
}

/** Fills `into` with the bytes of the parts that follow the first `skippedBytes`. */
function copyFrom(parts: readonly Uint8Array[], skippedBytes: number, into: Uint8Array): void {
  let start = -skippedBytes;
  for (const part of parts) {
    if (start >= into.length) return;
    copyBytes(into, part.subarray(Math.max(0, -start), into.length - start), Math.max(0, start));
    start += part.length;
  }
}
