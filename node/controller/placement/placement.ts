/**
 * Where a new segment goes (W7): the best disks by the placement rule (failureDomains.ts), of those
 * the partition's advertised leader (O5), its neighbours or the least loaded, the leader on another
 * node than before. Pure: the caller gathers the candidates.
 */
import { WalrusError } from '../../../base/errors.ts';
import type { NodeId } from '../../../base/units.ts';
import type { ReplicaPlace, Replication, SegmentRecord } from '../../state/types.ts';
import { bestOf, penalty, total } from './failureDomains.ts';
import type { Site } from './failureDomains.ts';
import { neighboursFirst } from './neighbours.ts';

export type { DiskRank } from './failureDomains.ts';

export interface Candidate extends Site {
  readonly place: ReplicaPlace;
  readonly bootEpoch: number;
  /** It is being decommissioned. */
  readonly isLeaving: boolean;
  /** It is to hold no segment of a topic with one replica. */
  readonly isEvacuating?: boolean;
  /** Segments with a replica on this disk, and unsealed segments that its node leads. */
  readonly copyCount: number;
  readonly ledCount: number;
  /** Partitions whose ensemble begins with it. */
  readonly preferredCount: number;
}

export interface Placement {
  readonly leader: ReplicaPlace;
  readonly leaderBootEpoch: number;
  readonly ensemble: readonly ReplicaPlace[];
}

/** What balancing prefers. It only chooses among places that the placement rule finds equal. */
export interface Advice {
  /** Where a move is to go. */
  readonly wanted?: { readonly leader: NodeId; readonly members: readonly NodeId[] } | undefined;
  /** By how much nodes are too busy for the partition. */
  readonly excess?: ReadonlyMap<NodeId, number>;
}

/** What a new segment inherits from its predecessor. */
export interface Predecessor extends Advice {
  readonly leader: NodeId;
  /** It leads again only if no other node can. */
  readonly isAvoided: boolean;
  /** Kafka clients write most, so the advertised leader is to lead. */
  readonly isKafka?: boolean;
  /** Nodes that stay members keep this order. The first available one is the advertised leader. */
  readonly order: readonly NodeId[];
}

/** Describes an unsealed segment. A leader that closes it hands over to another node. */
export function predecessorOf(
  { leader, state, ensemble }: SegmentRecord,
  isKafka = false,
): Predecessor {
  const order = ensemble.map(({ nodeId }) => nodeId);
  return { leader: leader.nodeId, isAvoided: state === 'OPEN', isKafka, order };
}

/** Whether it can be an advertised leader. */
export function isAvailable({ isHealthy, isDraining }: Site): boolean {
  return isHealthy && !isDraining;
}

/** Whether it can take over a topic with one replica from a node that is being evacuated. */
export function acceptsSoleReplicas(one: Candidate): boolean {
  return isAvailable(one) && one.diskRank < 2 && !one.isLeaving && one.isEvacuating !== true;
}

