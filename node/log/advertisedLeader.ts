/**
 * The leader that Kafka clients are told about (O5). As in Kafka, it is the first available replica
 * in the order of the ensemble, which rollovers keep. It forwards to the segment's leader. Pure.
 */
import type { NodeId } from '../../base/units.ts';
import type { Session } from '../segments/types.ts';
import type { SegmentRecord } from '../state/types.ts';

type Liveness = Pick<Session, 'aliveNodeIds' | 'stayingNodeIds'>;

/** Returns the advertised leader of an unsealed segment's partition; null if no member is alive. */
export function advertisedLeaderOf(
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
