/** The disks that a segment can be put on, as the metadata leader sees them now. */
import { randomHex } from '../../../base/system/random.ts';
import type { Random } from '../../../base/system/random.ts';
import type { NodeId } from '../../../base/units.ts';
import type { OpenPlan } from '../../state/commands.ts';
import type { IndexedMetadata } from '../../state/mutableMetadata.ts';
import { registeredDisk } from '../../state/queries.ts';
import type { Replication } from '../../state/types.ts';
import { locationOf } from './failureDomains.ts';
import { choosePlacement } from './placement.ts';
import type { Candidate, Predecessor } from './placement.ts';
import type { DiskRanks } from '../liveness/diskRanks.ts';
import type { Sessions } from '../liveness/sessions.ts';

const TOKEN_BYTES = 16;

/** One candidate for each node whose disk is registered, by node id. */
export function gatherCandidates(
  metadata: IndexedMetadata,
  sessions: Sessions,
  disks: Pick<DiskRanks, 'rankOf'>,
  evacuating: readonly NodeId[] = [],
): Candidate[] {
  const candidates: Candidate[] = [];
  for (const node of metadata.nodes.values()) {
    const disk = registeredDisk(metadata, node);
    if (disk === undefined) continue;
    const beat = sessions.beatOf(node.nodeId);
    // As a member, it would reject a segment that it does not know yet.
    const isAble = beat !== null && !sessions.isStuck(node.nodeId);
    candidates.push({
      place: { nodeId: node.nodeId, diskId: node.diskId },
      bootEpoch: disk.bootEpoch,
      ...locationOf(metadata, node),
      isHealthy: isAble && beat.isDiskWritable,
      diskRank: disks.rankOf(node.nodeId, beat),
      isDraining: beat?.isDraining === true || sessions.health.isDegraded(node.nodeId),
      isLeaving: metadata.leavingNodes.has(node.nodeId),
      isEvacuating: evacuating.includes(node.nodeId),
      copyCount: countAt(metadata.segmentsByDisk, node.diskId),
      ledCount: countAt(metadata.unsealedByLeader, node.nodeId),
      preferredCount: countAt(metadata.unsealedByPreferred, node.nodeId),
    });
  }
  return candidates.sort((a, b) => a.place.nodeId - b.place.nodeId);
}

function countAt<Key>(index: ReadonlyMap<Key, ReadonlySet<unknown>>, key: Key): number {
  return index.get(key)?.size ?? 0;
}

/** Where the next segment of a partition goes. */
export interface PlanRequest {
  readonly replication: Replication;
  readonly previous: Predecessor | null;
}

/**
 * Plans a segment: its places and a token that was never used.
 * @throws {WalrusError} NOT_ENOUGH_REPLICAS
 */
export function planOpen(
  candidates: readonly Candidate[],
  request: PlanRequest,
  random: Random,
): OpenPlan {
  const placement = choosePlacement(candidates, request.replication, request.previous);
  return { token: randomHex(random, TOKEN_BYTES), ...placement };
}
