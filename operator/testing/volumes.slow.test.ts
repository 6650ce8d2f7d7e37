/** Whole operators whose clusters ask for other volumes. */
import { expect, test } from '@jest/globals';
import { effort } from '../../base/testing/effort.ts';
import { KubeError } from '../kube/api.ts';
import type { Asked } from '../kube/testing/fakeApiServer.ts';
import { NAMESPACE, World } from './world.ts';

const NAME = 'sea';
const MINUTE_MS = 60_000;
/** An operator is killed after the first write, and after each so many-th from there. */
const KILLS_EVERY = effort(6, 1);

async function begun(size = '10Gi', storageClassName?: string): Promise<World> {
  const world = new World();
  world.kubernetes.volumes.addClass('local', false);
  world.startOperator('a');
  const ofClass = storageClassName === undefined ? {} : { storageClassName };
  world.apply(NAME, { storage: { size, ...ofClass } });
  await world.settle(NAME, 5 * MINUTE_MS);
  return world;
}

function condition(world: World, wanted: string): string {
  const found = world.clusterOf(NAME).status?.conditions.find(({ type }) => type === wanted);
  return `${found?.status} ${found?.reason} ${found?.message}`;
}

function podUids({ server }: World): readonly string[] {
  return server.all('Pod').map(({ metadata: { uid } }) => uid);
}

function sizes(...all: readonly string[]): readonly string[] {
  return all.map((size, index) => `data-${NAME}-${index + 1}=${size}`);
}

test('volumes grow one after the other, no pod restarts, and new nodes get the new size', async () => {
  const world = await begun();
  const before = podUids(world);
  world.apply(NAME, { storage: { size: '20Gi' } });
  await world.run(2000);
  expect(condition(world, 'Progressing')).toBe(
    'True GrowingVolumes growing the volume of node 1 from 10Gi to 20Gi',
  );
  await world.settle(NAME, 5 * MINUTE_MS);
  expect(world.kubernetes.volumes.sizes()).toEqual(sizes('20Gi', '20Gi', '20Gi'));
  expect(world.kubernetes.volumes.atOnceMax).toBe(1);
  expect(podUids(world)).toEqual(before);
  world.apply(NAME, { replicas: 4 });
  await world.settle(NAME, 5 * MINUTE_MS);
  expect(world.kubernetes.volumes.sizes()).toEqual(sizes('20Gi', '20Gi', '20Gi', '20Gi'));
  world.apply(NAME, { storage: { size: '5Gi' } });
  await world.run(MINUTE_MS);
  expect(condition(world, 'ConfigurationValid')).toMatch(/^False VolumesCannotShrink The volumes /);
  expect(world.breaches).toEqual([]);
});

test.each([
  'patch persistentvolumeclaims data-sea-1',
  'patch persistentvolumeclaims data-sea-3',
  'delete statefulsets sea',
  'create statefulsets sea',
])('an operator that dies after it did %s: the next one continues', async (write) => {
  const world = await begun();
  const before = podUids(world);
  let hasDied = false;
  world.onWritten = (by) => {
    if (hasDied || world.writes.at(-1) !== `${by.name}: ${write}`) return;
    hasDied = true;
    world.kill(by);
    world.scheduler.schedule(1000, () => world.startOperator('b'));
  };
  world.apply(NAME, { storage: { size: '20Gi' } });
  await world.run(2 * MINUTE_MS);
  await world.settle(NAME, 5 * MINUTE_MS);
  expect(hasDied).toBe(true);
  expect(world.kubernetes.volumes.sizes()).toEqual(sizes('20Gi', '20Gi', '20Gi'));
  expect(podUids(world)).toEqual(before);
  expect(world.breaches).toEqual([]);
});

test(
  'volumes grow, also when the operator dies after any of its writes',
  async () => {
    const grown = async (killedAfter: number): Promise<number> => {
      const world = await begun();
      const before = podUids(world);
      const writes = world.killAfterWrite(killedAfter);
      world.apply(NAME, { storage: { size: '20Gi' } });
      await world.settle(NAME, 5 * MINUTE_MS);
      const { volumes } = world.kubernetes;
      const set = JSON.stringify(world.server.find('StatefulSet', NAMESPACE, NAME));
      expect([
        killedAfter,
        volumes.sizes(),
        volumes.atOnceMax,
        podUids(world),
        world.breaches,
      ]).toEqual([killedAfter, sizes('20Gi', '20Gi', '20Gi'), 1, before, []]);
      expect(set).toContain('{"requests":{"storage":"20Gi"}}');
      return writes.count;
    };
    const count = await grown(0);
    expect(count).toBeGreaterThan(5);
    for (let index = 1; index <= count; index += KILLS_EVERY) await grown(index);
  },
  MINUTE_MS,
);

