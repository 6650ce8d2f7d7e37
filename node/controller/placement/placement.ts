/**
 * Where a new segment goes (W7): the best disks by the placement rule (failureDomains.ts), of those
 * the least loaded, the leader on another node than before. Pure: the caller gathers the
 * candidates.
 */
import { WalrusError } from '../../../base/errors.ts';
import type { NodeId } from '../../../base/units.ts';
import type { ReplicaPlace, Replication } from '../../state/types.ts';
import { bestOf, penalty, total } from './failureDomains.ts';
import type { Site } from './failureDomains.ts';

export type { DiskRank } from './failureDomains.ts';

export interface Candidate extends Site {
  readonly place: ReplicaPlace;
  readonly bootEpoch: number;
  /** It is being decommissioned. */
  readonly isLeaving: boolean;
  /** Segments with a replica on this disk, and unsealed segments that its node leads. */
  readonly copyCount: number;
  readonly ledCount: number;
}

export interface Placement {
  readonly leader: ReplicaPlace;
  readonly leaderBootEpoch: number;
  readonly ensemble: readonly ReplicaPlace[];
}

export interface PreviousLeader {
  readonly leader: NodeId;
  /** It leads again only if no other node can. */
  readonly isAvoided: boolean;
}

/**
 * The disks for new segments: those of nodes that leave only while the others are too few to write.
 */
export function withoutLeaving(
  candidates: readonly Candidate[],
  ackQuorum: number,
): readonly Candidate[] {
  const staying = candidates.filter(({ isLeaving }) => !isLeaving);
  const able = staying.filter(({ isHealthy, diskRank }) => isHealthy && diskRank < 2);
  return able.length >= ackQuorum ? staying : candidates;
}

/**
 * Chooses an ensemble and its leader.
 * @param candidates - One for each registered disk that is not LOST, one disk per node.
 * @param previous - The leader of the partition so far; null for a new one.
 * @throws {WalrusError} NOT_ENOUGH_REPLICAS when fewer than W members would be healthy.
 */
export function choosePlacement(
  all: readonly Candidate[],
  replication: Replication,
  previous: PreviousLeader | null,
): Placement {
  const chosen = bestEnsemble(all, replication);
  if (chosen === null) {
    const { ackQuorum } = replication;
    const { length } = all.filter(({ isHealthy }) => isHealthy);
    const have =
      length < ackQuorum
        ? `only ${length} of ${all.length} disks are healthy`
        : `the ${length} healthy disks are on too few hosts`;
    throw new WalrusError(
      'NOT_ENOUGH_REPLICAS',
      `Cannot place a segment: it needs ${ackQuorum}, but ${have}`,
    );
  }
  const leader = chooseLeader(chosen, previous);
  return {
    leader: leader.place,
    leaderBootEpoch: leader.bootEpoch,
    ensemble: chosen.map((candidate) => candidate.place),
  };
}

/** The members of a segment that opens now; null if fewer than W of them would be healthy. */
export function bestEnsemble(
  all: readonly Candidate[],
  { replicas, ackQuorum }: Replication,
): readonly Candidate[] | null {
  const byLoad = withoutLeaving(all, ackQuorum).toSorted(
    (a, b) =>
      a.copyCount - b.copyCount || a.ledCount - b.ledCount || a.place.nodeId - b.place.nodeId,
  );
  const chosen = bestOf<Candidate>(byLoad, replicas, penalty);
  return chosen.filter(({ isHealthy }) => isHealthy).length < ackQuorum ? null : chosen;
}

/** The candidates at these places. A lost disk has none. */
export function candidatesAt(
  candidates: readonly Candidate[],
  places: readonly ReplicaPlace[],
): Candidate[] {
  return candidates.filter(({ place }) =>
    places.some(({ nodeId, diskId }) => nodeId === place.nodeId && diskId === place.diskId),
  );
}

/**
 * Of the members with the best disks, the one that leads the fewest segments. On a tie, the next
 * one in node order after the previous leader.
 */
function chooseLeader(chosen: readonly Candidate[], previous: PreviousLeader | null): Candidate {
  const able = chosen.filter((candidate) => candidate.isHealthy);
  const leader = previous?.leader ?? 0;
  const distance = ({ place: { nodeId } }: Candidate): number =>
    nodeId > leader ? nodeId - leader : nodeId + 2 ** 32;
  const isAvoided = ({ place }: Candidate): boolean =>
    previous?.isAvoided === true && place.nodeId === leader;
  const ranked = [...able].sort(
    (a, b) =>
      Number(a.isDraining) - Number(b.isDraining) ||
      a.diskRank - b.diskRank ||
      Number(isAvoided(a)) - Number(isAvoided(b)) ||
      a.ledCount - b.ledCount ||
      distance(a) - distance(b),
  );
  return ranked[0] as Candidate;
}

/**
 * The candidates after a planned segment has been added.
 * @param from - The leader of its predecessor, which is then sealed; null for a new partition.
 */
export function withSegment(
  candidates: readonly Candidate[],
  plan: Pick<Placement, 'leader' | 'ensemble'>,
  from: ReplicaPlace | null,
): readonly Candidate[] {
  return candidates.map((candidate) => {
    const { nodeId, diskId } = candidate.place;
    const isMember = plan.ensemble.some((place) => place.diskId === diskId);
    const gained = Number(plan.leader.nodeId === nodeId) - Number(from?.nodeId === nodeId);
    return {
      ...candidate,
      copyCount: candidate.copyCount + Number(isMember),
      ledCount: candidate.ledCount + gained,
    };
  });
}

/**
 * Whether another ensemble would be better than the present one: more members, or a lower penalty
 * (W6).
 */
export function isBetterEnsemblePossible(
  all: readonly Candidate[],
  ensemble: readonly ReplicaPlace[],
  replication: Replication,
): boolean {
  const best = bestEnsemble(all, replication);
  if (best === null) return false;
  const present = candidatesAt(withoutLeaving(all, replication.ackQuorum), ensemble);
  return best.length > present.length || total(best, penalty) < total(present, penalty);
}

/** Whether another node with a better disk than the leader's could lead. */
export function isBetterLeaderPossible(
  all: readonly Candidate[],
  leader: ReplicaPlace,
  { ackQuorum }: Replication,
): boolean {
  const rank = all.find(({ place }) => place.diskId === leader.diskId)?.diskRank ?? 0;
  return withoutLeaving(all, ackQuorum).some(
    ({ isHealthy, isDraining, diskRank }) => isHealthy && !isDraining && diskRank < rank,
  );
}
