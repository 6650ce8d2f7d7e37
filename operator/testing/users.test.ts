/** Whole operators and WalrusUsers: they are made, changed, adopted and deleted. */
import { X509Certificate } from 'node:crypto';
import { describe, expect, jest, test } from '@jest/globals';
import { USER_KIND } from '../api/walrusUser.ts';
import type { WalrusUser } from '../api/walrusUser.ts';
import { FINALIZER } from '../controller/finalizers.ts';
import { KubeError } from '../kube/api.ts';
import { Reports } from '../controller/reports.ts';
import { loseObjects } from './restoredObjects.ts';
import { NAMESPACE, World } from './world.ts';
import type { OperatorProcess } from './world.ts';

const CLUSTER = 'sea';
const MINUTE_MS = 60_000;
const WRITE = {
  resource: 'Topic',
  name: 'orders',
  operations: ['Write'],
  effect: 'Allow',
} as const;

class UserWorld extends World {
  first: OperatorProcess | null = null;

  static async open(spec: Parameters<World['apply']>[1] = {}): Promise<UserWorld> {
    const world = new UserWorld();
    world.first = world.startOperator('a');
    world.apply(CLUSTER, spec);
    await world.settle(CLUSTER, 5 * MINUTE_MS);
    await world.removeFirstUser(CLUSTER);
    return world;
  }

  get inCluster(): ReturnType<World['users']['of']> {
    return this.users.of(this.kubernetes.nodesOf(NAMESPACE, CLUSTER));
  }

  get passwords(): Readonly<Record<string, string>> {
    return Object.fromEntries(this.inCluster.passwords);
  }

  get rules(): readonly string[] {
    return this.inCluster.acls.map(
      ({ principal, operation, name, pattern }) => `${principal} ${operation} ${pattern} ${name}`,
    );
  }

  /** A user's `kubectl apply`. */
  declare(name: string, spec: Partial<WalrusUser['spec']> = {}): void {
    const whole = { cluster: CLUSTER, deletionPolicy: 'Delete', ...spec };
    this.server.put({ kind: USER_KIND, metadata: { namespace: NAMESPACE, name }, spec: whole });
  }

  undeclare(name: string): void {
    this.server.delete(USER_KIND, NAMESPACE, name);
  }

  userOf(name: string): WalrusUser {
    return this.server.find(USER_KIND, NAMESPACE, name) as unknown as WalrusUser;
  }

  reason(name: string): string | undefined {
    return this.userOf(name).status?.conditions[0]?.reason;
  }

  putSecret(name: string, password: string): void {
    const data = { password: Buffer.from(password).toString('base64') };
    this.server.put({ kind: 'Secret', metadata: { namespace: NAMESPACE, name }, data });
  }

  certificateIn(name: string): X509Certificate {
    const data = this.server.find('Secret', NAMESPACE, name)?.['data'] as Record<string, string>;
    return new X509Certificate(Buffer.from(data['tls.crt']!, 'base64'));
  }

  textIn(name: string, key: string): string {
    const data = this.server.find('Secret', NAMESPACE, name)?.['data'] as Record<string, string>;
    return Buffer.from(data[key] ?? '', 'base64').toString();
  }

  passwordIn(name: string): string {
    const secret = this.server.find('Secret', NAMESPACE, name);
    const { password = '' } = (secret?.['data'] ?? {}) as Readonly<Record<string, string>>;
    return Buffer.from(password, 'base64').toString();
  }
}

test('a user gets a password in a Secret, ACLs and quotas, and follows its object', async () => {
  const world = await UserWorld.open();
  world.declare('shop', { rules: [WRITE], limits: { produceBytesPerSecond: '1MiB' } });
  await world.run(1000);
  expect(world.reason('shop')).toBe('AsDeclared');
  const { secretName = '' } = world.userOf('shop').status ?? {};
  const password = world.passwordIn(secretName);
  expect(password.length).toBeGreaterThan(30);
  expect(world.passwords).toEqual({ shop: password });
  expect(world.rules).toEqual(['shop Write literal orders']);
  expect(world.inCluster.limits.get('shop')).toEqual({ produceBytesPerSecond: 2 ** 20 });
  // By hand: the operator never made it.
  const own = { principal: 'shop', resource: 'group', name: 'g', pattern: 'literal' } as const;
  world.inCluster.acls = [...world.inCluster.acls, { ...own, operation: 'Read', effect: 'allow' }];
  world.declare('shop', { rules: [{ ...WRITE, name: 'order*' }], limits: {} });
  await world.run(1000);
  expect(world.rules).toEqual(['shop Read literal g', 'shop Write prefix order']);
  expect(world.inCluster.limits.get('shop')).toEqual({});
  const told = JSON.stringify([world.userOf('shop'), world.server.all('Event'), world.writes]);
  expect(told).not.toContain(password);
  expect(world.breaches).toEqual([]);
});

