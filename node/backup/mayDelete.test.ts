/** Who may delete from a backup. The longer cases are in ownership.slow.test.ts. */
import assert from 'node:assert/strict';
import { test } from '@jest/globals';
import { DECIDE_ON_BACKUPS } from '../../protocol/peer/tiering.ts';
import { reportOf } from '../testing/tiering/backupFixtures.ts';
import {
  cloneOf,
  drop,
  startSuccessor,
  original,
  runAll,
  startBeside,
} from '../testing/tiering/sharedStore.ts';
import type { TieredCluster } from '../testing/tiering/tieredCluster.ts';

function standings(...worlds: TieredCluster[]): string {
  return worlds.map(({ metadata }) => metadata.tiering.standing).join();
}

test('a cluster on cloned disks stays out of the store, and both clusters report it', async () => {
  const { world, topic } = await original();
  const clone = cloneOf(world);
  await world.run(3000);
  await startBeside(world, clone);
  await drop(clone, topic);
  await runAll(30_000, clone, world);
  assert.deepEqual(await world.verify(topic), []);
  assert.match(clone.findings, /is not backed up/);
  assert.match(world.findings, /Another cluster with this id/);
  await assert.rejects(clone.backUp(), /does not write there/);
  await (await world.restored()).checkLog(topic, world.written.get(topic));
  await world.ask(DECIDE_ON_BACKUPS, { type: 'Claim' });
  await drop(world, topic);
  await runAll(20_000, clone, world);
  assert.equal(standings(world, clone), 'Owner,Copy');
  assert.deepEqual(world.keysIn('topics'), []);
});

/** The original has written nothing since the copy, and the copy is in a hurry to delete. */
test('a copy that writes first deletes nothing, and a restore asks which to take', async () => {
  const { world, topic } = await original(1, { backupIntervalMs: 600_000 });
  const clone = cloneOf(world, { backupIntervalMs: 200, backupRetentionMs: 200 });
  await startBeside(world, clone);
  await drop(clone, topic);
  await clone.run(3000);
  await runAll(15_000, world, clone);
  assert.deepEqual(await world.verify(topic), []);
  assert.equal(standings(world, clone), 'Shared,Shared');
  const message = await reportOf(world).then(String, (error: unknown) => String(error));
  const kept = [];
  for (const [name] of message.matchAll(/\d+-\d{13}\.\d+/g))
    kept.push((await reportOf(world, { name })).partitions.some((each) => each.topic === topic));
  assert.deepEqual(kept.sort(), [false, true]);
  await world.run(10_000);
  await world.ask(DECIDE_ON_BACKUPS, { type: 'Claim' });
  await runAll(5000, clone, world);
  assert.equal(standings(world, clone), 'Owner,Copy');
  await (await world.restored()).checkLog(topic, world.written.get(topic));
});

test('an original that returns deletes nothing that its successor has adopted', async () => {
  const { world, topic } = await original();
  const successor = await startSuccessor(world, 2, {});
  const { clusterId } = world.metadata;
  await successor.ask(DECIDE_ON_BACKUPS, { type: 'Adopt', clusterId });
  await drop(world, topic);
  await world.ask(DECIDE_ON_BACKUPS, { type: 'Claim' });
  await world.run(20_000);
  assert.deepEqual(await successor.verify(topic), []);
  assert.match(world.findings, /has adopted its objects/);
  world.store.objects.delete(`sim/${clusterId}/successors/${successor.metadata.clusterId}`);
  await world.until(
    () => world.keysIn(`${clusterId}/topics`).length === 0 && world.findings === '',
  );
});
