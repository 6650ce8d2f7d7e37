/** Which node compacts a partition. Pure. */
import type { NodeId } from '../../../base/units.ts';

/**
 * Rendezvous hashing: nodes agree without a message, and a node that comes or goes changes only its
 * own share. While they disagree, work may be done twice or wait, but nothing is at risk.
 */
export function cleanerOf(
  { topicId, partition }: { readonly topicId: number; readonly partition: number },
  nodeIds: Iterable<NodeId>,
): NodeId | null {
  let best: NodeId | null = null;
  let bestScore = -1;
  for (const nodeId of nodeIds) {
    const score = mix(mix(mix(topicId) ^ partition) ^ nodeId);
    if (score <= bestScore) continue;
    best = nodeId;
    bestScore = score;
  }
  return best;
}

/** A bijection, so no two nodes have the same score. */
function mix(word: number): number {
  const once = Math.imul(word ^ (word >>> 16), 0x85ebca6b);
  const twice = Math.imul(once ^ (once >>> 13), 0xc2b2ae35);
  return (twice ^ (twice >>> 16)) >>> 0;
}
