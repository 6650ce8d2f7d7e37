/** What a node says while its volume is full, and whether following doctor ends that. */
import { expect, test } from '@jest/globals';
import { KIB, MIB } from '../../base/units.ts';
import { diagnose } from '../../doctor/diagnose.ts';
import { LeaderAdmin } from '../admin/leaderAdmin.ts';
import { keyedBatch } from '../compaction/testing/keyedBatches.ts';
import { healthOf } from '../services/admin/health.ts';
import type { SimDisk } from '../sim/simDisk.ts';
import { ConfiguredCluster } from '../testing/configuredCluster.ts';

const BATCH = keyedBatch([{ key: 'k', value: 'x'.repeat(512 * KIB) }]);

/** Other files take or return space, until so much is free. */
function leaveFree(disk: SimDisk, freeBytes: number): void {
  disk.faults = { ...disk.faults, capacityBytes: disk.usedBytes() + freeBytes };
}

async function withFullDisk(batchCount: number, freeBytes: number) {
  const config = { metadataVoters: 1, maxSegmentBytes: 4 * MIB, maxSegmentEntries: 1000 };
  const world = await new ConfiguredCluster(1, { config }).start();
  const { disk, clock, parts } = world.cluster.machines[0]!;
  new LeaderAdmin(parts!);
  const isWritable = async (): Promise<boolean> =>
    (await world.produce('orders', BATCH)).errorCode === 0;
  for (let count = 0; count < batchCount; count += 1) expect(await isWritable()).toBe(true);
  leaveFree(disk, freeBytes);
  await world.run(3000);
  for (let count = 0; count < 40 && (await isWritable()); count += 1) await world.run(500);
  await world.run(3000);
  const { facts } = await world.wait(healthOf({ clock: clock!, ...parts! }));
  const findings = diagnose(facts).filter(({ what }) => what.includes('full'));
  return { world, disk, isWritable, findings };
}

test('on a volume that others have filled, doctor deletes nothing and its advice works', async () => {
  const { world, disk, isWritable, findings } = await withFullDisk(60, 0);
  expect(findings.map(({ command }) => command.slice(0, 5))).toEqual(['df -h', 'df -h']);
  const [, mebibytes] = /volume needs ([\d.]+) MiB more/.exec(findings.at(-1)!.why)!;
  leaveFree(disk, Number(mebibytes) * MIB);
  await world.run(3000);
  expect(await isWritable()).toBe(true);
});

test('on a volume that records have filled, the advised retention lets writes resume', async () => {
  const { world, isWritable, findings } = await withFullDisk(60, 32 * MIB);
  expect(findings.at(-1)?.command).toContain('--retention-bytes');
  await world.wait(
    world.library({}).admin.alterTopic('orders', { configs: { retentionBytes: 4 * MIB } }),
  );
  await world.run(30_000);
  expect(await isWritable()).toBe(true);
});

test('segments that cannot open on a full volume do not flood the log', async () => {
  const lines: string[] = [];
  const trace = (line: string): void => void lines.push(line);
  const world = await new ConfiguredCluster(1, { trace }).start();
  leaveFree(world.cluster.machines[0]!.disk, 8 * MIB);
  await world.run(1000);
  await world.create({}, { numPartitions: 48 });
  await world.run(9000);
  expect(lines.filter((line) => line.includes('cannot open a segment'))).toHaveLength(1);
});
