/** Which node serves a share partition. */
import type { NodeId } from '../../../base/units.ts';
import { advertisedLeaderOf } from '../../log/advertisedLeader.ts';
import type { PartitionName } from '../../log/router.ts';
import type { NodeParts } from '../../start/nodeParts.ts';
import { findDesignatedLeader } from '../../state/availability.ts';
import { unsealedSegment } from '../../state/queries.ts';

type Parts = Pick<NodeParts, 'self' | 'metadata' | 'session' | 'drain'>;

/** The node that serves a partition's share groups: its advertised leader, which rollovers keep. */
export function shareLeaderOf(parts: Parts, { topic, partition }: PartitionName): NodeId | null {
  const segment = unsealedSegment(parts.metadata.state, topic, partition);
  return segment === undefined ? null : advertisedLeaderOf(segment, parts);
}

/** Q5: whether this node leads a partition only until its Kafka workers have finished. */
export function isHandingOver(
  { metadata, session, self, drain }: Parts,
  { topic, partition }: PartitionName,
): boolean {
  const segment = unsealedSegment(metadata.state, topic, partition);
  return (
    drain.holdsJobsBack ||
    segment === undefined ||
    findDesignatedLeader(segment, session.statusOf) !== self.nodeId
  );
}
