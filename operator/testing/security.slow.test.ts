/** Whole operators that turn TLS and access control on and off in clusters that run. */
import { X509Certificate } from 'node:crypto';
import { describe, expect, test } from '@jest/globals';
import { makeCertificate } from '../../base/testing/certificates.ts';
import { TLS_PORTS, wantedTls } from '../api/security.ts';
import type { PodTls, TlsMode } from '../api/security.ts';
import { withSecurityDefaults } from '../api/securityDefaults.ts';
import type { WalrusClusterSpec } from '../api/walrusCluster.ts';
import { certificates } from '../desired/certificate.ts';
import { WEAKER_ACCESS_VARIABLE, certificateNames, tlsOfPod } from '../desired/security.ts';
import { NAMESPACE, World } from './world.ts';
import type { OperatorProcess } from './world.ts';

const NAME = 'sea';
const SETTLE_MS = 900_000;
/** Of real time, on a busy machine. */
const SCENARIO_MS_MAX = 60_000;

type Security = NonNullable<WalrusClusterSpec['security']>;
type Tls = NonNullable<Security['tls']>;

function allPorts(mode: TlsMode, more: Partial<Tls> = {}): Pick<WalrusClusterSpec, 'security'> {
  const modes = { clients: mode, nodes: mode, http: mode };
  const tls = { ...modes, certificateLifetime: '90d', ...more };
  return { security: { tls, accessControl: 'Disabled' } };
}

function forServersOnly(): Readonly<Record<string, string>> {
  const issuer = makeCertificate({ name: 'authority' });
  const hosts = [`${NAME}.${NAMESPACE}.svc`, `*.${NAME}-nodes.${NAMESPACE}.svc`];
  const own = makeCertificate({ name: NAME, issuer, hosts, purposes: ['server'], validDays: 3650 });
  return { 'tls.crt': own.certificate, 'tls.key': own.key, 'ca.crt': issuer.certificate };
}

function withoutRoot(): Readonly<Record<string, string>> {
  const root = makeCertificate({ name: 'root' });
  const issuer = makeCertificate({ name: 'intermediate', issuer: root, isAuthority: true });
  const hosts = [`${NAME}.${NAMESPACE}.svc`, `*.${NAME}-nodes.${NAMESPACE}.svc`];
  const own = makeCertificate({ name: NAME, issuer, hosts });
  return { 'tls.crt': own.certificate, 'tls.key': own.key, 'ca.crt': issuer.certificate };
}

class SecureWorld extends World {
  operator: OperatorProcess | null = null;
  staysRequired = false;

  static async with(spec: Partial<WalrusClusterSpec>): Promise<SecureWorld> {
    const world = new SecureWorld();
    world.operator = world.startOperator('a');
    world.#watchPods();
    world.apply(NAME, spec);
    await world.#reach();
    return world;
  }

  /** Until the pods have what the spec asks for. */
  async change(spec: Partial<WalrusClusterSpec>): Promise<void> {
    this.apply(NAME, spec);
    await this.#reach();
  }

  async #reach(): Promise<void> {
    await this.run(2000);
    await this.settle(NAME, SETTLE_MS);
    expect(this.breaches).toEqual([]);
    const wanted = wantedTls(withSecurityDefaults(this.clusterOf(NAME), null));
    for (const tls of this.tlsOfPods) expect(tls).toEqual(wanted);
  }

  get tlsOfPods(): readonly PodTls[] {
    return this.server.all('Pod').map((pod) => tlsOfPod(pod['spec'] as object));
  }

  putSecret(name: string, texts: Readonly<Record<string, string>>): void {
    const data = Object.fromEntries(Object.entries(texts).map(([key, text]) => [key, btoa(text)]));
    this.server.put({ kind: 'Secret', metadata: { namespace: NAMESPACE, name }, data });
  }

  textOf(secret: string, key: string): string {
    const found = this.server.find('Secret', NAMESPACE, secret);
    const { [key]: text = '' } = (found?.['data'] ?? {}) as Readonly<Record<string, string>>;
    return Buffer.from(text, 'base64').toString();
  }

  /** The nodes of a cluster always understand each other, and their probes. */
  #watchPods(): void {
    const all = this.tlsOfPods;
    for (const port of TLS_PORTS) {
      const modes = new Set(all.map((tls) => tls[port]));
      if (modes.has('Disabled') && modes.has('Required')) this.breach('Understand', port);
    }
    const secrets = new Set(all.flatMap(({ secretName }) => (secretName === '' ? [] : secretName)));
    for (const { nodes, secretName, bundleName = secretName } of all) {
      const trusted = this.textOf(bundleName, 'ca.crt');
      const trustsAll = [...secrets].every((each) =>
        trusted.includes(this.textOf(each, 'ca.crt').trim()),
      );
      if (nodes === 'Required' && !trustsAll) this.breach('Trust', [...secrets].join(' '));
      if (this.staysRequired && nodes !== 'Required') this.breach('Plaintext', secretName);
    }
    this.scheduler.schedule(500, () => this.#watchPods());
  }
}

