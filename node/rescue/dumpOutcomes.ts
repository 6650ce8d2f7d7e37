/** The outcomes of a partition's transactions, as far as the batches on one disk tell. */
import { isOfTransaction, markerOf } from '../../protocol/marker.ts';
import { baseOffsetOf, nextOffsetOf, producerIdOf } from '../../protocol/recordBatch.ts';

export type Outcome = 'committed' | 'aborted' | 'unknown';

/**
 * Reads all batches in order. A marker counts only without a hole before it, in which the
 * transaction's own marker may have been (T4).
 * @returns a function to call with each transactional batch, in the same order.
 */
export function outcomesOf(batches: Iterable<Uint8Array>): (batch: Uint8Array) => Outcome {
  /** By the first offset of a transaction, or of its part after a hole. */
  const outcomes = new Map<number, Outcome>();
  const firstOffsets = new Map<number, number>();
  let expected = -1;
  for (const batch of batches) {
    if (baseOffsetOf(batch) !== expected) firstOffsets.clear();
    expected = nextOffsetOf(batch);
    if (!isOfTransaction(batch)) continue;
    const producerId = producerIdOf(batch);
    const marker = markerOf(batch);
    const first = firstOffsets.get(producerId);
    if (marker !== null) {
      if (first !== undefined) outcomes.set(first, marker.isCommitted ? 'committed' : 'aborted');
      firstOffsets.delete(producerId);
    } else if (first === undefined) {
      firstOffsets.set(producerId, baseOffsetOf(batch));
      outcomes.set(baseOffsetOf(batch), 'unknown');
    }
  }
  const current = new Map<number, Outcome>();
  return (batch) => {
    const outcome =
      outcomes.get(baseOffsetOf(batch)) ?? current.get(producerIdOf(batch)) ?? 'unknown';
    current.set(producerIdOf(batch), outcome);
    return outcome;
  };
}
