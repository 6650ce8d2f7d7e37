import { setImmediate } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import { crc32c } from '../../../base/binary/crc32c.ts';
import { WalrusError } from '../../../base/errors.ts';
import { between, chance, pick } from '../../../base/system/random.ts';
import { testSeeds } from '../../../base/testing/seeds.ts';
import { KIB, MIB, offset } from '../../../base/units.ts';
import { splitBatches } from '../../../protocol/recordBatch.ts';
import { type DeviceReads, Loading } from '../read/deviceReads.ts';
import type { OpenStorageOptions } from '../engineOptions.ts';
import { CHUNK_BYTES } from '../geometry.ts';
import { makeBatch } from '../testing/batches.ts';
import { SlowCache } from '../testing/slowCache.ts';
import { LEADER, StorageWorld } from '../testing/storageWorld.ts';

/** One replica with one record in each batch, on a disk whose page cache is slow. */
class Streaming {
  readonly world: StorageWorld;
  readonly cache: SlowCache;
  /** The checksums of its batches. */
  readonly sums: number[] = [];

  constructor(seed = 1, options: Partial<OpenStorageOptions> = {}) {
    const world = (this.world = new StorageWorld(seed));
    this.cache = new SlowCache(world.disk, world.clock, world.random);
    world.open = () => (world.engine = this.cache.open(options));
    world.crash();
    world.create(1);
    world.clock.run();
  }

  append(bytes: number): void {
    const batch = makeBatch(this.sums.length, { bytes });
    this.world.replica(1).append(batch, LEADER);
    this.sums.push(crc32c(batch));
  }

  /** Appends batches that are synced one by one. @returns how many bytes were written directly. */
  stream(totalBytes: number, batchBytes = 200_000, after = (): unknown => null): number {
    const before = this.cache.directBytes;
    for (let left = totalBytes; left > 0; left -= batchBytes) {
      this.append(batchBytes);
      this.world.clock.advance(2);
      after();
    }
    return this.cache.directBytes - before;
  }

  untilDirect(): void {
    for (let tries = 0; this.stream(1) === 0; tries += 1) expect(tries).toBeLessThan(200);
  }

  /** The checksums of the stored batches from an offset on. */
  read(from = 0): number[] {
    const replica = this.world.replica(1);
    const { bytes } = replica.read(offset(from), replica.tail, 64 * MIB);
    return splitBatches(bytes).map((batch) => crc32c(batch));
  }

  expectWholeAfterCrash(): void {
    this.world.clock.run();
    this.world.crash();
    expect(this.read()).toEqual(this.sums);
  }
}

test('a stream that nobody reads bypasses a slow page cache', () => {
  const streaming = new Streaming();
  expect(streaming.stream(18 * MIB)).toBeGreaterThan(7 * MIB);
  streaming.expectWholeAfterCrash();
});

test('a large group is written directly in one piece', () => {
  const streaming = new Streaming();
  streaming.untilDirect();
  const before = streaming.cache.directCount;
  for (let count = 0; count < 15; count += 1) streaming.append(200_000);
  streaming.world.clock.advance(2);
  expect(streaming.cache.directCount - before).toBe(1);
  streaming.expectWholeAfterCrash();
});

test.each([
  [200_000, true],
  [30_000, false],
])('batches of %d bytes: the first chunk of the next segment is direct: %p', (bytes, isDirect) => {
  const streaming = new Streaming();
  const { world, cache } = streaming;
  streaming.untilDirect();
  streaming.stream(5 * MIB);
  world.create(2);
  const before = cache.directBytes;
  for (let count = 0; count * bytes < 3 * MIB; count += 1) {
    world.replica(2).append(makeBatch(count, { bytes }), LEADER);
    world.clock.advance(2);
  }
  expect(cache.directBytes > before).toBe(isDirect);
});

test.each([{ directWrites: false }, { sync: 'none' as const }])(
  'no direct writes with %j',
  (options) => {
    expect(new Streaming(1, options).stream(14 * MIB)).toBe(0);
  },
);

test('small appends stay in the page cache', () => {
  expect(new Streaming().stream(14 * MIB, 30 * KIB)).toBe(0);
});

test('a stream that turns into small appends goes back to the page cache', () => {
  const streaming = new Streaming();
  streaming.untilDirect();
  expect(streaming.stream(70_000, 1000)).toBeGreaterThan(0);
  expect(streaming.stream(10_000, 1000)).toBe(0);
  streaming.expectWholeAfterCrash();
});

