/**
 * A machine's disk as one process sees it. A kill cannot cancel the promise callbacks that the
 * process has already queued, so they must not open, lock or change the files of its successor.
 */
import type { QueuedDisk } from '../../base/system/diskQueue.ts';
import { failed } from './simDiskFile.ts';
import type { SimProcess } from './simProcess.ts';

/** Once the process has ended, all calls but queries throw DISK_FAILED, like its open files. */
export function bindDisk(disk: QueuedDisk, process: SimProcess): QueuedDisk {
  const whileAlive = (): QueuedDisk => {
    if (!process.isAlive) throw failed('Cannot use the disk: the process has ended');
    return disk;
  };
  return {
    list: (directory) => disk.list(directory),
    exists: (path) => disk.exists(path),
    freeBytes: () => disk.freeBytes(),
    isCached: disk.isCached,
    makeDirectory: (path) => whileAlive().makeDirectory(path),
    create: (path) => whileAlive().create(path),
    open: (path) => whileAlive().open(path),
    rename: (from, to) => whileAlive().rename(from, to),
    remove: (path) => whileAlive().remove(path),
    syncDirectory: (path) => whileAlive().syncDirectory(path),
    lock: (path) => whileAlive().lock(path),
    openQueue: (clock) => whileAlive().openQueue(clock),
  };
}
