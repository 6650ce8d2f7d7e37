/** Whole operators that move clusters to other hosts. */
import { expect, jest, test } from '@jest/globals';
import { effort } from '../../base/testing/effort.ts';
import { MOVE_ANNOTATION, SPARE_LABEL } from '../api/move.ts';
import { KIND } from '../api/walrusCluster.ts';
import { ModelAdmin } from './modelAdmin.ts';
import { MovingCluster, NAME, NEW_POOL, moved, movedSlowly } from './moveScenarios.ts';
import { classesOf } from './volumeScenarios.ts';
import { NAMESPACE, World } from './world.ts';

const MINUTE_MS = 60_000;
const SCENARIO_MS_MAX = 300_000;
/** An operator is killed after the first write, and after each so many-th from there. */
const KILLS_EVERY = effort(19, 1);
const CANCELS_EVERY_MS = effort(19_000, 1000);

function says({ world }: MovingCluster, wanted: string): string {
  const found = world.clusterOf(NAME).status?.conditions.find(({ type }) => type === wanted);
  return `${found?.reason} ${found?.message}`;
}

function spares({ world }: MovingCluster): readonly string[] {
  const pods = world.server.all('Pod').map(({ metadata }) => metadata);
  return pods.filter((pod) => SPARE_LABEL in (pod['labels'] as object)).map(({ name }) => name);
}

test.each([1, 3, 4])('%i nodes move to another pool and class, each one once', async (count) => {
  const sea = await MovingCluster.start(count);
  sea.move('first', NEW_POOL);
  const { generation } = sea.world.clusterOf(NAME).metadata;
  await sea.completed();
  expect(classesOf(sea.world)).toBe(Array(count).fill('fast').join());
  expect(sea.world.actions.filter((action) => action === 'ReplaceDisk')).toHaveLength(count);
  expect(sea.world.clusterOf(NAME).metadata.generation).toBe(generation);
  const events = sea.world.server.all('Event');
  expect(events.filter(({ type }) => type === 'Warning')).toEqual([]);
  expect(events.map(({ reason }) => reason)).toEqual(
    expect.arrayContaining(['MoveStarted', 'MoveFinished']),
  );
});

test(
  'a move survives the death of the operator after any of its writes',
  async () => {
    const count = await moved();
    expect(count).toBeGreaterThan(20);
    for (let index = 1; index <= count; index += KILLS_EVERY) await moved(index);
  },
  SCENARIO_MS_MAX,
);

test('the rollout of the new placement waits for a slow move', async () => {
  await expect(movedSlowly()).resolves.toBeUndefined();
});

test('only a new name moves the cluster again, also if the status was lost', async () => {
  const sea = await MovingCluster.start(3);
  sea.move('first');
  await sea.completed();
  const { volumes } = sea;
  sea.annotate('');
  await sea.until(() => sea.world.clusterOf(NAME).status?.completedMove === undefined);
  sea.annotate('first');
  await sea.completed();
  expect(sea.volumes).toEqual(volumes);
  sea.move('second');
  await sea.completed();
});

test(
  'a move can be cancelled at any moment, and resumed',
  async () => {
    for (let afterMs = 1000; afterMs < 70_000; afterMs += CANCELS_EVERY_MS) {
      const sea = await MovingCluster.start(3);
      sea.move('first');
      await sea.world.run(afterMs);
      sea.annotate('');
      await sea.until(() => sea.world.isSettled(NAME));
      expect([sea.nodes.members.toSorted(), sea.nodes.leaving.size]).toEqual([[1, 2, 3], 0]);
      sea.annotate('first');
      await sea.completed();
    }
  },
  SCENARIO_MS_MAX,
);

test('a cluster that is created with the annotation has nothing to move', async () => {
  const world = new World();
  world.apply(NAME, {});
  const metadata = { namespace: NAMESPACE, name: NAME, annotations: { [MOVE_ANNOTATION]: 'old' } };
  world.server.put({ kind: KIND, metadata });
  world.startOperator('a');
  await world.settle(NAME, 5 * MINUTE_MS);
  expect(world.clusterOf(NAME).status?.completedMove).toBe('old');
  expect([world.actions, world.breaches]).toEqual([['Bootstrap'], []]);
});

test('the status asks for the hosts that are missing, and the move continues with them', async () => {
  const sea = await MovingCluster.start(3);
  sea.newHosts = 0;
  sea.move('first', NEW_POOL);
  await sea.world.run(MINUTE_MS);
  expect(says(sea, 'Progressing')).toMatch(/node 4 to join: .* for 4 nodes.*Add a host.*move-/);
  sea.newHosts = 3;
  await sea.world.run(2 * MINUTE_MS);
  expect(says(sea, 'Progressing')).toMatch(/node 1 to join: .* for 4 nodes.*Add a host/);
  expect(sea.world.clusterOf(NAME).status?.move).toEqual({ name: 'first', movedNodes: 2 });
  sea.newHosts = 4;
  await sea.completed();
});

test('five nodes fit into a pool of five: the spare frees its host for the last one', async () => {
  const sea = await MovingCluster.start(5);
  sea.newHosts = 5;
  sea.move('first', NEW_POOL);
  await sea.completed();
  expect(sea.volumes).toHaveLength(5);
});

