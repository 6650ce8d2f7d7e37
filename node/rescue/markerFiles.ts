/** Empty files beside a disk's identity. Each change is durable when it returns. */
import type { Disk } from '../../base/system/disk.ts';

/** Creates a marker, unless it exists. */
export function mark(disk: Disk, file: string): void {
  if (!disk.exists(file)) disk.create(file).close();
  disk.syncDirectory('');
}

/** Removes a marker, if it exists. */
export function unmark(disk: Disk, file: string): void {
  if (!disk.exists(file)) return;
  disk.remove(file);
  disk.syncDirectory('');
}
