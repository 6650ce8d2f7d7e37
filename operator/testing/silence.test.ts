/** What people are told when the operator or hosts are gone. */
import { expect, test } from '@jest/globals';
import { findingsOf } from '../inspect/findings.ts';
import { statusText } from '../inspect/statusText.ts';
import type { KubeRequest } from '../kube/api.ts';
import type { Stored } from '../kube/listWatch.ts';
import { NAMESPACE, World } from './world.ts';

const NAME = 'sea';
const MINUTE_MS = 60_000;

test('a cluster is not reported ready without a recent status from an operator', async () => {
  const world = new World();
  const { server } = world;
  const { operator } = world.startOperator('a');
  world.apply(NAME, { replicas: 1 });
  await world.settle(NAME, 5 * MINUTE_MS);
  const headOf = async (agoMs = 0): Promise<string> => {
    const api = {
      request: (request: KubeRequest) => Promise.resolve(server.request('user', request)),
    };
    const findings = await findingsOf(api, world.clusterOf(NAME), server.nowMs + agoMs);
    return statusText(findings).slice(0, 2).join('\n');
  };
  const outdated =
    /^ocean\/sea {2}unknown: it was ready when its operator last reported\nNo operator .*, so this /;
  expect(await headOf()).toMatch(/^ocean\/sea {2}ready\n/);
  expect(await headOf(5 * MINUTE_MS)).toMatch(outdated);
  const stopped = operator.stop();
  await world.run(MINUTE_MS);
  await stopped;
  expect(await headOf()).toMatch(outdated);
});

/** Their nodes do not answer, and Kubernetes has not noticed anything. */
function loseHosts({ server, kubernetes }: World, names: readonly string[]): void {
  for (const name of names) {
    const { spec, status } = server.find('Pod', NAMESPACE, name) as unknown as Stored;
    const metadata = { namespace: NAMESPACE, name };
    server.put({
      kind: 'Pod',
      metadata,
      spec: { ...(spec as object), nodeName: `host-of-${name}` },
    });
    kubernetes.statuses.set(name, status as object);
  }
}

/** Kubernetes notices it. */
function silence({ kubernetes }: World, name: string): void {
  const conditions = [
    { type: 'Ready', status: 'False' },
    { type: 'ContainersReady', status: 'True' },
  ];
  kubernetes.statuses.set(name, { ...kubernetes.statuses.get(name), conditions });
}

function conditionOf(world: World, wanted: string): { message: string } | undefined {
  return world.clusterOf(NAME).status?.conditions.find(({ type }) => type === wanted);
}

const LOST = ['sea-2', 'sea-3'];

test.each([
  ['an operator that runs on', { isKilled: false, withinMs: 20_000 }],
  ['another operator once the lease has ended', { isKilled: true, withinMs: 35_000 }],
])('two of three hosts are gone at once, and %s says so', async (_, { isKilled, withinMs }) => {
  const world = new World();
  const first = world.startOperator('a');
  world.apply(NAME, { replicas: 3 });
  await world.settle(NAME, 5 * MINUTE_MS);
  world.kubernetes.nodesOf(NAMESPACE, NAME).hasStaleStatus = true;
  loseHosts(world, LOST);
  if (isKilled) {
    world.kill(first);
    world.startOperator('b');
  }
  await world.run(withinMs);
  const ready = conditionOf(world, 'Ready');
  const available = conditionOf(world, 'Available');
  expect(ready).toMatchObject({ status: 'False', reason: 'NodesNotReady' });
  expect(ready?.message).toBe(
    'Not serving or not caught up: nodes 2, 3. Without them, the metadata has no leader: bring them back. ' +
      'No response from sea-2, sea-3. If this persists, see kubectl describe node host-of-sea-2 host-of-sea-3',
  );
  expect(available).toMatchObject({ status: 'False', reason: 'NoLeader' });
  for (const name of LOST) silence(world, name);
  await world.run(20_000);
  expect(conditionOf(world, 'Degraded')).toMatchObject({
    status: 'True',
    reason: 'NodesDown',
    message:
      'Down: nodes 2, 3. Kubernetes has lost contact with the host host-of-sea-2 of sea-2, the host host-of-sea-3 of sea-3; ' +
      'see kubectl describe node host-of-sea-2 host-of-sea-3',
  });
  expect(world.breaches).toEqual([]);
});
