import { expect, jest, test } from '@jest/globals';
import type { DiskFile } from '../../../base/system/disk.ts';
import { WalrusError } from '../../../base/errors.ts';
import { KIB, MIB, offset } from '../../../base/units.ts';
import { Loading } from './deviceReads.ts';
import { QUEUED_BYTES_MAX } from './pageLoader.ts';
import { makeBatch } from '../testing/batches.ts';
import { LEADER, StorageWorld } from '../testing/storageWorld.ts';

const PAGE_BYTES = 4 * KIB;
const BATCH_COUNT = 240;

function pagesOf(position: number, length: number): number[] {
  const first = Math.floor(position / PAGE_BYTES);
  const count = Math.ceil((position + length) / PAGE_BYTES) - first;
  return Array.from({ length: count }, (_, at) => first + at);
}

/** A log of 24 MB on a disk whose page cache is empty after a start. */
function coldLog() {
  const world = new StorageWorld();
  const written = world.create(1);
  for (let at = 0; at < BATCH_COUNT; at += 1) {
    written.append(makeBatch(at, { bytes: 100_000 }), LEADER);
  }
  world.clock.run();
  const cached = new Set<number>();
  const missed = { blocking: 0, aside: 0 };
  /** Reads that cover this position fail. */
  const sector = { position: -1 };
  const touch = (kind: keyof typeof missed, position: number, length: number): void => {
    for (const page of pagesOf(position, length)) {
      if (!cached.has(page)) missed[kind] += PAGE_BYTES;
      cached.add(page);
    }
  };
  const open = world.disk.open.bind(world.disk);
  const watched = (file: DiskFile): DiskFile => {
    const read = file.read.bind(file);
    file.read = (into, position) => {
      touch('blocking', position, into.length);
      return read(into, position);
    };
    file.readCached = (into, position) =>
      pagesOf(position, into.length).every((page) => cached.has(page)) &&
      read(into, position) === into.length;
    const write = file.write.bind(file);
    file.write = (bytes, position) => {
      write(bytes, position);
      for (const page of pagesOf(position, bytes.length)) cached.add(page);
    };
    file.readAsync = async (into, position) => {
      await Promise.resolve();
      if (position <= sector.position && sector.position < position + into.length)
        throw new WalrusError('DISK_FAILED', 'Cannot read');
      touch('aside', position, into.length);
      return read(into, position);
    };
    return file;
  };
  Object.assign(world.disk, {
    open: (path: string) => (path.includes('arena') ? watched(open(path)) : open(path)),
    isCached: false,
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
  return { world, engine, cached, sector, missed, read, readNow, readAll };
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

test('only the thread pool tries a bad sector, and only the reads that cover it fail', async () => {
  const { world, sector, missed, read, readAll } = coldLog();
  sector.position = world.log(1).record.blocks.at(-2)!.address + 2 * MIB;
  await expect(readAll(0)).rejects.toThrow(/is damaged.*Cannot read/);
  expect(await read(0)).toBe(10);
  expect(await read(BATCH_COUNT - 1)).toBe(BATCH_COUNT);
  expect(missed.blocking).toBe(0);
});

test('a scrub and a duplicate append leave the event loop too', async () => {
  const { world, engine, missed } = coldLog();
  expect(world.replica(1).append(makeBatch(7, { bytes: 100_000 }), LEADER)).toBe(8);
  const piece = await engine.deviceReads.run(() => world.replica(1).scrub(offset(150), MIB));
  expect([piece.nextOffset, missed.blocking]).toEqual([160, 0]);
});

test('a new record behind old ones is loaded ahead of a replay', async () => {
  const { world, engine, cached, missed, read, readNow } = coldLog();
  const slow = world.create(2);
  for (const at of [0, 1]) {
    world.clock.advance(60_000);
    slow.append(makeBatch(at, { bytes: 5000 }), LEADER);
    world.clock.advance(100);
  }
  await read(0);
  cached.clear();
  for (let from = 40; from < BATCH_COUNT; from += 10)
    engine.deviceReads.attempt(() => readNow(from));
  const before = missed.aside;
  const { nextOffset } = await engine.deviceReads.run(() => slow.read(offset(1), offset(2), MIB));
  expect([nextOffset, missed.blocking]).toEqual([2, 0]);
  expect(missed.aside - before).toBeLessThan(12 * MIB);
});

test('a large producer snapshot is read by the disk thread, which finds its damage', async () => {
  const { world, engine } = coldLog();
  for (const id of [2, 3, 4]) world.create(id).learnProducers(new Uint8Array(MIB).fill(id));
  world.clock.run();
  world.disk.rot('storage/producers-3', 100);
  const firstByteOf = async (id: number): Promise<number | undefined> => {
    const { reads } = world.disk.counts;
    const snapshot = engine.deviceReads.run(() => world.replica(id).producerSnapshot);
    expect(world.disk.counts.reads).toBe(reads);
    world.clock.run();
    return (await snapshot)[0];
  };
  expect([await firstByteOf(2), await firstByteOf(3)]).toEqual([2, undefined]);
  expect([2, 3].map((id) => world.replica(id).hasProducerSnapshot)).toEqual([true, false]);
});

test('a closed engine loads nothing more, and resumes no reader', async () => {
  const { world, engine, read } = coldLog();
  await read(0);
  const onRead = jest.fn();
  void read(100).then(onRead, onRead);
  const closed = engine.close();
  const loads = jest.spyOn(engine.parts.arenas, 'readAside');
  world.clock.run();
  await closed;
  await new Promise((resolve) => setImmediate(resolve));
  expect([loads.mock.calls, onRead.mock.calls]).toEqual([[], []]);
  loads.mockRestore();
});

test('a cached record needs no load, also later and while the disk hangs, until it is evicted', () => {
  const { world, engine, cached, missed } = coldLog();
  const replica = world.create(2);
  replica.append(makeBatch(0), LEADER);
  world.clock.advance(60_000);
  world.disk.hangWrites();
  world.create(3);
  world.clock.advance(1000);
  const read = () => engine.deviceReads.attempt(() => replica.read(offset(0), offset(1), MIB));
  expect(read()).toMatchObject({ nextOffset: 1 });
  cached.clear();
  expect(read()).toBeInstanceOf(Loading);
  expect(missed.blocking).toBe(0);
});

test('a second replay of a log is never interrupted, and loads nothing', async () => {
  const { world, engine, missed, readAll, readNow } = coldLog();
  await readAll(0);
  world.clock.advance(60_000);
  const loads = jest.spyOn(engine.parts.arenas, 'readAside');
  for (let from = 0; from < BATCH_COUNT; from += 10)
    expect(engine.deviceReads.attempt(() => readNow(from))).toMatchObject({
      nextOffset: from + 10,
    });
  expect([loads.mock.calls, missed.blocking]).toEqual([[], 0]);
  loads.mockRestore();
});

test('a read continues with what it has if the rest is not cached, but not with a small part', async () => {
  const { world, engine, cached, readAll } = coldLog();
  await readAll(0);
  world.clock.advance(60_000);
  const log = world.log(1);
  const isInLastBlock = (at: number): boolean =>
    log.cursorAt(log.floorByOffset(at)!.place).blockIndex === log.record.blocks.length - 1;
  const first = Array.from({ length: BATCH_COUNT }, (_, at) => at).findIndex(isInLastBlock);
  for (const page of pagesOf(log.record.blocks.at(-1)!.address, MIB)) cached.delete(page);
  const give = jest.fn();
  const buffers = { take: (sizeBytes: number) => new Uint8Array(sizeBytes), give };
  const read = (from: number) =>
    engine.deviceReads.attempt(() =>
      world.replica(1).read(offset(from), offset(1000), MIB, buffers),
    );
  expect(read(first - 7)).toMatchObject({ nextOffset: first });
  expect(read(first - 2)).toBeInstanceOf(Loading);
  expect(give).toHaveBeenCalledTimes(1);
});

test('a client overtakes background readers, which do not fill its queue, and all finish', async () => {
  const { engine, read, readNow } = coldLog();
  await read(0);
  const order: string[] = [];
  const copies = Array.from({ length: 10 }, async (_, at) => {
    await engine.deviceReads.run(() => readNow(20 + 20 * at), 'background');
    order.push('background');
  });
  const fetch = async (): Promise<void> => {
    const attempt = () => engine.deviceReads.attempt(() => readNow(230), true);
    for (let result = attempt(); result instanceof Loading; result = attempt()) await result.done;
    order.push('client');
  };
  await Promise.all([...copies, fetch()]);
  expect(order).toHaveLength(11);
  expect(order.indexOf('client')).toBeLessThan(4);
});