test.each(['Password', 'Certificate'] as const)(
  'the Secret of a user with a %s has the schema registry only while that is on',
  async (authentication) => {
    const modes = { clients: 'Required', nodes: 'Required', http: 'Disabled' } as const;
    const tls = { ...modes, clientCertificates: true, certificateLifetime: '2160h' };
    const spec = { security: { tls, accessControl: 'Enforced' } } as const;
    const world = await UserWorld.open(spec);
    world.declare('shop', {
      authentication,
      rules: [{ ...WRITE, resource: 'Subject', name: 'shop/*' }],
    });
    await world.run(1000);
    expect(world.inCluster.acls).toMatchObject([
      { resource: 'subject', pattern: 'prefix', name: 'shop/' },
    ]);
    const readSecret = () =>
      structuredClone(world.server.find('Secret', NAMESPACE, 'sea-user-shop')?.['data']);
    const original = readSecret();
    const turn = async (schemaRegistry: boolean): Promise<void> => {
      world.apply(CLUSTER, { ...spec, config: { schemaRegistry } });
      await world.settle(CLUSTER, 10 * MINUTE_MS);
      await world.run(MINUTE_MS);
    };
    await turn(true);
    expect(world.textIn('sea-user-shop', 'schemaRegistryUrl')).toBe(
      `https://sea.${NAMESPACE}.svc:8081`,
    );
    await turn(false);
    expect(readSecret()).toEqual(original);
    expect(world.breaches).toEqual([]);
  },
);

describe('client properties', () => {
  const SECRET = 'sea-user-shop';

  function expectPassword(world: UserWorld, password: string): void {
    expect(world.passwords).toEqual({ shop: password });
    expect(world.textIn(SECRET, 'java.properties')).toContain(`password="${password}";`);
    expect(world.textIn(SECRET, 'librdkafka.properties')).toContain(`password=${password}\n`);
  }

  test('follow a generated password, a given one, and a generated one again', async () => {
    const world = await UserWorld.open();
    world.declare('shop');
    await world.run(1000);
    expectPassword(world, world.passwordIn(SECRET));
    world.server.remove('Secret', NAMESPACE, SECRET);
    world.declare('shop', { password: { secretName: 'mine', key: 'password' } });
    for (const password of ['first', 'second']) {
      world.putSecret('mine', password);
      await world.run(2 * MINUTE_MS);
      expectPassword(world, password);
    }
    world.declare('shop');
    await world.run(1000);
    expect(world.passwordIn(SECRET)).toHaveLength(32);
    expectPassword(world, world.passwordIn(SECRET));
  });

  test.each([false, true])(
    'are added to a Secret of 0.6.0 without setting the password again (status lags: %p)',
    async (isLagging) => {
      const world = await UserWorld.open();
      world.declare('shop');
      await world.run(1000);
      const password = world.passwordIn(SECRET);
      // In place, so that the Secret keeps the version in the user's status.
      const data = world.server.find('Secret', NAMESPACE, SECRET)?.['data'] as Record<
        string,
        string
      >;
      delete data['java.properties'];
      delete data['librdkafka.properties'];
      expect(world.textIn(SECRET, 'java.properties')).toBe('');
      world.inCluster.passwords.set('shop', 'untouched');
      const write = jest.spyOn(Reports.prototype, 'write');
      if (isLagging) write.mockImplementationOnce((user) => Promise.resolve(user));
      await world.run(3 * MINUTE_MS);
      write.mockRestore();
      expect(world.textIn(SECRET, 'java.properties')).toContain(password);
      expect([world.reason('shop'), world.passwords]).toEqual([
        'AsDeclared',
        { shop: 'untouched' },
      ]);
    },
  );

  test('have a password that is set only once, although the status lags', async () => {
    const world = await UserWorld.open();
    const write = jest.spyOn(Reports.prototype, 'write');
    write.mockImplementation((user) => Promise.resolve(user));
    world.declare('shop');
    await world.run(1000);
    expectPassword(world, world.passwordIn(SECRET));
    write.mockRestore();
    world.inCluster.passwords.set('shop', 'untouched');
    await world.run(3 * MINUTE_MS);
    expect([world.reason('shop'), world.passwords]).toEqual(['AsDeclared', { shop: 'untouched' }]);
  });

  test('omit a password that would add a line, and the status says so', async () => {
    const world = await UserWorld.open();
    world.putSecret('mine', 'a\ndebug=all');
    world.declare('shop', { password: { secretName: 'mine', key: 'password' } });
    await world.run(1000);
    expect(world.textIn(SECRET, 'librdkafka.properties')).not.toMatch(/password|debug/);
    expect(world.userOf('shop').status?.conditions[0]?.message).toContain('omits sasl.password');
  });

  test('leave a given Secret of the same name alone, and its user ready', async () => {
    const world = await UserWorld.open();
    world.putSecret(SECRET, 'mine');
    world.declare('shop', { password: { secretName: SECRET, key: 'password' } });
    await world.run(1000);
    expect([world.reason('shop'), world.passwords]).toEqual(['AsDeclared', { shop: 'mine' }]);
    expect(world.textIn(SECRET, 'java.properties')).toBe('');
  });
});

