/** The condition Saturated: more nodes on the same hosts would carry more. */
import type { NodeStatus } from '../../protocol/admin/types.ts';
import type { Judgement } from '../api/conditions.ts';

/** A few saturated nodes, or a hot partition, need other remedies, which `walrus doctor` names. */
export function saturated(
  nodes: readonly Pick<NodeStatus, 'eventLoop'>[],
): Judgement<'Saturated'> | null {
  const counts = nodes.flatMap(({ eventLoop }) => eventLoop?.nodesPerHost ?? []);
  const isHot = nodes.some(({ eventLoop }) => eventLoop?.saturation === 'HotPartition');
  if (isHot || 2 * counts.length <= nodes.length) return null;
  const count = Math.min(...counts);
  const remedy = `set spec.placement.nodesPerHost to ${count}, and spec.replicas to ${count} times the number of hosts`;
  return ['True', 'IdleCores', `Event loops are saturated beside idle cores: ${remedy}`];
}
