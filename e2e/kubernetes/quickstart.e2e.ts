/**
 * Runs the commands of docs/kubernetes-quickstart.md from `helm install` on, and builds on them.
 */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import fs from 'node:fs';
import path from 'node:path';
import { removeDefinition } from '../kube/definition.ts';
import { ROOT } from '../kube/root.ts';
import { PrometheusApi } from '../monitoring/prometheusApi.ts';
import { callRegistry } from './registryPod.ts';
import { standInArchives } from './standInImages.ts';
import { Terminals } from './terminals.ts';
import { TestedCluster } from './testedCluster.ts';

const MS_MAX = 90_000;
const SETUP_MS_MAX = 900_000;
const PAGE = fs.readFileSync(path.join(ROOT, 'docs/kubernetes-quickstart.md'), 'utf8');
const BLOCKS = [...PAGE.matchAll(/```sh\n([^`]+)```/g)].map(([, block = '']) => block);
const unrun = new Set(BLOCKS.slice(BLOCKS.findIndex((block) => block.startsWith('helm install'))));
let walrus: TestedCluster;
let shell: Terminals;

/** The page's block with these words. */
function printed(words: string): string {
  const block = BLOCKS.find((each) => each.includes(words));
  if (block === undefined) throw new Error(`The page has no command with ${words}`);
  unrun.delete(block);
  return block;
}

function produce(value: string): Promise<string> {
  return shell.run(printed('kcat -P').replace('first order', value));
}

beforeAll(async () => {
  walrus = await TestedCluster.open('default', 'walrus');
  shell = new Terminals(walrus.kube);
  await shell.run('kubectl label namespace default pod-security.kubernetes.io/enforce-');
  await walrus.kube.tagImage(walrus.image, 'walrus.local/walrus:dev');
  for (const archive of await standInArchives()) await walrus.kube.loadImage(archive);
}, SETUP_MS_MAX);

afterAll(async () => {
  await shell
    .run(
      `
    kubectl delete -f examples/kubernetes --ignore-not-found
    kubectl delete deployment/billing wc/walrus --ignore-not-found
    kubectl delete wuser,wtopic --all
    helm uninstall walrus --namespace walrus-system
    kubectl delete namespace walrus-system --wait=false
    kubectl delete pod --all --now
    kubectl delete pvc,secret --all
    kubectl wait namespace/walrus-system --for=delete --timeout=2m`,
    )
    .finally(() => shell.close());
  await removeDefinition(walrus.kube);
  await walrus.kube.recycleVolumes();
});

test('the cluster, the topic, the users and the application become ready', async () => {
  expect(await shell.run(printed('helm install'))).toMatch(/\nwalrus\.default\.svc:9091$/);
  await shell.run(printed('kind: WalrusTopic'));
  await shell.run(printed('kind: Deployment'));
});

test('a record reaches the application through the proxy, but only with credentials', async () => {
  await shell.start(printed('walrus proxy'), /127\.0\.0\.1:9092/);
  await shell.run(printed('kcat -P'));
  await shell.start(printed('kubectl logs'), /^first order$/m);
  await expect(shell.run('kcat -L -m 2 -b 127.0.0.1:9092')).rejects.toThrow('Failed to acquire');
});

test('the console accepts the printed password', async () => {
  const [, password = '', origin = ''] = await shell.start(
    printed('walrus console'),
    /^(\S+)\n[^]*(http:\S+)\/console\//,
  );
  expect((await fetch(`${origin}/console/`)).status).toBe(200);
  const headers = { authorization: `Basic ${btoa(`admin:${password}`)}` };
  expect(await (await fetch(`${origin}/api/v1/groups`, { headers })).text()).toContain('billing');
});

test("Prometheus scrapes with the dashboards' labels, and Grafana's container has them", async () => {
  await shell.start(printed('monitoring.yaml'), /Forwarding from 127\.0\.0\.1:9090/);
  const prometheus = new PrometheusApi('http://127.0.0.1:9090');
  await walrus.until('three nodes and two operators are scraped', MS_MAX, async () => {
    const nodes = await prometheus.query(
      'up{namespace="default",walrus_cluster="walrus",pod!=""} == 1',
    );
    return nodes.length === 3 && (await prometheus.query('up == 1')).length === 5;
  });
  expect(await prometheus.query('walrus_topic_in_records_total{topic="orders"}')).not.toEqual([]);
  const listed = await shell.run(
    "kubectl exec -n walrus-system deployment/monitoring -c grafana -- sh -c 'cd /dashboards; echo *'",
  );
  expect(listed.trim().split(' ')).toEqual(fs.readdirSync(`${ROOT}/helm/walrus/dashboards`));
});

test('every command of the page has run', () => {
  expect([...unrun]).toEqual([]);
});

test("a pod uses the schema registry with its user's Secret, under the topic's ACLs", async () => {
  const register = 'POST /subjects/orders-value/versions';
  expect(await callRegistry(walrus, 'admin', [register])).toEqual([
    expect.stringMatching(/^200 .*"id":1\b/),
  ]);
  const requests = ['GET /schemas/ids/1', 'POST /subjects/payments-value/versions'];
  expect(await callRegistry(walrus, 'billing', requests)).toEqual([
    expect.stringMatching(/^200 .*Order/),
    expect.stringMatching(/^403 /),
  ]);
});

test("Kafka Connect's manifest runs a sink connector", async () => {
  await shell.run(`kubectl apply -f examples/kubernetes/connect.yaml
    kubectl rollout status deployment/connect --timeout=90s || { kubectl logs deployment/connect --tail=30 >&2; false; }`);
  const [address = ''] = await shell.start(
    'kubectl port-forward svc/connect :8083',
    /127\.0\.0\.1:\d+/,
  );
  const response = await fetch(`http://${address}/connectors/print/config`, {
    method: 'PUT',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ 'connector.class': 'FileStreamSink', topics: 'orders' }),
  });
  expect(response.status).toBe(201);
  await shell.start('kubectl logs deployment/connect --follow', /^first order$/m);
  await shell.run('kubectl delete deployment/connect');
});

