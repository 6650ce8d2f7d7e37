/** Reads a file that the storage works without. */
import type { Disk } from '../../base/system/disk.ts';
import { failureOf } from '../../base/system/operationRunner.ts';

/** A file that is missing or cannot be read is empty. */
export function readOptional(disk: Disk, path: string): Uint8Array {
  let content: Uint8Array = new Uint8Array(0);
  failureOf(() => {
    if (!disk.exists(path)) return;
    const file = disk.open(path);
    try {
      const bytes = new Uint8Array(file.sizeBytes());
      content = bytes.subarray(0, file.read(bytes, 0));
    } finally {
      file.close();
    }
  });
  return content;
}
