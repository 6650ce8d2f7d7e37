/** What `kubectl get wc` and `kubectl describe wc` say when a node does not serve. */
import { expect, test } from '@jest/globals';
import { KIND } from '../api/walrusCluster.ts';
import { findingsOf } from '../inspect/findings.ts';
import { statusText } from '../inspect/statusText.ts';
import type { KubeRequest } from '../kube/api.ts';
import { NAMESPACE, World } from './world.ts';

const NAME = 'sea';
const MINUTE_MS = 60_000;
const REFUSED = 'walrus: Node 3 has to stop: its disk 00ab is marked as lost (DISK_REFUSED)\n';

async function settled(): Promise<World> {
  const world = new World();
  world.startOperator('a');
  world.apply(NAME, { replicas: 3 });
  await world.settle(NAME, 5 * MINUTE_MS);
  return world;
}

function conditionsOf(world: World): Record<string, string> {
  const { conditions = [] } = world.clusterOf(NAME).status ?? {};
  return Object.fromEntries(
    conditions.map(({ type, reason, message }) => [type, `${reason}: ${message}`]),
  );
}

function container(state: object, lastState: object = {}): object {
  return { containerStatuses: [{ name: 'node', restartCount: 7, state, lastState }] };
}

const UNREADY = { type: 'Ready', status: 'False' };
const STOPPED = { phase: 'Running', conditions: [UNREADY] };
const BACK_OFF = { waiting: { reason: 'CrashLoopBackOff', message: 'back-off 5m0s restarting' } };

test.each([
  [
    'a refused disk',
    container(BACK_OFF, { terminated: { reason: 'Error', exitCode: 1, message: REFUSED } }),
    'sea-3 has failed (exit code 1, restarts: 7): Node 3 has to stop: its disk 00ab is marked as lost (DISK_REFUSED); bring its old volume back, or declare the old disk lost: see "A lost disk" in docs/kubernetes-runbook.md',
  ],
  [
    'too little memory',
    container(BACK_OFF, { terminated: { reason: 'OOMKilled', exitCode: 137 } }),
    'sea-3 has failed (exit code 137, OOMKilled, restarts: 7); see kubectl logs sea-3 -c node --previous',
  ],
  [
    'a missing image',
    container({
      waiting: { reason: 'ImagePullBackOff', message: 'Back-off pulling image "w:9": not found' },
    }),
    'sea-3: ImagePullBackOff (Back-off pulling image "w:9": not found); correct spec.image or spec.version',
  ],
  [
    'a missing Secret',
    container({
      waiting: { reason: 'CreateContainerConfigError', message: 'secret "keys" not found' },
    }),
    'sea-3: CreateContainerConfigError (secret "keys" not found); see kubectl describe pod sea-3',
  ],
])('%s is named with the next step', async (_, status, told) => {
  const world = await settled();
  world.kubernetes.statuses.set(`${NAME}-3`, { ...STOPPED, ...status });
  await world.run(MINUTE_MS);
  const { Ready, Progressing, Degraded } = conditionsOf(world);
  expect(Ready).toContain(`NodesNotReady: Not serving or not caught up: node 3. ${told}`);
  expect(Degraded).toContain(`NodesDown: Down: node 3. ${told}`);
  expect(Progressing).toContain(`Waiting: waiting for node 3 to serve again: ${told}`);
  world.kubernetes.statuses.clear();
  await world.settle(NAME, 5 * MINUTE_MS);
  expect(world.breaches).toEqual([]);
});

/** Names the host of a pod, as the scheduler does. */
function place({ server }: World, name: string, nodeName: string): void {
  const spec = server.find('Pod', NAMESPACE, name)?.['spec'] as object;
  server.put({
    kind: 'Pod',
    metadata: { namespace: NAMESPACE, name },
    spec: { ...spec, nodeName },
  });
}

test('a host that has restarted is not mistaken for a node that fails', async () => {
  const world = await settled();
  place(world, `${NAME}-3`, 'h3');
  const terminated = { reason: 'Unknown', exitCode: 255, message: 'walrus: the last line\n' };
  const what = 'The host h3 has restarted, and sea-3 is starting. If this persists, see kubectl';
  for (const state of [{ terminated }, { running: {} }]) {
    const status = container(state, { terminated });
    world.kubernetes.statuses.set(`${NAME}-3`, { ...STOPPED, ...status });
    await world.run(20_000);
    expect(conditionsOf(world)['Ready']).toContain(`caught up: node 3. ${what}`);
  }
  expect(world.breaches).toEqual([]);
});

/** What Ready says, one after the other, until the cluster is as its spec says. */
async function toldUntilSettled(world: World): Promise<readonly string[]> {
  const told = new Set<string>();
  do {
    await world.run(1000);
    told.add(conditionsOf(world)['Ready'] ?? '');
  } while (!world.isSettled(NAME) && world.breaches.length === 0);
  return [...told];
}

test("a cluster's startup is reported as such, not as a failure", async () => {
  const world = new World();
  world.startOperator('a');
  world.apply(NAME, { replicas: 3 });
  expect(await toldUntilSettled(world)).toEqual([
    'NotBootstrapped: The cluster has not started yet',
    'InProgress: starting the cluster',
    'InProgress: waiting for nodes 1, 2, 3 to serve',
    'InProgress: waiting for nodes 2, 3 to serve',
    'AllNodesServe: ',
  ]);
});

