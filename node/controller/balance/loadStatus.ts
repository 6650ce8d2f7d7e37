/** The load of nodes and partitions, for people. Pure. */
import type { ClusterLoad } from '../../../protocol/client/describeLoad.ts';
import type { Metadata } from '../../state/types.ts';
import type { LoadHistory, NodeLoad } from './loadHistory.ts';
import { findSegment, listReplicas } from './openPartitions.ts';

export const SATURATED_PERCENT = 90;
const SHOWN_PARTITIONS_MAX = 20;
/** A partition is too busy if it causes this part of a saturated node's load... */
const DOMINANT_PART = 0.75;
/** ...and is large enough to explain the saturation. */
const TOO_BUSY_CORES_MIN = 0.4;

export function describeLoads(
  metadata: Metadata,
  { nodeLoads, weights }: LoadHistory,
): Pick<ClusterLoad, 'nodes' | 'partitions'> {
  const nodes = [...nodeLoads].map(([nodeId, load]) => ({
    nodeId,
    millicores: toMillicores(load.total),
    leaderMillicores: toMillicores(load.leader),
    followerMillicores: toMillicores(load.follower),
    readerMillicores: toMillicores(load.reader),
    forwardingMillicores: toMillicores(load.forwarding),
    busyPercent: load.busyPercent,
  }));
  const partitions = [...weights]
    .flatMap(([key, { leader, readersByZone }]) => {
      const segment = findSegment(metadata, key);
      if (segment === undefined) return [];
      const zone = metadata.nodes.get(segment.leader.nodeId)?.zone ?? '';
      return { segment, cores: leader + (readersByZone?.get(zone) ?? 0) };
    })
    .sort((a, b) => b.cores - a.cores)
    .slice(0, SHOWN_PARTITIONS_MAX)
    .map(({ segment, cores }) => ({
      topic: segment.topic,
      partition: segment.partition,
      replicas: listReplicas(segment),
      millicores: toMillicores(cores),
      isTooBusy: isTooBusy(cores, nodeLoads.get(segment.leader.nodeId)),
    }));
  return { nodes: nodes.sort((a, b) => a.nodeId - b.nodeId), partitions };
}

function isTooBusy(cores: number, leader: NodeLoad | undefined): boolean {
  if (leader === undefined || (leader.busyPercent ?? 0) < SATURATED_PERCENT) return false;
  return cores >= Math.max(TOO_BUSY_CORES_MIN, DOMINANT_PART * leader.total);
}

function toMillicores(cores: number): number {
  return Math.round(1000 * cores);
}
