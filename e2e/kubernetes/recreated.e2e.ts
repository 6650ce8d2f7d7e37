import { afterAll, beforeAll, expect, test } from '@jest/globals';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { run } from '../../scripts/tools/commands.ts';
import { TestedCluster } from './testedCluster.ts';

/** The kubelet refreshes a mounted Secret about once a minute. */
const WAIT_MS_MAX = 180_000;
const TEST_MS_MAX = 900_000;
const LISTENER = {
  name: 'external',
  type: 'NodePort',
  bootstrapNodePort: 30_010,
  firstNodePort: 30_011,
};
const SPEC = {
  listeners: { external: [LISTENER] },
  security: { tls: { clients: 'Required', nodes: 'Required' }, accessControl: 'Enforced' },
};

let sea: TestedCluster;
const directory = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-kcat-'));
const config = path.join(directory, 'kcat.conf');

beforeAll(async () => {
  sea = await TestedCluster.open('recreated-e2e', 'sea');
  await sea.helmInstall();
});

afterAll(async () => {
  fs.rmSync(directory, { recursive: true });
  await sea.remove();
});

/** Creates a topic and its user, and writes the kcat.conf of docs/kafka.md. */
async function configureKcat(): Promise<void> {
  const common = {
    apiVersion: 'walrus.io/v1alpha1',
    metadata: { name: 'orders', namespace: sea.namespace },
  };
  const rules = [{ resource: 'Topic', name: 'orders', operations: ['Read', 'Write'] }];
  await sea.kube.apply([
    { ...common, kind: 'WalrusTopic', spec: { cluster: 'sea', partitions: 3 } },
    { ...common, kind: 'WalrusUser', spec: { cluster: 'sea', rules } },
  ]);
  await sea.kubectl([
    'wait',
    '--for=condition=Ready',
    'wtopic/orders',
    'wuser/orders',
    '--timeout=90s',
  ]);
  const field = (object: string, name: string): Promise<string> =>
    sea.kubectl(['get', object, '-o', `jsonpath={${name}}`]);
  const ca = path.join(directory, 'ca.crt');
  fs.writeFileSync(ca, atob(await field('secret/sea-user-orders', String.raw`.data.ca\.crt`)));
  const lines = [
    `bootstrap.servers=${await field('wc/sea', '.status.listeners[0].bootstrapServers')}`,
    'security.protocol=SASL_SSL',
    `ssl.ca.location=${ca}`,
    'sasl.mechanisms=SCRAM-SHA-512',
    'sasl.username=orders',
    `sasl.password=${atob(await field('secret/sea-user-orders', '.data.password'))}`,
  ];
  fs.writeFileSync(config, `${lines.join('\n')}\n`);
}

/** Waits until each node accepts kcat on its pinned port, then runs it. */
async function kcat(args: readonly string[], input = ''): Promise<string> {
  for (const node of [1, 2, 3]) {
    const host = await sea.kubectl(['get', `pod/sea-${node}`, '-o', 'jsonpath={.status.hostIP}']);
    const address = `${host}:${LISTENER.firstNodePort + node - 1}`;
    await sea.until(`kcat connects to ${address}`, WAIT_MS_MAX, async () => {
      const listed = await sea.asked(() => run('kcat', ['-F', config, '-b', address, '-L']));
      return listed?.includes(`at ${address}`) === true;
    });
  }
  return run('kcat', ['-F', config, '-t', 'orders', ...args], { input });
}

test(
  'kcat works with TLS behind a NodePort, and with the same config after the cluster is re-created',
  async () => {
    // With Delete, the cluster owns its CA, as every cluster of 0.2.0 does.
    await sea.apply({ ...SPEC, storage: { size: '1Gi', retention: { onDelete: 'Delete' } } });
    await sea.whole();
    await sea.patch({ storage: { retention: { onDelete: 'Retain' } } });
    await sea.becomes('ListenersReady', 'Told');
    await configureKcat();
    await kcat(['-P'], 'kept\n');

    await sea.kubectl(['delete', 'wc', 'sea']);
    await sea.until('the pods are gone', WAIT_MS_MAX, async () => (await sea.pods()).length === 0);
    await sea.apply(SPEC);
    await sea.whole();
    expect((await kcat(['-C', '-e', '-q'])).trim()).toBe('kept');

    await sea.patch({ listeners: { client: { serviceType: 'NodePort', nodePort: 30_010 } } });
    await sea.says('ConfigurationValid', /already allocated/);
  },
  TEST_MS_MAX,
);
