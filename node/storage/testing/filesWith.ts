/** Searches a simulated disk, as `grep -r` would. */
import type { SimDisk } from '../../sim/simDisk.ts';
import { readOptional } from '../optionalFile.ts';

/** The paths of the files that contain a text. */
export function filesWith(disk: SimDisk, text: string): string[] {
  return disk.paths().filter((path) => {
    const { buffer, byteOffset, length } = readOptional(disk, path);
    return Buffer.from(buffer, byteOffset, length).includes(text);
  });
}
