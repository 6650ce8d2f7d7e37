/** KIP-848 groups: what neither the simulation nor the comparison with Kafka covers. */
import { expect, test } from '@jest/globals';
import { APIS } from '../../../protocol/client/apis.ts';
import { KAFKA_ERROR } from '../../../protocol/kafka/errors.ts';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import type { SentBy } from '../../../protocol/kafka/clientFrames.ts';
import { onGroup, onTopic } from '../../security/guard.ts';

import { SecuredNode } from '../../testing/securedNode.ts';

type Heartbeat = SentBy<typeof KAFKA_APIS.ConsumerGroupHeartbeat>;

const K = KAFKA_ERROR;
const JOIN = { rebalanceTimeoutMs: 2000, topicPartitions: [], subscribedTopicNames: ['orders'] };

async function start(user = 'root') {
  const node = await new SecuredNode('on').start();
  const client = node.kafka(user);
  const other = node.kafka(user);
  await node.run(5);
  const beat = (memberId: string, request: Heartbeat) =>
    node.wait(
      client.call(KAFKA_APIS.ConsumerGroupHeartbeat, 1, {
        groupId: 'readers',
        memberId,
        ...request,
      }),
    );
  const countOf = async (memberId: string, request: Heartbeat) =>
    (await beat(memberId, request)).assignment?.topicPartitions.length;
  return { node, other, beat, countOf };
}

test('a pattern follows new topics, as far as the member may describe them', async () => {
  const { node, countOf } = await start('ann');
  node.allow('ann', [
    onGroup('Read', 'readers'),
    onTopic('Describe', 'orders'),
    onTopic('Describe', 'orders-eu'),
  ]);
  expect(
    await countOf('a', { ...JOIN, subscribedTopicNames: [], subscribedTopicRegex: 'orders.*' }),
  ).toBe(1);
  const admin = node.binary('root');
  for (const name of ['orders-eu', 'orders-secret'])
    await node.wait(admin.call(APIS.CreateTopic, { name, partitions: 1, ifNotExists: false }));
  expect(await countOf('a', { memberEpoch: 2 })).toBe(2);
});

test('a new topic that matches a pattern is assigned at once', async () => {
  const { node, beat } = await start();
  const join = { ...JOIN, subscribedTopicNames: [], subscribedTopicRegex: 'new.*' };
  const members = [await beat('a', join), await beat('b', join)];
  await node.wait(
    node.binary('root').call(APIS.CreateTopic, { name: 'news', partitions: 4, ifNotExists: false }),
  );
  for (const { memberId, memberEpoch } of members) {
    const { assignment } = await beat(memberId!, { memberEpoch });
    expect(assignment?.topicPartitions[0]?.partitions).toHaveLength(2);
  }
});

test('a member that does not revoke in time, or falls silent, is removed', async () => {
  const { node, beat, countOf } = await start();
  await beat('b', { ...JOIN, serverAssignor: 'range' });
  expect([await countOf('a', JOIN), await countOf('b', { memberEpoch: 2 })]).toEqual([0, 0]);
  await node.run(1500);
  expect(await beat('b', { memberEpoch: 2 })).toMatchObject({ errorCode: K.NONE });
  await node.run(1000);
  expect(await beat('b', { memberEpoch: 2 })).toMatchObject({ errorCode: K.UNKNOWN_MEMBER_ID });
  expect(await countOf('a', { memberEpoch: 3 })).toBe(1);
  await node.run(46_000);
  expect(node.metadata.groupMembers.size).toBe(0);
});

test("a member without a consumer's subscription shares no group with the consumer protocol", async () => {
  const { node, other, beat } = await start();
  const join = () =>
    node.wait(
      other.call(KAFKA_APIS.JoinGroup, 0, {
        groupId: 'readers',
        sessionTimeoutMs: 6000,
        protocolType: 'consumer',
        protocols: [{ name: 'range' }],
      }),
    );
  await beat('a', JOIN);
  expect(await join()).toMatchObject({ errorCode: K.INCONSISTENT_GROUP_PROTOCOL });
  await beat('a', { memberEpoch: -1 });
  const { errorCode, memberId } = await join();
  expect([errorCode, (await beat('a', JOIN)).errorCode]).toEqual([K.NONE, K.GROUP_ID_NOT_FOUND]);
  await node.wait(other.call(KAFKA_APIS.LeaveGroup, 0, { groupId: 'readers', memberId }));
  expect(await beat('a', JOIN)).toMatchObject({ errorCode: K.NONE });
});

test.each([[['orders']], [[]]])(
  'a member that subscribes to %j owns a partition until it has revoked it',
  async (topics) => {
    const { node, other, beat, countOf } = await start();
    const owners = async () => {
      const { groups } = await node.wait(
        other.call(KAFKA_APIS.ConsumerGroupDescribe, 0, { groupIds: ['readers'] }),
      );
      return groups[0]!.members.flatMap(({ memberId, assignment }) =>
        assignment.topicPartitions.map(() => memberId),
      );
    };
    await beat('b', { ...JOIN, serverAssignor: 'range' });
    await beat('a', { ...JOIN, subscribedTopicNames: topics });
    expect(await countOf('b', { memberEpoch: 2, subscribedTopicNames: topics })).toBe(0);
    expect(await owners()).toEqual(['b']);
    await beat('b', { memberEpoch: 2, topicPartitions: [] });
    expect(await owners()).toEqual([]);
  },
);

test('OffsetFetch rejects an unknown member and a stale epoch, but no administrator', async () => {
  const { node, other, beat } = await start();
  const { memberEpoch } = await beat('a', JOIN);
  const groups = [
    { memberId: 'a', memberEpoch },
    { memberId: 'a', memberEpoch: memberEpoch - 1 },
    { memberId: 'b', memberEpoch },
    {},
  ].map((claim) => ({ groupId: 'readers', ...claim }));
  const response = await node.wait(other.call(KAFKA_APIS.OffsetFetch, 9, { groups }));
  expect(response.groups.map(({ errorCode }) => errorCode)).toEqual([
    K.NONE,
    K.STALE_MEMBER_EPOCH,
    K.UNKNOWN_MEMBER_ID,
    K.NONE,
  ]);
});

test('a static member may join again without its instance id, but not with another', async () => {
  const { beat } = await start();
  const codes = [];
  for (const instanceId of ['one', null, 'two'])
    codes.push((await beat('a', { ...JOIN, instanceId })).errorCode);
  expect(codes).toEqual([K.NONE, K.NONE, K.FENCED_INSTANCE_ID]);
});
