/** DescribeShareGroupOffsets, AlterShareGroupOffsets and DeleteShareGroupOffsets, on any node. */
import { isWalrusError } from '../../../base/errors.ts';
import type { RequestOf, ResponseOf } from '../../../protocol/kafka/api.ts';
import { KAFKA_ERROR } from '../../../protocol/kafka/errors.ts';
import { NO_UUID } from '../../../protocol/kafka/fields.ts';
import type { alterShareGroupOffsets as alterApi } from '../../../protocol/kafka/messages/alterShareGroupOffsets.ts';
import type { deleteShareGroupOffsets as deleteApi } from '../../../protocol/kafka/messages/deleteShareGroupOffsets.ts';
import type { describeShareGroupOffsets as describeApi } from '../../../protocol/kafka/messages/describeShareGroupOffsets.ts';
import { type KafkaCall, failureOf } from './call.ts';
import { inGroup } from './groupCall.ts';

const NONE = -1;

type WantedGroup = RequestOf<typeof describeApi>['groups'][number];

export async function describeShareGroupOffsets(
  { groups }: RequestOf<typeof describeApi>,
  call: KafkaCall,
): Promise<ResponseOf<typeof describeApi>> {
  const described = groups.map(async (wanted) => ({
    groupId: wanted.groupId,
    ...(await inGroup(call, wanted.groupId, () => describe(wanted, call))),
  }));
  return { groups: await Promise.all(described) };
}

async function describe({ groupId, topics }: WantedGroup, call: KafkaCall) {
  const found = Map.groupBy(
    await call.services.queueAdmin.partitions(call.principal, groupId),
    ({ topic }) => topic,
  );
  const wanted =
    topics ??
    [...found].map(([topicName, some]) => ({
      topicName,
      partitions: some.map((each) => each.partition),
    }));
  const described = wanted.map(async ({ topicName, partitions }) => {
    const { topicId, ...failure } = await inTopic(call, topicName, () => Promise.resolve());
    const partitionOf = (partitionIndex: number) => {
      const share = found.get(topicName)?.[partitionIndex];
      return {
        partitionIndex,
        startOffset: share?.startOffset ?? NONE,
        lag: share?.backlog ?? NONE,
        ...failure,
      };
    };
    return { topicName, topicId, partitions: partitions.map(partitionOf) };
  });
  return { topics: await Promise.all(described) };
}

export async function alterShareGroupOffsets(
  { groupId, topics }: RequestOf<typeof alterApi>,
  call: KafkaCall,
): Promise<ResponseOf<typeof alterApi>> {
  if (groupId === '') return { errorCode: KAFKA_ERROR.INVALID_GROUP_ID };
  const { queueAdmin, node } = call.services;
  return await inGroup(call, groupId, async () => {
    const reset = await queueAdmin.resetter(call.principal, groupId);
    const responses = [];
    for (const { topicName: topic, partitions } of topics) {
      const codeOf = ({
        partitionIndex: partition,
        startOffset,
      }: (typeof partitions)[number]): number => {
        if (!node.knowsPartition({ topic, partition }))
          return KAFKA_ERROR.UNKNOWN_TOPIC_OR_PARTITION;
        return Number.isSafeInteger(startOffset) && startOffset >= 0
          ? KAFKA_ERROR.NONE
          : KAFKA_ERROR.INVALID_REQUEST;
      };
      const starts = partitions
        .filter((each) => codeOf(each) === KAFKA_ERROR.NONE)
        .map((each) => ({ partition: each.partitionIndex, offset: each.startOffset }));
      const { topicId, ...failure } = await inTopic(call, topic, () => reset({ topic, starts }));
      responses.push({
        topicName: topic,
        topicId,
        partitions: partitions.map((each) => ({ ...each, errorCode: codeOf(each), ...failure })),
      });
    }
    return { responses };
  });
}

export async function deleteShareGroupOffsets(
  { groupId, topics }: RequestOf<typeof deleteApi>,
  call: KafkaCall,
): Promise<ResponseOf<typeof deleteApi>> {
  return await inGroup(call, groupId, async () => {
    const erase = await call.services.queueAdmin.eraser(call.principal, groupId);
    const responses = [];
    for (const { topicName } of topics)
      responses.push({ topicName, ...(await inTopic(call, topicName, () => erase(topicName))) });
    return { responses };
  });
}

/** Serves one topic. Clients retry only whole requests, so a temporary failure is thrown. */
async function inTopic(
  call: KafkaCall,
  topic: string,
  serve: () => Promise<void>,
): Promise<{ readonly topicId: string; readonly errorCode?: number }> {
  const { topics, node } = call.services;
  try {
    await serve();
    const view = topics.view(call.principal, topic);
    return { topicId: view.isKnown() ? node.topicIds.idOf((await view.find()).topicId) : NO_UUID };
  } catch (error) {
    if (isWalrusError(error) && error.retriable) throw error;
    return { topicId: NO_UUID, ...failureOf(call, error) };
  }
}
