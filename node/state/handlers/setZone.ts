/** SetZone: the zone of a node that does not know its own. It lasts through restarts. */
import type { ApplyResult } from '../applyResult.ts';
import type { CommandOf } from '../commands.ts';
import type { MutableMetadata } from '../mutableMetadata.ts';
import { done, refuse } from '../result.ts';
import { isLabel } from './names.ts';

/** A zone in the node's own settings takes precedence. */
export function setZone(
  state: MutableMetadata,
  { nodeId, zone }: CommandOf<'SetZone'>,
): ApplyResult {
  const what = `Cannot set the zone of node ${nodeId}`;
  const node = state.nodes.get(nodeId);
  if (node === undefined) return refuse('NODE_NOT_FOUND', `${what}: there is no such node`);
  if (!isLabel(zone)) return refuse('MALFORMED', `${what}: the name is too long or is not text`);
  if (node.zone !== '' && !state.assignedZones.has(nodeId)) return done();
  state.assignedZones.add(nodeId);
  state.putNode({ ...node, zone });
  return done();
}
