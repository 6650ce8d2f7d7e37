/**
 * Decides which partitions move, and why (ADR 0460). Pure. Partitions with traffic in a busy
 * cluster are placed by load and all others by count, so that neither undoes the other's moves.
 */
import type { MoveReason } from '../../../base/cluster/balancing.ts';
import type { NodeId } from '../../../base/units.ts';
import { isAvailable } from '../placement/placement.ts';
import type { Candidate } from '../placement/placement.ts';
import { LoadSheet, getLightCores } from './loadSheet.ts';
import type { Layout, WeightedPartition } from './loadSheet.ts';
import { ROUND_MOVES_MAX, searchMoves } from './moveSearch.ts';
import type { Step } from './moveSearch.ts';

/** Balancing begins when a node has this part less than another, and then continues further. */
const TOLERANCE = { load: 0.25, loadOnceBegun: 0.1, count: 0.2 };
/** What a node takes in a round, as a part of the busiest one's load: a new process is slow. */
const INTAKE_PART = 0.04;
const TRIED_COUNT_MAX = 48;
/** Rotation alone lets the numbers of led segments differ by this much. */
const LED_DIFFERENCE_MAX = 2;
/** Kafka clients do not notice these moves, since their advertised leader stays. */
const FORWARDING_MOVES_MAX = 64;
const COUNTED = { leader: 1, follower: 0 };

export interface OpenPartition extends Omit<WeightedPartition, 'weight'> {
  /** It has neither traffic nor running jobs. */
  readonly isIdle: boolean;
  readonly hasKafkaWriters: boolean;
}

export interface BalanceView {
  readonly nodes: readonly Candidate[];
  /** The partitions with lasting traffic, in cores. */
  readonly loaded: readonly WeightedPartition[];
  readonly fixedLoads: ReadonlyMap<NodeId, number>;
  /** Their event loops have been busy for a while, so they need relief. */
  readonly pressuredIds: readonly NodeId[];
  /** They take no load, however little is counted for them: their hosts may be slower. */
  readonly saturatedIds: readonly NodeId[];
  /** Their sessions have recently expired. If they are unwell, a move would stall again. */
  readonly lapsedIds: readonly NodeId[];
  /** Whether the event loop of any node with clients is busy. */
  readonly isStrained: boolean;
  /** A bounded sample of the partitions whose ensemble begins with a node. */
  listPreferred(id: NodeId): readonly OpenPartition[];
  /** The partitions that their advertised leader does not lead. */
  listDisplaced(): readonly OpenPartition[];
  mayMove(key: string): boolean;
}

export interface PlanRequest extends BalanceView {
  /** Whether moves of this kind are under way. */
  readonly hasBegun: boolean;
  readonly newcomerIds: readonly NodeId[];
  isPlacedByLoad(key: string): boolean;
}

export interface Move {
  readonly key: string;
  /** The placement chooses any members that it leaves out. */
  readonly layout: Layout;
  readonly reason: MoveReason;
  readonly detail: string;
}

/** Moves leaders and followers off nodes under pressure, and onto newcomers (ADR 0500). */
export function planByLoad(request: PlanRequest): Move[] {
  const { nodes, hasBegun, saturatedIds, pressuredIds, newcomerIds } = request;
  const sheet = new LoadSheet(nodes, request.loaded, request.fixedLoads);
  const loadMin = getLightCores(hasBegun || request.isStrained);
  const sources = listIds(nodes.filter(isStaying)).filter((id) => sheet.getLoad(id) >= loadMin);
  const steps = searchMoves(sheet, {
    sources,
    targets: listTargets(request).filter((id) => !saturatedIds.includes(id)),
    tolerance: hasBegun ? TOLERANCE.loadOnceBegun : TOLERANCE.load,
    intakeMax: INTAKE_PART * Math.max(...sources.map((id) => sheet.getLoad(id))),
    triedCountMax: TRIED_COUNT_MAX,
    isMovable: ({ key }) => request.mayMove(key),
    mayShift: (from, to) => pressuredIds.includes(from) || newcomerIds.includes(to),
  });
  const format = (cores: number): string => `${(100 * Math.abs(cores)).toFixed(1)}%`;
  return steps.map(({ partition: { key }, layout, from, to, fromLoad, toLoad }) => {
    const detail = `node ${from} had a load of ${format(fromLoad)}, and node ${to} of ${format(toLoad)}`;
    return { key, layout, reason: 'Load', detail };
  });
}

