/** Describes where partitions are, and where they are moving. */
import type { NodeId } from '../../../base/units.ts';
import type { PartitionName } from '../../log/router.ts';
import type { IndexedMetadata } from '../../state/mutableMetadata.ts';
import { factorOf, lacksOnlyNewReplicas } from '../../state/replicationFactor.ts';
import type { PartitionRecord, ReplicaPlace } from '../../state/types.ts';
import type { Backend } from '../backend.ts';
import type { PartitionSelection } from '../partitionSelection.ts';
import { selectPartitions } from '../partitionSelection.ts';

export interface PartitionPlacement extends PartitionName {
  /** The nodes of the open segment; undefined if the partition does not exist. */
  readonly replicas: readonly NodeId[] | undefined;
  readonly hasLiveLeader: boolean;
  /** The topic's replication factor, and its number of partitions. */
  readonly factor: number;
  readonly partitionCount: number;
  /** The oldest segment that is being moved, or has yet to get the topic's new factor. */
  readonly move: Record<'replicas' | 'adding' | 'removing', readonly NodeId[]> | undefined;
}

/** Describes each selected partition once. */
export function placements(
  { router, context }: Backend,
  topics: PartitionSelection,
): PartitionPlacement[] {
  const { metadata } = router;
  const { aliveNodeIds } = context.session;
  return selectPartitions(metadata, topics).map(({ record, ...name }) => {
    const { type, segment } = router.leadership(name) ?? {};
    const topic = metadata.topics.get(name.topic);
    return {
      ...name,
      factor: topic === undefined ? 0 : factorOf(topic),
      partitionCount: topic?.partitions.length ?? 0,
      replicas: segment && nodesOf(segment.ensemble),
      hasLiveLeader:
        segment !== undefined && type !== 'Nobody' && aliveNodeIds.has(segment.leader.nodeId),
      move: record && moveOf(metadata, record),
    };
  });
}

function moveOf(metadata: IndexedMetadata, record: PartitionRecord): PartitionPlacement['move'] {
  const { moves, segments, underReplicated, overReplicated } = metadata;
  for (const id of record.segments) {
    const move = moves.get(id);
    const segment =
      move !== undefined || underReplicated.has(id) || overReplicated.has(id)
        ? segments.get(id)
        : undefined;
    if (segment === undefined) continue;
    const replicas = nodesOf(segment.ensemble);
    if (move !== undefined)
      return { replicas, adding: [move.to.nodeId], removing: [move.from.nodeId] };
    if (overReplicated.has(id) || lacksOnlyNewReplicas(metadata, segment)) {
      return { replicas, adding: nodesOf(segment.partialPlaces), removing: [] };
    }
  }
  return undefined;
}

function nodesOf(places: readonly ReplicaPlace[]): NodeId[] {
  return places.map(({ nodeId }) => nodeId);
}