describe('TLS', () => {
  test(
    'is enabled, rotated and disabled, and the nodes can always communicate',
    async () => {
      const world = await SecureWorld.with(allPorts('Disabled'));
      const before = JSON.stringify(world.server.find('StatefulSet', NAMESPACE, NAME)?.['spec']);
      await world.change(allPorts('Required'));
      const issuer = makeCertificate({ name: 'another authority' });
      const hosts = certificateNames(world.clusterOf(NAME));
      const own = makeCertificate({ name: NAME, issuer, hosts, validDays: 3650 });
      world.putSecret('mine', {
        'tls.crt': own.certificate,
        'tls.key': own.key,
        'ca.crt': issuer.certificate,
      });
      world.staysRequired = true;
      await world.change(allPorts('Required', { secretName: 'mine' }));
      world.apply(NAME, allPorts('Required'));
      while (!world.tlsOfPods.some(({ secretName }) => secretName !== 'mine')) await world.run(500);
      await world.change(allPorts('Required', { secretName: 'mine' }));
      world.staysRequired = false;
      await world.change(allPorts('Disabled'));
      const after = JSON.stringify(world.server.find('StatefulSet', NAMESPACE, NAME)?.['spec']);
      // The nodes remember that clients needed TLS, so only this setting remains.
      const weaker = `,${JSON.stringify({ name: WEAKER_ACCESS_VARIABLE, value: 'true' })}`;
      expect([after.includes(weaker), after.replace(weaker, '')]).toEqual([true, before]);
    },
    SCENARIO_MS_MAX,
  );

  test(
    'stays safe if a change is reverted halfway, or a certificate is missing',
    async () => {
      const world = await SecureWorld.with(allPorts('Disabled'));
      world.apply(NAME, allPorts('Required', { secretName: 'mine' }));
      await world.run(60_000);
      expect(world.tlsOfPods.map(({ nodes }) => nodes)).toEqual([
        'Disabled',
        'Disabled',
        'Disabled',
      ]);
      const { conditions = [] } = world.clusterOf(NAME).status ?? {};
      expect(conditions.find(({ type }) => type === 'ConfigurationValid')).toMatchObject({
        reason: 'CertificateUnusable',
        message: expect.stringContaining('There is no Secret mine yet'),
      });
      for (const mode of ['Required', 'Disabled', 'Required', 'Disabled'] as const) {
        world.apply(NAME, allPorts(mode));
        await world.run(9000);
      }
      await world.change(allPorts('Required'));
    },
    SCENARIO_MS_MAX,
  );

  test.each<[string, Partial<Tls>]>([
    [
      'an issuer that has not issued',
      { issuerRef: { name: 'typo', kind: 'Issuer', group: 'cert-manager.io' } },
    ],
    ['a Secret that is missing', { secretName: 'missing' }],
    ['a Secret without a certificate', { secretName: 'empty' }],
    ['a certificate that nodes cannot show each other', { secretName: 'servers' }],
    ['a ca.crt without a root CA', { secretName: 'intermediate' }],
  ])(
    'is not lowered for %s',
    async (_, source) => {
      const world = await SecureWorld.with(allPorts('Required'));
      world.putSecret('empty', {});
      world.putSecret('servers', forServersOnly());
      world.putSecret('intermediate', withoutRoot());
      const state = (): unknown => [
        world.tlsOfPods,
        world.server.all('Pod').map(({ metadata }) => metadata.uid),
      ];
      const before = state();
      world.apply(NAME, allPorts('Required', source));
      await world.run(120_000);
      expect(state()).toEqual(before);
      const { conditions = [] } = world.clusterOf(NAME).status ?? {};
      expect(conditions.find(({ type }) => type === 'Ready')).toMatchObject({
        status: 'False',
        message: expect.stringContaining('CertificateUnusable'),
      });
      await world.change(allPorts('Required'));
      expect(state()).toEqual(before);
    },
    SCENARIO_MS_MAX,
  );

  test(
    'certificates are renewed in time, and a new CA is trusted before it signs',
    async () => {
      const world = await SecureWorld.with(allPorts('Required', { certificateLifetime: '10m' }));
      const shown = (): X509Certificate =>
        new X509Certificate(world.textOf(`${NAME}-tls`, 'tls.crt'));
      const first = shown();
      expect(first.ca).toBe(false); // the key of a node makes no identities
      expect(first.checkHost(`${NAME}-7.${NAME}-nodes.${NAMESPACE}.svc`)).toBeDefined();
      const pods = world.server.all('Pod').map(({ metadata }) => metadata.uid);
      await world.run(400_000);
      expect(shown().serialNumber).not.toBe(first.serialNumber);
      const authority = new X509Certificate(world.textOf(`${NAME}-ca`, 'tls.crt'));
      world.server.remove('Secret', NAMESPACE, `${NAME}-ca`);
      await world.run(20_000);
      expect(shown().verify(authority.publicKey)).toBe(true);
      expect(world.textOf(`${NAME}-tls`, 'ca.crt').match(/BEGIN/g)).toHaveLength(2);
      await world.run(400_000);
      expect(shown().verify(authority.publicKey)).toBe(false);
      expect(world.server.all('Pod').map(({ metadata }) => metadata.uid)).toEqual(pods);
      expect(world.breaches).toEqual([]);
    },
    SCENARIO_MS_MAX,
  );
});

