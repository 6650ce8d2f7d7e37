import { beforeAll, expect, test } from '@jest/globals';
import { TieredCluster } from '../testing/tiering/tieredCluster.ts';
import type { RestoreSource } from '../restore/backupSource.ts';

const seeds = ['node-1:6001', 'node-2:6001', 'node-3:6001'];
const original = new TieredCluster({ nodeCount: 1 });
let topic: string;
let source: RestoreSource;

beforeAll(async () => {
  await original.start();
  topic = await original.topic({});
  await original.fill(topic, 3);
  await original.backUp();
  source = { location: 'sim', clusterId: original.metadata.clusterId, untilMs: null };
});

/** Restarts machines with empty disks, and with this setting. */
function startEmpty(world: TieredCluster, indexes: number[], restore?: RestoreSource): void {
  Object.assign(world.cluster.options, { restore });
  for (const machine of indexes.map((index) => world.machine(index))) {
    world.cluster.kill(machine);
    machine.disk.wipe();
    world.cluster.start(machine);
  }
}

function allServe(world: TieredCluster): Promise<void> {
  return world.until(() => world.cluster.machines.every(({ isServing }) => isServing));
}

async function expectRestored(world: TieredCluster): Promise<void> {
  await allServe(world);
  expect(new Set(world.cluster.machines.map(({ node }) => node?.clusterId)).size).toBe(1);
  expect(await world.read(topic)).toEqual(original.written.get(topic));
}

async function expectWaiting(world: TieredCluster, indexes: number[], why: RegExp): Promise<void> {
  await world.cluster.run(8000);
  for (const { node, disk } of indexes.map((index) => world.machine(index))) {
    expect(node?.seeding.waitReason).toMatch(why);
    expect(disk.paths()).toEqual([]);
  }
}

test('seeds create nothing until all have the same --restore-from, and say so once', async () => {
  const lines: string[] = [];
  const world = original.restoring({ seeds, trace: (line) => lines.push(line) });
  startEmpty(world, [1, 2], source);
  startEmpty(world, [0]);
  await expectWaiting(
    world,
    [0, 1, 2],
    /--restore-from differs: not set on node 1 .* sim on node 2/,
  );
  expect(lines.filter((line) => line.includes('differs'))).toHaveLength(3);
  expect(lines.filter((line) => /info.*does not respond yet/.test(line))).toHaveLength(6);
  startEmpty(world, [0], source);
  await expectRestored(world);
  expect(lines.join()).not.toMatch(/aside|ignores/);
});

test.each([
  ['one old disk', [2], false, /is on node 3 \(node-3:6001\), and a restore needs/],
  ['old disks with a quorum', [1, 2], false, /is on node 2 .* and node 3 .*--restore-from$/],
  ['a disk of an earlier restore', [0], true, /is on node 1 .* To restore again/],
])('a restore names %s, and continues without', async (_, old, wasRestored, why) => {
  const empty = [0, 1, 2].filter((index) => !old.includes(index));
  const world = original.restoring({ seeds });
  startEmpty(world, [0, 1, 2], wasRestored ? source : undefined);
  await allServe(world);
  await world.cluster.run(3000);
  for (const index of empty) world.cluster.kill(world.machine(index));
  await world.cluster.run(5000);
  startEmpty(world, empty, source);
  await expectWaiting(world, empty, why);
  startEmpty(world, old, source);
  await expectRestored(world);
});

test('the settings of a restore are safe to keep, also with a replaced disk', async () => {
  const world = await original.restored({ seeds });
  await world.cluster.run(3000);
  const later = await world.topic({}, { name: 'later' });
  await world.fill(later, 2);
  for (const machine of world.cluster.machines) world.cluster.kill(machine);
  await world.cluster.startAll();
  startEmpty(world, [0], source);
  await world.until(() => world.machine(0).failure !== null);
  expect(world.machine(0).failure?.message).toContain('--seeds (or --join) and --replace-disk');
  world.machine(0).replaceDisk = true;
  startEmpty(world, [0], source);
  await allServe(world);
  await world.checkLog(later);
});

test('a cluster with all its disks warns that it restores nothing', async () => {
  const lines: string[] = [];
  const world = await new TieredCluster({
    nodeCount: 1,
    trace: (line) => lines.push(line),
  }).start();
  world.cluster.kill(world.machine(0));
  Object.assign(world.cluster.options, { restore: source });
  await world.cluster.startAll();
  expect(lines.join()).toContain('ignores restoreFrom');
});
