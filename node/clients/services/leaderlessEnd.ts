/**
 * After a forced recovery, a partition has no leader until enough nodes have joined. Its end is
 * known nevertheless, so the survivor can be read to the end on its own.
 */
import type { Offset } from '../../../base/units.ts';
import { unsealedSegment } from '../../state/queries.ts';
import type { PartitionName, Router } from './router.ts';

/** Returns the base offset of a last segment that nobody has ever led; otherwise null. */
export async function endBeforeFirstLeader(
  router: Router,
  name: PartitionName,
): Promise<Offset | null> {
  const end = (): Offset | null => {
    const segment = unsealedSegment(router.metadata, name.topic, name.partition);
    return segment?.leaderBootEpoch === 0 ? segment.baseOffset : null;
  };
  if (end() === null) return null;
  await router.barrier(); // it may have a successor by now
  return end();
}
