/** A start passes over what is proven to be durable; afterwards all of it is found as before. */
import { describe, expect, test } from '@jest/globals';
import { isWalrusError } from '../../../base/errors.ts';
import { KIB, offset } from '../../../base/units.ts';
import { NO_FAULTS } from '../../sim/simDisk.ts';
import { openArenas } from '../testing/arenas.ts';
import { BLOCK_DATA_START, type BlockHeader } from '../blocks/blockHeader.ts';
import { readBlockStart } from '../blocks/blockCheck.ts';
import type { BlockIndex } from '../blocks/blockIndex.ts';
import { EarlierBlocks } from './earlierBlocks.ts';
import { frameBytes } from '../blocks/frame.ts';
import { BLOCK_SPAN } from '../geometry.ts';
import type { BlockRef } from '../catalog/replicaRecord.ts';
import { EntryTest, SegmentIndex } from './segmentIndex.ts';
import { makeBatch } from '../testing/batches.ts';
import { LEADER, StorageWorld } from '../testing/storageWorld.ts';

const ALL = offset(Number.MAX_SAFE_INTEGER);
const BASE = 100;
const BATCH = { count: 2, bytes: 15 * KIB };
const FRAME_BYTES = frameBytes(makeBatch(BASE, BATCH).length);
/** Of the largest class. */
const BATCHES_PER_BLOCK = Math.floor((BLOCK_SPAN - BLOCK_DATA_START) / FRAME_BYTES);

/** The sequence number of the first such block. */
const FIRST_LARGE = 24;

/** Batches in blocks of every class; times go up and down. */
function filled(batchCount = 4 * BATCHES_PER_BLOCK): StorageWorld {
  const world = new StorageWorld(1, NO_FAULTS);
  world.create(1, BASE);
  for (let i = 0; i < batchCount; i += 1) append(world, i);
  world.clock.run();
  return world;
}

function append(world: StorageWorld, i: number): void {
  const timestampMs = 20_000 + 1000 * i - 7000 * (i % 3);
  world.replica(1).append(makeBatch(BASE + 2 * i, { ...BATCH, timestampMs }), LEADER);
  if (i % 100 === 0) world.clock.run();
}

/**
 * Everything that a replica says of itself, looked up in an order that goes to and fro between
 * blocks.
 */
function sayings(world: StorageWorld): unknown {
  const replica = world.replica(1);
  const count = replica.tail - BASE;
  const places = Array.from({ length: 200 }, (_, i) => (i * 7919) % count);
  return [
    [replica.tail, replica.sizeBytes, replica.soundTail(), world.log(1).maxTimestamp],
    places.map((at) => replica.digestAt(offset(BASE + at))),
    places.map((at) => replica.sizeAt(offset(BASE + at))),
    places.map((at) => replica.findByTime(20_000 + 500 * at)),
    places.map((at) => {
      const { bytes, nextOffset } = replica.read(offset(BASE + at), ALL, 100 * KIB);
      return [nextOffset, bytes.length, bytes[30]];
    }),
  ];
}

function headerOf(world: StorageWorld, sequence: number): BlockHeader {
  const arenas = openArenas(world.disk);
  return readBlockStart({ arenas }, world.log(1).record, sequence).header!;
}

function readsOfStart(world: StorageWorld): number {
  const before = world.disk.counts.reads;
  world.crash();
  return world.disk.counts.reads - before;
}

/**
 * Reads from the first to the last offset; at damage goes on two offsets later. @returns the
 * offsets that cannot be read
 */
function unread(world: StorageWorld): number[] {
  const replica = world.replica(1);
  const failed: number[] = [];
  for (let at = replica.baseOffset; at < replica.tail;) {
    try {
      at = replica.read(at, ALL, 100 * KIB).nextOffset;
    } catch (error) {
      if (!isWalrusError(error, 'CORRUPT_SEGMENT')) throw error;
      expect(error.details['offset']).toBe(failed[0] ?? at);
      failed.push(at);
      at = offset(at + 2);
    }
  }
  return failed;
}

describe('a start', () => {
  test('reads no more when a log has one more block', () => {
    const world = filled();
    const reads = readsOfStart(world);
    expect(reads).toBeGreaterThan(0);
    for (let i = 3 * BATCHES_PER_BLOCK; i < 4 * BATCHES_PER_BLOCK; i += 1) append(world, i);
    world.clock.run();
    expect(readsOfStart(world)).toBe(reads);
  });

  test('keeps all lookups working: by offset, timestamp and digest', () => {
    const world = filled();
    const before = sayings(world);
    world.crash();
    expect(sayings(world)).toEqual(before);
    append(world, 3 * BATCHES_PER_BLOCK);
    expect(unread(world)).toEqual([]);
    expect(world.replica(1).damage).toBeNull();
  });
});

