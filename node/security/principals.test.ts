/** Whom ACLs name, in each front end. A token is `SUBJECT/GROUP/GROUP...`. */
import { beforeAll, beforeEach, expect, test } from '@jest/globals';
import type { Acl } from '../../base/access/access.ts';
import { groupPrincipal } from '../../base/access/principals.ts';
import { KAFKA_APIS } from '../../protocol/kafka/messages/index.ts';
import { OAUTHBEARER, bearerMessage } from '../../protocol/oauthBearer.ts';
import { type KafkaAcl, bindingOf, isKafkaAcl } from '../frontends/kafka/aclBindings.ts';
import { HttpCluster, basic } from '../testing/httpCluster.ts';
import { onGroup, onTopic } from './guard.ts';

const STAFF = 'Group:corp:staff';
const LIFETIME_MS = 10_000;
const READ = { resource: 'topic', pattern: 'literal', name: 'orders', operation: 'Read' } as const;
let node: HttpCluster;

const acl = (principal: string, effect: Acl['effect'] = 'allow'): KafkaAcl => ({
  ...READ,
  principal,
  effect,
});
const as = (certificateName: string) => node.library({ tls: true }, certificateName);
const withToken = (token: string | (() => string)) =>
  node.library({ tls: true, token }, 'somebody');
const add = (...acls: Acl[]) => node.wait(as('root').admin.alterAcls({ add: acls }));
const readAs = async (token: string) =>
  (
    await node.send(
      'GET /topics/orders/records',
      {},
      { headers: { authorization: `Bearer ${token}` } },
    )
  ).status;

async function createByKafka(...principals: string[]): Promise<boolean[]> {
  const creations = principals.map((principal) => ({
    ...bindingOf(acl('')),
    resourcePatternType: 3,
    principal,
  }));
  const { results } = await node.wait(
    node.kafka('root').call(KAFKA_APIS.CreateAcls, 2, { creations }),
  );
  return results.map(({ errorCode }) => errorCode === 0);
}

beforeAll(async () => {
  node = await new HttpCluster('on', {
    nodeCount: 2,
    verifyToken(token) {
      const [subject = '', ...names] = token.split('/');
      const groups = names.map((name) => groupPrincipal('corp', name));
      return Promise.resolve({ user: `corp:${subject}`, groups, lifetimeMs: LIFETIME_MS });
    },
  }).start();
  await node.putUser('root');
});

beforeEach(() => node.wait(node.admin.alterAcls({ add: [], remove: [...node.metadata.acls] })));

test.each([
  'User:bob',
  'user:bob',
  'User:*',
  'Group:staff',
  'group:corp:staff',
  'Group:crop:staff',
])('no front end stores an ACL or a quota for %s', async (name) => {
  await expect(add(acl(name, 'deny'))).rejects.toMatchObject({ code: 'INVALID_CONFIG' });
  expect((await node.send('PATCH /acls', { add: [acl(name)] }, basic('root'))).status).toBe(400);
  expect((await node.send(`PATCH /quotas/${name}`, { connections: 1 }, basic('root'))).status).toBe(
    400,
  );
  expect(await createByKafka(`User:${name}`, 'User:ann')).toEqual([false, true]);
  expect([...node.metadata.acls]).toEqual([acl('ann')]);
});

test('a stored ACL for User:bob allows bob nothing, and doctor names it until it is removed', async () => {
  const health = async () => JSON.stringify(await node.ok('GET /cluster', {}, basic('root')));
  await node.wait(node.admin.alterAcls({ add: [acl('User:bob')], remove: [] }));
  expect(await node.wait(as('bob').admin.listTopics())).toEqual([]);
  expect(await health()).toContain('of User:bob apply to nobody');
  await node.ok('PATCH /acls', { add: [acl('bob')], remove: [acl('User:bob')] }, basic('root'));
  await node.run(10_000);
  expect(await health()).not.toContain('nobody');
});

test('doctor names the ACLs that allow anonymous clients something', async () => {
  const health = async () => {
    await node.run(10_000);
    return JSON.stringify(await node.ok('GET /cluster', {}, basic('root')));
  };
  await add(acl('*'), acl('anonymous', 'deny'));
  expect(await health()).not.toContain('anonymous is allowed');
  await add(acl('anonymous'));
  expect(await health()).toContain('anonymous is allowed access by 1 ACL');
});

