/**
 * Where a move stands, from Kubernetes' objects alone. A node has *moved* if its claim was created
 * for this move. The *spare* is the node above `spec.replicas`, which exists until all have moved.
 */
import { isMoving, requestedMove } from '../../api/move.ts';
import { isSameVolume, newVolumeOf, wantedVolume } from '../../desired/newVolume.ts';
import { placesKept } from '../members.ts';
import type { ClaimView, Observed } from '../../observe/types.ts';

/** The limit of `spec.replicas` and `status.nodes`. */
const NODES_MAX = 99;

/** Returns the claims that the move still has to replace, including one that is being deleted. */
export function unmovedClaims({ cluster, claims }: Observed): readonly ClaimView[] {
  if (!isMoving(cluster)) return [];
  const { replicas, storage } = cluster.spec;
  const hasMoved = ({ move, volume: { storageClass } }: ClaimView): boolean =>
    move === requestedMove(cluster) && (storage.storageClassName ?? storageClass) === storageClass;
  return claims.filter(
    (claim) => claim.ordinal <= replicas && claim.volumeName !== null && !hasMoved(claim),
  );
}

/** Whether a re-created node would get the desired placement and a claim of this move. */
export function areTemplatesCurrent({ cluster, statefulSet }: Observed): boolean {
  if (statefulSet === null || statefulSet.isDeleting) return false;
  const present = newVolumeOf(statefulSet.object);
  const isOneRevision = statefulSet.currentRevision === statefulSet.updateRevision;
  return isOneRevision && present !== null && isSameVolume(present, wantedVolume(cluster));
}

/**
 * Returns the desired number of nodes, including the spare. A spare without a volume is withdrawn
 * while the templates are outdated, and created again from the new ones.
 */
export function wantedNodes(observed: Observed): number {
  const { replicas } = observed.cluster.spec;
  if (unmovedClaims(observed).length === 0) return replicas;
  const hasSpare = areTemplatesCurrent(observed) || placesKept(observed) > replicas;
  return hasSpare ? Math.min(replicas + 1, NODES_MAX) : replicas;
}
