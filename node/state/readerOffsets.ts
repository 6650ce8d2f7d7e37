/** What the groups of a backup or of a survivor reveal about where the original had got to. */
import { DEFAULT_OFFSET_GAP, offsetAfterGap } from '../../base/cluster/offsetGap.ts';
import type { IndexedMetadata } from './mutableMetadata.ts';

/** The committed offsets and the queue progress in each partition, by `topic/partition`. */
export function readerOffsetsOf(state: IndexedMetadata): ReadonlyMap<string, readonly number[]> {
  const found = new Map<string, number[]>();
  const add = (key: string, at = 0): void => {
    found.getOrInsertComputed(key, () => []).push(at);
  };
  for (const topics of state.groups.values())
    for (const [topic, offsets] of topics)
      for (const [partition, { offset }] of offsets) add(`${topic}/${partition}`, offset);
  for (const { topic, partition, nextOffset } of state.shares.all())
    add(`${topic}/${partition}`, nextOffset);
  return found;
}

/**
 * Returns a partition's next offset. A chosen gap begins after the offsets that are known to be
 * used, so that no restored group is ahead of it. Those that even the default would not cover are
 * ignored, because a client can commit any number.
 */
export function nextOffsetAfter(
  end: number,
  used: readonly number[],
  gap = DEFAULT_OFFSET_GAP,
): number {
  if (gap === DEFAULT_OFFSET_GAP) return offsetAfterGap(end);
  const near = used.filter((each) => each < end + DEFAULT_OFFSET_GAP);
  return offsetAfterGap(
    near.reduce((a, b) => Math.max(a, b), end),
    gap,
  );
}
