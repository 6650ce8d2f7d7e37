/**
 * Tells a partition that waits for its replicas from one that is only between two leaders. Clients
 * learn of the first at once, and do not notice the second. Pure.
 */
import { WalrusError } from '../../base/errors.ts';
import type { NodeId } from '../../base/units.ts';
import type { Health } from '../peers/health/health.ts';
import { evidenceNeeded } from '../controller/recovery/evidence.ts';
import { recoveryObstacle } from '../segments/lead/obstacles.ts';
import type { NodeSession } from '../segments/types.ts';
import { isUnrecoverable } from '../state/loss.ts';
import type { Metadata, SegmentRecord } from '../state/types.ts';

interface View {
  readonly metadata: { readonly state: Metadata };
  readonly session: Pick<NodeSession, 'aliveNodeIds' | 'damagedNodes'>;
}

/** Why a segment has lost its leader and too many replicas for a recovery (R3); null if not. */
export function whyOffline(segment: SegmentRecord, view: View): WalrusError | null {
  return segment.state === 'RECOVERING' ? shortage(segment, view, evidenceNeeded(segment)) : null;
}

/** Why the leader of an open segment cannot commit (W5); null if enough replicas are up. */
export function whyNoQuorum(segment: SegmentRecord, view: View): WalrusError | null {
  return segment.state === 'OPEN' ? shortage(segment, view, segment.ackQuorum) : null;
}

/** Whether a node is worth waiting for: it is alive, and has not been degraded for long. */
export function isAwaited(
  nodeId: NodeId,
  { session, health }: Pick<View, 'session'> & { readonly health: Pick<Health, 'isBypassed'> },
): boolean {
  return session.aliveNodeIds.has(nodeId) && !health.isBypassed(nodeId);
}

function shortage(
  segment: SegmentRecord,
  { metadata: { state: metadata }, session }: View,
  needed: number,
): WalrusError | null {
  const { segmentId, ensemble } = segment;
  const { aliveNodeIds } = session;
  // A node that has just started has not heard who is alive.
  if (aliveNodeIds.size === 0) return null;
  const damaged = session.damagedNodes(segmentId);
  const { length } = ensemble.filter(
    ({ nodeId, diskId }) =>
      aliveNodeIds.has(nodeId) &&
      metadata.disks.get(diskId)?.state === 'REGISTERED' &&
      !damaged.includes(nodeId),
  );
  if (length >= needed) return null;
  const what = `Segment ${segmentId} needs ${needed} of its replicas to continue`;
  if (isUnrecoverable(metadata, segment)) {
    const why = 'too many of their disks are lost; see `walrus cluster accept-loss`';
    return new WalrusError('NOT_ENOUGH_REPLICAS', `${what}, but ${why}`);
  }
  return (
    recoveryObstacle(segment, aliveNodeIds) ??
    new WalrusError('NOT_ENOUGH_REPLICAS', `${what}, but only ${length} are up and intact`)
  );
}