test('a user gets ACLs on transactional ids', async () => {
  const world = await UserWorld.open();
  world.declare('shop', { rules: [{ ...WRITE, resource: 'TransactionalId', name: 'shop-*' }] });
  await world.run(5000);
  expect(world.inCluster.acls).toMatchObject([
    { resource: 'transactionalId', pattern: 'prefix', name: 'shop-', operation: 'Write' },
  ]);
});

test('a password comes from an existing Secret, and changes with it', async () => {
  const world = await UserWorld.open();
  world.declare('shop', { password: { secretName: 'mine', key: 'password' } });
  await world.run(1000);
  expect(world.reason('shop')).toBe('SecretUnusable');
  world.putSecret('mine', 'first');
  await world.run(2 * MINUTE_MS);
  expect([world.reason('shop'), world.passwords]).toEqual(['AsDeclared', { shop: 'first' }]);
  world.putSecret('mine', 'second');
  await world.run(2 * MINUTE_MS);
  expect(world.passwords).toEqual({ shop: 'second' });
});

test('without the Secret of its password, a user loses rights and gains none', async () => {
  const world = await UserWorld.open();
  const password = { secretName: 'mine', key: 'password' };
  world.putSecret('mine', 'first');
  world.declare('shop', { password, rules: [WRITE] });
  await world.run(1000);
  world.server.remove('Secret', NAMESPACE, 'mine');
  world.declare('shop', { password, rules: [{ ...WRITE, name: 'refunds' }] });
  await world.run(1000);
  expect([world.reason('shop'), world.rules]).toEqual(['SecretUnusable', []]);
  world.putSecret('mine', 'first');
  await world.run(MINUTE_MS);
  expect(world.rules).toEqual(['shop Write literal refunds']);
});

test('objects that are applied again get their Secrets back, and no password is reset', async () => {
  const world = await UserWorld.open();
  for (const name of ['shop', 'changed']) world.declare(name);
  await world.run(1000);
  world.inCluster.passwords.set('changed', 'by hand');
  world.kubernetes.nodesOf(NAMESPACE, CLUSTER).generated.set('changed', false);
  const { passwords } = world;
  const restore = loseObjects(world, ['WalrusCluster', USER_KIND]);
  await world.run(MINUTE_MS);
  expect(world.passwordIn('sea-user-shop')).toBe('');
  restore('WalrusCluster', USER_KIND);
  await world.run(5 * MINUTE_MS);
  expect([world.passwords, world.passwordIn('sea-user-shop')]).toEqual([
    passwords,
    passwords['shop'],
  ]);
  expect([world.reason('shop'), world.reason('changed')]).toEqual(['AsDeclared', 'PasswordKept']);
});

