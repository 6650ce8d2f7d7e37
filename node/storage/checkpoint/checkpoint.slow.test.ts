/** D3: a file that loses its end is damage, a power cut is not, and a start reads little. */
import { describe, expect, test } from '@jest/globals';
import { isWalrusError } from '../../../base/errors.ts';
import { atOnce } from '../../../base/scheduling/sliced.ts';
import { runBlocking } from '../../../base/system/operationRunner.ts';
import { testSeeds } from '../../../base/testing/seeds.ts';
import { KIB, MIB, offset } from '../../../base/units.ts';
import { damageFile, FILE_DAMAGES, type FileDamage } from '../../sim/fileDamage.ts';
import type { SimDiskState } from '../../sim/simDisk.ts';
import { Catalog, CATALOG_PATH } from '../catalog/catalog.ts';
import { CHECKPOINT_PATH } from './checkpoint.ts';
import { openStorage, openStorageInSlices } from '../engine.ts';
import type { StartProgress } from '../engineOptions.ts';
import { arenaPath } from '../geometry.ts';
import { readSuperblocks, SUPERBLOCK_PATH, superblockWrites } from '../identity/superblock.ts';
import { countArenaReads } from '../testing/arenas.ts';
import { makeBatch } from '../testing/batches.ts';
import { JournalWorld } from '../testing/journalWorld.ts';
import { LEADER, StorageWorld } from '../testing/storageWorld.ts';

async function close({ engine, clock }: StorageWorld): Promise<void> {
  const closed = engine.close();
  clock.run();
  await closed;
}

function append(world: StorageWorld, id: number, count: number, bytes = KIB): void {
  const replica = world.replica(id);
  for (let at = 0; at < count; at += 1) replica.append(makeBatch(replica.tail, { bytes }), LEADER);
  world.clock.run();
}

function sealAll(world: StorageWorld): void {
  atOnce(world.engine.noteSealed(() => true));
  world.clock.run();
}

function damage(world: StorageWorld, path: string, how: FileDamage, image?: SimDiskState): void {
  const { disk, random } = world;
  damageFile(disk, { path, damage: how, random, image: image ?? disk.snapshotState() });
}

function arenaBytesOfStart(world: StorageWorld): number {
  world.clock.clear();
  return countArenaReads(world.disk, () => world.open());
}

describe.each(['a kill', 'a power cut', 'a clean stop'])('after %s', (end) => {
  const FILES = ['superblock', 'catalog', 'checkpoint', 'arena', 'journal'];
  const cases = FILES.flatMap((name) => FILE_DAMAGES.map((how) => [name, how] as const));

  test.each(cases)('a %s that is %s never passes for a shorter log', async (name, how) => {
    for (const seed of testSeeds(4)) {
      const world = new JournalWorld(seed, 3, { sizeBytes: 256 * KIB, holdMs: 60_000 });
      const { disk, clock } = world;
      world.appendToAll();
      const image = disk.snapshotState();
      world.add();
      world.engine.raiseFormat(5);
      for (let group = 0; group < 6; group += 1) {
        world.append(1, 30 * KIB);
        world.appendToAll();
      }
      world.replica(2).fence(7, () => undefined);
      clock.advance(1500);
      const tails = world.engine.replicas().map(({ tail }) => tail);
      if (end === 'a clean stop') await close(world);
      if (end === 'a kill') disk.kill();
      else disk.crash();
      const path = disk.paths().find((each) => each.includes(name));
      if (path !== undefined) damage(world, path, how, image);
      // The second start must not have forgotten what the first one found.
      for (let start = 0; start < 2; start += 1) {
        clock.clear();
        try {
          world.open();
        } catch (error) {
          expect(isWalrusError(error, 'DISK_FAILED', 'WRONG_DATA_DIR')).toBe(true);
          expect(['superblock', 'catalog', 'journal']).toContain(name);
          continue;
        }
        const replicas = world.engine.replicas();
        expect(replicas.map((each, at) => (each.damage ? tails[at] : each.tail))).toEqual(tails);
        expect(world.replica(2).fenceEpoch).toBe(7);
        if (name === 'checkpoint') expect(world.engine.damaged()).toEqual([]);
        clock.run();
        disk.crash();
      }
    }
  });
});

test('an older superblock of the same boot is rejected, since it would hide the journal', () => {
  const world = new StorageWorld();
  const image = world.disk.snapshotState();
  world.engine.noteRegistered();
  world.disk.kill();
  damage(world, SUPERBLOCK_PATH, 'older', image);
  expect(() => world.open()).toThrow('storage/superblock is an older copy');
});

test('a catalog from before its rewrite is rejected, until the checkpoint is removed', () => {
  const world = new StorageWorld();
  const snapshot = new Uint8Array(90 * KIB).fill(1);
  let image = world.disk.snapshotState();
  for (let id = 1; id <= 14; id += 1) {
    world.create(id).learnProducers(snapshot);
    world.clock.run();
    if (id < 14) world.engine.deleteReplica(world.replica(id).segmentId);
    if (id === 10) image = world.disk.snapshotState();
  }
  expect(world.disk.open(CATALOG_PATH).sizeBytes()).toBeLessThan(MIB / 2);
  world.disk.crash();
  damage(world, CATALOG_PATH, 'older', image);
  expect(() => world.open()).toThrow('storage/catalog has been cut short, or is an older copy');
  world.disk.remove(CHECKPOINT_PATH);
  expect(world.open().replicas()).toHaveLength(1);
});

