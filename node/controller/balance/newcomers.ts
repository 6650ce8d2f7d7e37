/**
 * Knows the nodes that take their share of the load even though no node is under pressure: those
 * that have joined, or have returned without their partitions. Pure.
 */
import type { NodeId } from '../../../base/units.ts';
import type { Candidate } from '../placement/placement.ts';

/** A node is a newcomer if it arrives with less than this part of the mean partition count. */
const SHARE_PART_MIN = 0.8;
/** How long it remains one, from the end of the last pause. */
export const NEWCOMER_MS = 180_000;

export class Newcomers {
  #presentIds = new Set<NodeId>();
  readonly #untilMs = new Map<NodeId, number>();

  get ids(): NodeId[] {
    return [...this.#untilMs.keys()];
  }

  /**
   * A new metadata leader sees every node arrive, and so completes an interrupted scale-out.
   * @param nodes - Those that can take partitions.
   * @returns whether a newcomer has arrived.
   */
  observe(nodes: readonly Candidate[], nowMs: number, isPaused: boolean): boolean {
    const mean = nodes.reduce((sum, { preferredCount }) => sum + preferredCount, 0) / nodes.length;
    const arrivedIds = nodes
      .filter(({ preferredCount }) => preferredCount < SHARE_PART_MIN * mean)
      .map(({ place }) => place.nodeId)
      .filter((id) => !this.#presentIds.has(id));
    this.#presentIds = new Set(nodes.map(({ place }) => place.nodeId));
    for (const id of [...arrivedIds, ...(isPaused ? this.ids : [])])
      this.#untilMs.set(id, nowMs + NEWCOMER_MS);
    for (const [id, untilMs] of this.#untilMs)
      if (untilMs <= nowMs || !this.#presentIds.has(id)) this.#untilMs.delete(id);
    return arrivedIds.length > 0;
  }
}
