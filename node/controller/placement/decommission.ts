/**
 * Begins and cancels decommissions, on the metadata leader. The mover does the rest. What can never
 * end is rejected before it begins, with the reason.
 */
import { WalrusError, isWalrusError } from '../../../base/errors.ts';
import type { NodeId } from '../../../base/units.ts';
import type { NodeFacts } from '../../../protocol/peer/nodeFacts.ts';
import type { MetadataService } from '../../metadata/types.ts';
import type { IndexedMetadata } from '../../state/mutableMetadata.ts';
import { sizeOf } from '../../state/queries.ts';
import { isDispensable } from '../../state/tiering/remoteLog.ts';
import { replicaBytes } from '../../storage/geometry.ts';
import { locationOf, onFreestHosts } from './failureDomains.ts';
import type { Location } from './failureDomains.ts';
import { hasFreeSpace } from './movePlan.ts';
import type { Space } from './movePlan.ts';

type DiskSpace = Pick<NodeFacts, 'usedBytes' | 'freeBytes' | 'space'>;

export interface DecommissionOptions {
  readonly metadata: MetadataService;
  readonly spaceOf: (id: NodeId) => DiskSpace | undefined;
  /** The time since 1970. */
  readonly nowMs: number;
}

/**
 * Idempotent.
 * @throws {WalrusError} NOT_LEADER; NODE_NOT_FOUND; NOT_ENOUGH_REPLICAS when too few nodes would
 *   stay; DISK_FULL when they have no free space; TIMED_OUT.
 */
export async function setLeaving(
  { metadata, spaceOf, nowMs }: DecommissionOptions,
  nodeId: NodeId,
  isLeaving: boolean,
): Promise<void> {
  const propose = metadata.asLeader();
  const isNew = isLeaving && !metadata.state.leavingNodes.has(nodeId);
  if (isNew) checkFreeSpace(metadata.state, nodeId, spaceOf);
  try {
    await propose({ type: 'SetLeaving', nodeId, isLeaving, nowMs });
  } catch (error) {
    if (!isWalrusError(error, 'NODE_NOT_FOUND', 'NOT_ENOUGH_REPLICAS')) throw error;
    const reason = error.code === 'NODE_NOT_FOUND' ? 'UnknownNode' : 'NotEnoughNodes';
    throw new WalrusError(error.code, error.message, { details: { reason }, cause: error });
  }
}

/** A disk that stays, with what it will have taken over. */
interface TargetDisk extends Space, Location {
  readonly diskId: string;
  /** It is neither full nor nearly full. */
  readonly acceptsReplicas: boolean;
  usedBytes: number;
  freeBytes: number;
}

function checkFreeSpace(
  metadata: IndexedMetadata,
  leaving: NodeId,
  spaceOf: DecommissionOptions['spaceOf'],
): void {
  const ids = metadata.segmentsByDisk.get(metadata.nodes.get(leaving)?.diskId ?? '');
  if (ids === undefined) return;
  const targets = [...metadata.nodes.values()]
    .filter(({ nodeId }) => nodeId !== leaving && !metadata.leavingNodes.has(nodeId))
    .map((node) => toTargetDisk(node.diskId, locationOf(metadata, node), spaceOf(node.nodeId)));
  const averageBytes = (spaceOf(leaving)?.usedBytes ?? 0) / Math.max(1, ids.size);
  const unplaceable = [...ids].filter((id) => {
    const segment = metadata.segments.get(id);
    if (segment !== undefined && isDispensable(metadata, segment)) return false;
    const { ensemble = [] } = segment ?? {};
    const sizeBytes = segment === undefined ? null : sizeOf(segment);
    const others = targets.filter(({ diskId }) => !ensemble.some((each) => each.diskId === diskId));
    // With too few nodes, the metadata rejects it.
    if (others.length === 0) return false;
    const allowed = onFreestHosts(
      others,
      targets.filter((candidate) => !others.includes(candidate)),
    );
    return !findPlace(allowed, sizeBytes === null ? averageBytes : replicaBytes(sizeBytes));
  });
  if (unplaceable.length === 0) return;
  const why = `the other nodes lack free space for ${unplaceable.length} of its ${ids.size} segments`;
  const then = 'add a node or larger disks, or delete what you do not need';
  throw new WalrusError('DISK_FULL', `Cannot decommission node ${leaving}: ${why}; ${then}`, {
    details: { reason: 'NoRoom' },
  });
}

/** Reserves a replica on the emptiest disk that can have it; false if there is none. */
function findPlace(targets: readonly TargetDisk[], bytes: number): boolean {
  const able = targets.filter(
    (candidate) => candidate.acceptsReplicas && hasFreeSpace(candidate, bytes),
  );
  const emptiest = able.sort((a, b) => a.usedBytes - b.usedBytes)[0];
  if (emptiest === undefined) return false;
  emptiest.usedBytes += bytes;
  emptiest.freeBytes -= bytes;
  return true;
}

/** A node that has not reported its free space counts as empty. */
function toTargetDisk(
  diskId: string,
  location: Location,
  known: DiskSpace | undefined,
): TargetDisk {
  const { usedBytes, freeBytes, space } = known ?? EMPTY_DISK;
  return { diskId, ...location, usedBytes, freeBytes, acceptsReplicas: space === 'Enough' };
}
const EMPTY_DISK: DiskSpace = { usedBytes: 0, freeBytes: Infinity, space: 'Enough' };
