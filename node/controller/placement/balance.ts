/**
 * Chooses a segment to close so that nodes lead about equally many again. After a restart or a
 * failure, other nodes lead what a node has led, and an idle topic never rolls over on its own.
 * Pure over the metadata and the candidates.
 */
import type { IndexedMetadata } from '../../state/mutableMetadata.ts';
import { segmentsLedBy } from '../../state/queries.ts';
import type { SegmentRecord } from '../../state/types.ts';
import { replicationOf } from '../liveness/failureDetector.ts';
import { bestEnsemble, choosePlacement, isAvailable, predecessorOf } from './placement.ts';
import type { Candidate } from './placement.ts';

/**
 * How many more segments one node may lead than another. Ordinary rolls cause as much of a
 * difference.
 */
export const IMBALANCE_MAX = 2;
/** Of one round. */
const DETOUR_COUNT_MAX = 64;

type Segments = Pick<ReadonlySet<SegmentRecord>, 'has'>;

/**
 * Returns a segment of the node that leads most if its successor would even things out, else null.
 */
export function segmentToMove(
  metadata: IndexedMetadata,
  candidates: readonly Candidate[],
  kafka: Segments = new Set(),
): SegmentRecord | null {
  const healthy = candidates.filter(({ isHealthy }) => isHealthy);
  const able = healthy.filter(({ isDraining, isLeaving }) => !isDraining && !isLeaving);
  const ranked = able.toSorted((a, b) => a.ledCount - b.ledCount);
  const least = ranked[0];
  const most = ranked.at(-1);
  if (least === undefined || most === undefined) return null;
  if (most.ledCount - least.ledCount <= IMBALANCE_MAX) return null;
  const tried = new Set<string>();
  const mayMove = (each: SegmentRecord): boolean => each.state === 'OPEN' && !kafka.has(each);
  for (const segment of segmentsLedBy(metadata, most.place.nodeId)) {
    const replication = replicationOf(metadata, segment);
    const previous = predecessorOf(segment);
    const kind = `${replication.replicas} ${previous.order[0] ?? 0}`;
    if (tried.has(kind) || !mayMove(segment)) continue;
    tried.add(kind); // the next one of this kind would go to the same place
    if (bestEnsemble(candidates, replication) === null) continue;
    const { leader } = choosePlacement(candidates, replication, previous);
    const heir = candidates.find(({ place }) => place.nodeId === leader.nodeId);
    if (heir !== undefined && most.ledCount - heir.ledCount >= IMBALANCE_MAX) return segment;
  }
  return null;
}

/**
 * Returns open segments whose Kafka batches pass another node first, as after a restart, and whose
 * successors the advertised leader would lead.
 */
export function segmentsWithDetour(
  metadata: IndexedMetadata,
  candidates: readonly Candidate[],
  isBusy: (segment: SegmentRecord) => boolean,
): SegmentRecord[] {
  const available = new Set(candidates.filter(isAvailable).map(({ place }) => place.nodeId));
  /** By the order of the ensemble: segments that are alike get the same leader. */
  const heirs = new Map<string, number | null>();
  const heirOf = (segment: SegmentRecord): number | null => {
    const replication = replicationOf(metadata, segment);
    const previous = predecessorOf(segment, true);
    const kind = `${replication.replicas} ${previous.order.join()}`;
    if (!heirs.has(kind)) {
      const isPossible = bestEnsemble(candidates, replication, previous.order) !== null;
      heirs.set(
        kind,
        isPossible ? choosePlacement(candidates, replication, previous).leader.nodeId : null,
      );
    }
    return heirs.get(kind) ?? null;
  };
  const found: SegmentRecord[] = [];
  for (const leader of available) {
    for (const segment of segmentsLedBy(metadata, leader)) {
      const advertised = segment.ensemble.find(({ nodeId }) => available.has(nodeId))?.nodeId;
      if (advertised === leader || segment.state !== 'OPEN' || !isBusy(segment)) continue;
      if (heirOf(segment) === advertised) found.push(segment);
      if (found.length === DETOUR_COUNT_MAX) return found;
    }
  }
  return found;
}
