/** What one node knows of its cluster, for the parent process of a local cluster. */
import { nodeOfServer } from '../raft/types.ts';
import type { NodeParts } from './nodeParts.ts';

export interface LivenessView {
  /** The live nodes. Empty while this node has no lease. */
  readonly alive: readonly number[];
  readonly voters: readonly number[];
  /** This node's additional listeners that have an advertised address. */
  readonly listeners: readonly string[];
}

/** Reads the view from the node's own state, without a request. */
export function livenessViewOf({ self, session, raft, metadata }: NodeParts): LivenessView {
  const listeners = metadata.state.listenerAddresses.get(self.nodeId) ?? [];
  return {
    alive: session.isFresh ? [...session.aliveNodeIds] : [],
    voters: raft.status().configuration.voters.map(({ id }) => nodeOfServer(id)),
    listeners: listeners.map(({ listener }) => listener),
  };
}
