/** What the planned successors of unsealed segments add to the load of each node. */
import type { NodeId, SegmentId } from '../../../base/units.ts';
import type { ReplicaPlace } from '../../state/types.ts';
import type { Candidate, Placement } from './placement.ts';

type Places = Pick<Placement, 'leader' | 'ensemble'>;
type Load = Record<'copyCount' | 'ledCount' | 'preferredCount', number>;

/** Sums are kept, because a thousand partitions may roll over at once. */
export class PlannedLoad {
  readonly #plans = new Map<SegmentId, { readonly plan: Places; readonly from: Places }>();
  readonly #loads = new Map<NodeId, Load>();

  /** The segments whose successor is planned. */
  get segmentIds(): Iterable<SegmentId> {
    return this.#plans.keys();
  }

  add(from: Places & { readonly segmentId: SegmentId }, plan: Places): void {
    this.delete(from.segmentId);
    this.#plans.set(from.segmentId, { plan, from });
    this.#count(plan, from, 1);
  }

  delete(segmentId: SegmentId): void {
    const known = this.#plans.get(segmentId);
    if (known !== undefined) this.#count(known.plan, known.from, -1);
    this.#plans.delete(segmentId);
  }

  /** Counts the first segments of new partitions, or with -1 takes them off again. */
  countNew(plans: readonly Places[], sign: 1 | -1): void {
    for (const plan of plans) this.#count(plan, null, sign);
  }

  clear(): void {
    this.#plans.clear();
    this.#loads.clear();
  }

  addedTo(candidate: Candidate): Candidate {
    const load = this.#loads.get(candidate.place.nodeId);
    if (load === undefined) return candidate;
    return {
      ...candidate,
      copyCount: candidate.copyCount + load.copyCount,
      ledCount: candidate.ledCount + load.ledCount,
      preferredCount: candidate.preferredCount + load.preferredCount,
    };
  }

  #count(plan: Places, from: Places | null, sign: number): void {
    for (const place of plan.ensemble) this.#loadOf(place).copyCount += sign;
    this.#loadOf(plan.leader).ledCount += sign;
    this.#loadOf(plan.ensemble[0] ?? plan.leader).preferredCount += sign;
    if (from === null) return;
    this.#loadOf(from.leader).ledCount -= sign;
    this.#loadOf(from.ensemble[0] ?? from.leader).preferredCount -= sign;
  }

  #loadOf({ nodeId }: ReplicaPlace): Load {
    return this.#loads.getOrInsertComputed(nodeId, () => ({
      copyCount: 0,
      ledCount: 0,
      preferredCount: 0,
    }));
  }
}
