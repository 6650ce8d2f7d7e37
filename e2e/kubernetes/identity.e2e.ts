/** Pods authenticate without passwords: with a ServiceAccount token, or a client certificate. */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { TestedCluster } from './testedCluster.ts';

const MS_MAX = 120_000;
const NAMESPACE = 'identity-e2e';
const CA = { configMap: { name: 'sea-ca' } };
let sea: TestedCluster;

async function declare(kind: string, name: string, spec: object): Promise<void> {
  const metadata = { name, namespace: NAMESPACE };
  await sea.kube.apply([
    { apiVersion: 'walrus.io/v1alpha1', kind, metadata, spec: { cluster: 'sea', ...spec } },
  ]);
}

async function secretText(name: string, key: string): Promise<string> {
  const template = `go-template={{index .data "${key}" | base64decode}}`;
  return await sea.kubectl(['get', 'secret', name, '-o', template]);
}

/** Runs `walrus` in a pod that has only these files, and returns its output. */
async function inPod(
  name: string,
  command: string,
  { sources, account = 'default' }: { sources: readonly object[]; account?: string },
): Promise<string> {
  const address = await secretText('sea-user-billing', 'address');
  const target = command.includes('--addr')
    ? []
    : ['--addr', address, '--tls-ca-file', '/id/ca.crt'];
  const container = {
    name: 'walrus',
    image: sea.image,
    args: [...command.split(' '), ...target],
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
    volumeMounts: [{ name: 'id', mountPath: '/id' }],
  };
  const spec = {
    restartPolicy: 'Never',
    containers: [container],
    serviceAccountName: account,
    securityContext: { runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } },
    volumes: [{ name: 'id', projected: { sources } }],
  };
  await sea.kube.apply([
    { apiVersion: 'v1', kind: 'Pod', metadata: { name, namespace: NAMESPACE }, spec },
  ]);
  await sea.until(`${name} has ended`, MS_MAX, async () => {
    const phase = await sea.kubectl(['get', 'pod', name, '-o', 'jsonpath={.status.phase}']);
    return phase === 'Succeeded' || phase === 'Failed';
  });
  return await sea.kubectl(['logs', name]);
}

const MESH = {
  name: 'mesh',
  type: 'ClusterIP',
  security: {
    tls: 'Disabled',
    authentication: { required: true, mechanisms: ['OAUTHBEARER'], allowPlaintext: true },
  },
};

beforeAll(async () => {
  sea = await TestedCluster.open(NAMESPACE, 'sea');
  await sea.helmInstall();
  const security = {
    tls: { clients: 'Required', nodes: 'Required', clientCertificates: true },
    accessControl: 'Enforced',
    aclSemantics: 'Kafka',
    authentication: { required: true },
    serviceAccountTokens: {},
    // Never contacted: nodes must start all the same, also without the ConfigMap.
    oidcIssuers: [
      { name: 'corp', url: 'https://sso.invalid', audience: 'walrus', caConfigMapName: 'none' },
    ],
    clientNamespaces: [NAMESPACE],
  };
  await sea.apply({
    drainTimeout: '10s',
    networkPolicy: true,
    security,
    listeners: { external: [MESH] },
  });
  await sea.ready();
  const rules = [{ resource: 'Topic', name: 'orders', operations: ['Read', 'Write'] }];
  await declare('WalrusTopic', 'orders', {});
  await declare('WalrusUser', 'shop', { serviceAccount: { name: 'shop' }, rules });
  await declare('WalrusUser', 'billing', { authentication: 'Certificate', rules });
  await declare('WalrusUser', 'guests', {
    authentication: 'External',
    userName: 'ANONYMOUS',
    rules: rules.map((rule) => ({ ...rule, host: '0.0.0.0/0' })),
  });
  await sea.kubectl(['create', 'serviceaccount', 'shop']);
  const ca = await secretText('sea-tls', 'ca.crt');
  await sea.kubectl(['create', 'configmap', 'sea-ca', `--from-literal=ca.crt=${ca}`]);
  const objects = ['wtopic/orders', 'wuser/shop', 'wuser/billing', 'wuser/guests'];
  await sea.kubectl(['wait', '--for=condition=Ready', ...objects, '--timeout=120s']);
});

afterAll(async () => {
  await sea.remove();
});

test('a pod authenticates as its ServiceAccount, with a token for this cluster only', async () => {
  const as = (account: string, audience = `walrus.io/${NAMESPACE}/sea`) => ({
    account,
    sources: [CA, { serviceAccountToken: { path: 'token', audience } }],
  });
  const flag = '--token-file /id/token';
  expect(await inPod('producer', `put orders hello ${flag}`, as('shop'))).toContain('OK');
  const [own, stranger, elsewhere] = await Promise.all([
    inPod('consumer', `consume orders ${flag}`, as('shop')),
    inPod('stranger', `consume orders ${flag}`, as('default')),
    inPod('elsewhere', `consume orders ${flag}`, as('shop', 'vault')),
  ]);
  expect(own).toContain('hello');
  expect(stranger).toContain(`kubernetes:system:serviceaccount:${NAMESPACE}:default is not`);
  expect(elsewhere).toContain('another audience');
  expect(await sea.kubectl(['get', 'secrets'])).not.toContain('sea-user-shop');
});

test('no ACL admits a pod without credentials, and a listener takes tokens without TLS', async () => {
  expect(await sea.walrusInPod(['acl', 'list'])).toMatch(/ANONYMOUS +allow +Read.*0.0.0.0\/0/);
  expect(await inPod('guest', 'consume orders', { sources: [CA] })).toContain(
    'requires authentication',
  );
  const token = { serviceAccountToken: { path: 'token', audience: `walrus.io/${NAMESPACE}/sea` } };
  const put =
    'put orders meshed --addr sea-mesh:9094 --token-file /id/token --allow-plaintext-credentials';
  expect(await inPod('meshed', put, { account: 'shop', sources: [token] })).toContain('OK');
});

test('a WalrusUser gets a client certificate, and a renewed one', async () => {
  const files = { sources: [{ secret: { name: 'sea-user-billing' } }] };
  const flags = '--tls-cert-file /id/tls.crt --tls-key-file /id/tls.key';
  expect(await inPod('first', `put orders bill ${flags}`, files)).toContain('OK');
  const before = await secretText('sea-user-billing', 'tls.crt');
  await sea.patch({ security: { tls: { certificateLifetime: '1h' } } });
  await sea.until('the certificate is renewed', MS_MAX, async () => {
    return (await secretText('sea-user-billing', 'tls.crt')) !== before;
  });
  const [allowed, denied] = await Promise.all([
    inPod('renewed', `consume orders ${flags}`, files),
    inPod('denied', `consume secret ${flags}`, files),
  ]);
  expect(allowed).toMatch(/^bill$/m);
  expect(denied).toContain('certificate:billing is not authorized');
  expect(await sea.walrusInPod(['cluster', 'status'])).toContain('sea-1');
});
