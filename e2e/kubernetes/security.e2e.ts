import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import tls from 'node:tls';
import { TestedCluster, WHOLE } from './testedCluster.ts';

const MS_MAX = 500_000;
const TEST_MS_MAX = 2 * MS_MAX;
const API_VERSION = 'walrus.io/v1alpha1';
const RESTRICTED = {
  allowPrivilegeEscalation: false,
  readOnlyRootFilesystem: true,
  capabilities: { drop: ['ALL'] },
};

/** The serial number of the certificate that a pod shows to clients. */
async function serialAt(host: string): Promise<string> {
  return await new Promise((resolve, reject) => {
    const socket = tls.connect({ host, port: 9091, rejectUnauthorized: false }, () => {
      resolve(socket.getPeerCertificate().serialNumber);
      socket.destroy();
    });
    socket.on('error', reject);
  });
}

/** TLS and access control get into a running cluster, and its users get in. */
describe('a WalrusCluster that is secured', () => {
  let sea: TestedCluster;

  beforeAll(async () => {
    sea = await TestedCluster.open('secure-e2e', 'sea');
    await sea.helmInstall();
    const tls = { nodes: 'Disabled', http: 'Disabled' };
    await sea.apply({ drainTimeout: '10s', security: { accessControl: 'Disabled', tls } });
    await sea.ready();
  });

  afterAll(async () => {
    await sea.remove();
  });

  /** TLS comes in two steps, each of which restarts all pods. */
  async function changed(): Promise<void> {
    await sea.until('all nodes serve', MS_MAX, async () => {
      return (await sea.reason('Ready')) === 'AllNodesServe';
    });
  }

  /** Runs `walrus` in a pod that has nothing but the Secret of a user. */
  async function asUser(pod: string, args: readonly string[]): Promise<string> {
    const secretName = 'sea-user-shop';
    const variable = (name: string, key: string): object => {
      return { name, valueFrom: { secretKeyRef: { name: secretName, key } } };
    };
    const env = [
      variable('WALRUS_ADDR', 'address'),
      variable('WALRUS_USER', 'username'),
      variable('WALRUS_PASSWORD', 'password'),
      { name: 'WALRUS_TLS', value: 'true' },
      { name: 'WALRUS_TLS_CA_FILE', value: '/user/ca.crt' },
    ];
    const container = {
      name: 'walrus',
      image: sea.image,
      args,
      env,
      securityContext: RESTRICTED,
      volumeMounts: [{ name: 'user', mountPath: '/user' }],
    };
    const spec = {
      restartPolicy: 'Never',
      containers: [container],
      automountServiceAccountToken: false,
      securityContext: { runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } },
      volumes: [{ name: 'user', secret: { secretName } }],
    };
    const metadata = { name: pod, namespace: sea.namespace };
    await sea.kube.apply([{ apiVersion: 'v1', kind: 'Pod', metadata, spec }]);
    await sea.until(`${pod} has ended`, MS_MAX, async () => {
      const phase = await sea.kubectl(['get', 'pod', pod, '-o', 'jsonpath={.status.phase}']);
      return phase === 'Succeeded' || phase === 'Failed';
    });
    return await sea.kubectl(['logs', pod]);
  }

  test(
    'peer TLS goes from off to required without client errors',
    async () => {
      const modes = { clients: 'Optional', nodes: 'Required', http: 'Required' };
      const report = await sea.underLoad('secured', async () => {
        await sea.patch({ security: { tls: modes } });
        await changed();
      });
      expect(report).toMatchObject(WHOLE);
      const pods = await sea.kubectl(['get', 'pods', '-o', 'yaml']);
      expect(pods.match(/name: WALRUS_PEER_TLS\s+value: required/g)).toHaveLength(3);
    },
    TEST_MS_MAX,
  );

  test(
    'a WalrusUser produces and consumes with its Secret, and may do nothing else',
    async () => {
      const place = (name: string): object => ({ name, namespace: sea.namespace });
      const rules = [
        { resource: 'Topic', name: 'orders', operations: ['Read', 'Write'] },
        { resource: 'Group', name: '*', operations: ['Read'] },
      ];
      await sea.patch({ security: { tls: { clients: 'Required' }, accessControl: 'Enforced' } });
      await changed();
      const topic = { apiVersion: API_VERSION, kind: 'WalrusTopic', metadata: place('orders') };
      const secret = { ...topic, metadata: place('secret') };
      const user = { apiVersion: API_VERSION, kind: 'WalrusUser', metadata: place('shop') };
      const cluster = sea.name;
      await sea.kube.apply([
        { ...topic, spec: { cluster } },
        { ...secret, spec: { cluster } },
        { ...user, spec: { cluster, rules } },
      ] as Parameters<typeof sea.kube.apply>[0]);
      const objects = ['wtopic/orders', 'wtopic/secret', 'wuser/shop'];
      await sea.kubectl(['wait', '--for=condition=Ready', ...objects, '--timeout=60s']);

      await asUser('producer', ['put', 'orders', 'hello']);
      expect(await asUser('consumer', ['consume', 'orders'])).toContain('hello');
      expect(await asUser('thief', ['consume', 'secret'])).toContain('is not authorized');
      const inPod = ['exec', 'sea-1', '-c', 'node', '--', 'walrus'];
      expect(await sea.kubectl([...inPod, 'cluster', 'status'])).toContain('sea-1');
    },
    TEST_MS_MAX,
  );

  test(
    'certificates are renewed, and no pod restarts',
    async () => {
      const before = await sea.uids();
      const { status } = await sea.pod(1);
      const serial = await serialAt(status.podIP ?? '');
      await sea.patch({ security: { tls: { certificateLifetime: '10m' } } });
      await sea.until('another certificate is shown', MS_MAX, async () => {
        return (await serialAt(status.podIP ?? '')) !== serial;
      });
      await changed();
      expect(await sea.uids()).toEqual(before);
    },
    TEST_MS_MAX,
  );
});
