/** Names partitions in indexes. */

/** A partition of one particular topic, not of a later one with the same name. */
export interface PartitionId {
  readonly topicId: number;
  readonly partition: number;
}

export function partitionKey({ topicId, partition }: PartitionId): string {
  return `${topicId}/${partition}`;
}

/** A partition of one particular topic. */
export interface PartitionIdentity {
  readonly topic: string;
  readonly topicId: number;
  readonly partition: number;
}
