/** How far a list that merges partitions by time has no holes. Pure. */

interface Row {
  readonly partition: number;
  readonly offset: number;
  readonly timestampMs: number;
}

interface PartitionEnd {
  readonly partition: number;
  readonly logStartOffset: number;
  readonly highWatermark: number | null;
}

/** Returns the earliest last time of the partitions that have more; null if that is unknown. */
export function completeUntilMs(
  rows: readonly Row[],
  ends: readonly PartitionEnd[],
): number | null {
  const lastRows = new Map(rows.map((row) => [row.partition, row]));
  // A partition whose turn has not come may have the earliest records of all.
  if (
    ends.some((each) => !lastRows.has(each.partition) && each.highWatermark !== each.logStartOffset)
  )
    return null;
  const times = ends.flatMap(({ partition, highWatermark }) => {
    const last = lastRows.get(partition);
    return last === undefined || last.offset + 1 === highWatermark ? [] : last.timestampMs;
  });
  return times.length === 0 ? null : Math.min(...times);
}
