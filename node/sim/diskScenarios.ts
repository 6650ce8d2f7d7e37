/** Scenarios with disks that are full. */
import { between, chance } from '../../base/system/random.ts';
import { Violation } from './history.ts';
import type { Machine, SimCluster } from './simCluster.ts';
import { CRASH_ONLY } from './simDisk.ts';
import { drawSegment, metadataOf } from './stage.ts';
import type { Stage } from './stage.ts';

const FULL_DISK_BYTES = 1024;
/** How long partitions that a full disk leads may refuse records while other disks have room. */
const WRITABLE_MS_MAX = 8000;

function fill({ disk }: Machine): void {
  disk.faults = { ...CRASH_ONLY, capacityBytes: disk.usedBytes() + FULL_DISK_BYTES };
}

export function fullDisks({ cluster, random }: Stage): number | null {
  for (const machine of cluster.machines) if (chance(random, 0.5)) fill(machine);
  return between(random, 500, 2000);
}

/**
 * The disk of a leader is full, and stays so. The others have room, so writes must continue there.
 */
export function fullLeader(stage: Stage): number | null {
  const { cluster, random, isUndisturbed } = stage;
  const cast = drawSegment(stage);
  if (cast === null) return null;
  fill(cast.leader);
  const fullMs = isUndisturbed ? WRITABLE_MS_MAX : between(random, 1000, WRITABLE_MS_MAX);
  stage.later(fullMs, () => {
    if (!isUndisturbed || !leadsAny(cluster, cast.leader)) return;
    const message = `node ${cast.leader.nodeId} leads partitions although its disk has long been full`;
    cluster.bugs.push(new Violation('Progress', message));
  });
  return fullMs + 1;
}

function leadsAny(cluster: SimCluster, { nodeId }: Machine): boolean {
  return [...(metadataOf(cluster)?.segments.values() ?? [])].some(
    ({ state, leader }) => state === 'OPEN' && leader.nodeId === nodeId,
  );
}
