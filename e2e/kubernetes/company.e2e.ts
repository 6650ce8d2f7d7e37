/**
 * A cluster under a company's policies (docs/kubernetes.md#cluster-policies), through an upgrade.
 */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { makeCertificate } from '../../base/testing/certificates.ts';
import { logWith } from '../launcher/logs.ts';
import { RELEASES, isKnown } from '../upgrade/released.ts';
import { runCrowd } from './httpCrowd.ts';
import { loadReleasedImage } from './releasedImage.ts';
import { TestedCluster } from './testedCluster.ts';

const NAMESPACE = 'company-e2e';
const RELEASE = { commit: RELEASES['0.10.0'], featureLevel: 10 };
/** As OpenShift assigns them. */
const IDS = { runAsUser: 1_000_680_000, runAsGroup: 0, fsGroup: 1_000_680_000 };
const OTHER_USER = IDS.runAsUser + 1;
const TEST_MS_MAX = 600_000;
const testOfHistory = isKnown(RELEASE.commit) ? test : test.skip;

let sea: TestedCluster;
let released: string;

beforeAll(async () => {
  sea = await TestedCluster.open(NAMESPACE, 'sea');
  await sea.helmInstall(['--set-json', `operator.podSecurityContext=${JSON.stringify(IDS)}`]);
  const ca = makeCertificate({ name: 'clients' });
  const shop = makeCertificate({ name: 'shop', issuer: ca });
  const stringData = { 'ca.crt': ca.certificate, 'tls.crt': shop.certificate, 'tls.key': shop.key };
  const metadata = { name: 'clients', namespace: NAMESPACE };
  await sea.kube.apply([{ apiVersion: 'v1', kind: 'Secret', metadata, stringData }]);
});

afterAll(async () => {
  await sea.remove();
});

async function evaluate(where: string, expression: string): Promise<string> {
  return (await sea.kubectl(['exec', where, '--', 'node', '-p', expression])).trim();
}

async function roll(spec: Readonly<Record<string, unknown>>): Promise<void> {
  const before = await sea.uids();
  await sea.patch(spec);
  await sea.replaced(before);
  await sea.ready();
}

testOfHistory(
  'operator and nodes run as any user, who can change in an upgrade',
  async () => {
    released = await loadReleasedImage(sea.kube, RELEASE.commit);
    await sea.apply({
      image: released,
      drainTimeout: '10s',
      config: { upgradeHold: '7d', httpApi: true, auditFile: '/audit/log' },
      listeners: { external: [{ name: 'web', type: 'ClusterIP', advertisedPort: 443 }] },
      security: { accessControl: 'Disabled', tls: { clients: 'Optional' } },
      podTemplate: {
        securityContext: IDS,
        env: [{ name: 'TEAM', valueFrom: { fieldRef: { fieldPath: 'metadata.namespace' } } }],
        volumes: [
          { name: 'audit', emptyDir: {} },
          { name: 'shop', secret: { secretName: 'clients' } },
        ],
        volumeMounts: ['audit', 'shop'].map((name) => ({ name, mountPath: `/${name}` })),
      },
    });
    await sea.ready();
    await sea.walrusInPod(['cluster', 'upgrade', '--finalize']);
    await sea.walrusInPod(['topic', 'create', 'orders']);
    await sea.walrusInPod(['put', 'orders', 'before']);
    await roll({
      image: sea.image,
      podTemplate: { securityContext: { runAsUser: OTHER_USER } },
      security: { tls: { clientCaSecretName: 'clients' } },
    });
    expect(await evaluate('deploy/walrus-operator', 'process.getuid()')).toBe(`${IDS.runAsUser}`);
    expect(await evaluate('sea-1', '[process.getuid(), process.env.TEAM].join()')).toBe(
      `${OTHER_USER},${NAMESPACE}`,
    );
  },
  TEST_MS_MAX,
);

testOfHistory("a client with a certificate of the company's CA connects on port 443", async () => {
  await sea.becomes('ListenersReady', 'Told');
  const address = `sea-web.${NAMESPACE}.svc:443`;
  expect(await sea.status()).toMatchObject({ listeners: [{ bootstrapServers: address }] });
  const flags = [
    '--addr',
    address,
    '--tls-cert-file',
    '/shop/tls.crt',
    '--tls-key-file',
    '/shop/tls.key',
  ];
  const status = await sea.walrusInPod(['cluster', 'status', '--json', ...flags]);
  expect(status).toContain(`sea-web-2.${NAMESPACE}.svc:443`);
  await sea.walrusInPod(['topic', 'create', 'jobs', '--partitions', '3', ...flags]);
  const readAudit = (id: number) => evaluate(`sea-${id}`, "fs.readFileSync('/audit/log', 'utf8')");
  await logWith(
    async () => (await Promise.all([1, 2, 3].map(readAudit))).join(),
    'certificate:shop',
  );
});

testOfHistory(
  'a node serves 1,000 HTTP clients for three minutes without a restart',
  async () => {
    const before = await sea.pods();
    const api = `http://${(await sea.pod(1)).status.podIP ?? ''}:9191/api/v1`;
    const crowd = { api, topic: 'jobs', producers: 100, workers: 900, durationMs: 180_000 };
    const { produced, received, errors } = await runCrowd(crowd);
    process.stderr.write(`${produced} jobs produced, ${received} received\n`);
    expect([...errors]).toEqual([]);
    expect(produced).toBeGreaterThan(crowd.producers);
    expect(received).toBeGreaterThanOrEqual(produced);
    const restarts = (pods: typeof before) =>
      pods.map(({ metadata, status }) => [
        metadata.uid,
        status.containerStatuses?.[0]?.restartCount,
      ]);
    expect(restarts(await sea.pods())).toEqual(restarts(before));
  },
  TEST_MS_MAX,
);

testOfHistory(
  'the held upgrade is rolled back',
  async () => {
    const upgrade = JSON.parse(await sea.walrusInPod(['cluster', 'upgrade', '--json'])) as {
      finalInMs: number;
    };
    expect(upgrade).toMatchObject({ featureLevel: RELEASE.featureLevel });
    expect(upgrade.finalInMs / 86_400_000).toBeCloseTo(7, 0);
    await roll({ image: released, security: { tls: { clientCaSecretName: null } } });
    expect(await sea.walrusInPod(['consume', 'orders', '--max-messages', '1'])).toContain('before');
  },
  TEST_MS_MAX,
);
