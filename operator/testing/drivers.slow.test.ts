/** Drains and healing with other volume drivers, and beside a node that never joined. */
import { expect, jest, test } from '@jest/globals';
import { ZFS_LABEL, withDriver } from './consentScenarios.ts';
import { ModelPlatform } from './modelPlatform.ts';
import { NAME } from './poolTrial.ts';
import { NAMESPACE } from './world.ts';

const MINUTE_MS = 60_000;

jest.setTimeout(2 * MINUTE_MS);

test.each(['annotation', 'spec'])(
  'a disk of another driver is replaced only by the %s',
  async (way) => {
    const platform = await withDriver(ZFS_LABEL);
    const { trial } = platform;
    await platform.replace(platform.hostOf(2));
    await trial.run(12 * MINUTE_MS);
    expect(trial.nodes.lostDisks.size).toBe(0);
    expect(trial.condition('Ready')).toContain('Set spec.storage.locality to Local');
    const { storage } = trial.world.clusterOf(NAME).spec;
    if (way === 'spec') trial.world.apply(NAME, { storage: { ...storage, locality: 'Local' } });
    else await platform.followAdvice('WalrusClusterNotReady');
    await trial.healed(1);
  },
);

test.each([
  [ZFS_LABEL, 'Local'],
  [null, 'Unknown'],
])('a rollout passes no evacuation of a volume that is bound by %s', async (key, verdict) => {
  const platform = await withDriver(key, { hasUnreplicatedTopic: true });
  const { world, nodes, pool } = platform.trial;
  expect(world.clusterOf(NAME).status?.nodes[2]?.volume).toBe(verdict);
  const { diskId } = nodes.disks.get(3)!;
  nodes.sole.diskIds.push(...Array<string>(6).fill(diskId));
  pool.cordon(platform.hostOf(3));
  await platform.trial.run(10_000);
  world.apply(NAME, { image: 'better' });
  await platform.drain(platform.hostOf(3));
  expect(nodes.sole.diskIds).not.toContain(diskId);
});

test('a node that never joined delays no drain and no repair, and joins later', async () => {
  const platform = await ModelPlatform.start();
  const { trial } = platform;
  trial.world.apply(NAME, { replicas: 4 });
  await trial.run(MINUTE_MS);
  const startMs = trial.world.scheduler.nowMs;
  await platform.replace(platform.hostOf(2), 'ReplacedLate');
  await platform.healed();
  expect(trial.world.scheduler.nowMs - startMs).toBeLessThan(5 * MINUTE_MS);
  expect([trial.nodes.members.toSorted(), trial.nodes.lostDisks.size]).toEqual([[1, 2, 3], 1]);
  platform.addHost();
  await trial.until(() => trial.world.isSettled(NAME));
});

test('a paused cluster says that it will not heal, and heals afterwards', async () => {
  const platform = await ModelPlatform.start();
  const { trial } = platform;
  trial.world.apply(NAME, { paused: true });
  platform.force(platform.hostOf(2));
  await trial.run(MINUTE_MS);
  expect(trial.condition('Ready')).toContain('no new disk while spec.paused is set');
  trial.world.apply(NAME, { paused: false });
  await trial.healed(1);
});

test('a claim template reaches the StatefulSet without a restart, and can be removed', async () => {
  const { trial } = await ModelPlatform.start();
  const { server } = trial.world;
  const { storage } = trial.world.clusterOf(NAME).spec;
  const pods = () => server.all('Pod').map(({ metadata }) => metadata.uid);
  const set = () => server.find('StatefulSet', NAMESPACE, NAME)!['spec'];
  const before = { pods: pods(), set: set() };
  const claimTemplate = { labels: { team: 'ops' }, annotations: { 'example.com/accept': 'true' } };
  trial.world.apply(NAME, { storage: { ...storage, claimTemplate } });
  await trial.run(MINUTE_MS);
  expect(set()).toMatchObject({ volumeClaimTemplates: [{ metadata: claimTemplate }] });
  trial.world.apply(NAME, { storage });
  await trial.run(MINUTE_MS);
  expect({ pods: pods(), set: set() }).toEqual(before);
});