test('both mounted property files follow a rotation', async () => {
  await shell.run(`kubectl delete secret walrus-user-billing
    kubectl wait secret/walrus-user-billing --for=create --timeout=90s
    kubectl delete pod -l app=billing
    kubectl wait pod -l app=billing --for=condition=Ready --timeout=90s`);
  await produce('rotated');
  await shell.start(printed('kubectl logs'), /^rotated$/m);
  const kcat = 'kcat -F /etc/walrus/user/librdkafka.properties -C -e -t orders';
  expect(await shell.run(`kubectl exec deployment/billing -- ${kcat}`)).toContain('rotated');
});

test("a listener gets its own client CA, and the proxy outlives the nodes' restart", async () => {
  const request = 'openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes';
  await shell.run(`cd ${shell.directory}
    ${request} -subj /CN=partners -keyout ca.key -out ca.crt
    ${request} -subj /CN=shop -keyout shop.key -out shop.crt -CA ca.crt -CAkey ca.key
    ${request} -subj /CN=shop -keyout stranger.key -out stranger.crt
    kubectl create secret generic partners-ca --from-file=ca.crt
    kubectl get secret walrus-user-admin -o jsonpath='{.data.ca\\.crt}' | base64 -d > nodes.crt`);
  const before = await walrus.uids();
  const security = {
    tls: 'Required',
    clientCertificates: 'Required',
    clientCaSecretName: 'partners-ca',
  };
  const listeners = { external: [{ name: 'partners', type: 'ClusterIP', security }] };
  await walrus.patch({ listeners });
  await walrus.replaced(before);
  await walrus.whole();
  await produce('restarted');
  await shell.start(printed('kubectl logs'), /^restarted$/m);

  const { podIP = '' } = (await walrus.pod(1)).status;
  const putAs = (name: string): Promise<string> =>
    shell.run(`cd ${shell.directory}
      node ${ROOT}/cli/walrus.mjs put orders x --addr ${podIP}:9094 --tls-ca-file nodes.crt \\
        --tls-server-name walrus --tls-cert-file ${name}.crt --tls-key-file ${name}.key 2>&1 || true`);
  expect(await putAs('shop')).toContain('certificate-partners:shop is not authorized');
  expect(await putAs('stranger')).toContain('not signed by a trusted CA');
  await shell.start(
    `kubectl walrus proxy --port 0 --tls-ca-file ${shell.directory}/nodes.crt`,
    /bootstrap/,
  );
});
