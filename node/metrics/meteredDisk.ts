/**
 * A disk that reports to the metrics how long the syncs of the storage engine's files take, and how
 * many bytes each one covers.
 */
import type { QueuedDisk } from '../../base/system/diskQueue.ts';
import { bytesOfWrite } from '../../base/system/diskQueue.ts';
import type { DiskOperation, DiskQueue } from '../../base/system/diskQueue.ts';
import type { Metrics } from './metrics.ts';
import { STORAGE_DIRECTORY } from '../storage/geometry.ts';

type DiskMetrics = Pick<Metrics, 'synced' | 'wroteDirect'>;

/** Wraps a disk. Files outside the storage engine's directory, such as Raft's, are not counted. */
export function meteredDisk(disk: QueuedDisk, metrics: DiskMetrics): QueuedDisk {
  return {
    list: (directory) => disk.list(directory),
    exists: (path) => disk.exists(path),
    makeDirectory: (path) => disk.makeDirectory(path),
    create: (path) => disk.create(path),
    open: (path) => disk.open(path),
    rename: (from, to) => disk.rename(from, to),
    remove: (path) => disk.remove(path),
    syncDirectory: (path) => disk.syncDirectory(path),
    lock: (path) => disk.lock(path),
    freeBytes: () => disk.freeBytes(),
    openQueue: (clock) => meteredQueue(disk.openQueue(clock), metrics),
    isCached: disk.isCached,
  };
}

function meteredQueue(queue: DiskQueue, metrics: DiskMetrics): DiskQueue {
  const report = (operations: readonly DiskOperation[], path: string, syncMs: number): void => {
    let syncedBytes = 0;
    for (const write of operations) {
      if (write.kind !== 'write' || write.path !== path || write.noSpace) continue;
      const bytes = bytesOfWrite(write);
      syncedBytes += bytes;
      if (write.isDirect === true) metrics.wroteDirect(bytes);
    }
    metrics.synced(syncMs, syncedBytes);
  };
  return {
    commit: (operations, syncPaths, done) =>
      queue.commit(operations, syncPaths, (result) => {
        for (const path of result.error ? [] : syncPaths)
          if (path.startsWith(STORAGE_DIRECTORY)) report(operations, path, result.syncMs);
        done(result);
      }),
    close: () => queue.close(),
  };
}
