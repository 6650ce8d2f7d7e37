/** Replays on a file system that cannot tell what is cached, so that every read needs a load. */
import { expect, test } from '@jest/globals';
import { BufferPool } from '../../../base/binary/bufferPool.ts';
import { concatBytes } from '../../../base/binary/bytes.ts';
import { ResponseBuffers } from '../../../base/binary/responseBuffers.ts';
import { WalrusError } from '../../../base/errors.ts';
import type { DiskFile } from '../../../base/system/disk.ts';
import { SeededRandom, between } from '../../../base/system/random.ts';
import { KIB, MIB, offset, segmentId } from '../../../base/units.ts';
import { BLOCK_DATA_START } from '../blocks/blockHeader.ts';
import { encodeFrame, frameBytes, newFrameHeader } from '../blocks/frame.ts';
import { ARENA_BYTES, arenaPath } from '../geometry.ts';
import { makeBatch } from '../testing/batches.ts';
import { LEADER, StorageWorld } from '../testing/storageWorld.ts';
import type { ReadResult } from '../types.ts';
import { Loading } from './deviceReads.ts';
import { UNCONFIRMED_MS } from './pageLoader.ts';

const BATCH_BYTES = 50_000;

function settle(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

/** Logs on a disk whose reads can be counted and held up. */
class Backlog {
  readonly world = new StorageWorld();
  readonly pool = new BufferPool({ maxFreeBytes: 32 * MIB, spoils: true });
  readonly readBytes = { blocking: 0, aside: 0 };
  /** Reads in the thread pool wait for this. */
  device: Promise<unknown> = Promise.resolve();
  /** Reads that cover this position fail. */
  badPosition = -1;
  failureCount = 0;
  readonly #batches = new Map<number, Uint8Array[]>();

  constructor(count: number, bytes = BATCH_BYTES) {
    const { disk } = this.world;
    this.write(1, count, { bytes });
    const open = disk.open.bind(disk);
    Object.assign(disk, {
      open: (path: string) => (path.includes('arena') ? this.#watch(open(path)) : open(path)),
      isCached: false,
    });
    this.world.crash();
    this.readBytes.blocking = 0;
  }

  write(id: number, count: number, { text = `log ${id}`, bytes = BATCH_BYTES } = {}): void {
    this.world.create(id);
    this.#batches.set(id, []);
    for (let at = 0; at < count; at += 1) this.append(id, makeBatch(at, { text, bytes }));
    this.world.clock.advance(100);
  }

  append(id: number, batch: Uint8Array): void {
    this.world.replica(id).append(batch, LEADER);
    this.#batches.get(id)!.push(batch);
  }

  /** One attempt of a fetch, whose response is then sent. Checks what it returns. */
  attempt(from: number, { id = 1, maxBytes = MIB, limit = 10_000 } = {}): number | Loading {
    const buffers = new ResponseBuffers(this.pool);
    const read = (): ReadResult =>
      this.world.replica(id).read(offset(from), offset(limit), maxBytes, buffers);
    try {
      const result = this.world.engine.deviceReads.attempt(read);
      if (result instanceof Loading) return result;
      const expected = concatBytes(this.#batches.get(id)!.slice(from, result.nextOffset));
      expect(Buffer.compare(result.bytes, expected)).toBe(0);
      expect(result.nextOffset).toBeLessThanOrEqual(limit);
      if (result.nextOffset > from + 1) expect(expected.length).toBeLessThanOrEqual(maxBytes);
      return result.nextOffset;
    } finally {
      buffers.release();
    }
  }

  /** @returns the next offset */
  async fetch(from: number, options: Parameters<Backlog['attempt']>[1] = {}): Promise<number> {
    for (let count = 0; count < 16; count += 1) {
      const result = this.attempt(from, options);
      if (!(result instanceof Loading)) return result;
      await result.done;
    }
    throw new Error(`The read from ${from} makes no progress`);
  }

  async replay(from = 0): Promise<void> {
    for (let at = from; at < this.#batches.get(1)!.length;) at = await this.fetch(at);
  }

  #watch(file: DiskFile): DiskFile {
    const read = file.read.bind(file);
    file.read = (into, position) => {
      this.readBytes.blocking += into.length;
      return read(into, position);
    };
    file.readAsync = async (into, position) => {
      await this.device;
      if (position <= this.badPosition && this.badPosition < position + into.length) {
        this.failureCount += 1;
        throw new WalrusError('DISK_FAILED', 'Cannot read');
      }
      this.readBytes.aside += into.length;
      return read(into, position);
    };
    return file;
  }
}

test('a replay loads each byte about once', async () => {
  const backlog = new Backlog(400);
  await backlog.replay();
  expect(backlog.readBytes.aside).toBeLessThan(1.1 * 400 * BATCH_BYTES);
});

test('the next read is ready before it is asked for', async () => {
  const backlog = new Backlog(1);
  backlog.write(2, 100);
  const next = await backlog.fetch(0, { id: 2 });
  await settle();
  expect(backlog.attempt(next, { id: 2 })).toBeGreaterThan(next);
});

test('readers with any limits, who repeat reads and pause, get the right batches', async () => {
  const backlog = new Backlog(300);
  const random = new SeededRandom(1);
  const sizes = [1, 60 * KIB, 200 * KIB, MIB, MIB, 8 * MIB];
  const replay = async (): Promise<void> => {
    for (let at = 0; at < 300;) {
      const maxBytes = sizes[between(random, 0, sizes.length - 1)]!;
      const next = await backlog.fetch(at, { maxBytes, limit: at + between(random, 1, 60) });
      expect(next).toBeGreaterThan(at);
      if (between(random, 0, 5) > 0) at = next;
      if (between(random, 0, 20) === 0) backlog.world.clock.advance(UNCONFIRMED_MS);
    }
  };
  await Promise.all([replay(), replay(), replay()]);
  expect(backlog.world.replica(1).damage).toBeNull();
});

test('batches that are larger than a read are not read in vain', async () => {
  const backlog = new Backlog(12, 1.5 * MIB);
  await backlog.replay();
  expect(backlog.readBytes.aside).toBeLessThan(12 * 1.5 * MIB + 4 * MIB);
});

test.each([
  ['the header of a frame', 30],
  ['the header of a batch', 50],
  ['a record', 20_000],
])('damage in %s is reported, and everything before it is served', async (_, position) => {
  const backlog = new Backlog(200);
  const { world } = backlog;
  const frameSize = frameBytes(makeBatch(0, { bytes: BATCH_BYTES }).length);
  const { blocks } = world.log(1).record;
  world.rot(1, blocks.length - 2, BLOCK_DATA_START + 5 * frameSize + position);
  let at = 0;
  const replay = async (): Promise<void> => {
    while (at < 200) at = await backlog.fetch(at);
  };
  await expect(replay()).rejects.toMatchObject({ code: 'CORRUPT_SEGMENT' });
  expect(world.replica(1).damage?.details).toMatchObject({ offset: at });
  expect(at).toBeGreaterThan(20);
});

test('a bad sector fails only the reads that cover it, and is not tried again', async () => {
  const backlog = new Backlog(200);
  backlog.badPosition = backlog.world.log(1).record.blocks.at(-2)!.address + 300 * KIB;
  await expect(backlog.replay()).rejects.toThrow(/is damaged.*Cannot read/);
  const { failureCount } = backlog;
  await expect(backlog.replay()).rejects.toThrow(/is damaged/);
  expect([await backlog.fetch(199), backlog.failureCount]).toEqual([200, failureCount]);
});

test('a block that another log has taken over meanwhile yields no batch', async () => {
  const backlog = new Backlog(100);
  const { world } = backlog;
  backlog.write(2, 100);
  const next = await backlog.fetch(0, { maxBytes: 200 * KIB });
  const device = Promise.withResolvers<undefined>();
  await settle();
  backlog.device = device.promise;
  const from = await backlog.fetch(next, { maxBytes: 200 * KIB });
  // The frames of both logs have the same positions and offsets, and differ only in their epochs.
  const file = world.disk.open(arenaPath(0));
  for (const [at, { address, end }] of world.log(2).record.blocks.entries()) {
    const bytes = new Uint8Array(end);
    file.read(bytes, address % ARENA_BYTES);
    file.write(bytes, world.log(1).record.blocks[at]!.address % ARENA_BYTES);
  }
  device.resolve(undefined);
  await expect(backlog.fetch(from)).rejects.toMatchObject({ code: 'CORRUPT_SEGMENT' });
});

test.each(['under way', 'ready'])(
  'a replica that is deleted and made again gets nothing from a read that was %s',
  async (state) => {
    const backlog = new Backlog(100);
    const { world } = backlog;
    const next = await backlog.fetch(0);
    if (state === 'ready') await settle();
    world.engine.deleteReplica(segmentId(1));
    world.clock.advance(100);
    backlog.write(1, 100, { text: 'another history' });
    await settle();
    expect(await backlog.fetch(next)).toBeGreaterThan(next);
    expect(world.replica(1).damage).toBeNull();
  },
);

test('while the disk hangs, replays wait, and the event loop reads nothing', async () => {
  const backlog = new Backlog(1);
  const ids = Array.from({ length: 24 }, (_, at) => at + 2);
  for (const id of ids) backlog.write(id, 25);
  const device = Promise.withResolvers<undefined>();
  backlog.device = device.promise;
  backlog.readBytes.blocking = 0;
  const replays = ids.map((id) => backlog.fetch(0, { id }));
  await settle();
  expect(backlog.readBytes.blocking).toBe(0);
  device.resolve(undefined);
  for (const end of await Promise.all(replays)) expect(end).toBeGreaterThan(0);
});

test('a batch that is not written yet comes from memory, whatever the disk has there', async () => {
  const backlog = new Backlog(30);
  const { world } = backlog;
  const lost = makeBatch(30, { text: 'lost in a crash', bytes: 100 });
  backlog.append(1, makeBatch(30, { bytes: 100 }));
  const block = world.log(1).record.blocks.at(-1)!;
  const frame = new Uint8Array(frameBytes(lost.length));
  const position = block.end - frame.length;
  encodeFrame(frame, 0, { ...newFrameHeader(), epoch: block, position }, lost);
  world.disk.open(arenaPath(0)).write(frame, block.address + position);
  await backlog.replay();
  expect(world.replica(1).damage).toBeNull();
});

test('a reader that never waits, and returns after its result has expired, still advances', async () => {
  const backlog = new Backlog(100);
  let at = 0;
  // A fetch does not wait for the disk if its other partitions have enough to return.
  for (let count = 0; count < 20 && at < 100; count += 1) {
    const result = backlog.attempt(at);
    if (!(result instanceof Loading)) at = result;
    await settle();
    backlog.world.clock.advance(6000);
  }
  expect(at).toBe(100);
});
