/**
 * ADR 0111: segments without records, which each change of an idle partition's leader leaves, do
 * not pile up: there is none before a segment whose size is known.
 */
import { isEmpty, segmentAt } from '../../state/queries.ts';
import type { Metadata, PartitionRecord, SegmentRecord } from '../../state/types.ts';
import { Violation } from '../history.ts';
import type { SimCluster } from '../simCluster.ts';

function needlessIn(metadata: Metadata, { segments }: PartitionRecord): SegmentRecord | undefined {
  const records = segments.map((_, at) => segmentAt(metadata, segments, at));
  return records.find((segment, at) => {
    const { sizeBytes = null } = records[at + 1] ?? {};
    return isEmpty(segment) && sizeBytes !== null;
  });
}

/** @throws {Violation} Retention */
export function checkEmptySegments({ machines }: SimCluster): void {
  for (const { nodeId, parts } of machines) {
    if (parts === null) continue;
    const metadata = parts.metadata.state;
    for (const partition of [...metadata.topics.values()].flatMap((topic) => topic.partitions)) {
      const segment = needlessIn(metadata, partition);
      if (segment === undefined) continue;
      const what = `node ${nodeId} keeps segment ${segment.segmentId}`;
      throw new Violation('Retention', `${what}, which is empty, before one of known size`);
    }
  }
}
