/** The operator's CA is renewed, and then replaced, in a cluster under load. */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import tls from 'node:tls';
import { renewAuthority } from '../../operator/apply/certificates.ts';
import { TestedCluster, WHOLE } from './testedCluster.ts';

const MS_MAX = 200_000;
const TEST_MS_MAX = 900_000;
const DAY_MS = 86_400_000;

let sea: TestedCluster;

async function secretText(name: string, key: string): Promise<string> {
  const { data } = (await sea.kube.get(['secret', name, '-n', sea.namespace])) as {
    data: Readonly<Record<string, string>>;
  };
  return atob(data[key] ?? '');
}

/** Returns the serial number that each node presents; null if a client with `ca` rejects it. */
async function presented(ca: string): Promise<readonly (string | null)[]> {
  const servername = `sea.${sea.namespace}.svc`;
  const serialAt = async (host = ''): Promise<string | null> => {
    const socket = tls.connect({ host, port: 9091, ca, servername, rejectUnauthorized: false });
    try {
      await once(socket, 'secureConnect');
      return socket.authorized ? socket.getPeerCertificate().serialNumber : null;
    } finally {
      socket.destroy();
    }
  };
  return await Promise.all((await sea.pods()).map(({ status }) => serialAt(status.podIP)));
}

/** Waits until the nodes present another certificate, which a client with `ca` accepts. */
async function reissued(ca: string, before: readonly (string | null)[]): Promise<void> {
  await sea.until('all nodes present a new certificate', MS_MAX, async () =>
    (await presented(ca)).every((serial) => serial !== null && !before.includes(serial)),
  );
}

async function reaches(reason: string): Promise<void> {
  await sea.until(reason, MS_MAX, async () => (await sea.reason('CertificatesValid')) === reason);
}

/** Open connections outlast any certificate, so a restart makes the peers verify each other. */
async function restart(ordinal: number): Promise<void> {
  await sea.kubectl(['delete', 'pod', `sea-${ordinal}`]);
  await sea.whole();
}

async function renew(): Promise<void> {
  const certificate = await secretText('sea-ca', 'tls.crt');
  const key = await secretText('sea-ca', 'tls.key');
  const before = await presented(certificate);
  const validity = { fromMs: Date.now() - DAY_MS, untilMs: Date.now() + DAY_MS };
  const aged = renewAuthority({ certificate, key }, validity).certificate;
  const patch = JSON.stringify({ stringData: { 'tls.crt': aged } });
  await sea.kubectl(['patch', 'secret', 'sea-ca', '-p', patch]);
  // Another lifetime makes the renewed CA sign at once, and shortens the phases that follow.
  await sea.patch({ security: { tls: { certificateLifetime: '10m' } } });
  await reissued(aged, before);
  const renewed = new X509Certificate(await secretText('sea-tls', 'ca.crt'));
  expect(renewed.validToDate.getTime()).toBeGreaterThan(Date.now() + 3000 * DAY_MS);
}

async function replace(): Promise<void> {
  const old = await secretText('sea-ca', 'tls.crt');
  await sea.kubectl(['delete', 'secret', 'sea-ca']);
  await reaches('TrustingNewCa');
  await restart(1);
  await reaches('AwaitingConfirmation');
  const before = await presented(old);
  expect(before).not.toContain(null);
  const both = await secretText('sea-tls', 'ca.crt');
  const message = await sea.says('CertificatesValid', /kubectl annotate/);
  await sea.kubectl(message.slice(message.indexOf('annotate')).split(' '));
  await reaches('RetiringOldCa');
  await restart(2);
  await reissued(both, before);
  await reaches('Valid');
  expect(await secretText('sea-tls', 'ca.crt')).toBe(await secretText('sea-ca', 'tls.crt'));
  await restart(3);
  expect(await presented(old)).toEqual([null, null, null]);
}

beforeAll(async () => {
  sea = await TestedCluster.open('certificates-e2e', 'sea');
  await sea.helmInstall();
  // The load connects without TLS. Peers require it.
  const security = { accessControl: 'Disabled', tls: { clients: 'Optional' } };
  await sea.apply({ drainTimeout: '10s', security });
  await sea.ready();
});

afterAll(async () => {
  await sea.remove();
});

test(
  'no record fails while the CA is renewed and replaced',
  async () => {
    const report = await sea.underLoad('ca', async () => {
      await renew();
      await replace();
    });
    expect(report).toMatchObject(WHOLE);
  },
  TEST_MS_MAX,
);
