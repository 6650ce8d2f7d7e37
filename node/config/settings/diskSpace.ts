/** Settings for the thresholds of free disk space. */
import { GIB } from '../../../base/units.ts';
import { bytes } from '../kinds.ts';

export const SPACE = {
  diskLowBytes: bytes({
    default: 0,
    min: 0,
    max: 1024 * GIB,
    description:
      'Below this much free space, the disk is nearly full: new segments and leadership go to ' +
      'other nodes where possible. 0: 10% of the disk, from 8MiB to 16GiB.',
  }),
  diskReserveBytes: bytes({
    default: 0,
    min: 0,
    max: 1024 * GIB,
    description:
      'Below this much free space, the node rejects records with DISK_FULL until 1.5 times as ' +
      'much is free. Reads, deletions and metadata still work. 0: 2% of the disk, from 4MiB to ' +
      '1GiB.',
  }),
};
