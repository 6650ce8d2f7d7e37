/** Argo CD shows any other reason of Ready as Degraded (helm/argocd-health.yaml). */
import { expect, jest, test } from '@jest/globals';
import { onSharedHosts, rolled } from './hostScenarios.ts';
import { MovingCluster, NEW_POOL } from './moveScenarios.ts';
import { NAME, PoolTrial } from './poolTrial.ts';
import type { World } from './world.ts';

jest.setTimeout(120_000);

/** Collects each Ready that looks broken. */
function watchReady(world: World): Set<string> {
  const broken = new Set<string>();
  const { onWritten } = world;
  world.onWritten = (by) => {
    const { conditions = [], operation } = world.clusterOf(NAME).status ?? {};
    const { reason = '', message } = conditions.find(({ type }) => type === 'Ready') ?? {};
    if (!['AllNodesServe', 'InProgress'].includes(reason))
      broken.add(`${reason}: ${message} (${operation?.kind}: ${operation?.step})`);
    onWritten(by);
  };
  return broken;
}

test.each([
  ['their own', () => PoolTrial.start()],
  ['shared', onSharedHosts],
])('a rollout of nodes on %s hosts looks broken only if it fails', async (_, start) => {
  const trial = await start();
  const broken = watchReady(trial.world);
  await rolled(trial);
  expect([...broken]).toEqual([]);
  trial.world.kubernetes.badImages.add('bad');
  trial.world.apply(NAME, { image: 'bad' });
  await trial.run(120_000);
  expect(trial.condition('Ready')).toMatch(/^False NewRevisionFails/);
});

test('a move never looks broken', async () => {
  const moving = await MovingCluster.start(3);
  const { world } = moving;
  const broken = watchReady(world);
  moving.move('away', NEW_POOL);
  await moving.until(() => world.clusterOf(NAME).status?.completedMove === 'away');
  expect([...broken]).toEqual([]);
});

test('scaling out and in never looks broken', async () => {
  const { world } = await PoolTrial.start();
  const broken = watchReady(world);
  for (const replicas of [5, 3]) {
    world.apply(NAME, { replicas });
    await world.settle(NAME, 600_000);
  }
  expect([...broken, ...world.breaches]).toEqual([]);
});