test('a stream stays in the page cache while it is read', () => {
  const streaming = new Streaming();
  const { sums } = streaming;
  const readLast = (): void => expect(streaming.read(sums.length - 1)).toEqual(sums.slice(-1));
  streaming.stream(14 * MIB);
  streaming.untilDirect();
  readLast();
  expect(streaming.stream(9 * MIB, 200_000, readLast)).toBe(0);
  streaming.untilDirect();
});

test.each(['before', 'during'])(
  'pages that are loaded %s a direct write need another load',
  async (when) => {
    const streaming = new Streaming();
    const { world, sums } = streaming;
    Object.assign(world.disk, { isCached: false });
    const deviceReads = world.crash().deviceReads as DeviceReads;
    streaming.untilDirect();
    const { address } = world.log(1).record.blocks.at(-1)!;
    const finishLoads = (): Promise<void> => {
      world.clock.advance(world.disk.faults.readMs.max + 2);
      return setImmediate();
    };
    deviceReads.readAhead([{ address, end: address + CHUNK_BYTES }]);
    if (when === 'before') await finishLoads();
    expect(streaming.stream(1)).toBeGreaterThan(0);
    await finishLoads();
    const readLast = (): number[] => streaming.read(sums.length - 1);
    expect(deviceReads.attempt(readLast)).toBeInstanceOf(Loading);
    await finishLoads();
    expect(deviceReads.attempt(readLast)).toEqual(sums.slice(-1));
  },
);

test('the page cache takes what the file system refuses to write directly', () => {
  const streaming = new Streaming();
  streaming.untilDirect();
  streaming.cache.refuses = () => true;
  streaming.stream(5 * MIB);
  streaming.expectWholeAfterCrash();
});

test('a direct write that finds the disk full is made again', () => {
  const streaming = new Streaming();
  const { clock, engine } = streaming.world;
  streaming.untilDirect();
  streaming.cache.refuses = () => {
    throw new WalrusError('DISK_FULL', 'No space');
  };
  streaming.stream(1);
  expect(engine.problem?.code).toBe('DISK_FULL');
  streaming.cache.refuses = () => false;
  clock.run();
  expect(engine.problem).toBeNull();
  streaming.expectWholeAfterCrash();
});

test('a direct write that fails is final', () => {
  const streaming = new Streaming();
  streaming.untilDirect();
  streaming.world.disk.failWrites();
  streaming.stream(1);
  expect(streaming.world.engine.health.state).toBe('READ_ONLY');
  expect(streaming.world.replica(1).durableTail).toBe(streaming.sums.length - 1);
});

test('no write erases the mark of a block that begins with small batches', () => {
  const streaming = new Streaming();
  const { world } = streaming;
  streaming.untilDirect();
  const { blocks } = world.log(1).record;
  streaming.stream(1, 4 * MIB - (blocks.at(-1)?.end ?? 0) - 200);
  streaming.append(200);
  world.clock.run(); // marks the new block
  streaming.append(200);
  world.clock.advance(2);
  expect(blocks.at(-1)?.end).toBeLessThan(KIB);
  // Only the mark says that the first of these two batches was durable.
  for (const position of [140, 460]) world.rot(1, blocks.length - 1, position);
  expect(world.crash().damaged()).toEqual([1]);
});

test.each(testSeeds(6))('a crash loses nothing that is durable (seed %i)', (seed) => {
  const streaming = new Streaming(seed);
  const { world, sums, cache } = streaming;
  const { random, clock } = world;
  for (let crash = 0; crash < 2; crash += 1) {
    cache.refuses = () => false;
    streaming.untilDirect();
    cache.refuses = () => chance(random, 0.02);
    for (let left = between(random, 2, 25); left > 0; left -= 1) {
      streaming.append(between(random, 1, pick(random, [300, 9000, 400_000])));
      if (chance(random, 0.7)) clock.advance(pick(random, [0, 0, 1, 60]));
    }
    const { durableTail } = world.replica(1);
    world.crash();
    expect(world.replica(1).tail).toBeGreaterThanOrEqual(durableTail);
    sums.length = world.replica(1).tail;
    expect(streaming.read()).toEqual(sums);
  }
});
