/** A seeded run of a tiered cluster under faults of the nodes and the store, with two restores. */
import assert from 'node:assert/strict';
import { SeededRandom, between, chance, pick } from '../../../../base/random.ts';
import type { Random } from '../../../../base/random.ts';
import { offset } from '../../../../base/units.ts';
import { CALM_STORE } from '../../../sim/simStore.ts';
import { remoteOf } from '../../../state/tiering/remoteLog.ts';
import { COMPACTED, EVICTED, TieredCluster, tableOf } from './tieredCluster.ts';
import type { Entry } from './tieredCluster.ts';

const STEP_COUNT = 50;

interface Run {
  readonly world: TieredCluster;
  readonly random: Random;
  /** The topic that is evicted, and the one that is compacted. */
  readonly log: string;
  readonly table: string;
}

async function writeBoth({ world, random, log, table }: Run): Promise<void> {
  for (let left = between(random, 1, 6); left > 0; left -= 1) {
    await world.write(
      log,
      'k',
      'v'.repeat(between(random, 1, 300)),
      world.wallMs - between(random, 0, 3000),
    );
    await world.write(
      table,
      `k${between(random, 0, 9)}`,
      chance(random, 0.3) ? null : `${world.nowMs}`,
    );
  }
}

function changeStore({ world, random }: Run): void {
  const some = (): number => pick(random, [0, 0.05, 0.2]);
  const outage = chance(random, 0.2)
    ? pick(random, ['Unreachable', 'AccessDenied'] as const)
    : null;
  world.store.faults = {
    delayMsMax: pick(random, [5, 50, 500]),
    throttled: some(),
    lost: some(),
    corrupt: some(),
    outage,
  };
}

/** One node at a time crashes, or is paused for longer than its session. */
async function disturbNode(run: Run): Promise<void> {
  const { world, random } = run;
  const machine = pick(random, world.cluster.machines);
  if (chance(random, 0.4)) {
    machine.process?.pause();
    await world.cluster.run(between(random, 500, 4000));
    machine.process?.resume();
    return;
  }
  world.cluster.crash(machine);
  await writeBoth(run);
  world.cluster.start(machine);
  await world.until(() => machine.isServing);
}

async function deleteRecords({ world, random, log }: Run): Promise<void> {
  const { topicId } = world.metadata.topics.get(log)!;
  const logStartOffset = offset(world.partition(log).logStartOffset + between(random, 1, 12));
  await world.propose({
    type: 'AdvanceLogStart',
    topic: log,
    topicId,
    partition: 0,
    logStartOffset,
  });
}

async function changeLocalRetention({ world, random, log }: Run): Promise<void> {
  await world.alter(log, {
    'local.retention.ms': pick(random, ['0', '3000', '-2']),
    'segment.entries': pick(random, ['2', '4', '64']),
  });
}

async function seek({ world, random, log }: Run): Promise<void> {
  const { logStartOffset } = world.partition(log);
  const retained = world.written.get(log)!.filter((each) => each.offset >= logStartOffset);
  if (world.store.faults.outage !== null || retained.length === 0) return;
  const { timestampMs } = pick(random, retained);
  await world.cluster.run(200); // every node learns of the log start
  assert.equal(
    await world.offsetAt(log, timestampMs),
    retained.find((each) => each.timestampMs >= timestampMs)?.offset,
  );
}

const ACTIONS: readonly ((run: Run) => Promise<void> | void)[] = [
  writeBoth,
  writeBoth,
  writeBoth,
  writeBoth,
  changeStore,
  disturbNode,
  deleteRecords,
  changeLocalRetention,
  seek,
];

/** A restore has each topic as it was at the end of its uploads, and uses no offset again. */
async function checkRestore({ world, log, table }: Run, isComplete: boolean): Promise<void> {
  const copy = await world.restored();
  const kept = (topic: string): Entry[] => {
    const end = isComplete ? Infinity : remoteOf(copy.partition(topic)).evictedTo;
    return world.written.get(topic)!.filter((each) => each.offset < end);
  };
  const [records, changes] = [kept(log), kept(table)];
  await copy.checkLog(log, records);
  await copy.fill(log, 1);
  assert.ok(copy.written.get(log)![0]!.offset > world.written.get(log)!.at(-1)!.offset);
  for (let key = 0; key < 5; key += 1) await copy.write(table, `k${key}`, null);
  const [{ offset: firstNew }] = copy.written.get(table) as [Entry];
  await copy.until(() => (copy.partition(table).compaction?.cleanOffset ?? 0) > firstNew, 120_000);
  assert.deepEqual(
    tableOf(await copy.read(table)),
    tableOf([...changes, ...copy.written.get(table)!]),
  );
  await copy.checkTidy();
}

/** @throws {AssertionError} if a promise is broken. */
export async function runTiering(seed: number): Promise<void> {
  const random = new SeededRandom(seed);
  const tiering = { cacheBytes: pick(random, [4000, 64_000]), pageLength: between(random, 2, 3) };
  const world = await new TieredCluster({
    seed,
    nodeCount: between(random, 3, 4),
    tiering,
  }).start();
  const run = {
    world,
    random,
    log: await world.topic(EVICTED),
    table: await world.topic(COMPACTED),
  };
  await writeBoth(run);
  await world.backUp();
  for (let step = 0; step < STEP_COUNT; step += 1) {
    await pick(random, ACTIONS)(run);
    await world.cluster.run(between(random, 0, 800));
    world.checker.check(world.metadata);
  }
  await checkRestore(run, false);
  world.store.faults = { ...world.store.faults, outage: null, delayMsMax: 20 };
  await world.checkLog(run.log);
  world.store.faults = CALM_STORE;
  await world.backUp();
  await checkRestore(run, true);
  await world.checkTidy();
  for (const { name, topicId } of [...world.metadata.topics.values()])
    await world.propose({ type: 'DeleteTopic', name, topicId });
  await world.checkTidy();
}
