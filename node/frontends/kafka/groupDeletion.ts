/** DeleteGroups and OffsetDelete. */
import type { RequestOf, ResponseOf } from '../../../protocol/kafka/api.ts';
import { KAFKA_ERROR } from '../../../protocol/kafka/errors.ts';
import type { deleteGroups as deleteApi } from '../../../protocol/kafka/messages/deleteGroups.ts';
import type { offsetDelete as offsetDeleteApi } from '../../../protocol/kafka/messages/offsetDelete.ts';
import type { KafkaCall } from './call.ts';
import { groupFailureOf, inGroup, withCodes } from './groupCall.ts';

const K = KAFKA_ERROR;
const OUTCOME_CODES = {
  deleted: K.NONE,
  unknown: K.UNKNOWN_TOPIC_OR_PARTITION,
  subscribed: K.GROUP_SUBSCRIBED_TO_TOPIC,
} as const;

/** Deletes groups without members. */
export async function deleteGroups(
  { groupsNames }: RequestOf<typeof deleteApi>,
  call: KafkaCall,
): Promise<ResponseOf<typeof deleteApi>> {
  const results = [...new Set(groupsNames)].map(async (groupId) => ({
    groupId,
    ...(await inGroup(call, groupId, async () => {
      await call.services.groups.deleteEmpty(call.principal, groupId);
      return { errorCode: K.NONE };
    })),
  }));
  return { results: await Promise.all(results) };
}

/** Deletes committed offsets in topics that no member subscribes to. */
export async function offsetDelete(
  { groupId, topics }: RequestOf<typeof offsetDeleteApi>,
  call: KafkaCall,
): Promise<ResponseOf<typeof offsetDeleteApi>> {
  if (groupId === '') return { errorCode: K.INVALID_GROUP_ID };
  const names = topics.flatMap(({ name: topic, partitions }) =>
    partitions.map(({ partitionIndex: partition }) => ({ topic, partition })),
  );
  return await inGroup(call, groupId, async () => {
    const outcomes = await call.services.groups.deleteOffsets(call.principal, groupId, names);
    return {
      topics: withCodes(
        topics,
        outcomes.map((each) =>
          typeof each === 'string' ? OUTCOME_CODES[each] : groupFailureOf(call, each),
        ),
      ),
    };
  });
}
