/** SetLeaving: begins or cancels a node's decommission; the other nodes take over what it has. */
import type { ApplyResult } from '../applyResult.ts';
import type { CommandOf } from '../commands.ts';
import type { MutableMetadata } from '../mutableMetadata.ts';
import { mostReplicatedTopic, registeredPlaces } from '../queries.ts';
import { done, refuse } from '../result.ts';
import type { Refusal } from '../result.ts';

/** Does nothing if it is already so. */
export function setLeaving(
  state: MutableMetadata,
  { nodeId, isLeaving, nowMs }: CommandOf<'SetLeaving'>,
): ApplyResult {
  if (!state.nodes.has(nodeId)) {
    return refuse('NODE_NOT_FOUND', `There is no node ${nodeId}`);
  }
  if (!isLeaving) {
    if (state.leavingNodes.has(nodeId)) state.removeLeaving(nodeId);
    return done();
  }
  if (state.leavingNodes.has(nodeId)) return done();
  const refusal = checkRest(state, nodeId);
  if (refusal !== null) return refusal;
  state.putLeaving({ nodeId, sinceMs: nowMs });
  return done();
}

/** The remaining nodes must have room for all copies of every topic. */
function checkRest(state: MutableMetadata, nodeId: number): Refusal | null {
  const rest = registeredPlaces(state).filter(
    (place) => place.nodeId !== nodeId && !state.leavingNodes.has(place.nodeId),
  ).length;
  const topic = mostReplicatedTopic(state);
  const wanted = topic?.replication.replicas ?? 1;
  if (wanted <= rest) return null;
  const remaining = `${rest} ${rest === 1 ? 'node' : 'nodes'} would remain`;
  const why =
    topic === undefined
      ? remaining
      : `${remaining}, but topic ${topic.name} has ${wanted} replicas`;
  return refuse('NOT_ENOUGH_REPLICAS', `Cannot decommission node ${nodeId}: ${why}`);
}
