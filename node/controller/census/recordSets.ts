/** Turns segments into the ranges of offsets that a report names. */
import { sortedInSlices, visitEach } from '../../../base/scheduling/sliced.ts';
import type { Sliced } from '../../../base/scheduling/sliced.ts';
import type { Offset } from '../../../base/units.ts';
import { NAMED_RANGES_MAX } from '../../../protocol/admin/replication.ts';
import type { RecordRange, RecordSet } from '../../../protocol/admin/replication.ts';
import type { SegmentRecord } from '../../state/types.ts';

/** Enough digits for any partition, so that they sort as text. */
const PARTITION_DIGITS = 10;

/** The records of a segment from an offset to its end. */
export interface SegmentRest {
  readonly segment: SegmentRecord;
  readonly from: Offset;
}

/** Joins adjacent segments, and names the first ranges. */
export function* recordSetOf(rests: readonly SegmentRest[]): Sliced<RecordSet> {
  const byPartition = new Map<string, SegmentRest[]>();
  let offsets = 0;
  yield* visitEach(rests, (rest) => {
    const { topic, partition, endOffset } = rest.segment;
    const key = `${topic} ${String(partition).padStart(PARTITION_DIGITS)}`;
    byPartition.getOrInsertComputed(key, () => []).push(rest);
    offsets += (endOffset ?? rest.from) - rest.from;
  });
  const ranges: RecordRange[] = [];
  let rangeCount = 0;
  yield* visitEach(
    yield* sortedInSlices([...byPartition], ([key]) => key),
    ([, ofPartition]) => {
      const joined = rangesOf(ofPartition);
      rangeCount += joined.length;
      ranges.push(...joined.slice(0, NAMED_RANGES_MAX - ranges.length));
    },
    ([, { length }]) => length,
  );
  return { segments: rests.length, offsets, rangeCount, ranges };
}

function rangesOf(ofPartition: readonly SegmentRest[]): readonly RecordRange[] {
  const ranges: RecordRange[] = [];
  for (const { segment, from } of ofPartition.toSorted((a, b) => a.from - b.from)) {
    const { topic, partition, endOffset: to } = segment;
    const previous = ranges.at(-1)?.to === from ? ranges.pop() : undefined;
    ranges.push({ topic, partition, from: previous?.from ?? from, to });
  }
  return ranges;
}
