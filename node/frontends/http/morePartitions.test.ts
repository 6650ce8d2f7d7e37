/** More partitions for a compacted topic with records: over HTTP, and with Kafka's API. */
import { expect, test } from '@jest/globals';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import { HttpCluster } from '../../testing/httpCluster.ts';

test("the HTTP API adds partitions to a compacted topic only by force, and Kafka's API always", async () => {
  const http = await new HttpCluster('off', {
    nodeCount: 3,
    config: { metadataVoters: 3 },
  }).start();
  const countOf = () => http.metadata.topics.get('users')?.partitions.length;
  await http.ok('POST /topics', { name: 'users', configs: { 'cleanup.policy': 'compact' } });
  await http.ok('POST /topics/users/records', [{ key: 'alice', value: 'personal' }]);
  await expect(http.ok('PATCH /topics/users', { partitions: 2 })).rejects.toThrow('come back');
  await expect(http.ok('PATCH /topics/users', { force: true })).rejects.toThrow(
    'needs more partitions',
  );
  expect(countOf()).toBe(1);
  await http.ok('PATCH /topics/users', { partitions: 2, force: true });
  expect(countOf()).toBe(2);
  const topics = [{ name: 'users', count: 3, assignments: null }];
  await http.wait(http.kafka().call(KAFKA_APIS.CreatePartitions, 3, { topics }));
  expect(countOf()).toBe(3);
});
