/** Lists and descriptions omit each part that the caller's ACLs do not cover. */
import { beforeAll, expect, test } from '@jest/globals';
import type { Access } from '../../base/access/access.ts';
import { APIS } from '../../protocol/client/apis.ts';
import { KAFKA_APIS } from '../../protocol/kafka/messages/index.ts';
import { SecuredNode } from '../testing/securedNode.ts';
import { onGroup, onTopic, onTransactionalId } from './guard.ts';

let node: SecuredNode;

/** Leaves an open transaction, a queue with a failed job, and a group with an assignment. */
beforeAll(async () => {
  node = await new SecuredNode('on').start();
  await node.wait(node.text('root').ask('PUT orders work'));
  const queue = await node.wait(
    node.library({ tls: true }, 'root').queue({ topic: 'orders', group: 'workers' }),
  );
  await node.wait(
    queue.run((job) => {
      job.reject('Bad job.');
      void queue.close();
    }),
  );
  const kafka = node.kafka('root');
  const member = { groupId: 'readers', memberId: 'm', rebalanceTimeoutMs: 60_000 };
  const joining = { ...member, subscribedTopicNames: ['orders'], topicPartitions: [] };
  await node.wait(kafka.call(KAFKA_APIS.ConsumerGroupHeartbeat, 1, joining));
  const init = { transactionalId: 'payer', transactionTimeoutMs: 60_000 };
  const { producerId, producerEpoch } = await node.wait(
    kafka.call(KAFKA_APIS.InitProducerId, 1, init),
  );
  await node.wait(
    kafka.call(KAFKA_APIS.AddPartitionsToTxn, 1, {
      v3AndBelowTransactionalId: 'payer',
      v3AndBelowProducerId: producerId,
      v3AndBelowProducerEpoch: producerEpoch,
      v3AndBelowTopics: [{ name: 'orders', partitions: [0] }],
    }),
  );
  await node.run(200);
});

const WORKERS = { group: 'workers' };
const SEE_WORKERS = onGroup('Describe', 'workers');
const SEE_PAYER = onTransactionalId('Describe', 'payer');
const SEE_ORDERS = onTopic('Describe', 'orders');
const REQUESTS = {
  ListTransactions: () => node.binary('ann').call(APIS.ListTransactions, { includesIdle: true }),
  ListQueues: () => node.binary('ann').call(APIS.ListQueues, {}),
  DescribeQueue: () => node.binary('ann').call(APIS.DescribeQueue, WORKERS),
  ListFailed: () => node.binary('ann').call(APIS.ListFailed, { ...WORKERS, skip: 0 }),
  ConsumerGroupDescribe: () =>
    node.kafka('ann').call(KAFKA_APIS.ConsumerGroupDescribe, 0, { groupIds: ['readers'] }),
};

test.each<[keyof typeof REQUESTS, string, Access, Access[]]>([
  ['ListTransactions', 'payer', SEE_PAYER, []],
  ['ListTransactions', 'orders', SEE_ORDERS, [SEE_PAYER]],
  ['ListQueues', 'workers', SEE_WORKERS, []],
  ['DescribeQueue', 'orders', SEE_ORDERS, [SEE_WORKERS]],
  ['DescribeQueue', 'share.delivery', onGroup('DescribeConfigs', 'workers'), [SEE_WORKERS]],
  ['ListFailed', 'Bad job', onTopic('Read', 'orders'), [SEE_WORKERS]],
  ['ConsumerGroupDescribe', 'orders', SEE_ORDERS, [onGroup('Describe', 'readers')]],
])('%s shows "%s" only with %j', async (name, text, need, others) => {
  const response = async () => JSON.stringify(await node.wait<unknown>(REQUESTS[name]()));
  node.allow('ann', [...others, need]);
  expect(await response()).toContain(text);
  node.allowWithout('ann', others, need);
  expect(await response()).not.toContain(text);
});
