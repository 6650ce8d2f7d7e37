/** Consumer groups of KIP-848, request by request. */
import type { Request } from '../wire.ts';
import type { Scenario } from './scenario.ts';
import { type Session, scripted, TIMEOUT_MS } from './session.ts';

const GROUP_RESOURCE = 32;
const NAME = 'ConsumerGroupHeartbeat';

type Heartbeat = Request<typeof NAME>;

/** Keeps a member's epoch and assignment, as a client does. */
class Member {
  readonly memberId: string;
  epoch = 0;
  owned: NonNullable<Heartbeat['topicPartitions']> = [];
  readonly #session: Session;

  constructor(session: Session, memberId: string) {
    this.#session = session;
    this.memberId = memberId;
  }

  join(shown: string, request: Heartbeat = {}): Promise<void> {
    const subscribedTopicNames = [`${this.#session.prefix}-wide`];
    return this.beat(shown, {
      memberEpoch: 0,
      rebalanceTimeoutMs: 60_000,
      topicPartitions: [],
      subscribedTopicNames,
      serverAssignor: 'range',
      ...request,
    });
  }

  async beat(shown: string, request: Heartbeat = {}): Promise<void> {
    const group = this.#session.prefix;
    const sent = {
      groupId: group,
      memberId: this.memberId,
      memberEpoch: this.epoch,
      topicPartitions: this.owned,
      ...request,
    };
    const response = await this.#session.send(NAME, sent, { group });
    if (response.errorCode === 0) this.epoch = response.memberEpoch;
    this.owned = response.assignment?.topicPartitions ?? this.owned;
    const view = (): unknown => ({
      memberId: this.memberId,
      errorCode: response.errorCode,
      epoch: this.epoch,
      owned: this.owned,
    });
    this.#session.record(NAME, sent, response, { shown: `${this.memberId}: ${shown}`, view });
  }

  async commit(partitionIndex: number, generationIdOrMemberEpoch = this.epoch): Promise<void> {
    const group = this.#session.prefix;
    const topics = [{ name: `${group}-wide`, partitions: [{ partitionIndex }] }];
    await this.#session.observe(
      'OffsetCommit',
      { groupId: group, memberId: this.memberId, generationIdOrMemberEpoch, topics },
      { group, version: 9 },
    );
  }
}

/** Sets configs of the scenario's group. */
export async function configureGroup(
  session: Session,
  values: Record<string, string>,
): Promise<void> {
  const configs = Object.entries(values).map(([name, value]) => ({ name, value }));
  await session.observe('IncrementalAlterConfigs', {
    resources: [{ resourceType: GROUP_RESOURCE, resourceName: session.prefix, configs }],
  });
  await session.settle();
}

/** Observes the scenario's group through each request that describes one. */
export async function describeEachWay(session: Session): Promise<void> {
  const group = session.prefix;
  await session.observe('ConsumerGroupDescribe', { groupIds: [group] }, { group });
  // Kafka raises a share group's epoch again once it has initialized its partitions.
  await session.observe(
    'ShareGroupDescribe',
    { groupIds: [group] },
    {
      group,
      view: ({ groups }) =>
        groups.map(({ errorCode, groupState, assignorName, members }) => ({
          errorCode,
          groupState,
          assignorName,
          members: members.map((each) => ({ ...each, memberEpoch: each.memberEpoch > 0 })),
        })),
    },
  );
  await session.observe('DescribeGroups', { groups: [group] }, { group });
  await session.observe(
    'ListGroups',
    {},
    { group, version: 5, view: ({ groups }) => groups.filter(({ groupId }) => groupId === group) },
  );
}

async function membersOf(session: Session): Promise<[Member, Member]> {
  await session.createTopic(`${session.prefix}-wide`, 3);
  return [new Member(session, 'a'), new Member(session, 'b')];
}

async function rebalance(session: Session): Promise<void> {
  const [a, b] = await membersOf(session);
  const group = session.prefix;
  await describeEachWay(session);
  await a.join('join');
  await b.join('join while a has everything');
  await describeEachWay(session);
  await a.beat('is told to revoke');
  await b.beat('still waits');
  await a.commit(2);
  await a.beat('has revoked');
  await a.beat('has missed that response', { memberEpoch: a.epoch - 1 });
  await b.beat('gets the partition');
  for (const partition of [0, 2])
    for (const step of [-1, 0, 1]) await a.commit(partition, a.epoch + step);
  await new Member(session, '').commit(0, -1);
  await a.beat('an epoch from the future', { memberEpoch: 99 });
  await describeEachWay(session);
  await session.observe('DeleteGroups', { groupsNames: [group] }, { group });
  await session.observe(
    'OffsetDelete',
    {
      groupId: group,
      topics: [group, `${group}-wide`].map((name) => ({ name, partitions: [{}] })),
    },
    { group },
  );
  await session.observe(
    'ShareGroupHeartbeat',
    { groupId: group, memberId: 's', subscribedTopicNames: [group] },
    { group },
  );
  await b.beat('leave', { memberEpoch: -1 });
  await b.beat('after leaving', { memberEpoch: 3 });
  await a.beat('gets everything');
  await session.observe('CreatePartitions', {
    timeoutMs: TIMEOUT_MS,
    topics: [{ name: `${group}-wide`, count: 4, assignments: null }],
  });
  await session.settle();
  await a.beat('gets a new partition');
  await a.beat('another topic', { subscribedTopicNames: [group, 'no-such-topic'] });
  await a.beat('has revoked');
  await a.beat('leave', { memberEpoch: -1 });
  await describeEachWay(session);
  await session.observe('DeleteGroups', { groupsNames: [group] }, { group });
}

async function staticMembers(session: Session): Promise<void> {
  const [a, b] = await membersOf(session);
  const group = session.prefix;
  const instanceId = 'pod-0';
  await a.join('no member id', { memberId: '' });
  await a.join('no subscription', { subscribedTopicNames: null });
  await a.join('no rebalance timeout', { rebalanceTimeoutMs: -1 });
  await a.join('no list of partitions', { topicPartitions: null });
  await a.join('an empty instance id', { instanceId: '' });
  await a.join('an unknown assignor', { serverAssignor: 'sticky' });
  await a.join('an invalid pattern', { subscribedTopicRegex: '(' });
  await a.join('join', { instanceId });
  await a.beat('an invalid epoch', { memberEpoch: -3 });
  await a.beat('pause without the instance id', { memberEpoch: -2 });
  await b.join('the same instance', { instanceId });
  await a.beat('pause', { instanceId, memberEpoch: -2 });
  await describeEachWay(session);
  await b.join('takes over', { instanceId });
  await a.beat('is fenced', { instanceId, memberEpoch: b.epoch });
  await session.observe(
    'LeaveGroup',
    { groupId: group, members: [{ groupInstanceId: instanceId }, { groupInstanceId: 'other' }] },
    { group, version: 5 },
  );
  await b.beat('was removed', { instanceId });
}

export const CONSUMER_SCENARIOS: readonly Scenario[] = [
  scripted('consumer-rebalance', rebalance),
  scripted('consumer-static', staticMembers),
];
