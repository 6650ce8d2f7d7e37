import { expect, test } from '@jest/globals';
import { VERIFY_TAILS } from '../../protocol/peer/tiering.ts';
import { LASTING } from '../testing/tiering/backupFixtures.ts';
import { TieredCluster } from '../testing/tiering/tieredCluster.ts';
import { RECHECK_MS } from './dailyCheck.ts';

async function backedUp() {
  const world = await new TieredCluster({ nodeCount: 1, tiering: LASTING }).start();
  const topic = await world.topic({ 'segment.entries': '4' });
  await world.fill(topic, 6);
  await world.backUp();
  return { world, topic };
}

test('the daily check reports damage that nobody has read, and has it repaired', async () => {
  const { world, topic } = await backedUp();
  expect(world.status?.backup?.check).toBeNull();
  world.store.objects.delete(world.keysIn('topics')[0]!);
  world.store.objects.set(world.keysIn('backups').at(-1)!, new Uint8Array(9));
  await world.until(() => world.findings.includes('failed its check'), 2 * RECHECK_MS);
  expect(world.status?.backup?.check?.problem).toMatch(/backups.* is corrupt/);
  await world.until(() => world.status?.backup?.check?.problem === null, 2 * RECHECK_MS);
  const copy = await world.restored({ nodeCount: 1 });
  expect(await copy.read(topic)).toEqual(world.written.get(topic));
});

test.each(['backups', 'cuts'])('`walrus verify` finds a corrupt object in %s/', async (folder) => {
  const { world } = await backedUp();
  world.store.objects.set(world.keysIn(folder).at(-1)!, new Uint8Array(9));
  expect((await world.ask(VERIFY_TAILS, { from: null })).damage).toContain(`/${folder}/`);
  await world.nextCut();
  await world.nextCut();
  expect((await world.ask(VERIFY_TAILS, { from: null })).damage).toBeNull();
});
