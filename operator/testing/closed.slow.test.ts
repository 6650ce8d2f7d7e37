/** Whole operators, and the ports of clusters whose manifests say nothing about security. */
import { describe, expect, test } from '@jest/globals';
import { deriveMetricsToken } from '../../client/io/metricsToken.ts';
import { OPEN_ACCESS, whyTooWeak } from '../../node/config/accessMode.ts';
import { withSecurityDefaults } from '../api/securityDefaults.ts';
import { KIND } from '../api/walrusCluster.ts';
import { USER_KIND } from '../api/walrusUser.ts';
import { monitoringObjects } from '../desired/monitoring.ts';
import {
  WEAKER_ACCESS_VARIABLE,
  accessOfPod,
  imageOfPod,
  tlsOfPod,
  variableOf,
} from '../desired/security.ts';
import { TeamWorld, allow } from './teamWorld.ts';
import { NAMESPACE } from './world.ts';

const NAME = 'sea';
const FIRST_USER = `${NAMESPACE}/sea-app`;
const SETTLE_MS = 900_000;
const MINUTE_MS = 60_000;
/** The TLS of the client, peer and http ports, access control, and the admin token. */
const CLOSED = 'Required Required Optional Enforced token';
const CLIENTS_OPEN = 'Disabled Required Optional Disabled token';
const OPENED = { security: { accessControl: 'Disabled' } } as const;

type Spec = Parameters<TeamWorld['apply']>[1];

class PortsWorld extends TeamWorld {
  static async create(spec: Spec = {}): Promise<PortsWorld> {
    const world = new PortsWorld();
    world.first = world.startOperator('a');
    await world.change(spec);
    return world;
  }

  /** A running cluster whose manifest has lost its fields, as an earlier operator allowed. */
  static async inherit(security: object, left: object = {}): Promise<PortsWorld> {
    const world = await PortsWorld.create({ security });
    world.apply(NAME, { security: left, image: 'better' });
    await world.run(10 * MINUTE_MS);
    return world;
  }

  get images(): readonly (string | undefined)[] {
    return [...new Set(this.server.all('Pod').map((pod) => imageOfPod(pod['spec'] as object)))];
  }

  /** One entry for each kind of pod. */
  get ports(): readonly string[] {
    const all = this.server.all('Pod').map((pod) => {
      const { clients, nodes, http } = tlsOfPod(pod['spec'] as object);
      const { mode, hasAdminToken } = accessOfPod(pod['spec'] as object);
      return `${clients} ${nodes} ${http} ${mode} ${hasAdminToken ? 'token' : 'none'}`;
    });
    return [...new Set(all)];
  }

  condition(wanted = 'PortsClosed'): string {
    const found = this.clusterOf(NAME).status?.conditions.find(({ type }) => type === wanted);
    return `${found?.status} ${found?.reason}`;
  }

  async change(spec: Spec): Promise<void> {
    this.apply(NAME, spec);
    await this.run(2000);
    await this.settle(NAME, SETTLE_MS);
    await this.run(MINUTE_MS);
    expect(this.breaches).toEqual([]);
  }

  async recreate(): Promise<void> {
    this.server.remove(KIND, NAMESPACE, NAME);
    await this.run(2 * MINUTE_MS);
    await this.change({});
  }
}

