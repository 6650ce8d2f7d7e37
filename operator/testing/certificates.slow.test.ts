/** Whole operators that renew certificates, and renew and replace the CA. */
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import tls from 'node:tls';
import { describe, expect, test } from '@jest/globals';
import { CONFIRM_CA_ANNOTATION } from '../api/certificates.ts';
import { API_VERSION, KIND } from '../api/walrusCluster.ts';
import type { WalrusClusterSpec, WalrusClusterStatus } from '../api/walrusCluster.ts';
import { USER_KIND } from '../api/walrusUser.ts';
import { makeAuthority, makeNodeCertificate, renewAuthority } from '../apply/certificates.ts';
import { certificateNames } from '../desired/security.ts';
import { NAMESPACE, World } from './world.ts';

const NAME = 'sea';
const MINUTE_MS = 60_000;
const DAY_MS = 86_400_000;
/** A few passes of the operator. */
const PASSES_MS = 40_000;
/** The length of a timed phase, which is a quarter of SHORT's lifetime. */
const PHASE_MS = 5 * MINUTE_MS;
const SHORT = { certificateLifetime: '20m' };
const CERTIFIED = { ...SHORT, clients: 'Required', clientCertificates: true } as const;
const SCENARIO_MS_MAX = 120_000;

type Tls = NonNullable<NonNullable<WalrusClusterSpec['security']>['tls']>;
type Texts = Readonly<Record<string, string>>;

class CertifiedWorld extends World {
  static async with(tls: Tls = {}, prepare?: (world: CertifiedWorld) => void) {
    const world = new CertifiedWorld();
    world.apply(NAME, { security: { tls } });
    prepare?.(world);
    world.startOperator('a');
    await world.settle(NAME, 10 * MINUTE_MS);
    await world.run(PASSES_MS);
    return world;
  }

  get nowMs(): number {
    return Date.parse(this.clusterOf(NAME).metadata.creationTimestamp) + this.scheduler.nowMs;
  }

  get status(): Partial<NonNullable<WalrusClusterStatus['certificates']>> {
    return this.clusterOf(NAME).status?.certificates ?? {};
  }

  /** The reasons of the events about the CA. */
  get events(): readonly unknown[] {
    const reasons = this.server.all('Event').map((event) => String(event['reason']));
    return reasons.filter((reason) => /^Ca[A-Z]|Ca$|Confirmation$|^Expire/.test(reason));
  }

  condition(): { status?: string; reason?: string; message?: string } {
    const { conditions = [] } = this.clusterOf(NAME).status ?? {};
    return conditions.find(({ type }) => type === 'CertificatesValid') ?? {};
  }

  texts(secret: string): Texts {
    const data = (this.server.find('Secret', NAMESPACE, secret)?.['data'] ?? {}) as Texts;
    return Object.fromEntries(Object.entries(data).map(([key, text]) => [key, atob(text)]));
  }

  putTexts(name: string, texts: Texts): void {
    const data = Object.fromEntries(Object.entries(texts).map(([key, text]) => [key, btoa(text)]));
    const present = this.server.find('Secret', NAMESPACE, name);
    this.server.put({ kind: 'Secret', metadata: { namespace: NAMESPACE, name }, ...present, data });
  }

  certificate(secret = 'sea-tls'): X509Certificate {
    return new X509Certificate(this.texts(secret)['tls.crt'] ?? '');
  }

  trusted(secret = 'sea-tls'): string {
    return this.texts(secret)['ca.crt'] ?? '';
  }

  declareCertified(name: string, userName = name): void {
    const spec = { cluster: NAME, authentication: 'Certificate', userName, rules: [] };
    const metadata = { namespace: NAMESPACE, name };
    this.server.put({ apiVersion: API_VERSION, kind: USER_KIND, metadata, spec });
  }

  /** Deletes the CA, and returns its certificate. */
  async deleteCa(): Promise<X509Certificate> {
    const authority = this.certificate('sea-ca');
    this.server.remove('Secret', NAMESPACE, 'sea-ca');
    await this.run(PASSES_MS);
    return authority;
  }

  async confirm(id = this.status.caId ?? ''): Promise<void> {
    const annotations = {
      ...this.clusterOf(NAME).metadata.annotations,
      [CONFIRM_CA_ANNOTATION]: id,
    };
    const metadata = { namespace: NAMESPACE, name: NAME, annotations };
    this.server.put({ kind: KIND, metadata });
    await this.run(PASSES_MS);
  }
}

/** Connects with real TLS to a server that has the nodes' Secret. */
async function handshake(nodes: Texts, ca: string): Promise<void> {
  const server = tls.createServer({ cert: nodes['tls.crt'], key: nodes['tls.key'] });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  const socket = tls.connect({ host: '127.0.0.1', port, ca, servername: 'sea.ocean.svc' });
  try {
    await once(socket, 'secureConnect');
  } finally {
    socket.destroy();
    server.close();
  }
}

