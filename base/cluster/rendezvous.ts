/**
 * Rendezvous hashing: nodes agree on a choice without a message, and a node that comes or goes
 * changes only its own share. Releases must agree too, so the result must never change.
 */
import type { NodeId } from '../units.ts';

/** Chooses the node for a 32-bit key; null if there are no nodes. */
export function chooseNode(key: number, nodeIds: Iterable<NodeId>): NodeId | null {
  const mixed = mixBits(key);
  let best: NodeId | null = null;
  let bestScore = -1;
  for (const nodeId of nodeIds) {
    const score = mixBits(mixed ^ nodeId);
    if (score <= bestScore) continue;
    best = nodeId;
    bestScore = score;
  }
  return best;
}

/** MurmurHash3's finalizer. It is a bijection, so no two nodes have the same score. */
export function mixBits(word: number): number {
  const once = Math.imul(word ^ (word >>> 16), 0x85ebca6b);
  const twice = Math.imul(once ^ (once >>> 13), 0xc2b2ae35);
  return (twice ^ (twice >>> 16)) >>> 0;
}