describe('a new cluster', () => {
  test('is closed from its first pod, and has a user with a Secret', async () => {
    const world = await PortsWorld.create();
    expect([world.ports, world.condition()]).toEqual([[CLOSED], 'True AllClosed']);
    expect(world.actions).not.toContain('RestartPod');
    expect(world.says(USER_KIND, FIRST_USER)).toBe('AsDeclared');
    expect(world.access.passwords.get('sea-app')).toBe(world.passwordIn(NAMESPACE, 'sea-app'));
    expect(world.access.acls.map((each) => `${each.operation} ${each.resource}`).sort()).toEqual([
      'All group',
      'All subject',
      'All topic',
      'All transactionalId',
      'Describe cluster',
    ]);
  });

  test('keeps changes to its first user, and does not bring it back', async () => {
    const world = await PortsWorld.create();
    await world.declare(USER_KIND, FIRST_USER, allow('Read Topic orders'));
    await world.run(MINUTE_MS);
    expect(world.rules).toEqual(['sea-app Read orders']);
    await world.removeFirstUser(NAME);
    await world.run(10 * MINUTE_MS);
    expect([world.server.all(USER_KIND), world.userNames]).toEqual([[], []]);
  });

  test('does not bring its first user back after `kubectl replace`', async () => {
    const world = await PortsWorld.create();
    await world.removeFirstUser(NAME);
    const metadata = { namespace: NAMESPACE, name: NAME, annotations: {} };
    world.server.put({ kind: KIND, metadata });
    await world.run(10 * MINUTE_MS);
    expect([world.server.all(USER_KIND), world.userNames]).toEqual([[], []]);
    expect(world.ports).toEqual([CLOSED]);
  });

  test('gives its first user a Secret, although a backup has brought that user', async () => {
    const world = new PortsWorld();
    world.access.passwords.set('sea-app', 'of the original');
    world.startOperator('a');
    await world.change({});
    expect(world.access.passwords.get('sea-app')).toBe(world.passwordIn(NAMESPACE, 'sea-app'));
  });

  test('opens only its client port with one field, and closes it with the same', async () => {
    const world = await PortsWorld.create({ security: { accessControl: 'Disabled' } });
    expect([world.ports, world.condition()]).toEqual([[CLIENTS_OPEN], 'False ClientPortOpen']);
    expect(world.server.all(USER_KIND)).toEqual([]);
    await world.change({ security: { accessControl: 'Enforced' } });
    expect([world.ports, world.says(USER_KIND, FIRST_USER)]).toEqual([[CLOSED], 'AsDeclared']);
  });

  test('closes again if the field that is opening it is removed halfway', async () => {
    const world = await PortsWorld.create();
    world.apply(NAME, OPENED);
    while (world.ports.length === 1) await world.run(1000);
    await world.change({ security: {} });
    expect(world.ports).toEqual([CLOSED]);
  });

  test('gets its first user although the API server rejects that at first', async () => {
    const world = new PortsWorld();
    world.refuse(({ verb, resource }) => verb === 'create' && resource === 'walrususers');
    world.startOperator('a');
    world.apply(NAME, {});
    await world.run(5 * MINUTE_MS);
    expect([world.ports, world.server.all(USER_KIND)]).toEqual([[CLOSED], []]);
    world.refuse(() => false);
    await world.change({});
    expect(world.says(USER_KIND, FIRST_USER)).toBe('AsDeclared');
  });

  test('reports nothing about the features that it does not use', async () => {
    const world = await PortsWorld.create();
    const { conditions = [] } = world.clusterOf(NAME).status ?? {};
    expect(conditions.flatMap(({ type, status }) => (status === 'False' ? type : []))).toEqual([
      'Progressing',
      'Degraded',
      'DrainBlocked',
      'UpgradeBlocked',
      'Paused',
    ]);
  });

  test('stays closed over its volumes, with the same password for the application', async () => {
    const world = await PortsWorld.create();
    const password = world.passwordIn(NAMESPACE, 'sea-app');
    await world.recreate();
    expect([world.ports, world.passwordIn(NAMESPACE, 'sea-app')]).toEqual([[CLOSED], password]);
    expect(world.access.passwords.get('sea-app')).toBe(password);
  });

  test.each([1, 2, 3, 4, 5, 6, 7, 8])('is closed after a crash at write %i', async (index) => {
    const world = new PortsWorld();
    world.killAfterWrite(index);
    world.startOperator('a');
    await world.change({});
    expect([world.ports, world.says(USER_KIND, FIRST_USER)]).toEqual([[CLOSED], 'AsDeclared']);
  });
});

