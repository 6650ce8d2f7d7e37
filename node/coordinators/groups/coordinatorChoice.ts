/** Which node should coordinate a group. Pure. */
import { assertDefined } from '../../../base/assert.ts';
import { encodeUtf8 } from '../../../base/binary/bytes.ts';
import { crc32c } from '../../../base/binary/crc32c.ts';
import { supports } from '../../../base/cluster/features.ts';
import { chooseNode } from '../../../base/cluster/rendezvous.ts';
import type { NodeId } from '../../../base/units.ts';

/** Returns a function that chooses among the nodes, of which there must be one. */
export function createCoordinatorChooser(
  cluster: { readonly featureLevel: number },
  nodeIds: readonly NodeId[],
): (group: string) => NodeId {
  if (supports(cluster, 'spreadCoordinators')) {
    return (group) =>
      assertDefined(chooseNode(crc32c(encodeUtf8(group)), nodeIds), 'A node is eligible');
  }
  // As releases up to 0.7.0 choose. A CRC is linear, so one of three nodes gets half of the groups.
  const nodes = nodeIds.map((id) => ({ id, suffix: encodeUtf8(`/${id}`) }));
  return (group) => {
    const hash = crc32c(encodeUtf8(group));
    const ranked = nodes.map(({ id, suffix }) => ({ id, rank: crc32c(suffix, hash) }));
    return ranked.reduce((best, each) => (each.rank > best.rank ? each : best)).id;
  };
}
