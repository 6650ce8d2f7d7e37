/** The load of each node, as the sum of its partitions' weights, while moves are planned. Pure. */
import type { NodeId } from '../../../base/units.ts';
import type { Candidate } from '../placement/placement.ts';

const LIGHT_CORES = 0.05;
/** A rollover may load a node this much above the mean, or above the emptiest one. */
const ROLLOVER_SLACK = 0.05;

/** What a partition costs its nodes, wherever it is. */
export interface Weight {
  /** Includes the readers that follow the leader. */
  readonly leader: number;
  readonly follower: number;
  /** Writers that follow the advertised leader. It forwards for them unless it leads. */
  readonly forwarding?: number;
  /** Readers that stay in a zone. They use its first member. */
  readonly readersByZone?: ReadonlyMap<string, number>;
}

export interface Layout {
  readonly leader: NodeId;
  /** In the order of the ensemble, so the advertised leader is first. */
  readonly members: readonly NodeId[];
}

export interface WeightedPartition {
  readonly key: string;
  readonly topic: string;
  readonly weight: Weight;
  readonly layout: Layout;
}

/**
 * A node with less load than this gains nothing from a move.
 * @param isStrained - Event loops are busy. Under a CPU limit, a small load is not light.
 */
export function getLightCores(isStrained: boolean): number {
  return isStrained ? LIGHT_CORES / 10 : LIGHT_CORES;
}

export class LoadSheet {
  readonly nodes: ReadonlyMap<NodeId, Candidate>;
  readonly partitions: ReadonlyMap<string, WeightedPartition>;
  readonly #loads: Map<NodeId, number>;
  readonly #planned = new Map<string, Layout>();

  /** @param fixed - The load that no move takes from a node. */
  constructor(
    nodes: readonly Candidate[],
    partitions: readonly WeightedPartition[],
    fixed: ReadonlyMap<NodeId, number>,
  ) {
    this.nodes = new Map(nodes.map((node) => [node.place.nodeId, node]));
    this.partitions = new Map(partitions.map((partition) => [partition.key, partition]));
    this.#loads = new Map(fixed);
    for (const partition of partitions) this.#add(partition, 1);
  }

  getLoad(id: NodeId): number {
    return this.#loads.get(id) ?? 0;
  }

  getLayout({ key, layout }: WeightedPartition): Layout {
    return this.#planned.get(key) ?? layout;
  }

  /** The part of a node's load that a partition causes, or would cause. */
  getShare(partition: WeightedPartition, id: NodeId, layout = this.getLayout(partition)): number {
    const { leader, follower, forwarding = 0, readersByZone = [] } = partition.weight;
    if (!layout.members.includes(id)) return 0;
    let share = id === layout.leader ? leader : follower;
    if (id !== layout.leader && id === layout.members[0]) share += forwarding;
    for (const [zone, load] of readersByZone) {
      const serving = layout.members.find((each) => this.nodes.get(each)?.zone === zone);
      if ((serving ?? layout.leader) === id) share += load;
    }
    return share;
  }

  move(partition: WeightedPartition, layout: Layout): void {
    this.#add(partition, -1);
    this.#planned.set(partition.key, layout);
    this.#add(partition, 1);
  }

  /** By how much each of these nodes is too busy for the partition's next segment. */
  findExcess(
    partition: WeightedPartition,
    ids: readonly NodeId[],
    isStrained = false,
  ): Map<NodeId, number> {
    const getRest = (id: NodeId): number => this.getLoad(id) - this.getShare(partition, id);
    const mean = ids.reduce((sum, id) => sum + this.getLoad(id), 0) / ids.length;
    const fitting = Math.max(getLightCores(isStrained), mean) - partition.weight.leader;
    const limit = Math.max(fitting, Math.min(...ids.map(getRest))) + ROLLOVER_SLACK * mean;
    return new Map(ids.map((id) => [id, Math.max(0, getRest(id) - limit)]));
  }

  #add(partition: WeightedPartition, sign: 1 | -1): void {
    for (const id of this.getLayout(partition).members)
      this.#loads.set(id, this.getLoad(id) + sign * this.getShare(partition, id));
  }
}
