/** Several disks survive. The simulator checks that their records stay; this checks where. */
import { expect, test } from '@jest/globals';
import { KAFKA_APIS } from '../../protocol/kafka/messages/index.ts';
import { baseOffsetOf, recordsCountOf, splitBatches } from '../../protocol/recordBatch.ts';
import { ARRIVAL_MS_MAX } from '../controller/recovery/awaitedNodes.ts';
import { KafkaCluster, TOPIC } from '../testing/kafkaCluster.ts';
import type { Machine } from '../sim/simCluster.ts';
import { ManualClock } from '../../base/testing/manualClock.ts';
import { openStorage } from '../storage/engine.ts';
import { dumpBatches } from './dump.ts';
import { OverlayDisk } from './overlayDisk.ts';

const WITHIN_MS = 120_000;
const RECORDS = 30;
const ALL = Array.from({ length: RECORDS }, (_, index) => index);

/** Five nodes lose the disks of two voters. */
async function disaster() {
  const stage = await new KafkaCluster().start(RECORDS);
  const { cluster, machines } = stage;
  await cluster.run(10_000);
  const { voters } = stage.node().parts!.raft.status().configuration;
  const [survivor, ...lost] = machines.filter((machine) =>
    voters.some(({ address }) => address === machine.address),
  ) as [Machine, ...Machine[]];
  const spared = machines.filter((machine) => machine !== survivor && !lost.includes(machine));
  for (const machine of lost) {
    cluster.crash(machine);
    machine.disk.wipe();
  }
  await cluster.run(20_000);
  const start = async (some: readonly Machine[]): Promise<void> => {
    for (const machine of some) if (!machine.isRunning) cluster.start(machine);
    await cluster.runUntil(() => some.every(({ isServing }) => isServing), WITHIN_MS);
  };
  const recover = async (from = survivor): Promise<void> => {
    from.parts!.generation.requestRecovery(from.parts!.identity);
    await cluster.run(100);
  };
  return { stage, cluster, survivor, lost, spared, start, recover };
}

/** Reads the offsets of the records that were written before the disaster. */
async function read(stage: KafkaCluster, to: Machine): Promise<number[]> {
  const offsets: number[] = [];
  for (let fetchOffset = 0; fetchOffset < RECORDS;) {
    const topics = [{ topic: TOPIC, partitions: [{ fetchOffset, partitionMaxBytes: 10_000 }] }];
    const request = { maxBytes: 10_000, maxWaitMs: 100, topics };
    const { responses } = await stage.call(KAFKA_APIS.Fetch, request, { to, version: 12 });
    for (const batch of splitBatches(responses[0]!.partitions[0]!.records!)) {
      if (recordsCountOf(batch) > 0) offsets.push(baseOffsetOf(batch));
      fetchOffset = baseOffsetOf(batch) + 1;
    }
  }
  return offsets;
}

async function expectWhole(stage: KafkaCluster, machine: Machine): Promise<void> {
  await stage.cluster.run(30_000);
  expect(await read(stage, machine)).toEqual(ALL);
  const metadata = machine.parts!.metadata.state;
  expect([[...metadata.topics.keys()], metadata.underReplicated.size]).toEqual([[TOPIC], 0]);
  const unknown = stage.machines.flatMap(({ parts }) =>
    parts!.host
      .segmentIds()
      .filter((id) => !metadata.segmentsByDisk.get(parts!.self.diskId)?.has(id)),
  );
  expect(unknown).toEqual([]);
}

test('running survivors join, and a reader that starts at once misses none of their records', async () => {
  const { stage, survivor, lost, start, recover } = await disaster();
  await recover();
  await start([survivor]);
  expect(await read(stage, survivor)).toEqual(ALL);
  await start(lost);
  await expectWhole(stage, survivor);
});

test('survivors that start late still fill the holes', async () => {
  const { stage, cluster, survivor, lost, spared, start, recover } = await disaster();
  for (const machine of spared) cluster.crash(machine);
  await recover();
  await start([survivor, ...lost]);
  await cluster.run(ARRIVAL_MS_MAX);
  expect((await read(stage, survivor)).length).toBeLessThan(RECORDS);
  await stage.produce(2000, survivor);
  for (const machine of spared) cluster.start(machine);
  await expectWhole(stage, survivor);
});

test('a disk that turns up after its node has got an empty one is exported, or replaces it', async () => {
  const { stage, cluster, survivor, lost, spared, start, recover } = await disaster();
  for (const machine of spared) cluster.crash(machine);
  const found = spared.map(({ disk }) => disk.snapshotState());
  for (const { disk } of spared) disk.wipe();
  await recover();
  await start([survivor]);
  await start([...lost, ...spared]);
  for (const [at, machine] of spared.entries()) {
    await cluster.run(30_000);
    cluster.crash(machine);
    machine.disk.restoreState(found[at]!);
    cluster.start(machine);
    await cluster.runUntil(() => machine.failure !== null, WITHIN_MS);
    expect(machine.failure?.message).toContain('--replace-disk');
    const world = { disk: new OverlayDisk(machine.disk), clock: new ManualClock() };
    const storage = openStorage({ ...world, random: cluster.random, sync: 'none' });
    const batches = dumpBatches(world.disk, storage, { topics: [], onDamage: () => undefined });
    expect(new Set([...batches].map(({ topic }) => topic))).toEqual(new Set([TOPIC]));
    machine.replaceDisk = true;
    await start([machine]);
  }
  await expectWhole(stage, survivor);
});

test('of two recovered survivors, the one that most nodes have not joined returns to the other', async () => {
  const { stage, cluster, survivor, lost, spared, start, recover } = await disaster();
  const [twin] = spared as [Machine];
  await recover(twin);
  cluster.network.isolate(twin.address);
  await start([twin]);
  await recover();
  await start([survivor, ...lost]);
  await cluster.run(ARRIVAL_MS_MAX);
  cluster.network.heal();
  await cluster.runUntil(() => !twin.isRunning, WITHIN_MS);
  expect(twin.failure?.message).toContain('--replace-disk');
  twin.replaceDisk = true;
  cluster.start(twin);
  await expectWhole(stage, survivor);
});
