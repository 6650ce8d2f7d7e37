/** The partitions that an admin request names. */
import { partitionRecord } from '../../state/queries.ts';
import type { Metadata, PartitionRecord } from '../../state/types.ts';
import type { PartitionName } from '../../log/router.ts';

export interface SelectedPartition extends PartitionName {
  /** undefined if the partition does not exist. */
  readonly record: PartitionRecord | undefined;
}

/** Lists each partition once. @param topics - null for all. */
export function selectPartitions(
  metadata: Metadata,
  topics: readonly { readonly topic: string; readonly partitions: readonly number[] }[] | null,
): SelectedPartition[] {
  if (topics === null) {
    return [...metadata.topics.values()].flatMap(({ name, partitions }) =>
      partitions.map((record, partition) => ({ topic: name, partition, record })),
    );
  }
  return [...Map.groupBy(topics, ({ topic }) => topic)].flatMap(([topic, entries]) =>
    [...new Set(entries.flatMap(({ partitions }) => partitions))].map((partition) => ({
      topic,
      partition,
      record: partitionRecord(metadata, topic, partition),
    })),
  );
}
