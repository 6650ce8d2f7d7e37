import { expect, test } from '@jest/globals';
import { BACK_UP } from '../../protocol/peer/tiering.ts';
import { LASTING } from '../testing/tiering/backupFixtures.ts';
import { EVICTED, TieredCluster } from '../testing/tiering/tieredCluster.ts';
import { hasEvicted, localStartOf, remoteOf } from '../state/tiering/remoteLog.ts';

async function backedUp(configs: Record<string, string>) {
  const world = await new TieredCluster({ nodeCount: 1, tiering: LASTING }).start();
  const topic = await world.topic(configs);
  await world.fill(topic, 6);
  await world.backUp();
  return { world, topic };
}

test('a backup waits until a damaged object is uploaded again', async () => {
  const { world, topic } = await backedUp({});
  world.store.objects.delete(world.keysIn('topics')[0]!);
  world.store.rejects = ({ method, key }) =>
    method === 'put' && key.includes('/topics/') ? 'Throttled' : null;
  await world.verify(topic);
  expect(await world.ask(BACK_UP, { ticket: '' })).toMatchObject({
    stage: 'Uploading',
    pendingSegments: 1,
  });
  world.store.rejects = () => null;
  await world.backUp();
  const copy = await world.restored({ nodeCount: 1 });
  expect(await copy.read(topic)).toEqual(world.written.get(topic));
});

test('a backup reports damage that no disk can repair, and does not wait for it', async () => {
  const { world, topic } = await backedUp(EVICTED);
  await world.until(() => hasEvicted(world.metadata, world.partition(topic)));
  world.store.objects.delete(world.keysIn('topics')[0]!);
  await world.verify(topic);
  const { stage, damagedCount } = await world.ask(BACK_UP, { ticket: '' });
  expect(stage).toBe('Saving');
  expect(damagedCount).toBeGreaterThan(0); // it counts ranges, and an object has several
});

test('the records before and after a lost object stay readable', async () => {
  const { world, topic } = await backedUp(EVICTED);
  await world.fill(topic, 24);
  await world.until(() => localStartOf(world.metadata, world.partition(topic)) >= 16);
  const lost = remoteOf(world.partition(topic)).extents[1]!;
  for (const key of world.keysIn('topics'))
    if (key.includes(lost.objectId)) world.store.objects.delete(key);
  expect(await world.verify(topic)).not.toEqual([]);
  const written = world.written.get(topic)!;
  expect(await world.read(topic, 0, lost.from)).toEqual(written.slice(0, lost.from));
  expect(await world.read(topic, lost.to)).toEqual(written.slice(lost.to));
});
