/** Whole operators, and teams that declare topics and users in namespaces of their own. */
import fs from 'node:fs';
import { expect, test } from '@jest/globals';
import { parse } from 'yaml';
import { TOPIC_KIND } from '../api/walrusTopic.ts';
import { USER_KIND } from '../api/walrusUser.ts';
import { PASS_MS, TeamWorld, allow } from './teamWorld.ts';
import { NAMESPACE } from './world.ts';

test("a team gets its topic, user and Secret, with exactly the rights of the chart's Role", async () => {
  const world = await TeamWorld.open({}, ['shop']);
  expect(await world.declare(TOPIC_KIND, 'shop/shop-orders')).toBe('AsDeclared');
  expect(await world.declare(USER_KIND, 'shop/shop-api', allow('Write Topic shop-*'))).toBe(
    'AsDeclared',
  );
  expect([world.topicNames, world.rules]).toEqual([['shop-orders'], ['shop-api Write shop-']]);
  expect(world.passwordIn('shop', 'sea-user-shop-api')).toBe(
    world.access.passwords.get('shop-api'),
  );
  await world.run(PASS_MS);
  const { length } = world.writes;
  await world.run(3 * PASS_MS);
  expect([world.writes.slice(length), world.breaches]).toEqual([[], []]);
  const template = fs.readFileSync('helm/walrus/templates/teams.yaml', 'utf8');
  const rules = parse(/^rules:(.*?)^---/ms.exec(template)![1]!) as Record<
    'resources' | 'verbs',
    string[]
  >[];
  const granted = rules.flatMap(({ resources, verbs }) =>
    resources.flatMap((each) => verbs.map((verb) => `${verb} ${each}`)),
  );
  const asked = world.server.asked.filter(({ namespace }) => namespace === 'shop');
  expect(new Set(asked.map(({ verb, resource }) => `${verb} ${resource}`))).toEqual(
    new Set(granted),
  );
});

test('no ACL reaches beyond the grant, and the granted ones still apply', async () => {
  const world = await TeamWorld.open({ readTopics: ['billing-paid', 'public.*'] });
  const granted = ['Read Topic billing-paid', 'Read Topic public.a*', 'All Group shop-*'];
  for (const line of [
    'Read Topic *',
    'Read Topic shop*',
    'Read Topic billing-paid*',
    'Read Topic public*',
    'Write Topic billing-paid',
    'Read Group billing-paid',
    'Write TransactionalId billing-1',
    'Describe Cluster',
    'Create Topic shop-*',
    'All Topic shop-*',
  ]) {
    const said = await world.declare(USER_KIND, 'shop/shop-api', allow(line, ...granted));
    expect([line, said.split(' ')[0], world.rules.length]).toEqual([line, 'NotGranted', 3]);
  }
  world.grant({ shop: { clientsManageTopics: true } });
  await world.run(2000);
  expect(world.access.acls.map(({ name }) => name)).toEqual(['shop-', 'shop-']);
});

test("a team cannot take another's identity or Secret", async () => {
  const world = await TeamWorld.open();
  world.access.passwords.set('shop-old', 'by hand');
  await world.declare(USER_KIND, `${NAMESPACE}/shop-ops`);
  const before = new Map(world.access.passwords);
  const specs = [
    ...['billing-api', 'anonymous', 'shop-root', 'shop-old', 'shop-ops', 'shop-sso:ann'].map(
      (userName) => ({ userName }),
    ),
    { serviceAccount: { name: 'api', namespace: 'billing' } },
    { authentication: 'External', userName: 'shop-mapped' },
    { authentication: 'Token', userName: 'Group:corp:shop' },
  ];
  for (const [at, spec] of specs.entries()) {
    const own = { ...spec, ...allow('Read Topic shop-*') };
    expect(await world.declare(USER_KIND, `shop/u${at}`, own)).toMatch(/^NotGranted/);
    world.server.delete(USER_KIND, 'shop', `u${at}`);
  }
  expect(await world.declare(USER_KIND, 'other/shop-api')).toContain('not in spec.grants');
  const password = { secretName: 'sea-access', key: 'password' };
  expect(await world.declare(USER_KIND, 'shop/shop-spy', { password })).toContain('does not exist');
  expect([world.access.passwords, world.rules]).toEqual([before, []]);
  await world.declare(USER_KIND, 'shop/billing-api', {
    authentication: 'Certificate',
    ...allow('Read Topic shop-a'),
  });
  expect(world.rules).toEqual(['certificate:shop/billing-api Read shop-a']);
});

