/**
 * A group with members keeps its coordinator, so a node that has joined or restarted has none.
 * A node with far more than its share therefore passes some on. Each goes to the node that its hash
 * names, so no group moves twice while the nodes stay the same.
 */
import { supports } from '../../../base/cluster/features.ts';
import type { NodeId } from '../../../base/units.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import type { CoordinatedGroup } from './coordinatedGroup.ts';
import { createCoordinatorChooser } from './coordinatorChoice.ts';

/** How long the nodes must have been the same. It outlasts a step of a rolling restart. */
export const STABLE_NODES_MS = 60_000;
/** A surplus within either bound costs less than disturbing its members. */
const TOLERATED_SHARE = 0.1;
export const TOLERATED_COUNT = 8;
/** Each move takes two metadata commands. */
const MOVES_PER_CHECK_MAX = 25;
const CHECK_INTERVAL_MS = 5000;
/** The assignor of kafkajs, which rejoins when its coordinator changes, and repeats records. */
const KAFKAJS_PROTOCOL = 'RoundRobinAssigner';

export class SurplusGroups {
  readonly #context: ServerContext;
  #nodesKey = '';
  #checkAtMs = 0;

  constructor(context: ServerContext) {
    this.#context = context;
  }

  /** Returns the groups to pass on now, with their next coordinators. Call it every second. */
  select(groups: ReadonlyMap<string, CoordinatedGroup>): Map<string, NodeId> {
    const { metadata, session, self } = this.#context.parts;
    const moves = new Map<string, NodeId>();
    const nodeIds = [...session.stayingNodeIds].sort((a, b) => a - b);
    if (!this.#isDue(nodeIds) || !nodeIds.includes(self.nodeId)) return moves;
    const mean = metadata.state.coordinators.size / nodeIds.length;
    const surplus = groups.size - mean - Math.max(TOLERATED_COUNT, TOLERATED_SHARE * mean);
    const choose = createCoordinatorChooser(metadata.state, nodeIds);
    for (const [name, loaded] of groups) {
      if (moves.size >= Math.min(surplus, MOVES_PER_CHECK_MAX)) break;
      const nodeId = choose(name);
      if (nodeId !== self.nodeId && this.#movesWithoutRebalance(name, loaded))
        moves.set(name, nodeId);
    }
    return moves;
  }

  #isDue(nodeIds: readonly NodeId[]): boolean {
    const { clock, parts } = this.#context;
    const nowMs = clock.monotonicMs();
    if (nodeIds.join() !== this.#nodesKey) {
      this.#nodesKey = nodeIds.join();
      this.#checkAtMs = nowMs + STABLE_NODES_MS;
    }
    if (nowMs < this.#checkAtMs) return false;
    this.#checkAtMs = nowMs + CHECK_INTERVAL_MS;
    return parts.session.isFresh && supports(parts.metadata.state, 'spreadCoordinators');
  }

  #movesWithoutRebalance(name: string, { group }: CoordinatedGroup): boolean {
    const storedBytes = this.#context.parts.metadata.state.groupMembers.get(name)?.length ?? 0;
    return (
      storedBytes > 0 && group.state === 'Stable' && group.describe().protocol !== KAFKAJS_PROTOCOL
    );
  }
}
