/**
 * What keeps a partition from storing records, as far as this node knows. It becomes the message
 * for clients that have waited without success. Pure over the metadata and the responses of the
 * segment's members.
 */
import { WalrusError } from '../../../base/errors.ts';
import type { NodeId, Offset } from '../../../base/units.ts';
import type { Follower } from '../../replication/follower.ts';
import type { SegmentRecord } from '../../state/types.ts';
import { evidenceNeeded } from '../../controller/recovery/evidence.ts';

/** What can be wrong with a member, and the words for it. */
const TROUBLES = {
  refuses: 'cannot store it (a full or failed disk, or a damaged replica)',
  silent: 'does not respond',
  behind: 'has not written it to its disk yet (a full or slow one)',
} as const;
type Trouble = keyof typeof TROUBLES;

/**
 * Why the records that a leader has stored up to `tail` are not on its ack quorum; null when
 * nothing is in the way. NOT_ENOUGH_REPLICAS when members say or show that they accept nothing,
 * TIMED_OUT when they may only be slow.
 */
export function quorumObstacle(
  { segmentId, ackQuorum, ensemble }: SegmentRecord,
  followers: readonly Follower[],
  tail: Offset,
): WalrusError | null {
  const nodes: Record<Trouble, NodeId[]> = { refuses: [], silent: [], behind: [] };
  for (const { trouble, durableTail, place } of followers) {
    if (durableTail < tail) nodes[trouble ?? 'behind'].push(place.nodeId);
  }
  const { refuses, silent, behind } = nodes;
  const takingCount = ensemble.length - refuses.length - silent.length;
  if (takingCount - behind.length >= ackQuorum) return null;
  const reasons = (Object.keys(TROUBLES) as Trouble[]).flatMap((trouble) =>
    nodes[trouble].map((id) => `node ${id} ${TROUBLES[trouble]}`),
  );
  return new WalrusError(
    takingCount < ackQuorum ? 'NOT_ENOUGH_REPLICAS' : 'TIMED_OUT',
    `${ackQuorum} replicas of segment ${segmentId} must store it, but ${reasons.join(', ')}`,
  );
}

/**
 * Why a segment that has lost its leader has no new one yet; null when enough of its nodes are up.
 */
export function recoveryObstacle(
  segment: SegmentRecord,
  aliveNodeIds: ReadonlySet<NodeId>,
): WalrusError | null {
  if (segment.state !== 'RECOVERING') return null;
  const down = segment.ensemble.map(({ nodeId }) => nodeId).filter((id) => !aliveNodeIds.has(id));
  const needed = evidenceNeeded(segment);
  if (segment.ensemble.length - down.length >= needed) return null;
  const what = `Segment ${segment.segmentId} needs ${needed} of its replicas to continue`;
  return new WalrusError(
    'NOT_ENOUGH_REPLICAS',
    `${what}, but ${named(down)} ${down.length > 1 ? 'do' : 'does'} not respond`,
  );
}

function named(nodeIds: readonly NodeId[]): string {
  return nodeIds.map((id) => `node ${id}`).join(' and ');
}