test('where a file system grows only when a pod starts, each pod restarts in its turn', async () => {
  const world = await begun();
  const before = podUids(world);
  world.kubernetes.volumes.isRemountNeeded = true;
  world.apply(NAME, { storage: { size: '20Gi' } });
  await world.settle(NAME, 40 * MINUTE_MS);
  expect(world.kubernetes.volumes.sizes()).toEqual(sizes('20Gi', '20Gi', '20Gi'));
  expect(podUids(world).filter((uid) => before.includes(uid))).toEqual([]);
  expect(world.breaches).toEqual([]);
});

test('volumes that cannot grow are reported and block nothing, and a new one is larger', async () => {
  const world = await begun('10Gi', 'local');
  world.apply(NAME, { storage: { size: '20Gi', storageClassName: 'local' }, image: 'better' });
  await world.run(5 * MINUTE_MS);
  expect(condition(world, 'ConfigurationValid')).toMatch(
    /^False VolumesCannotGrow Smaller than 20Gi: the volumes of nodes 1, 2, 3\. /,
  );
  const images = world.server
    .all('Pod')
    .map(({ spec }) => (spec as { containers: readonly [{ image: string }] }).containers[0].image);
  expect(images).toEqual(['better', 'better', 'better']);
  world.apply(NAME, { storage: { size: '30Gi', storageClassName: 'local' }, replicas: 4 });
  await world.run(5 * MINUTE_MS);
  expect(world.kubernetes.volumes.sizes()).toEqual(sizes('10Gi', '10Gi', '10Gi', '30Gi'));
  world.apply(NAME, { storage: { size: '10Gi', storageClassName: 'local' } });
  await world.settle(NAME, 5 * MINUTE_MS);
  expect(condition(world, 'ConfigurationValid')).toBe('True Valid ');
  expect(world.breaches).toEqual([]);
});

test("without permission to read StorageClasses, the API server's error is reported", async () => {
  const world = await begun();
  const watch = world.server.onRequest;
  const why = 'the storageclass that provisions the pvc must support resize';
  let isRefusing = true;
  world.server.onRequest = (asked: Asked) => {
    watch(asked);
    const { resource, verb, body } = asked;
    if (resource === 'storageclasses') throw new KubeError(403, 'Forbidden', 'not for you');
    const isGrowth = verb === 'patch' && JSON.stringify(body ?? null).includes('"resources"');
    if (isRefusing && resource === 'persistentvolumeclaims' && isGrowth)
      throw new KubeError(403, 'Forbidden', why);
  };
  world.apply(NAME, { storage: { size: '20Gi' } });
  await world.run(2 * MINUTE_MS);
  const told = `False VolumesCannotGrow The API server does not let the volume of data-sea-1 grow: ${why}.`;
  expect(condition(world, 'ConfigurationValid')).toContain(told);
  const set = world.server.find('StatefulSet', NAMESPACE, NAME);
  expect(JSON.stringify(set)).toContain('{"requests":{"storage":"20Gi"}}');
  isRefusing = false;
  await world.run(15 * MINUTE_MS);
  await world.settle(NAME, 5 * MINUTE_MS);
  expect(world.kubernetes.volumes.sizes()).toEqual(sizes('20Gi', '20Gi', '20Gi'));
  expect(world.breaches).toEqual([]);
});

test.each([
  ['condition', 3],
  ['event', 5],
] as const)(
  'a driver that only expands offline is reported (by %s), and %i volumes are replaced on request',
  async (report, replicas) => {
    const world = await begun();
    world.apply(NAME, { replicas });
    await world.settle(NAME, 5 * MINUTE_MS);
    const before = podUids(world);
    world.kubernetes.volumes.offlineOnly = report;
    world.apply(NAME, { storage: { size: '20Gi' } });
    await world.run(MINUTE_MS);
    expect(condition(world, 'ConfigurationValid')).toMatch(
      /^False VolumesCannotGrow .* does not expand volumes that are in use.*replaceVolumes to true/,
    );
    expect(world.clusterOf(NAME).status?.operation).toBeUndefined();
    expect(podUids(world)).toEqual(before);
    world.apply(NAME, { storage: { size: '20Gi', replaceVolumes: true } });
    await world.settle(NAME, 20 * MINUTE_MS);
    expect(world.breaches).toEqual([]);
    expect(world.kubernetes.volumes.sizes()).toEqual(
      sizes(...Array<string>(replicas).fill('20Gi')),
    );
  },
  MINUTE_MS,
);
