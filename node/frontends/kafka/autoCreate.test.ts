/** What an administrator learns about topics that were not created. */
import { expect, jest, test } from '@jest/globals';
import type { NodeStatus } from '../../../protocol/admin/types.ts';
import type { Cluster } from '../../../protocol/http/cluster.ts';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import { NODE_STATUS } from '../../../protocol/peer/admin.ts';
import { onCluster, onTopic } from '../../security/guard.ts';
import { HttpCluster } from '../../testing/httpCluster.ts';
import { SecuredNode } from '../../testing/securedNode.ts';

jest.setTimeout(60_000);

const USUAL = { autoCreateTopics: false, name: 'logs', allowAutoTopicCreation: true };

test.each<[string, Partial<typeof USUAL>, string[]]>([
  ['the setting is off', {}, ['the node setting autoCreateTopics is off']],
  ['the Create ACL is missing', { autoCreateTopics: true }, ['the client lacks the Create ACL']],
  ['the client only looks', { allowAutoTopicCreation: false }, []],
  ['the name is invalid', { name: 'a b' }, []],
  ["it is one of Kafka's own", { name: '__consumer_offsets' }, []],
  ['the client may not describe it', { name: 'secret' }, []],
])('a missing topic when %s', async (_, unusual, causes) => {
  const { autoCreateTopics, name, allowAutoTopicCreation } = { ...USUAL, ...unusual };
  const node = await new SecuredNode('on', { limits: { autoCreateTopics } }).start();
  node.allow('ann', name === 'secret' ? [] : [onTopic('Describe', name)]);
  const request = { topics: [{ name }], allowAutoTopicCreation };
  await node.wait(node.kafka('ann').call(KAFKA_APIS.Metadata, 9, request));
  expect(node.cluster.machines[0]?.parts?.missingTopics.recent).toMatchObject(
    causes.map((cause) => ({ topic: name, user: 'ann', cause })),
  );
});

test('the console names only the missing topics that its user may describe', async () => {
  const http = await new HttpCluster('on').start();
  const client = { clientId: 'app', user: 'bob', address: '10.0.0.1:5000', cause: 'it is off' };
  const missingTopics = ['logs', 'secret'].map((topic) => ({ topic, ...client }));
  const status: Partial<NodeStatus> = { missingTopics };
  http.cluster.machines[0]!.parts!.rpc.handle(NODE_STATUS, () => status as NodeStatus);
  http.allow('anonymous', [onCluster('Describe'), onTopic('Describe', 'logs')]);
  const { findings } = await http.ok<Cluster>('GET /cluster');
  expect(JSON.stringify(findings).match(/topic create \w+/g)).toEqual(['topic create logs']);
});
