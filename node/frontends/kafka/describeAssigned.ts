/** ConsumerGroupDescribe and ShareGroupDescribe. The second has a subset of the first's fields. */
import { assertDefined } from '../../../base/assert.ts';
import type { RequestOf, ResponseOf } from '../../../protocol/kafka/api.ts';
import { KAFKA_ERROR } from '../../../protocol/kafka/errors.ts';
import type { consumerGroupDescribe as api } from '../../../protocol/kafka/messages/consumerGroupDescribe.ts';
import type { AssignedTopic } from '../../coordinators/groups/group.ts';
import { authorizedOperations } from './aclOperations.ts';
import { type KafkaCall, errorMessageOf } from './call.ts';
import { identityOf, notFoundMessage } from './groupAdmin.ts';
import { inGroup } from './groupCall.ts';

const MEMBER_TYPE = { CLASSIC: 0, CONSUMER: 1 } as const;

type Described = NonNullable<ResponseOf<typeof api>['groups']>[number];

export async function describeAssigned(
  { groupIds, includeAuthorizedOperations }: RequestOf<typeof api>,
  call: KafkaCall,
): Promise<ResponseOf<typeof api>> {
  const groups = groupIds.map(async (groupId) => {
    const group = { groupId, ...(await inGroup(call, groupId, () => describe(groupId, call))) };
    if (!includeAuthorizedOperations || group.errorCode !== undefined) return group;
    return { ...group, authorizedOperations: authorizedOperations(call, 'group', groupId) };
  });
  return { groups: await Promise.all(groups) };
}

async function describe(
  group: string,
  { services, principal, api: name }: KafkaCall,
): Promise<Described> {
  const type = name === 'ShareGroupDescribe' ? 'share' : 'consumer';
  const found = await services.groups.view(principal, group).members();
  // On this error, admin clients try DescribeGroups.
  if (found?.assigned?.type !== type) {
    return {
      errorCode: KAFKA_ERROR.GROUP_ID_NOT_FOUND,
      errorMessage: errorMessageOf(notFoundMessage(group, found === null ? null : type)),
    };
  }
  const assignmentOf = (topics: readonly AssignedTopic[]) => ({
    topicPartitions: topics.map(({ topic, topicId, partitions }) => ({
      topicId: services.node.topicIds.idOf(topicId),
      topicName: topic,
      partitions,
    })),
  });
  const members = found.members.map((member) => {
    const { isClassic, epoch, rackId, topics, pattern, current, target } = assertDefined(
      member.details,
      'An assigned member has details',
    );
    return {
      ...identityOf(member),
      instanceId: member.instanceId,
      rackId,
      memberEpoch: epoch,
      memberType: isClassic ? MEMBER_TYPE.CLASSIC : MEMBER_TYPE.CONSUMER,
      subscribedTopicNames: topics,
      subscribedTopicRegex: pattern,
      assignment: assignmentOf(current),
      targetAssignment: assignmentOf(target),
    };
  });
  const { epoch } = found.assigned;
  return {
    groupState: found.state,
    groupEpoch: epoch,
    assignmentEpoch: epoch,
    assignorName: found.protocol,
    members,
  };
}
