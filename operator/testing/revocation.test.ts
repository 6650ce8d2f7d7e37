/** A right or a password that a WalrusUser no longer has ends, whatever else is wrong. */
import { describe, expect, test } from '@jest/globals';
import { USER_KIND, USER_PLURAL, type WalrusUser } from '../api/walrusUser.ts';
import { TeamWorld, allow } from './teamWorld.ts';
import { NAMESPACE } from './world.ts';

const MINUTE_MS = 60_000;
const API = `${NAMESPACE}/api`;
const BAD_HOST = '127.0.0.256';

function rule(line: string, more: object = {}): object {
  return { ...allow(line).rules[0], ...more };
}

function putSecret(world: TeamWorld, name: string, texts: Record<string, string>): void {
  const data = Object.fromEntries(Object.entries(texts).map(([key, text]) => [key, btoa(text)]));
  world.server.put({ kind: 'Secret', metadata: { namespace: NAMESPACE, name }, data });
}

describe.each([NAMESPACE, 'shop'])('beside an invalid ACL of a user in %s', (namespace) => {
  async function change(before: object[], after: object[]): Promise<string[]> {
    const world = await TeamWorld.open();
    await world.declare(USER_KIND, `${namespace}/shop-api`, { rules: before });
    const condition = await world.declare(USER_KIND, `${namespace}/shop-api`, { rules: after });
    expect(condition).toMatch(/^Refused .*127\.0\.0\.256/);
    return world.access.acls.map((each) => `${each.effect} ${each.operation} ${each.name}`).sort();
  }
  const deny = (line: string, more: object = {}): object => rule(line, { effect: 'Deny', ...more });
  const before = [rule('Write Topic shop-a'), deny('Read Topic shop-b')];
  const valid = [rule('Read Topic shop-*'), deny('Read Topic shop-c')];

  test('the rest of the change applies', async () => {
    const after = [rule('Read Topic shop-a', { host: BAD_HOST }), ...valid];
    expect(await change(before, after)).toEqual(['allow Read shop-', 'deny Read shop-c']);
  });

  test('the user gains nothing if that ACL is a deny', async () => {
    const after = [deny('Read Topic shop-a', { host: BAD_HOST }), ...valid];
    expect(await change(before, after)).toEqual(['deny Read shop-b', 'deny Read shop-c']);
  });
});