test('a user that the cluster takes over does not keep the password that the team knows', async () => {
  const world = await TeamWorld.open();
  await world.declare(USER_KIND, 'shop/shop-ops');
  expect(await world.declare(USER_KIND, `${NAMESPACE}/shop-ops`, allow('Alter Cluster'))).toBe(
    'AsDeclared',
  );
  expect(world.access.passwords.get('shop-ops')).not.toBe(
    world.passwordIn('shop', 'sea-user-shop-ops'),
  );
});

test('quotas and counts stay within the grant, retained topics included', async () => {
  const userLimits = { produceBytesPerSecond: '1MiB', connections: 10, requestsPerSecond: 7 };
  const world = await TeamWorld.open({ userLimits, maxUsers: 1, maxTopics: 2, maxPartitions: 5 });
  const quotas = {
    produceBytesPerSecond: 'unlimited',
    consumeBytesPerSecond: '9GiB',
    connections: 5,
  };
  expect(await world.declare(USER_KIND, 'shop/shop-b', { limits: quotas })).toContain(
    'at most 1MiB',
  );
  expect(world.access.limits.get('shop-b')).toEqual({
    produceBytesPerSecond: 2 ** 20,
    connections: 5,
    requestsPerSecond: 7,
  });
  expect(await world.declare(USER_KIND, 'shop/shop-a')).toContain('maxUsers');
  const many = allow(...Array.from({ length: 101 }, (_, at) => `Read Topic shop-${at}`));
  expect(await world.declare(USER_KIND, 'shop/shop-b', many)).toContain('at most 100 ACLs');
  expect(world.rules).toHaveLength(100);
  await world.declare(TOPIC_KIND, 'shop/shop-a', { partitions: 3, deletionPolicy: 'Retain' });
  world.server.delete(TOPIC_KIND, 'shop', 'shop-a');
  expect(await world.declare(TOPIC_KIND, 'shop/shop-b', { partitions: 3 })).toContain(
    'maxPartitions',
  );
  expect(await world.declare(TOPIC_KIND, 'shop/shop-b', { partitions: 2 })).toBe('AsDeclared');
  expect(await world.declare(TOPIC_KIND, 'shop/shop-c')).toContain('maxTopics');
  expect(await world.declare(TOPIC_KIND, 'shop/shop-a')).toBe('AsDeclared');
  world.server.delete(TOPIC_KIND, 'shop', 'shop-a');
  await world.run(PASS_MS);
  expect(world.topicNames).toEqual(['shop-b', 'shop-c']);
});

test("a forged status deletes nobody else's topic, and adoption needs consent", async () => {
  const world = await TeamWorld.open();
  for (const name of ['billing-paid', 'shop-old']) {
    const topicId = world.topics.create(world.nodes, name);
    expect(await world.declare(TOPIC_KIND, `shop/${name}`)).toMatch(/^NotGranted/);
    Object.assign(world.server.find(TOPIC_KIND, 'shop', name)!['status'] as object, { topicId });
    world.server.delete(TOPIC_KIND, 'shop', name);
  }
  await world.run(PASS_MS);
  expect(world.topicNames).toEqual(['billing-paid', 'shop-old']);
  world.access.passwords.set('shop-old', 'by hand');
  world.grant({ shop: { adoptExisting: true } });
  expect(await world.declare(TOPIC_KIND, 'shop/shop-old')).toBe('AsDeclared');
  expect(await world.declare(USER_KIND, 'shop/shop-old', allow('Read Topic shop-*'))).toMatch(
    /^PasswordKept/,
  );
  world.grant({});
  await world.run(2000);
  expect([world.access.passwords.get('shop-old'), world.rules]).toEqual(['by hand', []]);
});