function countOf(pem: string): number {
  return pem.split('BEGIN').length - 1;
}

function scenario(name: string, body: () => Promise<void>): void {
  test(name, body, SCENARIO_MS_MAX);
}

describe('a certificate', () => {
  scenario('lasts a year, and the status says until when', async () => {
    const world = await CertifiedWorld.with();
    const { validToDate } = world.certificate();
    expect(Math.round((validToDate.getTime() - world.nowMs) / DAY_MS)).toBe(365);
    expect(world.status).toEqual({
      expiresAt: validToDate.toISOString(),
      caId: expect.stringMatching(/^[\da-f]{16}$/),
      caExpiresAt: world.certificate('sea-ca').validToDate.toISOString(),
    });
    expect([world.condition().reason, world.events]).toEqual(['Valid', []]);
  });

  scenario('is renewed once a third is used', async () => {
    const world = await CertifiedWorld.with(SHORT);
    const { serialNumber, validToDate } = world.certificate();
    await world.run(validToDate.getTime() - 14 * MINUTE_MS - world.nowMs);
    expect(world.certificate().serialNumber).toBe(serialNumber);
    await world.run(MINUTE_MS + PASSES_MS);
    expect(world.certificate().serialNumber).not.toBe(serialNumber);
  });

  scenario(
    'of nodes and users is renewed during a pause, without changes of the spec',
    async () => {
      const world = await CertifiedWorld.with(CERTIFIED, (each) => each.declareCertified('shop'));
      const before = world.certificate();
      const changed = { ...CERTIFIED, dnsNames: ['new.example'] };
      world.apply(NAME, { paused: true, security: { tls: changed } });
      await world.run(PASSES_MS);
      world.declareCertified('late');
      await world.run(PASSES_MS);
      expect(world.certificate().serialNumber).toBe(before.serialNumber);
      await world.run(21 * MINUTE_MS);
      for (const secret of ['sea-tls', 'sea-user-shop'])
        expect(world.certificate(secret).validToDate.getTime()).toBeGreaterThan(world.nowMs);
      expect(world.certificate().subjectAltName).toBe(before.subjectAltName);
      expect(world.texts('sea-user-late')).toEqual({});
    },
  );

  scenario('is renewed while the spec names another one that pods cannot get', async () => {
    const world = await CertifiedWorld.with(SHORT);
    world.apply(NAME, { security: { tls: { ...SHORT, secretName: 'missing' } } });
    await world.run(21 * MINUTE_MS);
    expect(world.certificate().validToDate.getTime()).toBeGreaterThan(world.nowMs);
  });

  scenario('of your own gets a warning before it expires, and not while it is young', async () => {
    const world = await CertifiedWorld.with({ secretName: 'mine' }, (each) => {
      const validity = { fromMs: each.nowMs, untilMs: each.nowMs + 10 * MINUTE_MS };
      const ca = makeAuthority('mine', validity);
      const hosts = certificateNames(each.clusterOf(NAME));
      const { certificate, key } = makeNodeCertificate({ name: NAME, hosts, ...validity }, ca);
      each.putTexts('mine', { 'tls.crt': certificate, 'tls.key': key, 'ca.crt': ca.certificate });
    });
    expect(world.condition()).toMatchObject({ status: 'True', reason: 'Valid' });
    await world.run(9 * MINUTE_MS - world.scheduler.nowMs);
    expect(world.condition()).toMatchObject({ status: 'False', reason: 'ExpiresSoon' });
    await world.run(2 * MINUTE_MS);
    expect(world.condition()).toMatchObject({ status: 'False', reason: 'Expired' });
    expect(world.events).toEqual(['ExpiresSoon', 'Expired']);
  });
});

