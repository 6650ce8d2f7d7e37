/** Grants hold while a team's objects are wrong, or its namespace is slow. */
import { expect, test } from '@jest/globals';
import { WalrusError } from '../../base/errors.ts';
import { TOPIC_KIND } from '../api/walrusTopic.ts';
import { USER_KIND } from '../api/walrusUser.ts';
import { KubeError } from '../kube/api.ts';
import { PASS_MS, TeamWorld, allow } from './teamWorld.ts';
import { NAMESPACE } from './world.ts';

const WEBHOOK_TIMEOUT_MS = 10_000;

test("an ACL that the nodes reject does not free a user from its grant's quotas", async () => {
  const world = await TeamWorld.open({ userLimits: { connections: 10 } });
  const rules = allow('Read Topic shop-*').rules.map((rule) => ({ ...rule, host: '10.0.0.300' }));
  expect(await world.declare(USER_KIND, 'shop/shop-api', { rules })).toMatch(/^Refused/);
  expect(world.access.limits.get('shop-api')).toEqual({ connections: 10 });
  world.grant({ shop: { userLimits: { connections: 5 } } });
  await world.run(2000);
  expect(world.access.limits.get('shop-api')).toEqual({ connections: 5 });
});

test('a rejected topic gives no claim to one that an administrator creates later', async () => {
  const world = await TeamWorld.open();
  world.topics.refusal = new WalrusError('NOT_ENOUGH_REPLICAS', 'There are three nodes');
  expect(await world.declare(TOPIC_KIND, 'shop/shop-a', { replicas: 5 })).toMatch(/^Refused/);
  world.topics.refusal = null;
  world.topics.create(world.nodes, 'shop-a');
  await world.declare(TOPIC_KIND, 'shop/shop-a', { replicas: 3 });
  world.server.delete(TOPIC_KIND, 'shop', 'shop-a');
  await world.run(PASS_MS);
  expect(world.topicNames).toEqual(['shop-a']);
});

test('a generated password ends with the grant, also after the ledger was lost', async () => {
  const world = await TeamWorld.open({ adoptExisting: true });
  await world.declare(USER_KIND, 'shop/shop-api');
  world.server.remove('Secret', NAMESPACE, 'sea-users-ledger');
  await world.run(PASS_MS);
  world.grant({});
  await world.run(2000);
  expect(world.userNames).toEqual([]);
  world.grant({ shop: {} });
  await world.run(2000);
  expect(world.says(USER_KIND, 'shop/shop-api')).toBe('AsDeclared');
});

test("objects move to a team's namespace with their records and password", async () => {
  const world = await TeamWorld.open({ adoptExisting: true });
  const kinds = [TOPIC_KIND, USER_KIND];
  for (const kind of kinds)
    await world.declare(kind, `${NAMESPACE}/shop-a`, { deletionPolicy: 'Retain' });
  const password = world.passwordIn(NAMESPACE, 'sea-user-shop-a');
  const topic = world.topics.of(world.nodes).get('shop-a');
  for (const kind of kinds) {
    world.server.remove(kind, NAMESPACE, 'shop-a');
    await world.run(PASS_MS);
    expect(await world.declare(kind, 'shop/shop-a')).toBe('AsDeclared');
  }
  expect(world.passwordIn('shop', 'sea-user-shop-a')).toBe(password);
  expect(world.topics.of(world.nodes).get('shop-a')).toBe(topic);
});

test('a namespace whose writes time out delays a withdrawal by one timeout', async () => {
  const world = await TeamWorld.open();
  await world.declare(USER_KIND, 'shop/shop-api');
  const { client } = world.first!;
  const request = client.request.bind(client);
  client.request = async (asked) => {
    if (asked.method === 'GET' || !asked.path.includes('/billing/secrets')) return request(asked);
    await new Promise<void>((resolve) => world.scheduler.schedule(WEBHOOK_TIMEOUT_MS, resolve));
    throw new KubeError(500, 'InternalError', 'failed calling webhook');
  };
  for (let at = 0; at < 10; at += 1) await world.declare(USER_KIND, `billing/billing-${at}`);
  world.grant({ billing: {} });
  await world.run(WEBHOOK_TIMEOUT_MS + 2000);
  expect(world.userNames).toEqual([]);
  expect(world.says(USER_KIND, 'billing/billing-9')).toContain('failed calling webhook');
  client.request = request;
  await world.run(4 * PASS_MS);
  expect(world.userNames).toHaveLength(10);
});
