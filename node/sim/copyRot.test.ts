import { expect, test } from '@jest/globals';
import { TieredCluster } from '../testing/tiering/tieredCluster.ts';
import { batchSpots } from './copyRot.ts';
import { SIM_STORAGE } from './simStorage.ts';

const BATCH_COUNT = 12;

test('finding the batches of a replica that is not loaded yet does not block its node', async () => {
  const world = await new TieredCluster({ nodeCount: 1, storage: SIM_STORAGE.journaled }).start();
  const name = await world.topic({ 'segment.entries': String(BATCH_COUNT) });
  await world.fill(name, BATCH_COUNT + 1, 40_000);
  const { segmentId } = [...world.metadata.segments.values()].find(
    ({ state }) => state === 'SEALED',
  )!;
  const machine = world.machine(0);
  await world.run(5000);
  world.cluster.crash(machine);
  await world.cluster.startAll();
  let blockedCount = 0;
  machine.disk.onBlocking = () => (blockedCount += 1);
  expect([batchSpots(machine, segmentId).length, blockedCount]).toEqual([BATCH_COUNT, 0]);
});
