/** Deleted records leave the files, and nothing else does. */
import { expect, test } from '@jest/globals';
import { KIB, MIB, offset, segmentId } from '../../../base/units.ts';
import { arenaPath, CHUNK_BYTES } from '../geometry.ts';
import { makeBatch } from '../testing/batches.ts';
import { EmbeddedWorld } from '../testing/embeddedWorld.ts';
import { filesWith } from '../testing/filesWith.ts';
import { JournalWorld } from '../testing/journalWorld.ts';
import { LEADER, StorageWorld } from '../testing/storageWorld.ts';
import { ERASURE_TIMING } from './eraser.ts';

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const ARENA = [arenaPath(0)];
const BUSY = 1000;

class World extends StorageWorld {
  /** Fills a new replica with batches that repeat a text. */
  write(id: number, text: string, count: number, bytes = 10 * KIB): void {
    this.create(id);
    this.append(id, text, count, bytes);
  }

  append(id: number, text: string, count: number, bytes: number): void {
    const replica = this.replica(id);
    const content = { text: text.repeat(bytes / text.length) };
    for (let done = 0; done < count; done += 1) {
      replica.append(makeBatch(replica.tail, content), LEADER);
      this.clock.advance(5);
    }
  }

  delete(id: number, isExplicit = true): void {
    if (isExplicit) this.engine.eraseSoon(segmentId(id));
    this.engine.deleteReplica(segmentId(id));
    this.clock.advance(5);
  }

  /** Lets time pass on a disk that is not idle. */
  async work(durationMs: number, tickMs = ERASURE_TIMING.tickMs): Promise<void> {
    if (!this.engine.replica(segmentId(BUSY))) this.create(BUSY);
    for (let leftMs = durationMs; leftMs > 0; leftMs -= tickMs / 2) {
      this.append(BUSY, 'busy', 1, 16 * KIB);
      await this.clock.advanceSettled(tickMs / 2);
    }
  }

  async stop(): Promise<void> {
    const closed = this.engine.close();
    await this.clock.advanceSettled(1000);
    await closed;
  }

  /** Checks all of a replica, and returns how many records it has. */
  verify(id: number): number {
    const replica = this.replica(id);
    expect(replica.damage).toBeNull();
    return replica.scrub(offset(0), 64 * MIB).nextOffset;
  }
}

test('erases an explicit deletion within three minutes, and retention within 25 hours', async () => {
  const world = new World();
  const tickMs = 30 * MINUTE_MS;
  world.write(1, 'expired.', 1, 2 * MIB);
  world.write(2, 'deleted.', 20);
  world.write(3, 'kept....', 20);
  world.engine.eraser.begin();
  world.delete(1, false);
  world.delete(2);
  await world.work(3 * MINUTE_MS);
  expect(filesWith(world.disk, 'deleted.')).toEqual([]);
  await world.stop();
  world.open().eraser.begin({ ...ERASURE_TIMING, tickMs });
  await world.work(23 * HOUR_MS, tickMs);
  expect(filesWith(world.disk, 'expired.')).toEqual(ARENA);
  await world.work(2.5 * HOUR_MS, tickMs);
  expect(filesWith(world.disk, 'expired.')).toEqual([]);
  world.crash();
  expect(world.verify(3)).toBe(20);
});

test('an idle disk erases everything durably, and then has no timer', async () => {
  const world = new World();
  world.engine.eraser.begin();
  world.write(1, 'expired.', 1, 9 * MIB);
  world.delete(1, false);
  await world.clock.advanceSettled(MINUTE_MS);
  expect(world.clock.timerCount).toBe(0);
  world.disk.crash();
  expect(filesWith(world.disk, 'expired.')).toEqual([]);
});

test.each(['running', 'stopped', 'killed', 'opened by another release'])(
  'erases free blocks, and what lies behind the frames of their new owners: %s',
  async (how) => {
    const world = new World();
    await world.stop();
    world.open();
    world.write(1, 'deleted.', 1500);
    world.delete(1);
    world.write(2, 'kept....', 5, 1500 * KIB);
    world.write(3, 'kept....', 30, 7 * KIB);
    expect(filesWith(world.disk, 'deleted.')).toEqual(ARENA);
    if (how === 'stopped') await world.stop();
    else if (how === 'killed') world.disk.kill();
    else if (how !== 'running') {
      world.engine.eraser.save = () => undefined; // the file of the first stop stays
      await world.stop();
    }
    if (how !== 'running') {
      world.clock.clear();
      world.open();
    }
    world.engine.eraser.begin();
    await world.work(4 * MINUTE_MS);
    expect(filesWith(world.disk, 'deleted.')).toEqual([]);
    world.append(2, 'later...', 1, 100 * KIB);
    world.crash();
    expect([world.verify(2), world.verify(3)]).toEqual([6, 30]);
  },
);

test('checks nothing after a clean stop that left nothing', async () => {
  const world = new World();
  world.write(1, 'kept....', 20);
  await world.stop();
  expect(world.open().eraser.pendingBytes).toBe(0);
  expect(world.crash().eraser.pendingBytes).toBeGreaterThan(0);
});

test('leaves a replica whole until its deletion is durable', async () => {
  const world = new World();
  world.write(1, 'deleted.', 20);
  world.engine.eraser.begin();
  world.disk.hangSyncs();
  world.delete(1);
  await world.clock.advanceSettled(10 * MINUTE_MS);
  expect(world.engine.eraser.writtenBytes).toBe(0);
  expect(filesWith(world.disk, 'deleted.')).toEqual(ARENA);
});

