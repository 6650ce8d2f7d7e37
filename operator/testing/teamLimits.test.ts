/** A grant's storage quota, replicas and retention, and topics and users that are paused. */
import fs from 'node:fs';
import { expect, test } from '@jest/globals';
import { parse } from 'yaml';
import { WalrusError } from '../../base/errors.ts';
import { GIB } from '../../base/units.ts';
import { TOPIC_KIND } from '../api/walrusTopic.ts';
import { USER_KIND } from '../api/walrusUser.ts';
import type { Grant } from '../plan/grants/grants.ts';
import { toClusterStatus } from '../plan/grants/storageQuotas.ts';
import { PASS_MS, TeamWorld, allow } from './teamWorld.ts';

const DAY_MS = 86_400_000;

test("a grant's storage quota follows the grant, also across operators, and spares others", async () => {
  const world = await TeamWorld.open({ prefixes: ['shop-', 'store-'], storageQuota: '2GiB' });
  const { quotas } = world.topics;
  await world.run(PASS_MS);
  expect(Object.fromEntries(quotas)).toEqual({ 'shop-': 2 * GIB, 'store-': 2 * GIB });
  quotas.set('by-hand.', GIB).delete('shop-');
  await world.run(PASS_MS);
  expect(quotas.get('shop-')).toBe(2 * GIB);
  world.kill(world.first!);
  world.grant({ shop: { storageQuota: '1GiB' } });
  world.startOperator('b');
  await world.run(3 * PASS_MS);
  expect(Object.fromEntries(quotas)).toEqual({ 'shop-': GIB, 'by-hand.': GIB });
  world.grant({ shop: {} });
  await world.run(2000);
  expect([...quotas.keys(), ...world.breaches]).toEqual(['by-hand.']);
});

function grantsCondition(world: TeamWorld): string {
  const { conditions = [] } = world.clusterOf('sea').status ?? {};
  const found = conditions.find(({ type }) => type === 'GrantsEnforced');
  return found === undefined ? 'absent' : `${found.status} ${found.reason}`;
}

test('a quota that the nodes cannot set is reported, and set later', async () => {
  const world = await TeamWorld.open();
  world.topics.refusal = new WalrusError('LIMIT_REACHED', 'too many prefixes');
  world.grant({ shop: { storageQuota: '1GiB' } });
  await world.run(2000);
  expect(world.server.all('Event').map((event) => event['reason'])).toContain(
    'StorageQuotaRefused',
  );
  expect(grantsCondition(world)).toBe('False Pending');
  world.topics.refusal = null;
  await world.run(2 * PASS_MS);
  expect(world.topics.quotas.get('shop-')).toBe(GIB);
  expect(grantsCondition(world)).toBe('True Enforced');
});

test('the nodes learn the teams of all grants, once the upgrade is final', async () => {
  const world = await TeamWorld.open({ prefixes: ['shop-', 'store-'] });
  const billing = { name: 'billing', prefixes: ['billing-'] };
  expect(world.nodes.teams).toEqual([{ name: 'shop', prefixes: ['shop-', 'store-'] }, billing]);
  world.nodes.featureLevel = 9;
  world.nodes.teams = [];
  world.grant({ billing: {} });
  await world.run(PASS_MS);
  expect([grantsCondition(world), world.nodes.teams]).toEqual(['False UpgradeNotFinal', []]);
  world.nodes.featureLevel = 10;
  await world.run(PASS_MS);
  expect([grantsCondition(world), world.nodes.teams]).toEqual(['True Enforced', [billing]]);
  world.grant({});
  await world.run(2000);
  expect([grantsCondition(world), world.nodes.teams]).toEqual(['absent', []]);
});

test("a team sees its usage in its topic's status, which small changes do not rewrite", async () => {
  const world = await TeamWorld.open({ storageQuota: '100GiB' });
  await world.declare(TOPIC_KIND, 'shop/shop-a');
  const shownAt = async (usedGib: number): Promise<unknown> => {
    world.topics.usedBytes.set('shop-', usedGib * GIB);
    await world.run(PASS_MS);
    const status = world.server.find(TOPIC_KIND, 'shop', 'shop-a')?.['status'];
    return (status as { storageQuota: unknown }).storageQuota;
  };
  expect(await shownAt(89)).toEqual({
    prefix: 'shop-',
    limit: '100GiB',
    usedPercent: 89,
    full: false,
  });
  expect(await shownAt(95)).toMatchObject({ usedPercent: 89 });
  expect(await shownAt(100)).toMatchObject({ usedPercent: 100, full: true });
  expect(world.says(TOPIC_KIND, 'shop/shop-a')).toMatch(/^StorageQuotaFull Writes are rejected/);
  const warnings = world.server.all('Event').filter(({ type }) => type === 'Warning');
  expect(warnings.map(({ reason }) => reason)).toContain('StorageQuotaFull');
  expect(await shownAt(99)).toMatchObject({ full: false });
  expect(world.says(TOPIC_KIND, 'shop/shop-a')).toMatch(/^AsDeclared/);
});