test("a Secret's labels and annotations survive a rotation, and follow the template", async () => {
  const world = await UserWorld.open();
  const metadata = () => world.server.find('Secret', NAMESPACE, 'sea-user-shop')!.metadata;
  const secretTemplate = { labels: { team: 'shop' }, annotations: { reload: 'true' } };
  world.declare('shop', { secretTemplate });
  await world.run(1000);
  world.server.remove('Secret', NAMESPACE, 'sea-user-shop');
  await world.run(MINUTE_MS);
  expect(metadata()).toMatchObject(secretTemplate);
  const { length } = world.writes;
  world.declare('shop');
  await world.run(MINUTE_MS);
  expect(JSON.stringify([metadata()['labels'], metadata()['annotations']])).not.toMatch(
    /team|reload/,
  );
  expect(world.writes.slice(length).join()).not.toContain('put user');
});

test('an existing user keeps its password; a second object for it has no effect', async () => {
  const world = await UserWorld.open();
  world.inCluster.passwords.set('Ann Smith', 'own');
  world.declare('ann', { userName: 'Ann Smith', rules: [WRITE] });
  await world.run(1000);
  world.declare('other', { userName: 'Ann Smith' });
  await world.run(1000);
  expect([world.reason('ann'), world.reason('other')]).toEqual(['PasswordKept', 'DeclaredTwice']);
  expect(world.passwords).toEqual({ 'Ann Smith': 'own' });
  expect(world.rules).toEqual(['Ann Smith Write literal orders']);
});

test('the status of an adopted user says how to keep it, and that works', async () => {
  const world = await UserWorld.open();
  world.inCluster.passwords.set('ann', 'own');
  world.declare('ann');
  await world.run(1000);
  expect(world.userOf('ann').status?.conditions[0]?.message).toContain('deletionPolicy to Retain');
  world.declare('ann', { deletionPolicy: 'Retain' });
  await world.run(1000);
  world.undeclare('ann');
  await world.run(MINUTE_MS);
  expect(world.passwords).toEqual({ ann: 'own' });
});

test('a user is deleted with its object, even if no operator runs then', async () => {
  const world = await UserWorld.open();
  world.declare('gone', { rules: [WRITE], limits: { connections: 9 } });
  world.declare('kept', { deletionPolicy: 'Retain' });
  await world.run(1000);
  const finalizers = ['gone', 'kept'].map((name) => world.userOf(name).metadata.finalizers);
  expect(finalizers).toEqual([[FINALIZER], undefined]);
  world.first?.process.kill();
  for (const name of ['gone', 'kept']) world.undeclare(name);
  await world.run(MINUTE_MS);
  expect(Object.keys(world.passwords)).toEqual(['gone', 'kept']);
  world.startOperator('b');
  await world.run(2 * MINUTE_MS);
  expect(Object.keys(world.passwords)).toEqual(['kept']);
  expect(world.rules).toEqual([]);
  expect(world.inCluster.limits.get('gone')).toEqual({});
  expect(world.breaches).toEqual([]);
});

test('a recreated object gets a new user, with another password', async () => {
  const world = await UserWorld.open();
  world.declare('shop', { rules: [WRITE] });
  await world.run(1000);
  const former = world.passwords['shop'];
  world.undeclare('shop');
  await world.run(1000);
  world.declare('shop');
  await world.run(1000);
  expect(world.passwords['shop']).not.toBe(former);
  expect(world.passwords['shop']).toBe(world.passwordIn('sea-user-shop'));
  expect([world.reason('shop'), world.rules]).toEqual(['AsDeclared', []]);
});

test("the operator's own user belongs to no object", async () => {
  const world = await UserWorld.open();
  world.inCluster.passwords.set('walrus-operator', 'own');
  world.putSecret('mine', 'stolen');
  world.declare('walrus-operator', { password: { secretName: 'mine', key: 'password' } });
  await world.run(1000);
  expect(world.reason('walrus-operator')).toBe('Reserved');
  world.undeclare('walrus-operator');
  await world.run(1000);
  expect(world.passwords).toEqual({ 'walrus-operator': 'own' });
});

