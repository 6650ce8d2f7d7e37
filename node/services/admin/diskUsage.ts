/** Measures what each partition occupies on this node's disk. */
import { inTurns, visitEach } from '../../../base/scheduling/sliced.ts';
import type { PartitionName } from '../../log/router.ts';
import type { ServerContext } from '../../server/serverContext.ts';
import { isMember } from '../../state/queries.ts';
import type { PartitionRecord, SegmentRecord } from '../../state/types.ts';
import type { Backend } from '../backend.ts';
import type { PartitionSelection } from '../partitionSelection.ts';
import { selectPartitions } from '../partitionSelection.ts';

type Context = ServerContext<'host' | 'metadata' | 'self'>;

/** How long leaders may take to confirm the ends from which the lag follows. */
const CONFIRM_MS_MAX = 500;

export interface DiskUsage {
  readonly diskId: string;
  /** null if the disk has failed. */
  readonly space: { readonly totalBytes: number; readonly usableBytes: number } | null;
  readonly partitions: readonly (PartitionName & ReturnType<typeof usageOf>)[];
}

/** Describes the selected partitions of which this disk has a replica. */
export async function diskUsage(
  { context, router, fetcher }: Backend,
  topics: PartitionSelection,
): Promise<DiskUsage> {
  const { diskId } = context.self;
  if (context.storage.problem?.code === 'DISK_FAILED')
    return { diskId, space: null, partitions: [] };
  const held = selectPartitions(router.metadata, topics).flatMap(({ record, ...name }) =>
    record !== undefined && segmentsHere(context, record).next().done !== true
      ? { ...name, record }
      : [],
  );
  const ends = await fetcher.watermarks.confirm(held, CONFIRM_MS_MAX);
  const partitions: DiskUsage['partitions'][number][] = [];
  const measuring = visitEach(
    held.entries(),
    ([index, { record, ...name }]) =>
      partitions.push({ ...name, ...usageOf(context, record, ends[index]?.highWatermark ?? 0) }),
    ([, { record }]) => record.segments.length,
  );
  await inTurns(context.clock, measuring);
  const { usedBytes, roomBytes } = context.space.look();
  return {
    diskId,
    space: { totalBytes: usedBytes + roomBytes, usableBytes: roomBytes },
    partitions,
  };
}

function* segmentsHere(
  { metadata, self }: Context,
  record: PartitionRecord,
): Generator<SegmentRecord> {
  for (const id of record.segments) {
    const segment = metadata.state.segments.get(id);
    if (segment !== undefined && isMember(segment, self.diskId)) yield segment;
  }
}

/** The lag counts the committed records that this node should have and lacks. */
function usageOf(
  context: Context,
  record: PartitionRecord,
  highWatermark: number,
): { partitionSize: number; offsetLag: number } {
  const usage = { partitionSize: 0, offsetLag: 0 };
  for (const { segmentId, baseOffset, endOffset } of segmentsHere(context, record)) {
    const replica = context.host.replica(segmentId);
    usage.partitionSize += replica?.sizeBytes ?? 0;
    usage.offsetLag += Math.max(0, (endOffset ?? highWatermark) - (replica?.tail ?? baseOffset));
  }
  return usage;
}
