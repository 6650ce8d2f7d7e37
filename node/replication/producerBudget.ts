/** Keeps the producers of all replicas within a share of the node's memory (ADR 0191). Pure. */
import type { ProducerStates } from './producerStates.ts';

/** The share of the heap limit, although most of it is outside the heap. */
export const PRODUCER_MEMORY_SHARE = 1 / 4;
/** Shrinking aims this far below the budget, so that the next time is some way off. */
const TARGET_SHARE = 3 / 4;

/** Shrinks the largest states to an equal size. Smaller ones leave their share to them. */
export function keepWithin(budgetBytes: number, all: readonly ProducerStates[]): void {
  if (all.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0) <= budgetBytes) return;
  let leftBytes = TARGET_SHARE * budgetBytes;
  for (const [at, states] of all.toSorted((a, b) => a.sizeBytes - b.sizeBytes).entries()) {
    const shareBytes = leftBytes / (all.length - at);
    if (states.sizeBytes > shareBytes) states.shrinkTo(shareBytes);
    leftBytes -= states.sizeBytes;
  }
}
