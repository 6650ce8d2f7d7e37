/** The segments that wait for a repair: by rank, and within a rank in the order of arrival. */
import { assertDefined } from '../../base/assert.ts';
import type { SegmentId } from '../../base/units.ts';
import { LAST_RANK } from '../controller/placement/replicationPlan.ts';

export class RepairQueue {
  readonly #ranks = Array.from({ length: LAST_RANK + 1 }, () => new Set<SegmentId>());

  /** Adds a segment, or changes its rank. */
  add(segmentId: SegmentId, rank: number): void {
    const waiting = assertDefined(this.#ranks[rank], 'A rank is at most LAST_RANK');
    if (!waiting.has(segmentId)) this.delete(segmentId);
    waiting.add(segmentId);
  }

  delete(segmentId: SegmentId): void {
    for (const waiting of this.#ranks) waiting.delete(segmentId);
  }

  clear(): void {
    for (const waiting of this.#ranks) waiting.clear();
  }

  *[Symbol.iterator](): Generator<SegmentId> {
    for (const waiting of this.#ranks) yield* waiting;
  }
}