test('leaves what is appended while it reads a chunk', async () => {
  const world = new World();
  world.write(1, 'kept....', 1, KIB);
  world.write(2, 'deleted.', 1);
  world.delete(2);
  const { arenas } = world.engine.parts;
  const readAside = arenas.readAside.bind(arenas);
  arenas.readAside = async (into, address) => {
    const error = await readAside(into, address);
    arenas.readAside = readAside;
    world.append(1, 'kept....', 1, KIB);
    world.write(3, 'new.....', 1, KIB);
    return error;
  };
  world.engine.eraser.begin();
  await world.clock.advanceSettled(2 * MINUTE_MS);
  expect(filesWith(world.disk, 'deleted.')).toEqual([]);
  world.crash();
  expect([world.verify(1), world.verify(3)]).toEqual([2, 1]);
});

test('leaves a damaged replica whole, and the blocks of its unfinished repair', async () => {
  const world = new World();
  world.write(1, 'first...', 1, KIB);
  world.append(1, 'behind..', 1, KIB);
  world.clock.advance(5000);
  world.rot(1, 0, 140);
  world.disk.remove('storage/checkpoint');
  world.crash().eraser.begin();
  expect(world.replica(1).tail).toBe(0);
  world.engine.beginRebuild(segmentId(1)).append(makeBatch(0, { text: 'repaired' }));
  await world.clock.advanceSettled(10 * MINUTE_MS);
  expect(filesWith(world.disk, 'behind..')).toEqual(ARENA);
  expect(filesWith(world.disk, 'repaired')).toEqual(ARENA);
});

test('leaves the frames behind an end that is wrong', async () => {
  const world = new World();
  world.write(1, 'first...', 1, KIB);
  const block = world.log(1).record.blocks[0]!;
  const { end } = block;
  world.append(1, 'behind..', 1, KIB);
  block.end = end;
  world.write(2, 'deleted.', 1);
  world.delete(2);
  world.engine.eraser.begin();
  await world.clock.advanceSettled(MINUTE_MS);
  expect(filesWith(world.disk, 'deleted.')).toEqual([]);
  expect(filesWith(world.disk, 'behind..')).toEqual(ARENA);
});

test('erases the dead records of the journal', async () => {
  const world = new JournalWorld(1);
  world.engine.eraser.begin();
  const id = world.add();
  world.replica(id).append(makeBatch(0, { text: 'deleted.' }), LEADER);
  world.append(1);
  await world.clock.advanceSettled(2000);
  expect(filesWith(world.disk, 'deleted.')).toContain(world.journalPath);
  world.delete(id);
  await world.clock.advanceSettled(MINUTE_MS);
  expect(filesWith(world.disk, 'deleted.')).toEqual([]);
  world.disk.crash();
  world.restart();
});

test.each([1, 2, 3])('loses nothing to appends and crashes during erasures (%i)', async (seed) => {
  const world = new JournalWorld(seed);
  let writtenBytes = 0;
  for (let life = 0; life < 8; life += 1) {
    world.engine.eraser.begin({ tickMs: 2, urgentMs: 4, routineMs: 24 });
    for (let step = 0; step < 60; step += 1) {
      world.step();
      await world.clock.advanceSettled(2);
    }
    world.checkContent();
    writtenBytes += world.engine.eraser.writtenBytes;
    world.disk.crash();
    world.restart();
  }
  expect(writtenBytes).toBeGreaterThan(100 * KIB);
});

test('steady retention reuses its blocks, and zeroes almost none', async () => {
  const world = new World();
  const segmentMs = 8 * HOUR_MS;
  const batchCount = 500;
  world.engine.eraser.begin({ ...ERASURE_TIMING, tickMs: 10 * MINUTE_MS });
  for (let id = 1; id <= 15; id += 1) {
    world.create(id);
    if (id > 4) world.delete(id - 4, false);
    for (let count = 0; count < batchCount; count += 10) {
      world.append(id, 'steady..', 10, 16 * KIB);
      await world.clock.advanceSettled((10 * segmentMs) / batchCount);
    }
  }
  const { eraser, acceptedBytes } = world.engine;
  expect(acceptedBytes).toBeGreaterThan(100 * MIB);
  expect(eraser.writtenBytes).toBeLessThan(2 * CHUNK_BYTES);
});

test.each(['stays open', 'is closed', 'is killed'])(
  'an embedded store erases a deleted topic and a drained one if it %s',
  async (how) => {
    const world = new EmbeddedWorld();
    let store = world.open();
    for (const name of ['deleted', 'drained', 'kept']) store.topic(name).push(`${name}-record`);
    await world.settle(store.flushed());
    store.deleteTopic('deleted');
    await world.settle(store.topic('drained').deleteBefore(1));
    if (how === 'is killed') store = world.restart();
    if (how === 'is closed') await world.settle(store.close());
    else await world.clock.advanceSettled(MINUTE_MS);
    expect(filesWith(world.disk, 'deleted-record')).toEqual([]);
    expect(filesWith(world.disk, 'drained-record')).toEqual([]);
    expect([...world.restart().topic('kept').records(0)]).toHaveLength(1);
  },
);