/** Nodes that are being evacuated get a sole replica only if no other node can take it. */
function withoutEvacuating(all: readonly Candidate[], replicas: number): readonly Candidate[] {
  if (replicas > 1 || !all.some(acceptsSoleReplicas)) return all;
  return all.filter(({ isEvacuating }) => isEvacuating !== true);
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
 * @param previous - null for a new partition.
 * @throws {WalrusError} NOT_ENOUGH_REPLICAS when fewer than W members would be healthy.
 */
export function choosePlacement(
  all: readonly Candidate[],
  replication: Replication,
  previous: Predecessor | null,
): Placement {
  const chosen = bestEnsemble(all, replication, previous ?? {});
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
  previous: Partial<Predecessor> = {},
): readonly Candidate[] | null {
  const wanted = previous.wanted?.members ?? [];
  const order = [...wanted, ...(previous.order ?? [])];
  const byLoad = withoutLeaving(withoutEvacuating(all, replicas), ackQuorum).toSorted(
    (a, b) =>
      a.copyCount - b.copyCount || a.ledCount - b.ledCount || a.place.nodeId - b.place.nodeId,
  );
  const first = advertisedAmong(byLoad, order);
  const usual = first === undefined ? byLoad : neighboursFirst(byLoad, first, replicas);
  const others = usual.slice(1).sort((a, b) => getExcess(a, previous) - getExcess(b, previous));
  const pool = [...new Set([...usual.slice(0, 1), ...inOrder(usual, wanted), ...others])];
  const chosen = bestOf<Candidate>(pool, replicas, penalty);
  if (chosen.filter(({ isHealthy }) => isHealthy).length < ackQuorum) return null;
  return ordered(chosen, order);
}

function getExcess({ place }: Candidate, advice: Advice | null): number {
  return advice?.excess?.get(place.nodeId) ?? 0;
}

/** The present advertised leader; without one, the best node that is preferred least often. */
function advertisedAmong(
  pool: readonly Candidate[],
  order: readonly NodeId[],
): Candidate | undefined {
  const present = inOrder(pool, order).find(isAvailable);
  if (present !== undefined) return present;
  return pool.toSorted(
    (a, b) => penalty(a, []) - penalty(b, []) || a.preferredCount - b.preferredCount,
  )[0];
}

function inOrder(pool: readonly Candidate[], order: readonly NodeId[]): Candidate[] {
  return order.flatMap((id) => pool.find(({ place }) => place.nodeId === id) ?? []);
}

/** New partitions take turns in their second member, which spreads a failed node's partitions. */
function ordered(chosen: readonly Candidate[], order: readonly NodeId[]): readonly Candidate[] {
  const [first, ...rest] = chosen;
  if (order.length > 0 || first === undefined)
    return [...new Set([...inOrder(chosen, order), ...chosen])];
  rest.sort((a, b) => a.place.nodeId - b.place.nodeId);
  const turn = first.preferredCount % Math.max(1, rest.length);
  return [first, ...rest.slice(turn), ...rest.slice(0, turn)];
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
 * Of the members with the best disks, the target of a move, or the advertised leader if Kafka
 * clients write most. Else one that is not too busy and leads the fewest segments; on a tie, the
 * next one in node order after the previous leader, or the advertised leader of a new partition.
 */
function chooseLeader(chosen: readonly Candidate[], previous: Predecessor | null): Candidate {
  const able = chosen.filter((candidate) => candidate.isHealthy);
  const leader = previous?.leader ?? 0;
  const distance = ({ place: { nodeId } }: Candidate): number =>
    nodeId > leader ? nodeId - leader : nodeId + 2 ** 32;
  const isAvoided = ({ place }: Candidate): boolean =>
    previous?.isAvoided === true && place.nodeId === leader;
  const advertised = previous?.isKafka === true ? able.find(isAvailable) : undefined;
  const wanted = able.find(({ place }) => place.nodeId === previous?.wanted?.leader);
  const ranked = [...able].sort(
    (a, b) =>
      Number(a.isDraining) - Number(b.isDraining) ||
      a.diskRank - b.diskRank ||
      Number(b === wanted) - Number(a === wanted) ||
      Number(b === advertised) - Number(a === advertised) ||
      getExcess(a, previous) - getExcess(b, previous) ||
      Number(isAvoided(a)) - Number(isAvoided(b)) ||
      a.ledCount - b.ledCount ||
      (previous === null ? 0 : distance(a) - distance(b)),
  );
  return ranked[0] as Candidate;
}

/**
 * The candidates after a planned segment has been added.
 * @param from - Its predecessor, which is then sealed; null for a new partition.
 */
export function withSegment(
  candidates: readonly Candidate[],
  plan: Pick<Placement, 'leader' | 'ensemble'>,
  from: Pick<Placement, 'leader' | 'ensemble'> | null,
): readonly Candidate[] {
  return candidates.map((candidate) => {
    const { nodeId, diskId } = candidate.place;
    const isMember = plan.ensemble.some((place) => place.diskId === diskId);
    const gain = (after?: ReplicaPlace, before?: ReplicaPlace): number =>
      Number(after?.nodeId === nodeId) - Number(before?.nodeId === nodeId);
    return {
      ...candidate,
      copyCount: candidate.copyCount + Number(isMember),
      ledCount: candidate.ledCount + gain(plan.leader, from?.leader),
      preferredCount: candidate.preferredCount + gain(plan.ensemble[0], from?.ensemble[0]),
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
  { replicas, ackQuorum }: Replication,
): boolean {
  const rank = all.find(({ place }) => place.diskId === leader.diskId)?.diskRank ?? 0;
  return withoutLeaving(withoutEvacuating(all, replicas), ackQuorum).some(
    ({ isHealthy, isDraining, diskRank }) => isHealthy && !isDraining && diskRank < rank,
  );
}
