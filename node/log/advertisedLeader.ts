/**
 * The leader that Kafka clients are told about (O5). As in Kafka, it is the first available replica
 * in the order of the ensemble, which rollovers keep. It forwards to the segment's leader. Pure.
 */
import type { NodeId, SegmentId } from '../../base/units.ts';
import { leaderEpochOf } from '../../protocol/recordBatch.ts';
import type { NodeSession } from '../segments/types.ts';
import { findAdvertisedLeader } from '../state/availability.ts';
import type { Metadata, SegmentRecord } from '../state/types.ts';

interface NodeView {
  readonly session: Pick<NodeSession, 'statusOf'>;
  readonly metadata: { readonly state: Metadata };
}

/** Returns the advertised leader of an unsealed segment's partition; null if no member is alive. */
export function advertisedLeaderOf(
  segment: SegmentRecord,
  { session, metadata }: NodeView,
): NodeId | null {
  return findAdvertisedLeader(metadata.state, segment, session.statusOf);
}

/** Returns that leader's epoch. It is at least that of the unsealed segment's records. */
export function getAdvertisedEpoch(metadata: Metadata, unsealedId: SegmentId): number {
  return Math.max(
    leaderEpochOf(unsealedId),
    leaderEpochOf(metadata.leadersChangedId ?? unsealedId),
  );
}