describe('an open cluster whose spec is silent', () => {
  const ASKS = 'False AccessModeMissing';

  test('is neither closed nor upgraded until the spec has what its condition names', async () => {
    const world = await PortsWorld.inherit(OPENED.security);
    expect([world.ports, world.images]).toEqual([[CLIENTS_OPEN], ['good']]);
    expect([world.condition('ConfigurationValid'), world.server.all(USER_KIND)]).toEqual([
      ASKS,
      [],
    ]);
    expect(JSON.stringify(world.clusterOf(NAME).status)).toContain('accessControl: Disabled.');
    await world.change(OPENED);
    expect([world.ports, world.images]).toEqual([[CLIENTS_OPEN], ['better']]);
  });

  test('keeps plaintext for the clients of enforced ACLs', async () => {
    const enforced = { accessControl: 'Enforced' };
    const plain = {
      ...enforced,
      tls: { clients: 'Disabled' },
      authentication: { required: false },
    };
    const world = await PortsWorld.inherit(plain, enforced);
    expect(world.ports).toEqual(['Disabled Required Optional Enforced token']);
    expect([world.images, world.condition('ConfigurationValid')]).toEqual([['good'], ASKS]);
  });

  test('still heals, scales, serves its topics and renews its certificates', async () => {
    const tls = { certificateLifetime: '1h' };
    const world = await PortsWorld.inherit({ ...OPENED.security, tls }, { tls });
    const expiry = (): string => world.clusterOf(NAME).status?.certificates?.expiresAt ?? '';
    const before = expiry();
    world.kubernetes.loseHost(NAMESPACE, `${NAME}-2`);
    world.apply(NAME, { replicas: 4 });
    await world.run(30 * MINUTE_MS);
    expect([world.breaches, world.steps.includes('DiskGivenUp')]).toEqual([[], true]);
    expect([world.clusterOf(NAME).status?.readyReplicas, expiry() > before]).toEqual([4, true]);
    expect(await world.declare('WalrusTopic', `${NAMESPACE}/orders`)).toMatch(/^AsDeclared/);
    expect([world.ports, world.images]).toEqual([[CLIENTS_OPEN], ['good']]);
  });

  test('stays open if its StatefulSet is replaced, and over its volumes', async () => {
    const world = await PortsWorld.inherit(OPENED.security);
    world.orphanPods(NAME);
    await world.run(10 * MINUTE_MS);
    expect([world.ports, world.images]).toEqual([[CLIENTS_OPEN], ['good']]);
    world.server.remove(KIND, NAMESPACE, NAME);
    await world.run(2 * MINUTE_MS);
    world.apply(NAME, {});
    await world.run(10 * MINUTE_MS);
    expect([world.ports, world.condition('ConfigurationValid')]).toEqual([[CLIENTS_OPEN], ASKS]);
  });
});

test('a user with ACLs is not as declared while access control is off', async () => {
  const world = await PortsWorld.create({ security: { accessControl: 'Disabled' } });
  expect(await world.declare(USER_KIND, `${NAMESPACE}/plain`)).toBe('AsDeclared');
  const said = await world.declare(USER_KIND, `${NAMESPACE}/shop`, allow('Read Topic orders'));
  expect([said.split(' ')[0], world.rules]).toEqual(['NotEnforced', []]);
  expect(world.userNames).toEqual(['plain', 'shop']);
  const before = world.writes.length;
  await world.run(MINUTE_MS);
  expect(world.writes.slice(before)).toEqual([]);
  await world.change({ security: { accessControl: 'Log', tls: { clients: 'Optional' } } });
  expect(world.says(USER_KIND, `${NAMESPACE}/shop`)).toBe('AsDeclared');
  expect(world.rules).toContain('shop Read orders');
});

test('a member from outside is reported, and gets no pod', async () => {
  const world = await PortsWorld.create();
  world.nodes.strangers = [4, 9];
  world.apply(NAME, { replicas: 4 });
  await world.run(5 * MINUTE_MS);
  expect([world.server.all('Pod').length, world.condition('ConfigurationValid')]).toEqual([
    3,
    'False ForeignMember',
  ]);
  world.nodes.strangers = [];
  await world.change({});
  expect(world.server.all('Pod')).toHaveLength(4);
});

test('without mTLS between nodes, teams keep what they have, and get no more', async () => {
  const world = await TeamWorld.open();
  await world.declare(USER_KIND, 'shop/shop-a', allow('Read Topic shop-a'));
  await world.declare('WalrusTopic', 'shop/shop-a');
  const tls = { nodes: 'Optional', certificateLifetime: '90d' } as const;
  world.apply(NAME, { security: { accessControl: 'Enforced', tls } });
  await world.run(2000);
  await world.settle(NAME, SETTLE_MS);
  for (const kind of [USER_KIND, 'WalrusTopic']) {
    expect(await world.declare(kind, 'shop/shop-b')).toMatch(/^NotGranted .*authenticated peers/);
    expect(world.says(kind, 'shop/shop-a')).toMatch(/^AsDeclared/);
  }
  expect([world.rules, world.topicNames]).toEqual([['shop-a Read shop-a'], ['shop-a']]);
});

