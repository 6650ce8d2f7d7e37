/** A host without power closes no connection, so a producer has to notice its silence. */
import { expect, test } from '@jest/globals';
import { FakeCluster } from '../testing/fakeCluster.ts';
import { bytesOf } from '../testing/records.ts';
import { EXPIRY_CHECK_MS, LEADERLESS_BACK_OFF_MAX_MS } from './partitionSender.ts';

test.each([
  ['the leader', 0],
  ['a detour', null],
])('batches leave %s that is silent soon after an election', async (_, leader) => {
  const cluster = new FakeCluster(3);
  cluster.addTopic('t');
  const producer = await cluster.until(cluster.client().producer({ topic: 't' }));
  cluster.setLeader('t', 0, leader);
  if (leader === null) void producer.sendValue(bytesOf('learns that there is no leader'));
  await cluster.run(100);
  let silent = 0;
  cluster.onRequest = ({ node, call }) =>
    call.name === 'Produce' && (silent ||= node.id) === node.id ? 'Silence' : undefined;
  const sending = producer.deliver({ value: bytesOf('0') });
  await cluster.run(1100);
  cluster.setLeader('t', 0, silent % 3);
  await cluster.until(sending, 3 * EXPIRY_CHECK_MS + LEADERLESS_BACK_OFF_MAX_MS);
  expect(cluster.log('t').values().at(-1)).toBe('0');
});
