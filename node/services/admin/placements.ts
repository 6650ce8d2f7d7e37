/** Describes where partitions are, and where they are moving. */
import type { NodeId } from '../../../base/units.ts';
import type { PartitionName } from '../../log/router.ts';
import type { Metadata, PartitionRecord } from '../../state/types.ts';
import type { Backend } from '../backend.ts';
import type { PartitionSelection } from '../partitionSelection.ts';
import { selectPartitions } from '../partitionSelection.ts';

export interface Placement extends PartitionName {
  /** The nodes of the open segment; undefined if the partition does not exist. */
  readonly replicas: readonly NodeId[] | undefined;
  readonly hasLiveLeader: boolean;
  /** The oldest segment with a replica that is being moved. */
  readonly move:
    | { readonly replicas: readonly NodeId[]; readonly from: NodeId; readonly to: NodeId }
    | undefined;
}

/** Describes each selected partition once. */
export function placements({ router, context }: Backend, topics: PartitionSelection): Placement[] {
  const { metadata } = router;
  const { aliveNodeIds } = context.parts.session;
  return selectPartitions(metadata, topics).map(({ record, ...name }) => {
    const { type, segment } = router.leadership(name) ?? {};
    return {
      ...name,
      replicas: segment?.ensemble.map(({ nodeId }) => nodeId),
      hasLiveLeader:
        segment !== undefined && type !== 'Nobody' && aliveNodeIds.has(segment.leader.nodeId),
      move: record && moveOf(metadata, record),
    };
  });
}

function moveOf({ moves, segments }: Metadata, record: PartitionRecord): Placement['move'] {
  const id = record.segments.find((each) => moves.has(each));
  const move = id === undefined ? undefined : moves.get(id);
  if (move === undefined) return undefined;
  const replicas = segments.get(move.segmentId)?.ensemble.map(({ nodeId }) => nodeId) ?? [];
  return { replicas, from: move.from.nodeId, to: move.to.nodeId };
}