test('a user gains nothing until its object has the finalizer', async () => {
  const world = await UserWorld.open();
  const { onRequest } = world.server;
  world.server.onRequest = ({ resource, verb }) => {
    if (resource === 'walrususers' && verb === 'patch') throw new KubeError(403, '', 'not here');
  };
  world.declare('shop', { rules: [WRITE] });
  await world.run(1000);
  expect([world.reason('shop'), world.passwords, world.rules]).toEqual(['Refused', {}, []]);
  world.server.onRequest = onRequest;
  await world.run(MINUTE_MS);
  expect(world.reason('shop')).toBe('AsDeclared');
});

describe('ACLs that the spec no longer has are removed', () => {
  const other = { ...WRITE, name: 'refunds' };

  test.each([0, 5, 10, 20, 40, 80])('when it changes again after %i ms', async (ms) => {
    const world = await UserWorld.open();
    world.declare('shop', { rules: [WRITE] });
    await world.run(ms);
    world.declare('shop', { rules: [other] });
    await world.run(MINUTE_MS);
    expect(world.rules).toEqual(['shop Write literal refunds']);
  });

  test.each([1, 2, 3, 4, 5, 6, 7])('when the operator ends after its write %i', async (last) => {
    const world = await UserWorld.open();
    let count = 0;
    world.onWritten = (by) => {
      count += 1;
      if (count === last) world.kill(by);
    };
    world.declare('shop', { rules: [WRITE] });
    await world.run(1000);
    world.declare('shop', { rules: [other] });
    world.startOperator('b');
    await world.run(MINUTE_MS);
    expect(world.rules).toEqual(['shop Write literal refunds']);
    expect(world.breaches).toEqual([]);
  });
});

describe('after a restore of the objects with new UIDs', () => {
  test.each([0, 5 * MINUTE_MS])(
    'a user that follows its cluster by %i ms keeps everything',
    async (delayMs) => {
      const world = await UserWorld.open();
      world.declare('shop', { rules: [WRITE] });
      await world.run(1000);
      const byHand = { ...world.inCluster.acls[0]!, name: 'by-hand' };
      world.inCluster.acls = [...world.inCluster.acls, byHand];
      const { passwords, rules } = world;
      const restore = loseObjects(world, ['WalrusCluster', USER_KIND, 'Secret']);
      await world.run(MINUTE_MS);
      restore('Secret', 'WalrusCluster');
      await world.run(delayMs);
      restore(USER_KIND);
      await world.run(5 * MINUTE_MS);
      expect([world.reason('shop'), world.passwords, world.rules]).toEqual([
        'AsDeclared',
        passwords,
        rules,
      ]);
      world.undeclare('shop');
      await world.run(MINUTE_MS);
      expect([world.passwords, world.passwordIn('sea-user-shop')]).toEqual([{}, '']);
    },
  );

  test("an object for another user does not get the Secret's password", async () => {
    const world = await UserWorld.open();
    world.declare('shop');
    await world.run(1000);
    loseObjects(world, [USER_KIND, 'Secret'])('Secret');
    world.declare('shop', { userName: 'other' });
    await world.run(MINUTE_MS);
    const names = Object.keys(world.passwords);
    expect([world.reason('shop'), names]).toEqual(['SecretUnusable', ['shop']]);
  });
});

describe('in a restored cluster', () => {
  const restore = { from: 's3://bucket' };

  test('a restored user is deleted only with its object', async () => {
    const world = await UserWorld.open();
    world.apply(CLUSTER, { restore });
    await world.settle(CLUSTER, 10 * MINUTE_MS);
    world.inCluster.passwords.set('shop', 'old');
    world.kubernetes.nodesOf(NAMESPACE, CLUSTER).generated.set('shop', false);
    world.declare('shop');
    await world.run(MINUTE_MS);
    expect([world.reason('shop'), world.passwords]).toEqual(['PasswordKept', { shop: 'old' }]);
    world.undeclare('shop');
    await world.run(MINUTE_MS);
    expect(world.passwords).toEqual({});
  });

  test('the Secret of a WalrusUser that has outlived the original still works', async () => {
    const world = await UserWorld.open();
    world.declare('shop');
    await world.run(1000);
    const { passwords } = world;
    world.inCluster.passwords.set('shop', 'from before the last rotation');
    world.apply(CLUSTER, { restore });
    await world.run(2 * MINUTE_MS);
    expect(world.passwords).toEqual(passwords);
  });
});

