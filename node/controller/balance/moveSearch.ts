/**
 * Finds the moves that even out a load sheet, whether it holds cores or counts. Pure.
 *
 * A step shifts one role of one partition from a busier node to another. It must leave both clearly
 * below the busier one's former load, so steps come to an end, and a partition that dominates any
 * node stays where it is. No step makes an ensemble worse by the placement rule (Z4).
 */
import type { NodeId } from '../../../base/units.ts';
import { crowding, penalty, total } from '../placement/failureDomains.ts';
import type { Site } from '../placement/failureDomains.ts';
import type { Layout, LoadSheet, WeightedPartition } from './loadSheet.ts';

/** The moves of one round. Each takes a rollover. */
export const ROUND_MOVES_MAX = 16;
/** The busier of the two nodes must end lower by this part of the shifted load. */
const GAIN_PART_MIN = 1 / 3;
/** A step must shift this part of its node's load, or half of an average partition's. */
const SHIFT_PART_MIN = 0.02;
/** A leader changes its zone only if that is clearly better. */
const OTHER_ZONE_FACTOR = 0.7;

export interface SearchRules {
  /** The nodes that may shed load, and those that may take it. */
  readonly sources: readonly NodeId[];
  readonly targets: readonly NodeId[];
  /** Nodes that differ by at most this part of the busier one's load are even. */
  readonly tolerance: number;
  /** The round ends before a node that has taken this much takes more. */
  readonly intakeMax: number;
  /** How many of a node's partitions are tried for a step, the heaviest first. */
  readonly triedCountMax: number;
  isMovable(partition: WeightedPartition): boolean;
  /** Restricts the pairs of sources and targets. */
  mayShift?(from: NodeId, to: NodeId): boolean;
  /** Outranks the gain of a step. Higher is better. */
  rank?(step: Step): number;
  onMove?(step: Step): void;
}

export interface Step {
  readonly partition: WeightedPartition;
  readonly layout: Layout;
  readonly from: NodeId;
  readonly to: NodeId;
  /** Before the step. */
  readonly fromLoad: number;
  readonly toLoad: number;
  /** Highest for a step that halves a large difference. */
  readonly score: number;
}

/** Returns one round's moves, at most one for each partition, and enters them in the sheet. */
export function searchMoves(sheet: LoadSheet, rules: SearchRules): Step[] {
  return new MoveSearch(sheet, rules).run();
}

class MoveSearch {
  readonly #sheet: LoadSheet;
  readonly #rules: SearchRules;
  readonly #moves = new Map<WeightedPartition, Step>();
  readonly #byNode = new Map<NodeId, WeightedPartition[]>();

  constructor(sheet: LoadSheet, rules: SearchRules) {
    this.#sheet = sheet;
    this.#rules = rules;
    for (const id of rules.sources) this.#byNode.set(id, []);
    for (const partition of sheet.partitions.values())
      for (const id of partition.layout.members) this.#byNode.get(id)?.push(partition);
  }

