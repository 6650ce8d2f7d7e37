/**
 * A WalrusTopic as it is read from the API server. Its types follow from schemas/topicSchema.ts.
 */
import type { Static } from '@sinclair/typebox';
import type { topicSpec, topicStatus } from './schemas/topicSchema.ts';
import type { DeclaredAs } from './declared.ts';

export const TOPIC_KIND = 'WalrusTopic';
export const TOPIC_PLURAL = 'walrustopics';

/** Includes the defaults of the schema, which the API server fills in. */
export type WalrusTopicSpec = Static<typeof topicSpec>;
export type WalrusTopicStatus = Static<typeof topicStatus>;

export type WalrusTopic = DeclaredAs<typeof TOPIC_KIND, WalrusTopicSpec, WalrusTopicStatus>;

export function topicNameOf({ metadata, spec }: WalrusTopic): string {
  return spec.topicName ?? metadata.name;
}

/** Its value is a partition count, so that it does not also force every later change. */
export const FORCE_PARTITIONS_ANNOTATION = 'walrus.io/force-partitions';

/** Whether the topic gets the partitions of its spec even if deleted keys would come back. */
export function forcesPartitions({ metadata, spec }: WalrusTopic): boolean {
  return metadata.annotations?.[FORCE_PARTITIONS_ANNOTATION] === String(spec.partitions);
}