test('a topic with too few replicas, or too long a retention, is not created', async () => {
  const world = await TeamWorld.open({ minReplicas: 5, maxRetention: '7d' });
  const declare = (spec: object): Promise<string> => world.declare(TOPIC_KIND, 'shop/shop-a', spec);
  const settings = { retention: '168h' };
  expect(await declare({ replicas: 3, settings })).toMatch(/^NotGranted .*minReplicas is 5/);
  for (const tooLong of [{}, { retention: '169h' }, { retention: 'unlimited' }])
    expect(await declare({ settings: tooLong })).toMatch(/^NotGranted .*maxRetention is 7d/);
  expect(await declare({ settings: { 'cleanup.policy': 'compact,delete' } })).toMatch(
    /^NotGranted/,
  );
  expect(world.topicNames).toEqual([]);
  expect(await declare({ settings })).toBe('AsDeclared');
  expect(world.topics.of(world.nodes).get('shop-a')?.info.replicas).toBe(5);
  await world.declare(TOPIC_KIND, 'shop/shop-b', { settings: { 'cleanup.policy': 'compact' } });
  expect(world.topicNames).toEqual(['shop-a', 'shop-b']);
});

test('an empty cleanup.policy, which keeps all records, does not evade maxRetention', async () => {
  const world = await TeamWorld.open({ maxRetention: '7d' });
  const settings = { retention: '1d', 'cleanup.policy': '' };
  expect(await world.declare(TOPIC_KIND, 'shop/shop-a', { settings })).toMatch(
    /^NotGranted .*cleanup\.policy must have delete or compact/,
  );
  expect(world.topicNames).toEqual([]);
});

test('a stricter grant reports an existing topic, and only its team shortens it', async () => {
  const world = await TeamWorld.open();
  await world.declare(TOPIC_KIND, 'shop/shop-long', { settings: { retention: '30d' } });
  await world.declare(TOPIC_KIND, 'shop/shop-single', {
    replicas: 1,
    settings: { retention: '1d' },
  });
  const before = [...world.topics.of(world.nodes)];
  world.grant({ shop: { minReplicas: 3, maxRetention: '7d' } });
  await world.run(PASS_MS);
  expect(world.says(TOPIC_KIND, 'shop/shop-long')).toMatch(/^NotGranted .*left as it is/);
  expect(
    await world.declare(TOPIC_KIND, 'shop/shop-single', { settings: { retention: '1d' } }),
  ).toContain('minReplicas');
  expect([...world.topics.of(world.nodes)]).toEqual(before);
  const spec = { settings: { retention: '7d' } };
  expect(await world.declare(TOPIC_KIND, 'shop/shop-long', spec)).toBe('AsDeclared');
});

test('a paused topic keeps an emergency change, whatever its team does', async () => {
  const world = await TeamWorld.open();
  const spec = { settings: { retention: '7d' } };
  const retentionOf = (name: string): unknown =>
    world.topics.of(world.nodes).get(name)?.configs.retentionMs;
  for (const name of ['shop-a', 'shop-b']) await world.declare(TOPIC_KIND, `shop/${name}`, spec);
  world.apply('sea', { pausedTopics: ['shop-a'] });
  await world.run(2000);
  for (const name of ['shop-a', 'shop-b'])
    world.topics.alter(world.nodes, name, { configs: { retentionMs: 1000 } });
  await world.run(PASS_MS);
  expect([retentionOf('shop-a'), retentionOf('shop-b')]).toEqual([1000, 7 * DAY_MS]);
  world.server.delete(TOPIC_KIND, 'shop', 'shop-a');
  await world.run(2000);
  const renamed = { ...spec, topicName: 'shop-a' };
  expect(await world.declare(TOPIC_KIND, 'shop/other', renamed)).toMatch(/^Paused/);
  expect(retentionOf('shop-a')).toBe(1000);
  world.apply('sea', { pausedTopics: [] });
  await world.run(2000);
  expect(retentionOf('shop-a')).toBe(7 * DAY_MS);
});

async function openWithPausedUser(): Promise<TeamWorld> {
  const world = await TeamWorld.open({ userLimits: { connections: 10 } });
  await world.declare(USER_KIND, 'shop/shop-api', allow('Read Topic shop-*', 'Write Topic shop-*'));
  world.apply('sea', { pausedUsers: ['shop-api'] });
  await world.run(2000);
  const { acls, limits, passwords } = world.access;
  const at = acls.findIndex(({ operation }) => operation === 'Write');
  world.access.acls = acls.with(at, { ...acls[at]!, effect: 'deny', name: 'shop-orders' });
  limits.set('shop-api', { connections: 1 });
  passwords.set('shop-api', 'by hand');
  return world;
}