  run(): Step[] {
    const sheet = this.#sheet;
    const rules = this.#rules;
    const limits = new Map(rules.targets.map((id) => [id, sheet.getLoad(id) + rules.intakeMax]));
    const sources = new Set(rules.sources);
    while (sources.size > 0 && this.#moves.size < ROUND_MOVES_MAX) {
      const from = [...sources].reduce((a, b) => (sheet.getLoad(b) > sheet.getLoad(a) ? b : a));
      const step = this.#relieve(from);
      if (step === undefined) sources.delete(from);
      else if (step.toLoad > (limits.get(step.to) ?? 0)) break;
      else this.#take(step);
    }
    return [...this.#moves.values()];
  }

  /** One rollover can replace all members, so the others get their turn at no further cost. */
  #take(step: Step): void {
    const sheet = this.#sheet;
    const { partition } = step;
    sheet.move(partition, step.layout);
    for (const id of partition.layout.members) {
      if (id === step.to || !this.#byNode.has(id) || sheet.getShare(partition, id) === 0) continue;
      const further = this.#findStep(partition, id, this.#listTargets(id));
      if (further !== undefined) sheet.move(partition, further.layout);
    }
    this.#moves.set(partition, { ...step, layout: sheet.getLayout(partition) });
    this.#rules.onMove?.(step);
  }

  #relieve(from: NodeId): Step | undefined {
    const targets = this.#listTargets(from);
    if (targets.length === 0) return undefined;
    const ranked = this.#listPartitions(from)
      .flatMap((partition) => this.#findStep(partition, from, targets) ?? [])
      .map((step) => ({ step, rank: this.#rules.rank?.(step) ?? 0 }))
      .sort((a, b) => b.rank - a.rank || b.step.score - a.step.score);
    return ranked[0]?.step;
  }

  /** The nodes with clearly less load, the emptiest first. */
  #listTargets(from: NodeId): NodeId[] {
    const sheet = this.#sheet;
    const limit = (1 - this.#rules.tolerance) * sheet.getLoad(from);
    return this.#rules.targets
      .filter((id) => sheet.getLoad(id) < limit && this.#rules.mayShift?.(from, id) !== false)
      .sort((a, b) => sheet.getLoad(a) - sheet.getLoad(b));
  }

  #listPartitions(from: NodeId): WeightedPartition[] {
    const sheet = this.#sheet;
    const held = (this.#byNode.get(from) ?? [])
      .map((partition) => ({ partition, share: sheet.getShare(partition, from) }))
      .filter(({ share }) => share > 0);
    const mean = held.reduce((sum, { share }) => sum + share, 0) / held.length;
    const shareMin = Math.min(SHIFT_PART_MIN * sheet.getLoad(from), mean / 2);
    return held
      .filter(({ partition, share }) => share >= shareMin && !this.#moves.has(partition))
      .sort((a, b) => b.share - a.share)
      .map(({ partition }) => partition)
      .filter((partition) => this.#rules.isMovable(partition))
      .slice(0, this.#rules.triedCountMax);
  }

  /** The better one of the steps to the emptiest possible node within the zone, and outside it. */
  #findStep(
    partition: WeightedPartition,
    from: NodeId,
    targets: readonly NodeId[],
  ): Step | undefined {
    let near: Step | undefined;
    let far: Step | undefined;
    const { nodes } = this.#sheet;
    for (const to of targets) {
      if (nodes.get(to)?.zone === nodes.get(from)?.zone) near = this.#tryStep(partition, from, to);
      else far ??= this.#tryStep(partition, from, to);
      if (near !== undefined) break;
    }
    return OTHER_ZONE_FACTOR * (far?.score ?? 0) > (near?.score ?? 0) ? far : near;
  }

  #tryStep(partition: WeightedPartition, from: NodeId, to: NodeId): Step | undefined {
    const sheet = this.#sheet;
    const before = sheet.getLayout(partition);
    const fromLoad = sheet.getLoad(from);
    const toLoad = sheet.getLoad(to);
    for (const layout of listLayouts(before, from, to)) {
      const shed = sheet.getShare(partition, from) - sheet.getShare(partition, from, layout);
      const taken = sheet.getShare(partition, to, layout) - sheet.getShare(partition, to);
      const gain = Math.min(shed, fromLoad - toLoad - taken);
      if (gain <= GAIN_PART_MIN * Math.max(shed, taken, 0)) continue;
      if (this.#isWorsePlaced(layout, before)) continue;
      const score = shed * (fromLoad - toLoad - taken);
      return { partition, layout, from, to, fromLoad, toLoad, score };
    }
    return undefined;
  }

  /** Z4. A lower penalty is not enough: it may trade a zone for a better disk. */
  #isWorsePlaced(after: Layout, before: Layout): boolean {
    return [crowding, penalty].some(
      (measure) => total(this.#getSites(after), measure) > total(this.#getSites(before), measure),
    );
  }

  #getSites({ members }: Layout): Site[] {
    return members.map((id) => this.#sheet.nodes.get(id)).filter((site) => site !== undefined);
  }
}

/** The ways in which `to` can take the role of `from`. A new leader is also advertised. */
function listLayouts({ leader, members }: Layout, from: NodeId, to: NodeId): Layout[] {
  const isMember = members.includes(to);
  if (from !== leader)
    return isMember ? [] : [{ leader, members: members.map((id) => (id === from ? to : id)) }];
  const replaceable = isMember ? [to] : [from, ...members.filter((id) => id !== from)];
  return replaceable.map((replaced) => ({
    leader: to,
    members: [to, ...members.filter((id) => id !== replaced)],
  }));
}
