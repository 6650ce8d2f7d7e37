/**
 * The leader that Kafka clients are told about (O5). As in Kafka, it is the first available replica
 * in the order of the ensemble, which rollovers keep. It forwards to the segment's leader. Pure.
 */
import type { NodeId } from '../../base/units.ts';
import type { NodeSession } from '../segments/types.ts';
import { lockHostsOf } from '../state/lockHosts.ts';
import type { Metadata, SegmentRecord } from '../state/types.ts';

type Liveness = Pick<NodeSession, 'aliveNodeIds' | 'stayingNodeIds'>;

interface NodeView {
  readonly session: Liveness;
  readonly metadata: { readonly state: Metadata };
}

/**
 * Returns the advertised leader of an unsealed segment's partition; null if no member is alive.
 * Q5: an available node stays the leader while Kafka workers run jobs that it has handed out.
 */
export function advertisedLeaderOf(
  segment: SegmentRecord,
  { session, metadata }: NodeView,
): NodeId | null {
  const host = lockHostsOf(metadata.state, segment).find(
    (id) => session.stayingNodeIds.has(id) || session.aliveNodeIds.size === 0,
  );
  return host ?? designatedLeaderOf(segment, session);
}

/** The advertised leader once no job keeps another. */
export function designatedLeaderOf(
  { ensemble }: SegmentRecord,
  { aliveNodeIds, stayingNodeIds }: Liveness,
): NodeId | null {
  // A node that has just started has not heard who is alive.
  const hasHeard = aliveNodeIds.size > 0;
  const member =
    ensemble.find(({ nodeId }) => stayingNodeIds.has(nodeId)) ??
    ensemble.find(({ nodeId }) => aliveNodeIds.has(nodeId) || !hasHeard);
  return member?.nodeId ?? null;
}
