/** The partitions that an admin request names. */
import { partitionRecord } from '../state/queries.ts';
import type { Metadata, PartitionRecord } from '../state/types.ts';
import type { PartitionName } from '../log/router.ts';

/** null selects all partitions. */
export type PartitionSelection =
  | readonly { readonly topic: string; readonly partitions: readonly number[] }[]
  | null;

export interface SelectedPartition extends PartitionName {
  /** undefined if the partition does not exist. */
  readonly record: PartitionRecord | undefined;
}

/** Lists each partition once. */
export function selectPartitions(
  metadata: Metadata,
  topics: PartitionSelection,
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
