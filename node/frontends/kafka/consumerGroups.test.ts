/** KIP-848 groups: what neither the simulation nor the comparison with Kafka covers. */
import { expect, test } from '@jest/globals';
import { APIS } from '../../../protocol/client/apis.ts';
import { KAFKA_ERROR } from '../../../protocol/kafka/errors.ts';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import type { SentBy } from '../../../protocol/kafka/clientFrames.ts';
import { onGroup, onTopic } from '../../security/guard.ts';

import { SecuredNode } from '../testing/securedNode.ts';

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

test('a new topic that matches a pattern is divided at once', async () => {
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
