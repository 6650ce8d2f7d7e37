/** Which node compacts a partition. Pure. */
import { chooseNode, mixBits } from '../../base/cluster/rendezvous.ts';
import type { NodeId } from '../../base/units.ts';

/** While nodes disagree, work may be done twice or wait, but nothing is at risk. */
export function cleanerOf(
  { topicId, partition }: { readonly topicId: number; readonly partition: number },
  nodeIds: Iterable<NodeId>,
): NodeId | null {
  return chooseNode(mixBits(topicId) ^ partition, nodeIds);
}
