/**
 * Whether a bounded queue accepts `sizeBytes` more. It accepts what fits, and one item of any size
 * while at least half of the queue is free. So small items can never keep a large one out
 * permanently, and the queue never holds more than its limit and one item.
 */
export function hasCapacityFor(sizeBytes: number, usedBytes: number, limitBytes: number): boolean {
  return usedBytes + sizeBytes <= limitBytes || usedBytes <= limitBytes / 2;
}