test('a rolling restart is reported as such, not as a failure', async () => {
  const world = await settled();
  world.apply(NAME, { image: 'better' });
  const why = 'because its template has changed';
  // This lasts for less than a second, so the samples may miss it.
  const brief = 'InProgress: Kubernetes is applying a change';
  expect((await toldUntilSettled(world)).filter((told) => told !== brief)).toEqual([
    `InProgress: restarting sea-3, ${why}`,
    `InProgress: restarting sea-2, ${why}`,
    'InProgress: moving the metadata leadership away from node 1',
    `InProgress: restarting sea-1, ${why}`,
    'AllNodesServe: ',
  ]);
  expect(world.breaches).toEqual([]);
  const others = Object.entries(world.clusterOf(NAME).spec).filter(([key]) => key !== 'image');
  const spec = { ...Object.fromEntries(others), version: '2.0.0' };
  world.server.put({ kind: KIND, metadata: { namespace: NAMESPACE, name: NAME }, spec });
  await world.run(5000);
  const { Ready } = conditionsOf(world);
  expect(Ready).toBe('InProgress: restarting sea-3, because it gets version 2.0.0');
});

test('a cluster that scales in reports its current and desired node counts', async () => {
  const world = await settled();
  world.apply(NAME, { replicas: 1 });
  await world.run(3000);
  const request = (asked: KubeRequest) => Promise.resolve(world.server.request('user', asked));
  const findings = await findingsOf({ request }, world.clusterOf(NAME), world.server.nowMs);
  const text = statusText(findings).join('\n');
  expect(text).toMatch(/^nodes +3 ready, 1 desired, /m);
  expect(text).toMatch(/^in progress +decommissioning node 3/m);
});

test('a lost disk that the cluster does not give up is waited for, and the reason is reported', async () => {
  const world = await settled();
  world.kubernetes.nodesOf(NAMESPACE, NAME).soleCopies = 2;
  world.kubernetes.loseHost(NAMESPACE, `${NAME}-2`);
  await world.run(6 * MINUTE_MS);
  expect(conditionsOf(world)['Ready']).toMatch(
    /is no longer part of Kubernetes\. The node waits for a new disk, and the operator retries: the disk of node 2 has replicas of 2 segments .* kubectl annotate wc sea /,
  );
  world.kubernetes.nodesOf(NAMESPACE, NAME).soleCopies = 0;
  await world.settle(NAME, 5 * MINUTE_MS);
  expect(world.breaches).toEqual([]);
});

test.each([2, 3])('node %i is recovering until it serves on its new disk', async (lost) => {
  const world = await settled();
  const told = new Set<string>();
  world.onWritten = () => {
    const { Ready, Progressing } = conditionsOf(world);
    told.add(`${Progressing} / ${Ready}`);
  };
  world.kubernetes.loseHost(NAMESPACE, `${NAME}-${lost}`);
  await world.run(7 * MINUTE_MS);
  const step = `waiting for node ${lost} to come back on its new disk`;
  expect([...told].at(-1)).toBe(`Recovering: ${step} / InProgress: ${step}`);
  expect([...told].join()).not.toContain('ScalingOut');
  expect(world.isSettled(NAME)).toBe(true);
  expect(world.breaches).toEqual([]);
});

test('a host that is off is reported, with the remedy after five minutes', async () => {
  const world = await settled();
  const lastTransitionTime = new Date(1_700_000_000_000 + world.scheduler.nowMs).toISOString();
  world.server.put({
    kind: 'Pod',
    metadata: { namespace: NAMESPACE, name: `${NAME}-3` },
    spec: {
      ...(world.server.find('Pod', NAMESPACE, `${NAME}-3`)?.['spec'] as object),
      nodeName: 'h3',
    },
  });
  world.kubernetes.statuses.set(`${NAME}-3`, {
    ...STOPPED,
    ...container({ running: {} }),
    conditions: [
      { ...UNREADY, lastTransitionTime },
      { type: 'ContainersReady', status: 'True' },
    ],
  });
  await world.run(MINUTE_MS);
  const what = 'Kubernetes has lost contact with the host h3 of sea-3';
  expect(conditionsOf(world)['Ready']).toContain(`${what}; see kubectl describe node h3`);
  await world.run(5 * MINUTE_MS);
  expect(conditionsOf(world)['Ready']).toContain(
    `${what}. Start it again. For a host that is permanently off: kubectl taint nodes h3 node.kubernetes.io/out-of-service=nodeshutdown:NoExecute`,
  );
});

test('a missing StorageClass is named, although only an event of the claim says so', async () => {
  const world = new World();
  for (const ordinal of [1, 2, 3]) world.kubernetes.hostless.add(`${NAME}-${ordinal}`);
  const claim = { kind: 'PersistentVolumeClaim', name: `data-${NAME}-1` };
  const message = 'storageclass.storage.k8s.io "fast" not found';
  world.server.put({
    kind: 'Event',
    metadata: { namespace: NAMESPACE, name: 'e1' },
    type: 'Warning',
    reason: 'ProvisioningFailed',
    message,
    involvedObject: claim,
  });
  world.startOperator('a');
  world.apply(NAME, { replicas: 3 });
  await world.run(MINUTE_MS);
  const told = `sea-1 is waiting for a volume. data-sea-1: ${message}; see kubectl describe pod sea-1`;
  expect(conditionsOf(world)['Progressing']).toContain(told);
  expect(conditionsOf(world)['Ready']).toContain(told);
});

test('a new cluster has a status before its first object is written', async () => {
  const world = new World();
  world.startOperator('a');
  await world.run(MINUTE_MS);
  world.apply(NAME, { replicas: 3 });
  await world.run(MINUTE_MS);
  const of = (what: string): number => world.writes.findIndex((write) => write.includes(what));
  expect(of('walrusclusters/status')).toBeGreaterThan(-1);
  expect(of('walrusclusters/status')).toBeLessThan(of('create'));
});
