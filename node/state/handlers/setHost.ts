/** SetHost: the machine on which a node runs, as a failure domain. */
import type { ApplyResult } from '../applyResult.ts';
import type { CommandOf } from '../commands.ts';
import type { MutableMetadata } from '../mutableMetadata.ts';
import { done, refuse } from '../result.ts';
import { isLabel } from './names.ts';

/** Rejects a late proposal of an earlier boot, because the disk may have changed hosts since. */
export function setHost(
  state: MutableMetadata,
  { diskId, bootEpoch, host }: CommandOf<'SetHost'>,
): ApplyResult {
  const what = `Cannot set the host of disk ${diskId}`;
  if (!isLabel(host)) return refuse('MALFORMED', `${what}: the name is too long or is not text`);
  const disk = state.disks.get(diskId);
  if (disk?.state !== 'REGISTERED' || disk.bootEpoch !== bootEpoch) {
    return refuse('CONFLICT', `${what}: boot ${bootEpoch} is not the registered one`);
  }
  state.setHost(disk.nodeId, host);
  return done();
}
