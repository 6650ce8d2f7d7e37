/** DescribeLogDirs: what each partition takes on this node's disk. */
import type { RequestOf, ResponseOf } from '../../../protocol/kafka/api.ts';
import { KAFKA_ERROR } from '../../../protocol/kafka/errors.ts';
import type { describeLogDirs as api } from '../../../protocol/kafka/messages/describeLogDirs.ts';
import type { KafkaCall } from './call.ts';
import { orFailure } from './call.ts';

export async function describeLogDirs(
  { topics }: RequestOf<typeof api>,
  call: KafkaCall,
): Promise<ResponseOf<typeof api>> {
  return await orFailure(call, async () => {
    const { diskId, space, partitions } = await call.services.cluster
      .view(call.principal)
      .diskUsage(topics);
    const logDir = `disk-${diskId}`;
    if (space === null)
      return { results: [{ logDir, errorCode: KAFKA_ERROR.KAFKA_STORAGE_ERROR }] };
    const byTopic = [...Map.groupBy(partitions, ({ topic }) => topic)].map(([name, usages]) => ({
      name,
      partitions: usages.map((usage) => ({ ...usage, partitionIndex: usage.partition })),
    }));
    return { results: [{ logDir, topics: byTopic, ...space }] };
  });
}
