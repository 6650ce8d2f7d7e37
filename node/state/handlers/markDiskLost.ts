/**
 * MarkDiskLost: marks a disk as lost for ever (I3). Nothing waits for it any more, and it can never
 * register again.
 */
import { assertDefined } from '../../../base/assert.ts';
import type { ApplyResult } from '../applyResult.ts';
import type { CommandOf } from '../commands.ts';
import type { MutableMetadata } from '../mutableMetadata.ts';
import { done, refuse } from '../result.ts';
import type { DiskRecord, SegmentRecord } from '../types.ts';
import { putOrRemove } from './deletion.ts';

/**
 * Marks a disk as LOST. Does nothing if it already is. The node keeps its record until it registers
 * a new disk.
 */
export function markDiskLost(
  state: MutableMetadata,
  command: CommandOf<'MarkDiskLost'>,
): ApplyResult {
  const disk = state.disks.get(command.diskId);
  if (disk === undefined) {
    return refuse('DISK_REFUSED', `Cannot declare disk ${command.diskId} lost: it is not known`);
  }
  if (disk.state === 'REGISTERED') loseDisk(state, disk);
  return done();
}

/**
 * Marks a registered disk as LOST, and removes it from all lists of copies that are still expected.
 */
export function loseDisk(state: MutableMetadata, disk: DiskRecord): void {
  state.putDisk({ ...disk, state: 'LOST' });
  const ids = [...(state.segmentsByDisk.get(disk.diskId) ?? [])];
  for (const id of ids) {
    const segment = assertDefined(state.segments.get(id), `Segment ${id} must be indexed rightly`);
    putOrRemove(state, withoutExtraCopies(segment, disk.diskId));
  }
}

function withoutExtraCopies(segment: SegmentRecord, diskId: string): SegmentRecord {
  return {
    ...segment,
    partialPlaces: segment.partialPlaces.filter((place) => place.diskId !== diskId),
    formerPlaces: segment.formerPlaces.filter((place) => place.diskId !== diskId),
  };
}
