/** DescribeLogDirs: what each partition takes on this node's disk. */
import type { RequestOf, ResponseOf } from '../../../protocol/kafka/api.ts';
import { KAFKA_ERROR } from '../../../protocol/kafka/errors.ts';
import type { describeLogDirs as api } from '../../../protocol/kafka/messages/describeLogDirs.ts';
import type { NodeParts } from '../../start/nodeParts.ts';
import { isMember } from '../../state/queries.ts';
import type { PartitionRecord, SegmentRecord } from '../../state/types.ts';
import { selectPartitions } from './partitionSelection.ts';
import type { KafkaCall } from './call.ts';
import { onCluster } from './clusterCall.ts';

/** How long leaders may take to confirm the ends from which the lag follows. */
const CONFIRM_MS_MAX = 500;

export async function describeLogDirs(
  { topics }: RequestOf<typeof api>,
  call: KafkaCall,
): Promise<ResponseOf<typeof api>> {
  const {
    context: { parts },
    router,
    fetch,
  } = call.services;
  return await onCluster(call, 'Describe', async () => {
    const logDir = `disk-${parts.self.diskId}`;
    if (parts.storage.problem?.code === 'DISK_FAILED') {
      return { results: [{ logDir, errorCode: KAFKA_ERROR.KAFKA_STORAGE_ERROR }] };
    }
    const held = selectPartitions(router.metadata, topics).filter(
      ({ record }) => record !== undefined && segmentsHere(parts, record).length > 0,
    );
    const ends = await fetch.watermarks.confirm(held, CONFIRM_MS_MAX);
    const usages = held.map(({ topic, partition, record }, index) => ({
      topic,
      partitionIndex: partition,
      ...(record && usageOf(parts, record, ends[index]?.highWatermark ?? 0)),
    }));
    const { usedBytes, roomBytes } = parts.space.look();
    const byTopic = [...Map.groupBy(usages, ({ topic }) => topic)].map(([name, partitions]) => ({
      name,
      partitions,
    }));
    return {
      results: [
        { logDir, topics: byTopic, totalBytes: usedBytes + roomBytes, usableBytes: roomBytes },
      ],
    };
  });
}

function segmentsHere({ metadata, self }: NodeParts, record: PartitionRecord): SegmentRecord[] {
  return record.segments
    .flatMap((id) => metadata.metadata.segments.get(id) ?? [])
    .filter((segment) => isMember(segment, self.diskId));
}

/** The lag counts the committed records that this node should have and lacks. */
function usageOf(
  parts: NodeParts,
  record: PartitionRecord,
  highWatermark: number,
): { partitionSize: number; offsetLag: number } {
  const usage = { partitionSize: 0, offsetLag: 0 };
  for (const { segmentId, baseOffset, endOffset } of segmentsHere(parts, record)) {
    const replica = parts.host.replica(segmentId);
    usage.partitionSize += replica?.sizeBytes ?? 0;
    usage.offsetLag += Math.max(0, (endOffset ?? highWatermark) - (replica?.tail ?? baseOffset));
  }
  return usage;
}
