/** Nodes that were decommissioned, and what they are told when they come back. */
import type { DiskRecord, Metadata } from '../types.ts';

const HAS_LEFT = 'has left the cluster and is empty';

/** Whether a disk was that of a node that has left the cluster. */
export function isRemoved({ nodes }: Pick<Metadata, 'nodes'>, disk: DiskRecord): boolean {
  return disk.state === 'LOST' && !nodes.has(disk.nodeId);
}

/** Why such a disk is refused. */
export function removalOf({ nodeId, diskId }: Pick<DiskRecord, 'nodeId' | 'diskId'>): string {
  const then =
    'stop it; to use it again, move the data directory aside. If the node was down when it was removed, that may have the last copy of some records';
  return `Node ${nodeId} ${HAS_LEFT}, and its disk ${diskId} cannot come back: ${then}`;
}

/** Whether a refusal says that: members answer a node's start with a text alone. */
export function isRemoval(refusal: string): boolean {
  return refusal.includes(HAS_LEFT);
}
