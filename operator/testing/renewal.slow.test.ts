/** Whole operators that give nodes new volumes. */
import { describe, expect, test } from '@jest/globals';
import { effort } from '../../base/testing/effort.ts';
import { FAST, aboutToBeRenewed, changedBack, classesOf, renewed } from './volumeScenarios.ts';
import { NAMESPACE } from './world.ts';
import type { World } from './world.ts';

const NAME = 'sea';
const MINUTE_MS = 60_000;
const SCENARIO_MS_MAX = 120_000;
/** An operator is killed after the first write, and after each so many-th from there. */
const KILLS_EVERY = effort(40, 1);
/** When the spec is changed back, in s. */
const CHANGES = effort([12, 40], [5, 8, 12, 16, 20, 25, 30, 40, 50, 70, 90]);

/** Every topic needs every node; or one node can be done without. */
const WAYS = [
  ['where every topic needs every node', { replicas: 3, replicasMax: 3 }],
  ['where the other nodes have room for all copies', { replicas: 4, replicasMax: 3 }],
] as const;

function condition(world: World, wanted: string): string {
  const found = world.clusterOf(NAME).status?.conditions.find(({ type }) => type === wanted);
  return `${found?.status} ${found?.reason} ${found?.message}`;
}

describe.each(WAYS)('nodes get volumes of another StorageClass %s', (_, renewal) => {
  test('one after the other', async () => {
    expect(await renewed(renewal)).toBeGreaterThan(10);
  });

  test(
    'also when operators die after any of their writes',
    async () => {
      const count = await renewed(renewal);
      for (let index = 1; index <= count; index += KILLS_EVERY) await renewed(renewal, index);
    },
    SCENARIO_MS_MAX,
  );

  test.each(CHANGES.map((s) => [s]))(
    'and the former kind again when the spec is changed back after %i s',
    (s) => changedBack(renewal, s * 1000),
    SCENARIO_MS_MAX,
  );
});

test('no volume is replaced without a request, and the condition says what to do', async () => {
  const world = await aboutToBeRenewed({ replicas: 3, replicasMax: 3 });
  world.apply(NAME, { storage: { ...FAST, replaceVolumes: false } });
  await world.run(MINUTE_MS);
  expect(condition(world, 'ConfigurationValid')).toBe(
    'False OtherStorageClass Not of the StorageClass fast: the volumes of nodes 1, 2, 3. ' +
      'Kubernetes cannot move a volume to another class. To replace them ' +
      'one node at a time, set spec.storage.replaceVolumes to true. With a host to spare, the annotation walrus.io/move does so without ever missing a replica',
  );
  expect(classesOf(world)).toBe('disk,disk,disk');
  expect(world.breaches).toEqual([]);
});

test('a node keeps its volume if the others lack free space, or it has the only replica', async () => {
  const world = await aboutToBeRenewed({ replicas: 4, replicasMax: 3 });
  const nodes = world.kubernetes.nodesOf(NAMESPACE, NAME);
  nodes.departureRefusal = 'NoRoom';
  world.apply(NAME, { storage: FAST });
  await world.run(MINUTE_MS);
  expect(condition(world, 'ConfigurationValid')).toMatch(
    /^False ReplacementRefused The volume of node 4 cannot be replaced, and the operator retries: /,
  );
  nodes.replicasMax = 4;
  nodes.soleCopies = 2;
  await world.run(MINUTE_MS);
  expect(condition(world, 'ConfigurationValid')).toMatch(
    /^False ReplacementRefused .*node 4 has replicas of 2 segments that the other disks cannot /,
  );
  expect(classesOf(world)).toBe('disk,disk,disk,disk');
  expect(world.breaches).toEqual([]);
});

test('no replica is dropped for a misspelled StorageClass', async () => {
  const world = await aboutToBeRenewed({ replicas: 3, replicasMax: 3 });
  world.apply(NAME, { storage: { ...FAST, storageClassName: 'fsat' } });
  await world.run(MINUTE_MS);
  expect(condition(world, 'ConfigurationValid')).toMatch(/^False .*fsat does not exist/);
  expect(classesOf(world)).toBe('disk,disk,disk');
  world.apply(NAME, { storage: FAST });
  await world.settle(NAME, 10 * MINUTE_MS);
  expect(classesOf(world)).toBe('fast,fast,fast');
});

test('a sole node gets a new volume by scaling to three and back, as its condition advises', async () => {
  const world = await aboutToBeRenewed({ replicas: 1, replicasMax: 1 });
  world.apply(NAME, { storage: FAST });
  await world.run(MINUTE_MS);
  expect(condition(world, 'ConfigurationValid')).toContain('Set spec.replicas to 3');
  for (const replicas of [3, 1]) {
    world.apply(NAME, { replicas, storage: FAST });
    await world.settle(NAME, 10 * MINUTE_MS);
  }
  expect(classesOf(world)).toBe('fast');
  expect(world.breaches).toEqual([]);
});
