/** Sizes of topics and segments for tables. */
import { sizeText } from '../../base/units.ts';
import { isWalrusError } from '../../client/index.ts';
import type { Admin, SegmentDescription, TopicDescription } from '../../client/index.ts';

type SizedPartition = Omit<TopicDescription['partitions'][number], 'segments'> & {
  readonly segments: readonly (SegmentDescription & { readonly sizeBytes: number | null })[];
};

/** null if it is unknown: a topic that was deleted meanwhile must not fail a whole list. */
export async function topicSizeOf(
  admin: Admin,
  topic: string,
): Promise<Awaited<ReturnType<Admin['topicSize']>> | null> {
  try {
    return await admin.topicSize(topic);
  } catch (error) {
    if (isWalrusError(error, 'TOPIC_NOT_FOUND', 'FEATURE_UNAVAILABLE', 'NOT_AUTHORIZED'))
      return null;
    throw error;
  }
}

/** Describes a topic with the size of each segment. */
export async function describeWithSizes(
  admin: Admin,
  name: string,
): Promise<
  Omit<TopicDescription, 'partitions'> & { readonly partitions: readonly SizedPartition[] }
> {
  const topic = await admin.describeTopic(name);
  const size = await topicSizeOf(admin, name);
  const partitions = topic.partitions.map((partition) => ({
    ...partition,
    segments: partition.segments.map((segment) => ({
      ...segment,
      sizeBytes: size?.segments.get(segment.segmentId) ?? null,
    })),
  }));
  return { ...topic, partitions };
}

/** Formats a size that may be unknown. */
export function sizeCell(sizeBytes: number | null): string {
  return sizeBytes === null ? '-' : sizeText(sizeBytes);
}