test('a user who is really called User:dan keeps getting ACLs', async () => {
  await node.putUser('User:dan');
  await node.run(10); // until both nodes know the user
  await add(acl('User:dan'));
  expect(await node.wait(as('User:dan').admin.listTopics())).toHaveLength(1);
});

test("a group's ACLs apply to its members, and any deny wins", async () => {
  await add(acl(STAFF), acl('Group:corp:temps', 'deny'), acl('corp:eve', 'deny'), acl('corp:al'));
  const statuses = [];
  for (const token of ['cy/x/staff', 'cy', 'staff', 'cy/staff/temps', 'eve/staff', 'al/temps'])
    statuses.push(await readAs(token));
  expect(statuses).toEqual([200, 403, 403, 403, 403, 403]);
});

test('Kafka clients manage and use the ACLs of groups', async () => {
  expect(await createByKafka(STAFF, 'User:Group:corp:other')).toEqual([true, false]);
  expect([...node.metadata.acls].filter(isKafkaAcl).map(bindingOf)).toMatchObject([
    { principal: STAFF },
  ]);
  const client = node.kafka('somebody');
  await node.wait(client.call(KAFKA_APIS.SaslHandshake, 1, { mechanism: OAUTHBEARER }));
  await node.wait(
    client.call(KAFKA_APIS.SaslAuthenticate, 2, { authBytes: bearerMessage('cy/staff') }),
  );
  const { topics } = await node.wait(client.call(KAFKA_APIS.Metadata, 4, { topics: null }));
  expect(topics).toMatchObject([{ name: 'orders' }]);
});

test('a member writes through every node, until a renewed token lacks the group', async () => {
  await add({ ...acl(STAFF), operation: 'Write' });
  let token = 'cy/staff';
  for (const index of [0, 1])
    await node.ok(
      'POST /topics/orders/values',
      {},
      { node: index, headers: { authorization: `Bearer ${token}` } },
    );
  const client = withToken(() => token);
  const producer = await node.wait(client.producer({ topic: 'orders' }));
  await node.wait(producer.deliver({ value: 'x' }));
  token = 'cy';
  await node.run(LIFETIME_MS);
  await expect(node.wait(producer.deliver({ value: 'x' }))).rejects.toMatchObject({
    code: 'NOT_AUTHORIZED',
  });
  client.abort();
});

test('a user cannot pose as a group, and a group has no quota', async () => {
  await add(acl(STAFF));
  await expect(node.putUser(STAFF)).rejects.toThrow('not a user');
  expect(await node.wait(as(STAFF).admin.listTopics())).toEqual([]);
  await add(acl('*'), { ...acl(STAFF, 'deny'), operation: 'All' });
  expect(await node.wait(as(STAFF).admin.listTopics())).toEqual([]);
  expect(
    (await node.send(`PATCH /quotas/${STAFF}`, { connections: 1 }, basic('root'))).status,
  ).toBe(400);
});

test('dead letters have their records if a group of the worker may read them', async () => {
  for (const name of ['jobs', 'dead']) await node.wait(as('root').admin.createTopic({ name }));
  const needs = [onGroup('Read', 'g'), onTopic('Read', 'jobs'), onTopic('Read', 'dead')];
  await add(...needs.map((need) => ({ ...acl(STAFF), ...need, operation: 'All' as const })));
  const client = withToken('cy/staff');
  const producer = await node.wait(client.producer({ topic: 'jobs' }));
  await node.wait(producer.deliver({ value: 'secret' }));
  const queue = await node.wait(
    client.queue({ topic: 'jobs', group: 'g', deadLetterTopic: 'dead' }),
  );
  await node.wait(
    queue.run((job) => {
      job.reject('Bad.');
      void queue.close();
    }),
  );
  await node.run(1000);
  expect(JSON.stringify(await node.ok('GET /topics/dead/records', {}, basic('root')))).toContain(
    'secret',
  );
  client.abort();
});