test('withdrawing a grant ends the access and keeps the topics, and can be undone', async () => {
  const world = await TeamWorld.open();
  for (const name of ['shop-a', 'shop-b']) await world.declare(TOPIC_KIND, `shop/${name}`);
  await world.declare(USER_KIND, 'shop/shop-api', allow('Read Topic shop-*'));
  const password = world.access.passwords.get('shop-api');
  world.grant({});
  await world.run(2000);
  world.server.delete(TOPIC_KIND, 'shop', 'shop-b');
  await world.run(2000);
  expect([world.userNames, world.rules]).toEqual([[], []]);
  world.grant({ shop: {} });
  await world.run(2000);
  expect([world.topicNames, world.rules]).toEqual([['shop-a', 'shop-b'], ['shop-api Read shop-']]);
  expect([world.says(TOPIC_KIND, 'shop/shop-a'), world.access.passwords.get('shop-api')]).toEqual([
    'AsDeclared',
    password,
  ]);
});

test('overlapping prefixes grant nothing', async () => {
  const world = await TeamWorld.open({ prefixes: ['billing-eu-'] });
  expect(await world.declare(TOPIC_KIND, 'shop/billing-eu-a')).toContain('overlap');
});

test('a namespace that cannot be read keeps its users only as far as its grant goes', async () => {
  const world = await TeamWorld.open({ readTopics: ['news'] }, ['shop']);
  await world.declare(USER_KIND, 'shop/shop-api', allow('Read Topic shop-*', 'Read Topic news'));
  world.kill(world.first!);
  world.refuse(({ namespace }) => namespace === 'shop');
  world.startOperator('b');
  world.grant({ shop: {} });
  await world.run(6 * PASS_MS);
  expect([world.userNames, world.rules]).toEqual([['shop-api'], ['shop-api Read shop-']]);
  world.grant({});
  await world.run(2000);
  expect([world.userNames, world.rules]).toEqual([[], []]);
});

test('a namespace whose writes fail holds up no other', async () => {
  const world = await TeamWorld.open();
  world.refuse(({ namespace }) => namespace === 'billing', 409);
  for (const kind of [TOPIC_KIND, USER_KIND]) {
    await world.declare(kind, 'billing/billing-a');
    expect(await world.declare(kind, 'shop/shop-a')).toBe('AsDeclared');
  }
});

test('nothing is created that the ledgers cannot record', async () => {
  const world = await TeamWorld.open();
  world.refuse(({ verb, name }) => verb !== 'get' && name?.endsWith('-ledger') === true);
  for (const kind of [TOPIC_KIND, USER_KIND]) {
    expect(await world.declare(kind, 'shop/shop-a')).toMatch(/^Refused .*cannot be written/);
    expect(await world.declare(kind, `${NAMESPACE}/own`)).toBe('AsDeclared');
  }
  expect([world.topicNames, world.userNames]).toEqual([['own'], ['own']]);
});

test.each([1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11])(
  'a crash after write %i loses no owner',
  async (last) => {
    const world = await TeamWorld.open();
    world.killAfterWrite(last);
    await world.declare(TOPIC_KIND, 'shop/shop-a');
    await world.declare(USER_KIND, 'shop/shop-a', allow('Read Topic shop-*'));
    await world.run(3 * PASS_MS);
    expect([TOPIC_KIND, USER_KIND].map((kind) => world.says(kind, 'shop/shop-a'))).toEqual([
      'AsDeclared',
      'AsDeclared',
    ]);
    world.server.delete(USER_KIND, 'shop', 'shop-a');
    await world.run(3 * PASS_MS);
    expect([world.userNames, world.rules, world.breaches]).toEqual([[], [], []]);
  },
);
