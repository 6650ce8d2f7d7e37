/**
 * Runs the Kubernetes commands of docs/getting-started.md, then tries the cluster without its
 * Secret.
 */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import fs from 'node:fs';
import path from 'node:path';
import { SOFTWARE_VERSION } from '../../base/version.ts';
import { removeDefinition } from '../kube/definition.ts';
import { ROOT } from '../kube/root.ts';
import { Stranger } from './stranger.ts';
import { Terminals } from './terminals.ts';
import { TestedCluster } from './testedCluster.ts';

const REGISTRY = 'readme.invalid';
const SECTION = /^## On Kubernetes\n.*?^## /ms.exec(
  fs.readFileSync(path.join(ROOT, 'docs/getting-started.md'), 'utf8'),
)![0];
/** The hosts get the image without a registry, instead of by `docker buildx`. */
const COMMANDS = [...SECTION.matchAll(/```sh\n([^`]+)```/g)]
  .flatMap(([, block = '']) => block.trim().split('\n'))
  .filter((line) => !line.startsWith('docker '))
  .map((line) => line.replaceAll('REGISTRY', REGISTRY).replaceAll('VERSION', SOFTWARE_VERSION));

let walrus: TestedCluster;
let shell: Terminals;
let stranger: Stranger;

async function secret(key: string, name = 'walrus-app'): Promise<string> {
  const template = `-o=go-template={{index .data "${key}" | base64decode}}`;
  return await walrus.kubectl(['get', `secret/${name}`, template]);
}

beforeAll(async () => {
  walrus = await TestedCluster.open('default', 'walrus');
  shell = new Terminals(walrus.kube);
  await walrus.kube.tagImage(walrus.image, `${REGISTRY}/walrus:${SOFTWARE_VERSION}`);
  stranger = await Stranger.start(walrus);
});

afterAll(async () => {
  await Promise.all([
    stranger.remove(),
    shell
      .run(
        `
    kubectl delete job/hello wc/walrus --ignore-not-found
    kubectl delete wuser --all
    kubectl delete namespace walrus-system --wait=false
    kubectl delete clusterrole,clusterrolebinding -l app.kubernetes.io/name=walrus-operator
    kubectl delete pod --all --now
    kubectl delete pvc,secret --all
    kubectl label namespace default pod-security.kubernetes.io/enforce-
    kubectl wait namespace/walrus-system --for=delete --timeout=2m`,
      )
      .finally(() => shell.close()),
  ]);
  await removeDefinition(walrus.kube);
  await walrus.kube.recycleVolumes();
});

test('the commands lead to an application that writes and reads with its Secret', async () => {
  let output = '';
  for (const command of COMMANDS) output = await shell.run(command);
  expect([COMMANDS.at(-1), output]).toEqual([
    expect.stringMatching(/^kubectl logs/),
    expect.stringMatching(/\bhello$/m),
  ]);
  expect(await walrus.reason('PortsClosed')).toBe('AllClosed');
});

test('a pod without the Secret can do nothing on the client port', async () => {
  const ca = ['--tls-ca-file', await stranger.trust(await secret('ca.crt'))];
  for (const command of [
    ['topic', 'list'],
    ['consume', 'greetings', '--max-messages=1'],
    ['put', 'greetings', 'forged'],
    ['topic', 'delete', 'greetings', '--yes'],
  ]) {
    expect(await stranger.walrus(...command)).toMatch(/^exit [1-9].*requires TLS/s);
    expect(await stranger.walrus(...command, ...ca)).toMatch(/^exit [1-9].*authenticat/is);
  }
  expect(await walrus.walrusInPod(['consume', 'greetings'])).not.toContain('forged');
});

test.each(['http', 'https'])('it can do nothing on the http port, by %s', async (scheme) => {
  for (const [method, route] of [
    ['GET', 'cluster'],
    ['POST', 'drain'],
    ['POST', 'nodes/3/decommission'],
  ] as const)
    expect(await stranger.request(method, `/admin/v1/${route}`, scheme)).toMatch(/^40[13] .*token/);
  expect(await stranger.request('GET', '/api/v1/topics', scheme)).toMatch(/^40[134] /);
});

test('its metrics have totals, and names only with the token for Prometheus', async () => {
  await walrus.walrusInPod(['put', 'greetings', 'counted by node 1']);
  const { podIP = '' } = (await walrus.pod(1)).status;
  const token = await secret('token', 'walrus-metrics-token');
  const get = (route: string): Promise<Response> =>
    fetch(`http://${podIP}:9191${route}`, { headers: { authorization: `Bearer ${token}` } });
  expect(await (await get('/metrics')).text()).toContain('topic="greetings"');
  expect((await get('/admin/v1/cluster')).ok).toBe(false);
  const open = await stranger.request('GET', '/metrics');
  expect(open).toMatch(/^walrus_topic_\w+\{topic="hidden-/m);
  expect(open).not.toContain('greetings');
});

test('it cannot join on the peer port', async () => {
  expect(await stranger.join()).toMatch(/^exit null /);
  const log = await walrus.kubectl(['logs', 'walrus-1', '-c', 'node']);
  expect(log).toMatch(/peer.*TLS|TLS.*peer/);
  const status = await walrus.walrusInPod(['cluster', 'status', '--json']);
  expect(JSON.parse(status)).toMatchObject({
    nodes: [{ nodeId: 1 }, { nodeId: 2 }, { nodeId: 3 }],
  });
});

test('the plugin works without a further step', async () => {
  expect(await shell.run('kubectl walrus status')).toContain('walrus-3');
  const archive = path.join(shell.directory, 'bundle.tar.gz');
  await shell.run(`kubectl walrus bundle ${archive}`);
  expect(await shell.run(`tar -xzOf ${archive} --wildcards '*/left-out.txt'`)).not.toMatch(
    /nodes\//,
  );
});

test("kcat reads through the proxy with the first user's file, and not without it", async () => {
  const [, address = '', file = ''] = await shell.start(
    'kubectl walrus proxy --port 0',
    /^(?=.*?servers=(\S+))(?=.*? (\S+librdkafka\.properties))/s,
  );
  expect(await shell.run(`kcat -F ${file} -C -e -t greetings`)).toContain('hello');
  await expect(shell.run(`kcat -L -m 2 -b ${address}`)).rejects.toThrow('Failed to acquire');
});

test('applied again over its volumes, it is still closed, and the Secret still works', async () => {
  const password = await secret('password');
  await shell.run('kubectl delete job/hello wc/walrus --cascade=foreground');
  let output = '';
  for (const command of COMMANDS.filter((each) => !each.startsWith('helm ')))
    output = await shell.run(command);
  expect([output, await secret('password')]).toEqual([
    expect.stringMatching(/\bhello$/m),
    password,
  ]);
  expect(await walrus.reason('PortsClosed')).toBe('AllClosed');
});

test('the console opens signed in, and the HTTP API is closed without that', async () => {
  const before = await walrus.uids();
  await walrus.patch({ config: { httpApi: true } });
  await walrus.replaced(before);
  await walrus.whole();
  const [, origin = '', token = ''] = await shell.start(
    'kubectl walrus console',
    /(http:\S+)\/console\/#token=(\S+)/,
  );
  const headers = { authorization: `Bearer ${decodeURIComponent(token)}` };
  expect(await (await fetch(`${origin}/api/v1/topics`, { headers })).text()).toContain('greetings');
  expect((await fetch(`${origin}/api/v1/topics`)).status).toBe(401);
});
