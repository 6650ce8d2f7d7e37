/** SetListenerAddresses: where clients of further listeners find a node. */
import { listenerAddressesProblem } from '../../../base/net/listeners.ts';
import type { ApplyResult } from '../applyResult.ts';
import type { CommandOf } from '../commands.ts';
import type { MutableMetadata } from '../mutableMetadata.ts';
import { done, refuse } from '../result.ts';

/** Replaces all addresses of the node. */
export function setListenerAddresses(
  state: MutableMetadata,
  { nodeId, addresses }: CommandOf<'SetListenerAddresses'>,
): ApplyResult {
  const what = `Cannot set the listeners of node ${nodeId}`;
  const problem = listenerAddressesProblem(addresses);
  if (problem !== null) return refuse('MALFORMED', `${what}: ${problem}`);
  if (!state.nodes.has(nodeId)) return refuse('NODE_NOT_FOUND', `${what}: there is no such node`);
  state.setListenerAddresses(nodeId, addresses);
  return done();
}