test('a paused user keeps an emergency change, and still loses what its spec revokes', async () => {
  const world = await openWithPausedUser();
  world.server.remove('Secret', 'shop', 'sea-user-shop-api');
  await world.run(PASS_MS);
  expect(world.rules).toEqual(['shop-api Read shop-', 'shop-api Write shop-orders']);
  const spec = allow('Write Topic shop-*', 'Delete Topic shop-*');
  expect(await world.declare(USER_KIND, 'shop/shop-api', spec)).toMatch(/^Paused/);
  expect(world.rules).toEqual(['shop-api Write shop-orders']);
  expect(world.access.limits.get('shop-api')).toEqual({ connections: 1 });
  expect(world.access.passwords.get('shop-api')).toBe('by hand');
  world.apply('sea', { pausedUsers: [] });
  await world.run(2000);
  expect(world.rules).toEqual(['shop-api Delete shop-', 'shop-api Write shop-']);
});

test.each(['object', 'grant'])(
  'a paused user goes with its %s, but not its denials',
  async (what) => {
    const world = await openWithPausedUser();
    if (what === 'grant') world.grant({});
    else world.server.delete(USER_KIND, 'shop', 'shop-api');
    await world.run(2000);
    await world.declare(USER_KIND, 'shop/again', {
      userName: 'shop-api',
      ...allow('Read Topic shop-*'),
    });
    expect([world.userNames, world.rules]).toEqual([[], ['shop-api Write shop-orders']]);
    expect(world.access.limits.get('shop-api')).toEqual({ connections: 1 });
  },
);

test('a user that is declared again names what its pause has left behind', async () => {
  const world = await openWithPausedUser();
  world.server.delete(USER_KIND, 'shop', 'shop-api');
  await world.run(2000);
  world.apply('sea', { pausedUsers: [] });
  expect(await world.declare(USER_KIND, 'shop/shop-api', allow('Read Topic shop-*'))).toMatch(
    /^NotGranted .*ACLs or quotas .* administrator to remove them/,
  );
  world.access.acls = [];
  world.access.limits.delete('shop-api');
  await world.run(PASS_MS);
  expect(world.says(USER_KIND, 'shop/shop-api')).toBe('AsDeclared');
});

test("the teams' guide works on the README's cluster", async () => {
  const page = fs.readFileSync('docs/kubernetes-topics-users.md', 'utf8');
  const [, guide = ''] = page.split('\n## Teams\n');
  const { spec } = parse(/ -p '\n([^']+)'/.exec(guide)![1]!) as {
    spec: { security: { tls: object }; grants: Grant[] };
  };
  const world = new TeamWorld();
  world.startOperator('a');
  world.apply('sea', {});
  await world.settle('sea', 300_000);
  await world.removeFirstUser('sea');
  // The fake API server fills in no defaults.
  const tls = { http: 'Disabled', certificateLifetime: '90d', ...spec.security.tls };
  world.apply('sea', { security: { ...spec.security, tls } as never });
  world.grant(Object.fromEntries(spec.grants.map((grant) => [grant.namespace, grant])));
  await world.settle('sea', 900_000);
  for (const text of /<<YAML\n(.*?)\nYAML/s.exec(guide)![1]!.split('\n---\n')) {
    const object = parse(text) as { kind: string; metadata: { name: string }; spec: object };
    const { cluster, clusterNamespace, ...own } = object.spec as Record<string, unknown>;
    expect([cluster, clusterNamespace]).toEqual(['walrus', 'default']);
    const said = await world.declare(object.kind, `shop/${object.metadata.name}`, withAllow(own));
    expect(said).toBe('AsDeclared');
  }
  expect([world.topics.quotas.size, world.rules.length, world.breaches]).toEqual([2, 3, []]);
});

function withAllow({ rules, ...rest }: { rules?: object[] }): object {
  return { ...rest, ...(rules && { rules: rules.map((rule) => ({ effect: 'Allow', ...rule })) }) };
}

test("the cluster's status shows what its nodes report about quotas", () => {
  const quota = { prefix: 'shop-', limitBytes: 2 * GIB, usedBytes: GIB, isFull: false };
  expect([toClusterStatus([quota]), toClusterStatus()]).toEqual([
    { storageQuotas: [{ prefix: 'shop-', limit: '2GiB', usedPercent: 50, full: false }] },
    {},
  ]);
});
