/** Which members and volumes are the operator's, and so how many pods a cluster needs. Pure. */
import type { MemberStatus } from '../../protocol/admin/types.ts';
import { PEER_PORT, nodeHost, podName } from '../desired/names.ts';
import type { Observed } from '../observe/types.ts';

type Seen = Pick<Observed, 'cluster' | 'pods' | 'claims' | 'admin'>;

/**
 * Returns the members that never were a pod of the cluster. One with a pod or a claim is the
 * operator's at any address: on volumes from another namespace, it has its old one until it starts.
 */
export function foreignMembers({ cluster, pods, claims, admin }: Seen): readonly MemberStatus[] {
  const ordinals = new Set([...pods, ...claims].map(({ ordinal }) => ordinal));
  return (admin.cluster?.nodes ?? []).filter(
    ({ nodeId, peerAddress }) =>
      !ordinals.has(nodeId) &&
      peerAddress !== `${nodeHost(cluster, podName(cluster, nodeId))}:${PEER_PORT}`,
  );
}

/**
 * The highest ordinal that has a member, or a volume, which may hold data. A claim without a volume
 * holds nothing.
 */
export function placesHeld(seen: Seen): number {
  const mounted = seen.claims.filter(({ volumeName }) => volumeName !== null);
  const foreign = foreignMembers(seen);
  const members = (seen.admin.cluster?.nodes ?? []).filter((each) => !foreign.includes(each));
  return Math.max(
    0,
    ...mounted.map(({ ordinal }) => ordinal),
    ...members.map(({ nodeId }) => nodeId),
  );
}

/**
 * The same for a cluster whose size is being changed. The claim of a node that has left is deleted
 * before the node, and only a leader knows for sure who is a member.
 */
export function placesKept(seen: Seen): number {
  const { admin } = seen;
  const claims = seen.claims.filter(({ isDeleting }) => !isDeleting);
  const isKnown = admin.cluster?.leader.isFresh === true;
  return placesHeld({ ...seen, claims, admin: isKnown ? admin : { ...admin, cluster: null } });
}