/** Evens out the advertised leaders (O5): the same search, with a weight of 1 for each. */
export function planByCount(request: PlanRequest): Move[] {
  const staying = request.nodes.filter(isStaying);
  const tolerance = request.hasBegun ? 0 : TOLERANCE.count;
  const counts = staying.map(({ preferredCount }) => preferredCount);
  const most = Math.max(...counts);
  if (most - Math.min(...counts) <= Math.max(1, tolerance * most)) return [];
  const fixed = new Map<NodeId, number>();
  const partitions = staying.flatMap(({ place: { nodeId: leader }, preferredCount }) => {
    const sample = request.listPreferred(leader);
    fixed.set(leader, preferredCount - sample.length);
    return sample.map((each) => ({ ...each, weight: COUNTED, layout: { ...each.layout, leader } }));
  });
  const steps = searchMoves(new LoadSheet(request.nodes, partitions, fixed), {
    sources: listIds(staying),
    targets: listTargets(request),
    tolerance,
    intakeMax: Infinity,
    triedCountMax: Infinity,
    isMovable: ({ key }) => !request.isPlacedByLoad(key) && request.mayMove(key),
    ...rankByTopic(partitions),
  });
  return steps.map(({ partition: { key }, from, to, fromLoad, toLoad }) => ({
    key,
    layout: { leader: to, members: [to] },
    reason: 'Count',
    detail: `node ${from} was advertised for ${fromLoad} partitions, and node ${to} for ${toLoad}`,
  }));
}

/**
 * Prefers idle partitions. But topics that are themselves uneven between the two nodes go first,
 * or a new node would get no traffic.
 */
function rankByTopic(partitions: readonly OpenPartition[]): {
  rank(step: Step): number;
  onMove(step: Step): void;
} {
  const idle = new Set(partitions.filter(({ isIdle }) => isIdle).map(({ key }) => key));
  const counts = new Map<string, number>();
  const count = (topic: string, id: NodeId): number => counts.get(`${id} ${topic}`) ?? 0;
  const add = (topic: string, id: NodeId, change: number): void => {
    counts.set(`${id} ${topic}`, count(topic, id) + change);
  };
  for (const { topic, layout } of partitions) add(topic, layout.leader, 1);
  return {
    rank({ partition: { key, topic }, from, to }) {
      const surplus = count(topic, from) - count(topic, to);
      return (2 * Number(surplus > 1) + Number(idle.has(key))) * partitions.length + surplus;
    },
    onMove({ partition: { topic }, from, to }) {
      add(topic, from, -1);
      add(topic, to, 1);
    },
  };
}

/**
 * Returns segments to their advertised leaders, as after a restart: those that Kafka clients write,
 * and others while nodes lead unequally many.
 */
export function planReturns(request: PlanRequest): Move[] {
  const available = listIds(request.nodes.filter(isAvailable));
  const nodes = request.nodes.map((node) => ({ ...node, isEvacuating: false }));
  const targets = listTargets({ ...request, nodes });
  const led = new Map(
    request.nodes.filter(isStaying).map(({ place, ledCount }) => [place.nodeId, ledCount]),
  );
  const countLed = (id: NodeId): number => led.get(id) ?? 0;
  const isUneven = Math.max(...led.values()) - Math.min(...led.values()) > LED_DIFFERENCE_MAX;
  const moves: Move[] = [];
  const explain = (partition: OpenPartition, to: NodeId): Omit<Move, 'key' | 'layout'> | null => {
    const from = partition.layout.leader;
    if (partition.hasKafkaWriters)
      return { reason: 'Forwarding', detail: `node ${to} forwarded its writes to node ${from}` };
    if (!isUneven || moves.length >= ROUND_MOVES_MAX) return null;
    if (countLed(from) - countLed(to) < 2 || request.isPlacedByLoad(partition.key)) return null;
    const detail = `node ${from} led ${countLed(from)} segments, and node ${to} led ${countLed(to)}`;
    return { reason: 'Count', detail };
  };
  for (const partition of request.listDisplaced()) {
    const { key, layout } = partition;
    const to = layout.members.find((id) => available.includes(id));
    if (to === undefined || !targets.includes(to)) continue;
    const why = explain(partition, to);
    if (why === null || !request.mayMove(key)) continue;
    led.set(layout.leader, countLed(layout.leader) - 1).set(to, countLed(to) + 1);
    moves.push({ key, layout: { ...layout, leader: to }, ...why });
    if (moves.length === FORWARDING_MOVES_MAX) break;
  }
  return moves;
}

/** Whether a node can take partitions, and keep them. */
export function isStaying(node: Candidate): boolean {
  return isAvailable(node) && !node.isLeaving && node.isEvacuating !== true;
}

/** The placement would not let a worse disk lead. */
function listTargets({ nodes, lapsedIds }: BalanceView): NodeId[] {
  const bestRank = Math.min(1, ...nodes.filter(isAvailable).map(({ diskRank }) => diskRank));
  const able = nodes.filter((node) => isStaying(node) && node.diskRank === bestRank);
  return listIds(able).filter((id) => !lapsedIds.includes(id));
}

function listIds(nodes: readonly Candidate[]): NodeId[] {
  return nodes.map(({ place }) => place.nodeId);
}
