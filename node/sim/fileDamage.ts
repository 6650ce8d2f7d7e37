/** What a file system check, a careless restore or a lying device can do to a whole file. */
import { between, type Random } from '../../base/system/random.ts';
import type { SimDisk, SimDiskState } from './simDisk.ts';

export const FILE_DAMAGES = ['cut', 'zeroed', 'missing', 'older'] as const;
export type FileDamage = (typeof FILE_DAMAGES)[number];

export interface FileDamageOptions {
  readonly path: string;
  readonly damage: FileDamage;
  readonly random: Random;
  /** Where an older copy comes from. If it lacks the file, the copy is empty. */
  readonly image: SimDiskState;
}

/** Damages a file durably, while no process uses the disk. What is lost has data, if any has. */
export function damageFile(
  disk: SimDisk,
  { path, damage, random, image }: FileDamageOptions,
): void {
  if (damage === 'missing') {
    disk.remove(path);
    disk.syncDirectory(path.slice(0, Math.max(0, path.lastIndexOf('/'))));
    return;
  }
  const file = disk.open(path);
  const older = image.files.get(path);
  const bytes = new Uint8Array((damage === 'older' ? older?.sizeBytes : file.sizeBytes()) ?? 0);
  if (damage === 'older') {
    older?.read(bytes, 0);
    file.truncate(0);
    file.write(bytes, 0);
  } else {
    file.read(bytes, 0);
    const lastDataAt = bytes.findLastIndex((byte) => byte !== 0);
    file.truncate(between(random, 0, Math.max(0, lastDataAt)));
    if (damage === 'zeroed') file.truncate(bytes.length);
  }
  file.sync();
  file.close();
}