describe('a removed ACL is revoked', () => {
  const obstacles: Record<string, (world: TeamWorld) => unknown> = {
    'while its Secret cannot be read': (world) =>
      world.refuse(({ name }) => name === 'sea-user-api', 503),
    "while another user's Secret cannot be read": (world) =>
      world.refuse(({ name }) => name === 'sea-user-aaa', 503),
    'while its status cannot be written': (world) =>
      world.refuse(({ name, verb }) => name === 'api' && verb !== 'get'),
    'while its finalizer is missing and cannot be added': (world) => {
      const metadata = { namespace: NAMESPACE, name: 'api', finalizers: [] };
      world.refuse(({ resource, verb }) => resource === USER_PLURAL && verb === 'patch');
      world.server.put({ kind: USER_KIND, metadata });
    },
  };

  test.each(Object.entries(obstacles))('%s', async (_, obstruct) => {
    const world = await TeamWorld.open();
    await world.declare(USER_KIND, `${NAMESPACE}/aaa`);
    await world.declare(USER_KIND, API, allow('Read Topic a', 'Write Topic a'));
    await obstruct(world);
    await world.declare(USER_KIND, API, allow('Read Topic a', 'Read Topic b'));
    await world.run(MINUTE_MS);
    expect(world.rules.filter((each) => each.endsWith(' a'))).toEqual(['api Read a']);
  });

  test('after a user with a password has taken the name', async () => {
    const world = await TeamWorld.open();
    const authentication = 'External';
    await world.declare(USER_KIND, API, { authentication, ...allow('Write Topic a') });
    world.access.passwords.set('api', 'own');
    world.access.acls = [...world.access.acls, { ...world.access.acls[0]!, name: 'by-hand' }];
    expect(await world.declare(USER_KIND, API, { authentication })).toMatch(/^Reserved/);
    expect(world.rules).toEqual(['api Write by-hand']);
  });

  test('with its object, while no finalizer can be removed', async () => {
    const world = await TeamWorld.open();
    await world.declare(USER_KIND, API, allow('Write Topic a'));
    world.refuse(({ resource, verb }) => resource === USER_PLURAL && verb === 'patch');
    world.server.delete(USER_KIND, NAMESPACE, 'api');
    await world.run(MINUTE_MS);
    expect([world.userNames, world.rules]).toEqual([[], []]);
  });

  test('with its object and quotas, while the others keep theirs', async () => {
    const world = await TeamWorld.open();
    const spec = { ...allow('Write Topic a'), limits: { connections: 5 } };
    for (const place of [API, `${NAMESPACE}/other`]) await world.declare(USER_KIND, place, spec);
    world.server.delete(USER_KIND, NAMESPACE, 'api');
    await world.run(MINUTE_MS);
    expect(world.rules).toEqual(['other Write a']);
    expect(Object.fromEntries(world.access.limits)).toEqual({ api: {}, other: { connections: 5 } });
  });

  test('with its object, among more ACLs than one request takes', async () => {
    const world = await TeamWorld.open();
    await world.declare(USER_KIND, API, allow('Write Topic a'));
    const [acl] = world.access.acls;
    world.access.acls = Array.from({ length: 1001 }, (_, at) => ({ ...acl!, name: `t${at}` }));
    world.server.delete(USER_KIND, NAMESPACE, 'api');
    await world.run(MINUTE_MS);
    expect(world.rules).toEqual([]);
  });
});

describe('the source of a password', () => {
  const from = (key: string): object => ({ password: { secretName: 'mine', key } });

  async function open(): Promise<TeamWorld> {
    const world = await TeamWorld.open();
    putSecret(world, 'mine', { blue: 'first', green: 'second' });
    await world.declare(USER_KIND, API, from('blue'));
    expect(world.access.passwords.get('api')).toBe('first');
    return world;
  }

  /** Leaves the status as 0.8.0 wrote it, and no operator running. */
  async function stopOldOperator(world: TeamWorld): Promise<void> {
    world.kill(world.first!);
    await world.run(1000);
    const { status } = world.server.find(USER_KIND, NAMESPACE, 'api') as unknown as WalrusUser;
    delete status!.passwordKey;
  }

  test('can move to another key of the same Secret, and back', async () => {
    const world = await open();
    await world.declare(USER_KIND, API, from('green'));
    expect(world.access.passwords.get('api')).toBe('second');
    await world.declare(USER_KIND, API, from('blue'));
    expect(world.access.passwords.get('api')).toBe('first');
  });

  test.each([1, 2, 3])('can move back after the operator ends at its write %i', async (last) => {
    const world = await open();
    let count = 0;
    world.onWritten = (by) => {
      count += 1;
      if (count === last) world.kill(by);
    };
    await world.declare(USER_KIND, API, from('green'));
    await world.declare(USER_KIND, API, from('blue'));
    world.startOperator('b');
    await world.run(MINUTE_MS);
    expect(world.access.passwords.get('api')).toBe('first');
  });

  test('is not applied again by an upgrade, or by a later change of ACLs', async () => {
    const world = await open();
    await stopOldOperator(world);
    world.access.passwords.set('api', 'untouched');
    world.startOperator('b');
    await world.run(MINUTE_MS);
    await world.declare(USER_KIND, API, { ...from('blue'), ...allow('Read Topic a') });
    expect([world.access.passwords.get('api'), world.rules]).toEqual(['untouched', ['api Read a']]);
  });

  test('can move during an upgrade', async () => {
    const world = await open();
    await stopOldOperator(world);
    await world.declare(USER_KIND, API, from('green'));
    world.startOperator('b');
    await world.run(MINUTE_MS);
    expect(world.access.passwords.get('api')).toBe('second');
  });
});
