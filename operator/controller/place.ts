/** Where declared objects are handled: their cluster, and how to reach it. */
import { type Declared, clusterKeyOf, isOfTeam } from '../api/declared.ts';
import { operatorOf } from '../api/walrusCluster.ts';
import type { WalrusCluster } from '../api/walrusCluster.ts';
import type { ClientAccess } from '../observe/clusterAccess.ts';
import { findUntouchedMessage, isOfEarlierOperator } from '../plan/versions/untouched.ts';

/** How soon to try again while the cluster does not answer. */
export const RETRY_MS = 5000;
/** The first pass over the cluster finds out how to reach it. */
const NOT_KNOWN_MS = 500;
const NOBODY_READY = 'No node of the cluster is ready. Check the WalrusCluster';

export interface Place {
  /** null: there is none with this name. */
  readonly cluster: WalrusCluster | null;
  /** `host:port` of its nodes that are ready. */
  readonly addresses: readonly string[];
  /** null: not known yet. */
  readonly access: ClientAccess | null;
}

/** A cluster that can be asked. */
export interface Reachable extends Place {
  readonly cluster: WalrusCluster;
  readonly access: ClientAccess;
}

/** Why a cluster is not asked now. */
export interface Unreachable {
  /** What its objects say; null: they stay as they are. */
  readonly why:
    | readonly ['False', 'ClusterNotFound', string]
    | readonly ['Unknown', 'ClusterUnreachable', string]
    | null;
  /** The pause until the next try; null: only after a change. */
  readonly retryMs: number | null;
}

/**
 * @param lease - `namespace/name` of this installation.
 * @param first - An object that names the cluster.
 */
export function reach(
  place: Place,
  lease: string,
  first: Declared | undefined,
): Reachable | Unreachable {
  const { cluster, addresses, access } = place;
  if (cluster === null || cluster.metadata.deletionTimestamp !== undefined) {
    const hint =
      cluster === null && first !== undefined && !isOfTeam(first)
        ? '. If it is in another namespace, create topics and users with spec.clusterNamespace'
        : '';
    const message = `There is no WalrusCluster ${first === undefined ? '' : clusterKeyOf(first)}, or it is being deleted${hint}`;
    return { why: ['False', 'ClusterNotFound', message], retryMs: null };
  }
  const untouched = findUntouchedMessage(cluster);
  if (untouched !== null)
    return { why: ['Unknown', 'ClusterUnreachable', untouched], retryMs: RETRY_MS };
  // The cluster is changed when its operator has written that down.
  if (operatorOf(cluster) !== lease) return { why: null, retryMs: null };
  if (isOfEarlierOperator(cluster)) return { why: null, retryMs: RETRY_MS };
  if (addresses.length === 0) {
    return { why: ['Unknown', 'ClusterUnreachable', NOBODY_READY], retryMs: RETRY_MS };
  }
  if (access === null) return { why: null, retryMs: NOT_KNOWN_MS };
  return { cluster, addresses, access };
}
