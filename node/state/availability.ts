/**
 * Which node Kafka clients are told leads a partition, and in which epoch (O5, ADR 0480). Both
 * follow from the metadata, so all nodes agree, and one epoch has one leader. Pure.
 */
import type { NodeId } from '../../base/units.ts';
import { lockHostsOf } from './lockHosts.ts';
import type { Availability, Metadata, SegmentRecord } from './types.ts';

/** `Draining` includes the nodes that are degraded, or whose disk fails. */
export type NodeStatus = 'Staying' | 'Draining' | 'Down';
export type StatusLookup = (id: NodeId) => NodeStatus;

export const ALL_STAYING: Availability = { drainingIds: [], downIds: [] };

export function getStatus({ drainingIds, downIds }: Availability, id: NodeId): NodeStatus {
  if (downIds.includes(id)) return 'Down';
  return drainingIds.includes(id) ? 'Draining' : 'Staying';
}

/**
 * Returns the advertised leader of an unsealed segment's partition; null if no member is alive.
 * Q5: an available node stays the leader while Kafka workers run jobs that it has handed out.
 */
export function findAdvertisedLeader(
  metadata: Metadata,
  segment: SegmentRecord,
  statusOf: StatusLookup,
): NodeId | null {
  const host = lockHostsOf(metadata, segment).find((id) => statusOf(id) === 'Staying');
  return host ?? findDesignatedLeader(segment, statusOf);
}

/** Returns the advertised leader once no job keeps another: the first available member. */
export function findDesignatedLeader(
  { ensemble }: SegmentRecord,
  statusOf: StatusLookup,
): NodeId | null {
  const member =
    ensemble.find(({ nodeId }) => statusOf(nodeId) === 'Staying') ??
    ensemble.find(({ nodeId }) => statusOf(nodeId) === 'Draining');
  return member?.nodeId ?? null;
}
