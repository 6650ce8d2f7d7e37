/** Decides, once, whether a cluster's client port is closed by default (ADR 0550). Pure. */
import type { ClientDefault } from '../../api/securityDefaults.ts';
import { BOOTSTRAP_DISK_ANNOTATION } from '../../api/walrusCluster.ts';
import { newVolumeOf } from '../../desired/newVolume.ts';
import type { Observed } from '../../observe/types.ts';

/**
 * A cluster is open by default only if it existed before, and nothing of it says that it was
 * closed. So losing the annotation opens nothing.
 */
export function chooseClientDefault({ cluster, claims, statefulSet }: Observed): ClientDefault {
  const kept = claims.filter(({ clusterId, isDeleting }) => clusterId !== null && !isDeleting);
  const sets = statefulSet?.ownership === 'Own' ? [newVolumeOf(statefulSet.object)] : [];
  const traces = [...kept, ...sets];
  if (traces.some((trace) => trace?.isClosedByDefault === true)) return 'Closed';
  const hasBegun = cluster.metadata.annotations?.[BOOTSTRAP_DISK_ANNOTATION] !== undefined;
  return traces.length > 0 || hasBegun ? 'Open' : 'Closed';
}
