/** The operator's work follows what has changed, not how many topics and users there are. */
import { expect, test } from '@jest/globals';
import { TOPIC_KIND } from '../api/walrusTopic.ts';
import { USER_KIND } from '../api/walrusUser.ts';
import { PASS_MS, TeamWorld, allow } from './teamWorld.ts';
import { NAMESPACE } from './world.ts';

const SPEC = { cluster: 'sea', clusterNamespace: NAMESPACE, deletionPolicy: 'Delete' };
const IDLE_MS = 300_000;

function declareMany(world: TeamWorld, kind: string, count: number, own: object = {}): string[] {
  const names = Array.from({ length: count }, (_, index) => `shop-${index}`);
  for (const name of names)
    world.server.put({ kind, metadata: { namespace: 'shop', name }, spec: { ...SPEC, ...own } });
  return names;
}

function countRequests(world: TeamWorld, from: number, resource?: string): number {
  return world.server.asked
    .slice(from)
    .filter((each) => (resource ?? each.resource) === each.resource).length;
}

test("a team's thousand topics come and go without keeping another's waiting", async () => {
  const world = await TeamWorld.open({ maxTopics: 1000 });
  const from = world.server.asked.length;
  const names = declareMany(world, TOPIC_KIND, 1000);
  await world.run(1500);
  expect(await world.declare(TOPIC_KIND, 'billing/billing-a')).toBe('AsDeclared');
  expect(world.topicNames.length).toBeLessThan(500);
  await world.run(PASS_MS);
  expect(world.topicNames).toHaveLength(1001);
  expect(countRequests(world, from, 'secrets')).toBeLessThan(40);

  for (const name of names) world.server.delete(TOPIC_KIND, 'shop', name);
  await world.run(100);
  world.server.put({
    kind: TOPIC_KIND,
    metadata: { namespace: 'billing', name: 'billing-b' },
    spec: SPEC,
  });
  await world.run(2200);
  expect(world.says(TOPIC_KIND, 'billing/billing-b')).toBe('AsDeclared');
  expect(world.topicNames.length).toBeGreaterThan(2);
  await world.run(PASS_MS);
  expect([world.topicNames, world.breaches]).toEqual([['billing-a', 'billing-b'], []]);
}, 120_000);

test('an idle operator makes under one request a second, with few or many objects', async () => {
  const countIdle = async (count: number): Promise<number> => {
    const world = await TeamWorld.open({ maxUsers: 100, storageQuota: '1GiB' });
    declareMany(world, TOPIC_KIND, count);
    declareMany(world, USER_KIND, count, allow('Read Topic shop-*'));
    await world.run(3 * PASS_MS);
    expect(world.userNames).toHaveLength(count);
    const from = world.server.asked.length;
    await world.run(IDLE_MS);
    return countRequests(world, from);
  };
  const few = await countIdle(10);
  const many = await countIdle(100);
  expect(many).toBeLessThan(1.1 * few);
  expect(many).toBeLessThan(IDLE_MS / 1000);
}, 120_000);

test('among many users, drift is reverted in one pass, and a deleted Secret returns', async () => {
  const world = await TeamWorld.open({ maxUsers: 100 });
  const names = declareMany(world, USER_KIND, 30, allow('Read Topic shop-*'));
  await world.run(3 * PASS_MS);
  world.access.acls = [];
  await world.run(PASS_MS);
  expect(world.rules).toHaveLength(30);
  await world.run(PASS_MS);
  for (const name of names) world.server.remove('Secret', 'shop', `sea-user-${name}`);
  const countSecrets = (): number =>
    names.filter((name) => world.passwordIn('shop', `sea-user-${name}`) !== '').length;
  const metadata = { namespace: 'shop', name: 'shop-29', annotations: { rotated: 'now' } };
  world.server.put({ kind: USER_KIND, metadata });
  await world.run(1000);
  expect(world.passwordIn('shop', 'sea-user-shop-29')).toBe(world.access.passwords.get('shop-29'));
  expect(countSecrets()).toBeLessThan(10);
  await world.run(10 * PASS_MS);
  expect(countSecrets()).toBe(30);
}, 120_000);
