/** Compaction needs space before it frees any. */
import { expect, test } from '@jest/globals';
import { KIB, MIB } from '../../base/units.ts';
import { KAFKA_APIS } from '../../protocol/kafka/messages/index.ts';
import { ConfiguredCluster, listed } from '../testing/configuredCluster.ts';
import { segmentLimits } from '../segments/lead/rollReason.ts';
import { cleanerOf } from './cleanerChoice.ts';
import { keyedBatch } from './testing/keyedBatches.ts';

const CAPACITY_BYTES = 72 * MIB;
/** As on a volume of 600 MiB. */
const SPACE = { lowBytes: 12 * MIB, fullBytes: 12 * MIB };
const KEY_COUNT = 8;

test('compaction frees disks that are too full for producers', async () => {
  const world = new ConfiguredCluster(3, {
    space: SPACE,
    compaction: { intervalMs: 1000, bytesPerSecond: 64 * MIB, mapBytes: MIB },
  });
  await world.start();
  const { machines } = world.cluster;
  for (const { disk } of machines) disk.faults = { ...disk.faults, capacityBytes: CAPACITY_BYTES };
  await world.run(1000);
  const { name } = await world.create({});
  const write = async (count: number): Promise<number> => {
    const record = { key: String(count % KEY_COUNT), value: 'x'.repeat(256 * KIB) };
    return (await world.produce(name, keyedBatch([record]))).errorCode;
  };
  const levels = (): unknown[] => machines.map(({ parts }) => parts?.space.level);
  for (let count = 0; (await write(count)) === 0; count += 1) await world.run(50);
  expect(levels()).toContain('Full');

  const configs = listed({ 'cleanup.policy': 'compact' });
  const resources = [{ resourceType: 2, resourceName: name, configs }];
  await world.via()(KAFKA_APIS.IncrementalAlterConfigs, 1, { resources });
  await world.cluster.runUntil(() => levels().every((level) => level === 'Enough'), 30_000);
  expect([await write(0), world.cluster.bugs]).toEqual([0, []]);
});

test('a compacted topic that fills a disk with mostly live segments frees it', async () => {
  const compaction = { intervalMs: 1000, bytesPerSecond: 64 * MIB, mapBytes: MIB };
  const world = new ConfiguredCluster(1, { compaction });
  await world.start();
  const { disk, parts } = world.cluster.machines[0]!;
  disk.faults = { ...disk.faults, capacityBytes: 112 * MIB };
  const { name } = await world.create({
    'cleanup.policy': 'compact',
    'segment.bytes': String(8 * MIB),
    'min.compaction.lag.ms': '20000',
  });
  // Every second record supersedes the one before it.
  let count = 0;
  const write = async (): Promise<boolean> => {
    count += 1;
    const record = { key: String(Math.floor(count / 2)), value: 'x'.repeat(500 * KIB) };
    return (await world.produce(name, keyedBatch([record]))).errorCode === 0;
  };
  while (await write()) await world.run(10);
  // The storage can reject a write between two looks.
  parts!.space.look();
  expect(parts!.space.refusal()?.message).toContain('held back for compaction');
  await world.cluster.runUntil(() => parts!.space.level === 'Enough', 60_000);
  expect([await write(), world.cluster.bugs]).toEqual([true, []]);
});

test("the dirty ratio is ignored also if another disk than the cleaner's is nearly full", async () => {
  const world = new ConfiguredCluster(3, { space: { lowBytes: 100 * MIB, fullBytes: 0 } });
  await world.start();
  const { name } = await world.create({
    'cleanup.policy': 'compact',
    'segment.entries': '1',
    'min.cleanable.dirty.ratio': '0.9',
  });
  for (const value of ['1', '2']) {
    await world.produce(name, keyedBatch([{ key: 'a', value }]));
    await world.run(5000);
  }
  const topicOf = () => world.metadata.topics.get(name)!;
  const cleanOffset = () => topicOf().partitions[0]!.compaction?.cleanOffset;
  expect(cleanOffset()).toBe(1);
  const { machines } = world.cluster;
  const at = { topic: name, topicId: topicOf().topicId, partition: 0 };
  const { disk } = machines[cleanerOf(at, machines[0]!.parts!.session.stayingNodeIds)! % 3]!;
  disk.faults = { ...disk.faults, capacityBytes: 100 * MIB };
  await world.run(15_000);
  expect(cleanOffset()).toBe(2);
});

test("a compacted topic's segments fit the volume, whatever its segment.bytes", async () => {
  const world = new ConfiguredCluster(3);
  await world.start();
  const { name } = await world.create({
    'cleanup.policy': 'compact',
    'segment.bytes': String(1024 * MIB),
  });
  expect(segmentLimits(world.metadata, name, 20 * MIB).maxSegmentBytes).toBe(20 * MIB);
});
