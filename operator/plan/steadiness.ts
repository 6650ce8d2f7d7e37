/**
 * Tells a cluster in which nodes trail or elect a leader from one in which a node does not serve.
 */
import { isLongUnknown } from './replication/fullyReplicated.ts';
import type { Place, Situation } from './situation.ts';
import { hasFullDisk } from './volumes/disks.ts';

/** How long the metadata may lack a leader before that is more than an election. */
const ELECTION_MS_MAX = 10_000;

/**
 * Whether the cluster was Ready, and all its nodes still serve. Under load and during a refill,
 * nodes fall behind for moments. Degraded and FullyReplicated report it if that lasts.
 */
export function staysReady(situation: Situation): boolean {
  const { observed, places, leader } = situation;
  const { metadata, status } = observed.cluster;
  const ready = status?.conditions.find(({ type }) => type === 'Ready');
  if (ready?.status !== 'True' || ready.observedGeneration !== metadata.generation) return false;
  if (!places.every(isServing) || hasFullDisk(situation) || isLongUnknown(situation)) return false;
  return leader !== null || isElecting(situation);
}

/** It may trail. */
export function isServing({ pod, node, member }: Place): boolean {
  if (pod?.isReady !== true || pod.isDeleting || member?.isAlive !== true) return false;
  // The other nodes vouch for one that has not answered the operator.
  return node === null || node.phase === 'Serving' || member.degraded !== undefined;
}

function isElecting({ observed }: Situation): boolean {
  const available = observed.cluster.status?.conditions.find(({ type }) => type === 'Available');
  if (available === undefined) return false;
  const sinceMs = observed.nowMs - Date.parse(available.lastTransitionTime);
  return available.status === 'True' || sinceMs < ELECTION_MS_MAX;
}
