import { expect, jest, test } from '@jest/globals';
import type { DiskFile } from '../../base/system/disk.ts';
import { WalrusError } from '../../base/errors.ts';
import { KIB, MIB, offset } from '../../base/units.ts';
import { ArenaSet } from './arenaSet.ts';
import { Loading } from './deviceReads.ts';
import { QUEUED_BYTES_MAX } from './pageLoader.ts';
import { makeBatch } from './testing/batches.ts';
import { LEADER, StorageWorld } from './testing/storageWorld.ts';

const PAGE_BYTES = 4 * KIB;
const BATCH_COUNT = 240;

/** A log of 24 MB on a disk whose page cache is empty after a start. */
function coldLog(options: { readonly isCached?: boolean; readonly failsAside?: boolean } = {}) {
  const world = new StorageWorld();
  const written = world.create(1);
  for (let at = 0; at < BATCH_COUNT; at += 1) {
    written.append(makeBatch(at, { bytes: 100_000 }), LEADER);
  }
  world.clock.run();
  const cached = new Set<number>();
  const missed = { blocking: 0, aside: 0 };
  const touch = (kind: keyof typeof missed, position: number, length: number): void => {
    for (let page = Math.floor(position / PAGE_BYTES); page * PAGE_BYTES < position + length;) {
      if (!cached.has(page)) missed[kind] += PAGE_BYTES;
      cached.add(page);
      page += 1;
    }
  };
  const open = world.disk.open.bind(world.disk);
  const watched = (file: DiskFile): DiskFile => {
    const read = file.read.bind(file);
    file.read = (into, position) => {
      touch('blocking', position, into.length);
      return read(into, position);
    };
    file.readAsync = async (into, position) => {
      await Promise.resolve();
      if (options.failsAside === true) throw new WalrusError('DISK_FAILED', 'Cannot read');
      touch('aside', position, into.length);
      return into.length;
    };
    return file;
  };
  Object.assign(world.disk, {
    open: (path: string) => (path.includes('arena') ? watched(open(path)) : open(path)),
    deviceReadBytes: () => (options.isCached === true ? 0 : missed.blocking + missed.aside),
  });
  const engine = world.crash();
  cached.clear();
  missed.blocking = 0;
  const readNow = (from: number) => world.replica(1).read(offset(from), offset(1000), MIB);
  /** Reads as a fetch does. @returns the next offset. */
  const read = async (from: number): Promise<number> => {
    return (await engine.deviceReads.run(() => readNow(from))).nextOffset;
  };
  const readAll = async (from: number): Promise<void> => {
    for (let at = from; at < BATCH_COUNT;) at = await read(at);
  };
  return { world, engine, missed, read, readNow, readAll };
}

test('no read of a cold log waits for the device on the event loop', async () => {
  const { missed, readAll } = coldLog();
  await readAll(0);
  expect(missed.blocking).toBe(0);
  expect(missed.aside).toBeGreaterThan(22 * MIB);
});

test('searches and reads at any place leave the event loop too', async () => {
  const { world, engine, missed, read } = coldLog();
  await read(0);
  const { blocking } = missed;
  for (const from of [200, 90]) expect(await read(from)).toBe(from + 10);
  const digest = await engine.deviceReads.run(() => world.replica(1).digestAt(offset(150)));
  expect(missed.blocking).toBe(blocking);
  expect(digest).toBe(world.replica(1).digestAt(offset(150)));
  expect(world.replica(1).damage).toBeNull();
});

test('with a full queue, a reader at the tail does not wait, and another one gets its turn', async () => {
  const { world, engine, missed, read, readNow } = coldLog();
  await read(0);
  const before = missed.aside;
  for (let from = 20; from < BATCH_COUNT; from += 10)
    engine.deviceReads.attempt(() => readNow(from), true);
  const other = engine.deviceReads.attempt(() => readNow(150));
  world.create(2).append(makeBatch(0, { bytes: 100 }), LEADER);
  world.clock.run();
  const tail = engine.deviceReads.attempt(() => world.replica(2).read(offset(0), offset(1), MIB));
  expect(tail).toMatchObject({ nextOffset: 1 });
  await (other as Loading).done;
  await new Promise((resolve) => setImmediate(resolve));
  expect(missed.aside - before).toBeLessThan(QUEUED_BYTES_MAX + 4 * MIB);
  expect(engine.deviceReads.attempt(() => readNow(235))).toBeInstanceOf(Loading);
  expect(await read(235)).toBe(BATCH_COUNT);
});

test('a failed load is left to the real read', async () => {
  const { missed, readAll } = coldLog({ failsAside: true });
  await readAll(0);
  expect(missed.blocking).toBeGreaterThan(22 * MIB);
});

test('a closed engine loads nothing more, and resumes no reader', async () => {
  const { world, engine, read } = coldLog();
  await read(0);
  const onRead = jest.fn();
  void read(100).then(onRead, onRead);
  const closed = engine.close();
  const loads = jest.spyOn(ArenaSet.prototype, 'readAside');
  world.clock.run();
  await closed;
  await new Promise((resolve) => setImmediate(resolve));
  expect([loads.mock.calls, onRead.mock.calls]).toEqual([[], []]);
  loads.mockRestore();
});

test.each(['a pause', 'a commit that hangs'])(
  'loads end once the page cache has served them all, until %s',
  async (cause) => {
    const { world, engine, readNow, readAll } = coldLog({ isCached: true });
    const isLoading = (from: number): boolean =>
      engine.deviceReads.attempt(() => readNow(from)) instanceof Loading;
    for (let pass = 0; pass < 3; pass += 1) {
      await readAll(0);
      // Until the loader has forgotten the rest of the log.
      for (let second = 0; second < 25; second += 1) {
        world.clock.advance(1000);
        await engine.deviceReads.run(() => readNow(0));
      }
    }
    expect(isLoading(100)).toBe(false);
    world.disk.hangWrites();
    if (cause !== 'a pause') world.create(2);
    world.clock.advance(cause === 'a pause' ? 30_000 : 300);
    expect(isLoading(150)).toBe(true);
  },
);