describe('nodes may lower the access control that their cluster remembers', () => {
  function isAllowed(world: PortsWorld): boolean {
    const set = world.server.find('StatefulSet', NAMESPACE, NAME);
    return JSON.stringify(set?.['spec']).includes(WEAKER_ACCESS_VARIABLE);
  }

  test.each<[Spec['security'], string, boolean]>([
    [{ accessControl: 'Disabled' }, '0.10.0', true],
    [{ accessControl: 'Log' }, '0.10.0-dev', true],
    [{ authentication: { required: false } }, '1.0.0', true],
    [{}, '0.10.0', false],
    [{ accessControl: 'Enforced' }, '0.10.0', false],
  ])('with %j and version %s: %s', async (security, version, wanted) => {
    const world = new PortsWorld();
    world.apply(NAME, { security, version, image: undefined } as unknown as Spec);
    world.startOperator('a');
    await world.run(30_000);
    expect(isAllowed(world)).toBe(wanted);
  });

  test('with an image of unknown version, only once a running node needs that', async () => {
    const world = await PortsWorld.create(OPENED);
    expect([isAllowed(world), world.actions.includes('RestartPod')]).toEqual([false, false]);
    await world.change({ security: { accessControl: 'Enforced' } });
    expect(isAllowed(world)).toBe(false);
    await world.change(OPENED);
    expect(isAllowed(world)).toBe(true);
    await world.change({ image: 'better' });
    expect(isAllowed(world)).toBe(false);
  });

  test('to accept plaintext, only where clients had to use TLS', async () => {
    const tls = { clients: 'Optional', certificateLifetime: '90d' } as const;
    const world = await PortsWorld.create({ security: { tls } });
    expect(isAllowed(world)).toBe(false);
    await world.change({ security: {} });
    expect(isAllowed(world)).toBe(false);
    await world.change({ security: { tls } });
    expect(isAllowed(world)).toBe(true);
  });

  test('or once a node has refused to start without it', async () => {
    const world = await PortsWorld.create(OPENED);
    const { message } = whyTooWeak(OPEN_ACCESS, 3, 'The cluster') ?? {};
    const terminated = { reason: 'Error', exitCode: 1, message: `walrus: ${message}\n` };
    const state = { waiting: { reason: 'CrashLoopBackOff' } };
    world.kubernetes.statuses.set(`${NAME}-3`, {
      phase: 'Running',
      conditions: [{ type: 'Ready', status: 'False' }],
      containerStatuses: [{ name: 'node', restartCount: 1, state, lastState: { terminated } }],
    });
    await world.run(30_000);
    expect(isAllowed(world)).toBe(true);
  });
});

test('the nodes of an open cluster are told that it is open', async () => {
  const world = await PortsWorld.create({ security: { accessControl: 'Disabled' } });
  const modes = world.server
    .all('Pod')
    .map((pod) => variableOf(pod['spec'] as object, 'WALRUS_ACCESS_CONTROL'));
  expect(new Set(modes)).toEqual(new Set(['off']));
});

test('during a rotation of the admin token, the operator uses the first one', async () => {
  const world = await PortsWorld.create();
  const dataOf = (name: string): { token: string } =>
    world.server.find('Secret', NAMESPACE, name)?.['data'] as { token: string };
  const old = atob(dataOf('sea-access').token);
  const next = '9f2c41d07be3a8565c10e4fd72b9a3c8';
  for (const tokens of [[old, next], [next]]) {
    const data = { ...dataOf('sea-access'), token: btoa(`${tokens.join('\n')}\n`) };
    world.server.put({
      kind: 'Secret',
      metadata: { namespace: NAMESPACE, name: 'sea-access' },
      data,
    });
    await world.run(MINUTE_MS);
    expect(dataOf('sea-access')).toEqual(data);
    expect(atob(dataOf('sea-metrics-token').token)).toBe(deriveMetricsToken(tokens[0] ?? ''));
  }
});

test('Prometheus gets a token that follows the admin token, and is not it', async () => {
  const world = await PortsWorld.create();
  const tokenIn = (name: string): string =>
    atob((world.server.find('Secret', NAMESPACE, name)?.['data'] as { token: string }).token);
  const first = tokenIn('sea-metrics-token');
  expect(first).toBe(deriveMetricsToken(tokenIn('sea-access')));
  expect(first).not.toContain(tokenIn('sea-access'));
  world.server.remove('Secret', NAMESPACE, 'sea-access');
  await world.run(MINUTE_MS);
  expect(tokenIn('sea-metrics-token')).toBe(deriveMetricsToken(tokenIn('sea-access')));
  expect(tokenIn('sea-metrics-token')).not.toBe(first);
  const monitoring = { podMonitor: true, prometheusRule: false };
  const cluster = withSecurityDefaults(world.clusterOf(NAME), null);
  const [monitor] = monitoringObjects({ ...cluster, spec: { ...cluster.spec, monitoring } }, {});
  expect(monitor).toHaveProperty('spec.podMetricsEndpoints.0.authorization.credentials', {
    name: 'sea-metrics-token',
    key: 'token',
  });
});