describe('the CA', () => {
  scenario('is renewed with its key, so a client with only its earlier copy connects', async () => {
    const world = await CertifiedWorld.with(SHORT);
    const untilMs = world.nowMs + 1095 * DAY_MS + 2 * MINUTE_MS;
    const aged = makeAuthority('sea in ocean', { fromMs: untilMs - 3650 * DAY_MS, untilMs });
    world.putTexts('sea-ca', { 'tls.crt': aged.certificate, 'tls.key': aged.key });
    world.server.remove('Secret', NAMESPACE, 'sea-tls');
    await world.run(PASSES_MS);
    const { caId } = world.status;
    const { serialNumber } = world.certificate();
    await world.run(8 * MINUTE_MS);
    const renewed = world.certificate('sea-ca');
    expect(renewed.validToDate.getTime()).toBeGreaterThan(world.nowMs + 3649 * DAY_MS);
    expect([world.trusted(), world.trusted('sea-app')]).toEqual([
      renewed.toString(),
      renewed.toString().trim(),
    ]);
    expect([world.status.caId, world.events.at(-1)]).toEqual([caId, 'CaRenewed']);
    expect(world.certificate().serialNumber).not.toBe(serialNumber);
    expect(world.certificate().checkIssued(new X509Certificate(aged.certificate))).toBe(true);
    expect(world.certificate().verify(new X509Certificate(aged.certificate).publicKey)).toBe(true);
  });

  scenario('is replaced in phases, signs only after its confirmation, and ends trust', async () => {
    const users = ['a', 'b', 'c', 'd', 'e'];
    const tls = { ...CERTIFIED, certificateLifetime: '365d' };
    const world = await CertifiedWorld.with(tls, (each) => {
      for (const name of users) each.declareCertified(name);
    });
    const areUsersOf = ({ publicKey }: X509Certificate): boolean =>
      users.every((name) => world.certificate(`sea-user-${name}`).verify(publicKey));
    const formerId = world.status.caId;
    const old = await world.deleteCa();
    const next = world.certificate('sea-ca');
    expect([world.status.caPhase, areUsersOf(old)]).toEqual(['TrustingNewCa', true]);
    await world.run(10 * MINUTE_MS);
    expect([world.status.caPhase, areUsersOf(next)]).toEqual(['AwaitingConfirmation', true]);
    expect(world.condition().message).toContain(`${CONFIRM_CA_ANNOTATION}=${world.status.caId}`);
    expect(countOf(world.trusted('sea-app'))).toBe(2);
    await world.confirm(formerId);
    expect(world.certificate().verify(old.publicKey)).toBe(true);
    await world.confirm();
    expect(world.certificate().verify(next.publicKey)).toBe(true);
    expect([world.status.caPhase, countOf(world.trusted())]).toEqual(['RetiringOldCa', 2]);
    await world.run(10 * MINUTE_MS + PASSES_MS);
    for (const secret of ['sea-tls', 'sea-app', 'sea-user-e'])
      expect(world.trusted(secret).trim()).toBe(next.toString().trim());
    const phases = ['TrustingNewCa', 'AwaitingConfirmation', 'RetiringOldCa', 'CaReplaced'];
    expect([world.events, world.breaches]).toEqual([phases, []]);
    expect(world.actions).not.toContain('RestartPod');
  });

  scenario('does not sign before the nodes trust it, even if it is old and confirmed', async () => {
    const world = await CertifiedWorld.with(SHORT);
    const { publicKey } = world.certificate('sea-ca');
    const validity = { fromMs: world.nowMs - DAY_MS, untilMs: world.nowMs + 3650 * DAY_MS };
    const other = makeAuthority('sea in ocean', validity);
    world.putTexts('sea-ca', { 'tls.crt': other.certificate, 'tls.key': other.key });
    await world.run(PASSES_MS);
    await world.confirm();
    expect(world.certificate().verify(publicKey)).toBe(true);
    await world.run(PHASE_MS);
    expect(world.certificate().verify(publicKey)).toBe(false);
  });

  scenario(
    'keeps the signer trusted if it is deleted repeatedly, and can be put back',
    async () => {
      const world = await CertifiedWorld.with();
      const backup = world.texts('sea-ca');
      const { serialNumber } = world.certificate();
      for (let count = 0; count < 5; count += 1) await world.deleteCa();
      expect(world.trusted()).toContain(backup['tls.crt']);
      world.putTexts('sea-ca', backup);
      await world.run(10 * MINUTE_MS);
      expect([world.trusted(), world.status.caPhase]).toEqual([backup['tls.crt'], undefined]);
      expect(world.certificate().serialNumber).toBe(serialNumber);
    },
  );

  scenario('is replaced without a confirmation, even in a pause, rather than expire', async () => {
    const world = await CertifiedWorld.with({ certificateLifetime: '1h' });
    const { validToDate } = world.certificate();
    world.apply(NAME, { paused: true });
    await world.deleteCa();
    expect(world.texts('sea-ca')).toEqual({});
    await world.run(validToDate.getTime() - world.nowMs);
    expect(world.certificate().verify(world.certificate('sea-ca').publicKey)).toBe(true);
  });
});

test('a TLS client with an earlier copy of the CA accepts what the renewed CA signs', async () => {
  const fromMs = Date.now() - DAY_MS;
  const validity = { fromMs, untilMs: fromMs + 2 * DAY_MS };
  const old = makeAuthority('sea in ocean', validity);
  const signedBy = (authority: typeof old): Texts => {
    const hosts = ['sea.ocean.svc'];
    const { certificate, key } = makeNodeCertificate({ name: NAME, hosts, ...validity }, authority);
    return { 'tls.crt': certificate, 'tls.key': key };
  };
  const renewed = renewAuthority(old, { fromMs, untilMs: fromMs + 3650 * DAY_MS });
  await expect(handshake(signedBy(renewed), old.certificate)).resolves.toBeUndefined();
  await expect(handshake(signedBy(old), renewed.certificate)).resolves.toBeUndefined();
  const other = makeAuthority('sea in ocean', validity);
  await expect(handshake(signedBy(other), old.certificate)).rejects.toThrow(/certificate/);
});