describe('users without a password', () => {
  const open = (mtls: object = { clientCertificates: true }) =>
    UserWorld.open({
      networkPolicy: true,
      security: {
        accessControl: 'Enforced',
        tls: {
          clients: 'Required',
          nodes: 'Required',
          http: 'Disabled',
          certificateLifetime: '10m',
          ...mtls,
        },
        serviceAccountTokens: {},
        oidcIssuers: [
          { name: 'corp', url: 'https://sso.example', audience: 'walrus', groupsClaim: 'groups' },
        ],
        clientNamespaces: [NAMESPACE],
      },
    });

  test('get ACLs, and never share a name with a user who has one', async () => {
    const world = await open();
    world.inCluster.passwords.set('corp:old', 'kept');
    world.declare('pod', { serviceAccount: { name: 'shop' }, rules: [WRITE] });
    world.declare('ann', { authentication: 'Token', userName: 'corp:a@b.example', rules: [WRITE] });
    world.declare('far', { serviceAccount: { name: 'shop', namespace: 'far' } });
    world.declare('typo', { authentication: 'Token', userName: 'crop:ann' });
    world.declare('old', { authentication: 'Token', userName: 'corp:old', rules: [WRITE] });
    world.declare('new', { userName: 'certificate:new' });
    await world.run(1000);
    const reasons = ['pod', 'ann', 'far', 'typo', 'old', 'new'].map((name) => world.reason(name));
    expect(reasons.join()).toBe('AsDeclared,AsDeclared,NotEnabled,NotEnabled,Reserved,Reserved');
    expect(world.rules.toSorted()).toEqual([
      'corp:a@b.example Write literal orders',
      `kubernetes:system:serviceaccount:${NAMESPACE}:shop Write literal orders`,
    ]);
    for (const name of ['pod', 'ann', 'old']) world.undeclare(name);
    await world.run(2000);
    expect(world.rules).toEqual([]);
    expect(Object.keys(world.passwords).filter((name) => name.includes(':'))).toEqual(['corp:old']);
  });

  test('can be groups of an issuer that has a groups claim', async () => {
    const world = await open();
    world.declare('team', { authentication: 'Token', userName: 'Group:corp:a', rules: [WRITE] });
    world.declare('other', { authentication: 'Token', userName: 'Group:kubernetes:a' });
    world.declare('poser', { userName: 'Group:corp:b', rules: [WRITE] });
    await world.run(1000);
    const reasons = ['team', 'other', 'poser'].map((name) => world.reason(name));
    expect(reasons.join()).toBe('AsDeclared,NotEnabled,Reserved');
    expect(world.rules).toEqual(['Group:corp:a Write literal orders']);
  });

  test('get only ACLs if the clients have a CA of their own', async () => {
    const world = await open({ clientCaSecretName: 'clients' });
    world.declare('shop', { authentication: 'Certificate', rules: [WRITE] });
    await world.run(1000);
    expect(world.reason('shop')).toBe('AsDeclared');
    expect(world.rules).toEqual(['certificate:shop Write literal orders']);
    expect(() => world.certificateIn('sea-user-shop')).toThrow();
  });

  test('get a certificate for clients only, renewed in time and after a change of CA', async () => {
    const world = await open();
    world.declare('shop', { authentication: 'Certificate', userName: 'walrus-operator' });
    await world.run(1000);
    const present = () => world.certificateIn('sea-user-shop');
    const first = present();
    expect([first.subject, first.keyUsage, first.subjectAltName]).toEqual([
      'CN=certificate:walrus-operator',
      ['1.3.6.1.5.5.7.3.2'],
      undefined,
    ]);
    await world.run(3 * MINUTE_MS);
    expect(present().serialNumber).toBe(first.serialNumber);
    await world.run(4 * MINUTE_MS);
    const second = present();
    expect(Date.parse(second.validTo)).toBeGreaterThan(Date.parse(first.validTo));
    world.server.remove('Secret', NAMESPACE, 'sea-ca');
    await world.run(MINUTE_MS);
    expect(present().serialNumber).toBe(second.serialNumber);
    await world.run(4 * MINUTE_MS);
    expect(present().verify(world.certificateIn('sea-ca').publicKey)).toBe(true);
  });
});