test('a log keeps an index in memory only for blocks without a mark', () => {
  const world = filled();
  const { index } = world.log(1);
  expect(index.count).toBe(0);
  append(world, 4 * BATCHES_PER_BLOCK);
  expect(index.count).toBe(1);
  expect(unread(world)).toEqual([]);
});

test('a large log keeps the start of each block, and a bounded number of indexes', () => {
  const BLOCKS_COUNT = 20_000; // 80 GB
  const ENTRIES_PER_BLOCK = 4;
  const blocks = Array.from({ length: BLOCKS_COUNT }, (_, i) => {
    return { address: i * BLOCK_SPAN, blockClass: 3, boot: 1, count: i, end: BLOCK_SPAN };
  });
  const blockIndexes = new Map<BlockRef, BlockIndex>();
  const arenas = openArenas(new StorageWorld().disk);
  const record = { ...filled(1).log(1).record, blocks };
  const earlier = new EarlierBlocks(
    {
      arenas,
      deviceReads: { canInterrupt: false } as never,
      blockIndexes,
    },
    { record, isDiscarded: false },
    null,
  );
  const index = new SegmentIndex();
  const placeAt = (at: number): number =>
    Math.floor(at / ENTRIES_PER_BLOCK) * BLOCK_SPAN + (at % ENTRIES_PER_BLOCK) * 128 * KIB;
  for (let at = 0; at < BLOCKS_COUNT * ENTRIES_PER_BLOCK; at += 1) {
    const digest = { digestHigh: 1, digestLow: 2 };
    index.add({ offset: at, place: placeAt(at), maxTimestampBefore: at, ...digest });
    if (at % 7 === 0) earlier.take(index);
  }
  earlier.take(index);
  expect(blockIndexes.size).toBe(8192);
  const last = BLOCKS_COUNT * ENTRIES_PER_BLOCK - 1;
  expect(earlier.floor(EntryTest.atOrBelow(last))).toMatchObject({
    offset: last,
    place: placeAt(last),
  });
  expect(earlier.floor(EntryTest.olderThan(last))).toMatchObject({ offset: last - 1 });
  // Nothing can be read here, so the search would begin where the block does.
  expect(earlier.floor(EntryTest.atOrBelow(7))).toMatchObject({ offset: 4, place: placeAt(4) });
  expect(blockIndexes.size).toBe(8192);
});

test('many readers of a log scan each block only once to find their offsets', () => {
  const world = filled(12 * BATCHES_PER_BLOCK);
  world.crash();
  const readAll = (): number => {
    const before = world.disk.counts.reads;
    for (let i = 0; i < 12; i += 1) {
      world.replica(1).read(offset(BASE + 2 * i * BATCHES_PER_BLOCK + 2), ALL, 1);
    }
    return world.disk.counts.reads - before;
  };
  const first = readAll();
  expect(readAll()).toBeLessThan(first / 4);
});

describe('damage in blocks that the startup skipped', () => {
  test('of a batch is found when it is read, and costs the rest of its block', () => {
    const world = filled();
    world.rot(1, FIRST_LARGE, BLOCK_DATA_START + 50 * FRAME_BYTES + 12);
    world.crash();
    const replica = world.replica(1);
    expect([replica.damage, world.engine.damaged()]).toEqual([null, []]);
    const failed = unread(world);
    expect([replica.damage?.code, world.engine.damaged()]).toEqual(['CORRUPT_SEGMENT', [1]]);
    expect(failed[0]).toBe(headerOf(world, FIRST_LARGE).startOffset + 2 * 50);
    expect(failed).toHaveLength(BATCHES_PER_BLOCK - 50);
    expect(replica.soundTail().tail).toBe(failed[0]);
  });

  test('of the header of a block is found there, and costs that block', () => {
    const world = filled();
    const { startOffset } = headerOf(world, FIRST_LARGE);
    world.rot(1, FIRST_LARGE, 20);
    world.crash();
    const failed = unread(world);
    expect([failed[0], failed.length]).toEqual([startOffset, BATCHES_PER_BLOCK]);
    expect(world.engine.damaged()).toEqual([1]);
  });

  test.each(['time', 'digest', 'offset'])('of the first header is found by %s', (by) => {
    const world = filled();
    world.rot(1, 0, 20);
    world.crash();
    const replica = world.replica(1);
    const lookups: Record<string, () => unknown> = {
      time: () => replica.findByTime(20_000),
      digest: () => replica.digestAt(offset(BASE + 2)),
      offset: () => replica.read(offset(BASE), ALL, 1),
    };
    expect(lookups[by]).toThrow(expect.objectContaining({ code: 'CORRUPT_SEGMENT' }));
    expect(replica.damage?.details['offset']).toBe(BASE);
    expect(replica.soundTail().tail).toBe(BASE);
  });
});
