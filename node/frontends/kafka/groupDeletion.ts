/** DeleteGroups and OffsetDelete. Both need the Delete ACL on the group. */
import { isWalrusError } from '../../../base/errors.ts';
import { groupIdProblem } from '../../../base/groupId.ts';
import type { RequestOf, ResponseOf } from '../../../protocol/kafka/api.ts';
import { KAFKA_ERROR } from '../../../protocol/kafka/errors.ts';
import { int16, list, struct, text } from '../../../protocol/kafka/fields.ts';
import type { deleteGroups as deleteApi } from '../../../protocol/kafka/messages/deleteGroups.ts';
import type { offsetDelete as offsetDeleteApi } from '../../../protocol/kafka/messages/offsetDelete.ts';
import { KafkaReader } from '../../../protocol/kafka/wire.ts';
import { hasGroup } from '../../state/groupQueries.ts';
import { PROTOCOL, wishesOf } from '../../coordinators/groups/membership.ts';
import type { GroupDescription } from '../../coordinators/groups/types.ts';
import { groupNotFound } from '../../coordinators/groups/committedOffsets.ts';
import type { KafkaCall } from './call.ts';
import { groupFailureOf, numberOf } from './groupCall.ts';

const K = KAFKA_ERROR;
/** How every version of ConsumerProtocolSubscription begins. */
const SUBSCRIPTION = struct({ version: int16, topics: list(text) });
const DELETED = { offset: null, text: '', leaderEpoch: -1 };

/** Deletes groups without members. */
export async function deleteGroups(
  { groupsNames }: RequestOf<typeof deleteApi>,
  call: KafkaCall,
): Promise<ResponseOf<typeof deleteApi>> {
  const results = [...new Set(groupsNames)].map(async (groupId) => ({
    groupId,
    errorCode: await deleteFrom(groupId, call, async (live) => {
      if (live !== null) return K.NON_EMPTY_GROUP;
      await call.services.groups.delete(groupId);
      return K.NONE;
    }),
  }));
  return { results: await Promise.all(results) };
}

/** Deletes committed offsets in topics that no member subscribes to. */
export async function offsetDelete(
  { groupId, topics }: RequestOf<typeof offsetDeleteApi>,
  call: KafkaCall,
): Promise<ResponseOf<typeof offsetDeleteApi>> {
  if (groupId === '') return { errorCode: K.INVALID_GROUP_ID };
  let results: ReturnType<typeof checkPartitions> = [];
  const errorCode = await deleteFrom(groupId, call, async (live) => {
    if (live !== null && live.protocolType !== 'consumer') return K.NON_EMPTY_GROUP;
    results = checkPartitions(topics, subscriptionOf(live), call);
    const deleted = results.flatMap(({ name: topic, partitions }) =>
      partitions
        .filter((each) => each.errorCode === K.NONE)
        .map(({ partitionIndex: partition }) => ({ topic, partition, ...DELETED })),
    );
    return numberOf(await call.services.coordinator.commit(groupId, null, deleted));
  });
  return { errorCode, topics: errorCode === K.NONE ? results : [] };
}

function checkPartitions(
  topics: RequestOf<typeof offsetDeleteApi>['topics'],
  isSubscribed: (topic: string) => boolean,
  { services }: KafkaCall,
) {
  const errorOf = (topic: string, partition: number): number => {
    const isKnown = services.router.knownTopic(topic)?.partitions[partition] !== undefined;
    if (!isKnown) return K.UNKNOWN_TOPIC_OR_PARTITION;
    return isSubscribed(topic) ? K.GROUP_SUBSCRIBED_TO_TOPIC : K.NONE;
  };
  return topics.map(({ name, partitions }) => ({
    name,
    partitions: partitions.map(({ partitionIndex }) => ({
      partitionIndex,
      errorCode: errorOf(name, partitionIndex),
    })),
  }));
}

/** A member whose subscription is unknown may read any topic. */
function subscriptionOf(group: GroupDescription | null): (topic: string) => boolean {
  const topicsOf = (metadata: Uint8Array): readonly string[] =>
    group?.protocol === PROTOCOL
      ? wishesOf(metadata).topics.map(({ topic }) => topic)
      : SUBSCRIPTION.read(new KafkaReader(metadata, { version: 0, isFlexible: false })).topics;
  try {
    const topics = new Set(group?.members.flatMap(({ metadata }) => topicsOf(metadata)));
    return (topic) => topics.has(topic);
  } catch (error) {
    if (!isWalrusError(error)) throw error;
    return () => true;
  }
}

/** @param work - Gets the group if it has members, and returns the error code. */
async function deleteFrom(
  group: string,
  call: KafkaCall,
  work: (live: GroupDescription | null) => Promise<number>,
): Promise<number> {
  const { coordinator, router } = call.services;
  if (groupIdProblem(group) !== null) return K.INVALID_GROUP_ID;
  const ours = { name: 'DeleteGroup', request: { group } } as const;
  const refusal = call.guard.refusal(ours);
  if (refusal !== null) return groupFailureOf(call, refusal);
  if (!(await coordinator.load(group))) return K.NOT_COORDINATOR;
  try {
    if (!hasGroup(router.metadata, group)) throw groupNotFound(group);
    const found = coordinator.describe(group);
    const errorCode = await work(found?.state === 'Empty' ? null : found);
    call.guard.served(ours, errorCode === K.NONE ? 'done' : 'CONFLICT');
    return errorCode;
  } catch (error) {
    if (isWalrusError(error)) call.guard.served(ours, error.code);
    return groupFailureOf(call, error);
  }
}
