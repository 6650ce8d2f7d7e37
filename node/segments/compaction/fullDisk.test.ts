/** Compaction needs space before it frees any. */
import { expect, jest, test } from '@jest/globals';
import { KIB, MIB } from '../../../base/units.ts';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import { ConfiguredCluster, listed } from '../../frontends/testing/configuredCluster.ts';
import { keyedBatch } from './testing/keyedBatches.ts';

jest.setTimeout(120_000);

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