test('with access control, the operator has a token and a user of its own', async () => {
  const world = await SecureWorld.with({
    security: { accessControl: 'Enforced', superUsers: ['ann'] },
  });
  expect([...(world.operator?.admin.users ?? [])]).toEqual(['walrus-operator']);
  expect(world.textOf(`${NAME}-access`, 'token').length).toBeGreaterThan(40);
  // Somebody has deleted it.
  world.operator?.admin.users.clear();
  await world.run(400_000);
  expect([...(world.operator?.admin.users ?? [])]).toEqual(['walrus-operator']);
  const told = JSON.stringify([world.clusterOf(NAME), world.server.all('Event'), world.writes]);
  expect(told).not.toContain(world.textOf(`${NAME}-access`, 'password'));
});

test('no pod restarts for access control while the operator cannot make its Secret', async () => {
  const world = await SecureWorld.with(allPorts('Disabled'));
  world.server.remove('Secret', NAMESPACE, `${NAME}-access`);
  const uids = (): readonly string[] => world.server.all('Pod').map(({ metadata }) => metadata.uid);
  const before = uids();
  world.server.put({
    kind: 'Secret',
    metadata: { namespace: NAMESPACE, name: `${NAME}-access` },
    data: {},
  });
  world.apply(NAME, { security: { accessControl: 'Enforced' } });
  await world.run(60_000);
  const { conditions = [] } = world.clusterOf(NAME).status ?? {};
  const valid = conditions.find(({ type }) => type === 'ConfigurationValid');
  expect([valid?.reason, uids()]).toEqual(['ForeignObject', before]);
  world.server.remove('Secret', NAMESPACE, `${NAME}-access`);
  await world.run(20_000);
  await world.settle(NAME, SETTLE_MS);
  expect(uids()).not.toEqual(before);
  expect(world.breaches).toEqual([]);
});

// With Delete, the Secret is as 0.2.0 made it for every cluster.
test.each([
  ['Retain', 'Retain'],
  ['Delete', 'Retain'],
  ['Retain', 'Delete'],
] as const)(
  'the CA has the retention of the volumes: %s, then %s',
  async (first, last) => {
    const storage = (onDelete: typeof first) => ({ size: '1Gi', retention: { onDelete } });
    const world = await SecureWorld.with({ ...allPorts('Required'), storage: storage(first) });
    const ca = world.textOf(`${NAME}-tls`, 'ca.crt');
    await world.change({ storage: storage(last) });
    world.server.remove('WalrusCluster', NAMESPACE, NAME);
    await world.run(10_000);
    world.apply(NAME, allPorts('Required'));
    await world.run(10_000);
    const shown = new X509Certificate(world.textOf(`${NAME}-tls`, 'tls.crt'));
    expect(shown.verify(new X509Certificate(ca).publicKey)).toBe(last === 'Retain');
  },
  SCENARIO_MS_MAX,
);

test(
  'the certificate follows the advertised addresses, and is reissued only for a new one',
  async () => {
    const external = [
      { name: 'hosts', type: 'NodePort', port: 9094 },
      { name: 'cloud', type: 'LoadBalancer', port: 9095 },
    ] as const;
    const world = await SecureWorld.with({ ...allPorts('Required'), listeners: { external } });
    const shown = async (): Promise<X509Certificate> => {
      await world.run(30_000);
      return new X509Certificate(world.textOf(`${NAME}-tls`, 'tls.crt'));
    };
    const first = await shown();
    for (const node of [1, 2, 3]) expect(first.checkIP(`192.0.2.${node}`)).toBeDefined();
    for (const name of ['cloud', 'cloud-3'])
      expect(first.checkHost(`sea-${name}.balancer.example.com`)).toBeDefined();
    expect((await shown()).serialNumber).toBe(first.serialNumber);
    world.kubernetes.moveHost(NAMESPACE, `${NAME}-2`);
    expect((await shown()).checkIP('192.0.2.12')).toBeDefined();
    expect(world.actions).not.toContain('RestartPod');
  },
  SCENARIO_MS_MAX,
);

test('cert-manager is asked for the advertised IP addresses', () => {
  const world = new World();
  const issuerRef = { name: 'ca', kind: 'Issuer', group: 'cert-manager.io' };
  world.apply(NAME, allPorts('Required', { issuerRef, dnsNames: ['192.0.2.9'] }));
  const [order] = certificates(world.clusterOf(NAME), ['2001:db8::1', 'balancer.example.com']);
  expect(order?.['spec']).toMatchObject({
    ipAddresses: ['192.0.2.9', '2001:db8::1'],
    dnsNames: expect.not.arrayContaining(['192.0.2.9']),
  });
});