test('a wrong selector and class can be corrected while the spare waits', async () => {
  const sea = await MovingCluster.start(3);
  sea.newHosts = 0;
  const placement = { ...NEW_POOL.placement, nodeSelector: { pool: 'typo' } };
  sea.move('first', { placement, storage: { size: '1Gi', storageClassName: 'typo' } });
  await sea.world.run(MINUTE_MS);
  sea.world.apply(NAME, NEW_POOL);
  await sea.world.run(MINUTE_MS);
  expect(classesOf(sea.world)).toBe('disk,disk,disk,fast');
  sea.newHosts = 4;
  await sea.completed();
});

test.each([2, 3])('node %i moves although its pod is deleted and cannot return', async (id) => {
  const sea = await MovingCluster.start(3);
  sea.move('first');
  await sea.until(() => sea.nodes.leaving.has(3));
  sea.isUndisturbed = false;
  const path = `/api/v1/namespaces/${NAMESPACE}/pods/${NAME}-${id}`;
  sea.world.server.request('user', { method: 'DELETE', path, body: {} });
  await sea.completed();
  expect(sea.nodes.lostDisks.size).toBe(0);
});

test.each([2, 4])(
  'the move continues after node %i has lost its host',
  async (id) => {
    const sea = await MovingCluster.start(3);
    sea.move('first');
    await sea.until(() => sea.nodes.leaving.has(3));
    sea.isUndisturbed = false;
    sea.world.kubernetes.loseHost(NAMESPACE, `${NAME}-${id}`);
    await sea.completed();
    expect(sea.volumes).toHaveLength(3);
  },
  SCENARIO_MS_MAX,
);

test('a move is not complete until the first nodes have a template that changed on the way', async () => {
  const sea = await MovingCluster.start(3);
  const { world } = sea;
  sea.move('first');
  await sea.until(() => sea.nodes.leaving.has(1));
  sea.isUndisturbed = false;
  world.apply(NAME, { placement: NEW_POOL.placement });
  await sea.until(() => world.clusterOf(NAME).status?.completedMove === 'first');
  const placed = { spec: { nodeSelector: NEW_POOL.placement.nodeSelector } };
  expect(world.server.all('Pod')).toMatchObject([placed, placed, placed]);
});

test('no pod can be evicted during a move', async () => {
  const sea = await MovingCluster.start(3);
  const { server } = sea.world;
  const evictable = (): number =>
    server.all('Pod').filter((pod) => server.mayBeEvicted(pod)).length;
  sea.move('first');
  await sea.until(() => sea.nodes.leaving.has(3));
  expect(evictable()).toBe(0);
  await sea.completed();
  await sea.until(() => evictable() === 3);
});

test('the spare has its label until it becomes a regular node', async () => {
  const sea = await MovingCluster.start(3);
  sea.move('first');
  await sea.until(() => sea.nodes.leaving.has(3));
  expect(spares(sea)).toEqual(['sea-4']);
  sea.world.apply(NAME, { replicas: 4 });
  await sea.completed();
  expect(spares(sea)).toEqual([]);
});

test('a paused strategy and a lack of free space hold the move, and the status says so', async () => {
  const sea = await MovingCluster.start(3);
  sea.move('first', { upgrade: { strategy: 'Paused', catchUpTimeout: '10m' } });
  await sea.world.run(MINUTE_MS);
  expect(says(sea, 'Progressing')).toContain('spec.upgrade.strategy is Paused');
  sea.nodes.departureRefusal = 'NoRoom';
  sea.world.apply(NAME, { upgrade: { strategy: 'Rolling', catchUpTimeout: '10m' } });
  await sea.world.run(MINUTE_MS);
  expect(says(sea, 'ConfigurationValid')).toMatch(/^ReplacementRefused .*cancel the move/);
  sea.nodes.departureRefusal = null;
  await sea.completed();
});

test('a move goes to smaller volumes, once the data fits', async () => {
  const sea = await MovingCluster.start(3);
  sea.nodes.departureRefusal = 'NoRoom';
  sea.move('smaller', { storage: { size: '512Mi' } });
  await sea.world.run(MINUTE_MS);
  expect(says(sea, 'ConfigurationValid')).toMatch(/^ReplacementRefused/);
  sea.nodes.departureRefusal = null;
  await sea.completed();
  expect(sea.world.kubernetes.volumes.sizes()).toEqual(
    [1, 2, 3].map((id) => `data-sea-${id}=512Mi`),
  );
});

test('no decommission begins while the leader does not say who is leaving', async () => {
  const sea = await MovingCluster.start(3);
  const silence = jest.spyOn(ModelAdmin.prototype, 'nodes').mockResolvedValue(null);
  sea.move('first', NEW_POOL);
  await sea.world.run(MINUTE_MS).finally(() => silence.mockRestore());
  expect(sea.world.writes).not.toContain('a: POST decommission');
  expect(says(sea, 'Progressing')).toContain('it is not known whether a node is leaving');
  await sea.completed();
});