test('a start of an earlier release voids the checkpoint, whatever that has changed', async () => {
  const world = new StorageWorld();
  const { disk } = world;
  world.create(1);
  append(world, 1, 3);
  await close(world);
  const { newest } = readSuperblocks(disk)!;
  runBlocking(disk, superblockWrites({ ...newest, writes: newest.writes + 1 }, 0));
  Catalog.create(disk);
  expect(world.open().replicas()).toEqual([]);
});

test('a checkpoint from an earlier clean stop hides no later record', async () => {
  const world = new StorageWorld();
  world.create(1);
  append(world, 1, 3);
  await close(world);
  const image = world.disk.snapshotState();
  world.open();
  append(world, 1, 2);
  world.disk.crash();
  damage(world, CHECKPOINT_PATH, 'older', image);
  expect(world.open().replicas()).toMatchObject([{ tail: 5, damage: null }]);
});

test('an append to a sealed replica is found after a power cut', () => {
  for (const seed of testSeeds(10)) {
    const world = new StorageWorld(seed);
    world.create(1);
    append(world, 1, 3);
    sealAll(world);
    world.crash();
    world.replica(1).append(makeBatch(3), LEADER);
    while (world.replica(1).durableTail < 4) world.clock.step();
    expect(world.crash().replicas()).toMatchObject([{ tail: 4, damage: null }]);
  }
});

test('a sealed replica in a cut arena is damaged at the start', () => {
  const world = new StorageWorld();
  world.create(1);
  append(world, 1, 3);
  sealAll(world);
  world.disk.crash();
  world.disk.open(arenaPath(0)).truncate(2 * KIB);
  expect(world.open().damaged()).toEqual([1]);
});

test('a sealed replica that a reader has found damaged stays so after a restart', () => {
  const world = new StorageWorld();
  world.create(1);
  append(world, 1, 3);
  sealAll(world);
  world.rot(1, 0, 140);
  expect(world.crash().replicas()).toMatchObject([{ tail: 3, damage: null }]);
  expect(() => world.replica(1).read(offset(0), offset(3), MIB)).toThrow('is damaged at offset 0');
  world.clock.run();
  expect(world.crash().damaged()).toEqual([1]);
});

test('damage that a start cannot find leaves a suspect, until the scrub has read it', () => {
  const world = new StorageWorld();
  world.create(1);
  append(world, 1, 3);
  sealAll(world);
  world.replica(1).condemn('a read has failed');
  for (let start = 0; start < 2; start += 1) {
    sealAll(world);
    world.clock.advance(1500);
    expect(world.crash().damaged()).toEqual([]);
    expect(world.engine.scrubFile.suspects()).toEqual([1]);
  }
  world.engine.scrubFile.noteIntact(world.replica(1).segmentId);
  world.clock.advance(1500);
  expect(world.crash().scrubFile.suspects()).toEqual([]);
});

describe.each([5, 20])('with %i sealed replicas, a start', (sealedCount) => {
  function aged(): StorageWorld {
    const world = new StorageWorld();
    for (let id = 0; id <= sealedCount; id += 1) {
      if (id === sealedCount) sealAll(world);
      world.create(id + 1);
      append(world, id + 1, 20, 10 * KIB);
    }
    return world;
  }

  function expectWhole(world: StorageWorld): void {
    append(world, sealedCount + 1, 1);
    for (const replica of world.engine.replicas()) {
      const { tail } = replica;
      expect(replica.scrub(offset(0), MIB).nextOffset).toBe(tail);
      expect(replica.read(offset(tail - 1), tail, 1).nextOffset).toBe(tail);
      expect(tail).toBe(replica.segmentId > sealedCount ? 21 : 20);
    }
  }

  test('reads two headers of the open one after a clean stop', async () => {
    const world = aged();
    await close(world);
    expect(arenaBytesOfStart(world)).toBeLessThan(KIB);
    expectWhole(world);
  });

  test('reads only the rest of the open block after a power cut', () => {
    const world = aged();
    world.disk.crash();
    expect(arenaBytesOfStart(world)).toBeLessThan(1.25 * MIB);
    expectWhole(world);
  });

  test('reads all last blocks once if the checkpoint is lost', async () => {
    const world = aged();
    await close(world);
    world.disk.remove(CHECKPOINT_PATH);
    expect(arenaBytesOfStart(world)).toBeGreaterThan(sealedCount * 50 * KIB);
    await close(world);
    expect(arenaBytesOfStart(world)).toBeLessThan((sealedCount + 1) * KIB);
    expectWhole(world);
  });
});

test('a rescue tool reads a sealed replica instead of its summary', () => {
  const world = new StorageWorld();
  const { disk, clock, random } = world;
  world.create(1);
  append(world, 1, 3);
  sealAll(world);
  world.rot(1, 0, 140);
  disk.kill();
  expect(openStorage({ disk, clock, random, rescans: true }).damaged()).toEqual([1]);
});

test('a long start pauses, reports its progress, and can be ended there', () => {
  const world = new StorageWorld();
  const { disk, clock, random } = world;
  for (const id of [1, 2, 3]) world.create(id);
  clock.run();
  disk.kill();
  let nowMs = 0;
  clock.monotonicMs = () => (nowMs += 100);
  const seen: StartProgress[] = [];
  const onProgress = (progress: StartProgress): void => {
    if (seen.push(progress) === 2) throw new Error('Stopped');
  };
  const start = openStorageInSlices({ disk, clock, random, onProgress });
  expect(start.next().done).toBe(false);
  expect(() => atOnce(start)).toThrow('Stopped');
  expect(seen).toEqual([1, 2].map((doneCount) => ({ doneCount, totalCount: 3 })));
  expect(world.open().replicas()).toHaveLength(3);
});
