/** What backups promise: each restore is one recent point in time, and old ones go. */
import assert from 'node:assert/strict';
import type { TailPosition } from '../../../../protocol/admin/tiering.ts';
import { DECIDE_ON_BACKUPS, VERIFY_TAILS } from '../../../../protocol/peer/tiering.ts';
import { listPoints } from '../../../rescue/backupSource.ts';
import type { RestoreSource } from '../../../rescue/backupSource.ts';
import { reportOn } from '../../../rescue/restore.ts';
import type { RestoreReport } from '../../../rescue/restore.ts';
import { keyedBatch } from '../../../segments/compaction/testing/keyedBatches.ts';
import { CALM_STORE } from '../../../sim/simStore.ts';
import { committedPosition, unsealedSegment } from '../../../state/queries.ts';
import { uploadedTo } from '../../../state/tiering/remoteLog.ts';
import { KafkaTransactor } from '../kafkaTransactor.ts';
import { EVICTED, TieredCluster } from './tieredCluster.ts';

const HOUR_MS = 3_600_000;
/** One backup has all cuts of a trial, and none expires. */
export const LASTING = { backupIntervalMs: HOUR_MS, backupRetentionMs: HOUR_MS };

export function sourceOf(world: TieredCluster, choice: Partial<RestoreSource> = {}): RestoreSource {
  return { location: 'sim', clusterId: world.metadata.clusterId, untilMs: null, ...choice };
}

/** As `walrus cluster restore` without `--yes`. */
export async function reportOf(
  world: TieredCluster,
  choice: Partial<RestoreSource> = {},
  nowMs = world.wallMs,
): Promise<RestoreReport> {
  const store = world.store.open('sim', world.cluster.scheduler, world.leader.clock!);
  return await world.wait(reportOn(store, sourceOf(world, choice), nowMs));
}

export async function valuesOf(world: TieredCluster, topic: string): Promise<string> {
  return (await world.read(topic)).map(({ value }) => value).join();
}

async function anyTime(): Promise<void> {
  const world = await new TieredCluster({ tiering: LASTING }).start();
  const topic = await world.topic({ 'segment.entries': '4' });
  const times: number[] = [];
  for (let round = 0; round < 3; round += 1) {
    await world.fill(topic, 3);
    await world.run(1000);
    times.push(world.wallMs);
  }
  for (const [at, untilMs] of times.entries())
    await (
      await world.restored({}, untilMs)
    ).checkLog(topic, world.written.get(topic)!.slice(0, 3 * (at + 1)));
}

async function openTransaction(): Promise<void> {
  const world = await new TieredCluster().start();
  const topic = await world.topic(EVICTED);
  const [open, good] = [
    new KafkaTransactor(world, 'open', 1),
    new KafkaTransactor(world, 'good', 1),
  ];
  for (const each of [open, good]) await each.init(600_000);
  for (const key of 'abc')
    for (const each of [open, good]) await each.send(topic, `${key}=${each.transactionalId}`);
  for (const each of [open, good]) await each.sendOffset(each.transactionalId, topic, 2);
  await good.end('commit');
  await good.send(topic, 'd=later');
  const { name } = await world.backUp();
  assert.equal(uploadedTo(world.partition(topic)), 0);
  await open.end('commit');
  await world.nextCut();
  const copy = await world.restored({ restore: sourceOf(world, { name }) });
  assert.equal(await valuesOf(copy, topic), 'good,good,good');
  assert.deepEqual(
    ['open', 'good'].map((group) =>
      committedPosition(copy.metadata, group, { topic, partition: 0 }),
    ),
    [undefined, 2],
  );
  await copy.backUp();
  assert.equal(await valuesOf(await copy.restored(), topic), 'good,good,good');
}

/** A commit whose marker no leader writes, as during a rollover. */
export async function withOwedMarker() {
  const world = await new TieredCluster({ tiering: LASTING }).start();
  const topic = await world.topic({});
  const producer = new KafkaTransactor(world, 'owed', 2);
  await producer.init();
  await producer.send(topic, 'a=owed');
  for (const { parts } of world.cluster.machines) parts!.markers.stop();
  await producer.end('commit');
  await world.nextCut();
  return { world, topic };
}

async function owedMarker(): Promise<void> {
  const { world, topic } = await withOwedMarker();
  assert.equal(await valuesOf(await world.restored(), topic), 'owed');
}

async function fewRequests(): Promise<void> {
  const tiering = { ...LASTING, cutIntervalMs: 5000, tailBytes: 2 ** 20 };
  const world = await new TieredCluster({ tiering }).start();
  const topics = [];
  for (let count = 0; count < 30; count += 1) topics.push(await world.topic({}));
  await world.nextCut();
  const before = world.store.objects.size;
  for (const topic of topics)
    await world.produce(topic, keyedBatch([{ key: 'k', value: 'v', timestampMs: 1 }]));
  await world.run(30_000);
  assert.equal(world.store.objects.size - before, 3 + 1);
  assert.ok(world.status!.backup!.restorableAgeMs < 6000);
}

async function failover(): Promise<void> {
  const world = await new TieredCluster().start();
  const topic = await world.topic({});
  const producer = new KafkaTransactor(world, 'blocks uploads', 2);
  await producer.init(600_000);
  await producer.send(topic, 'a=open');
  await world.fill(topic, 5);
  await world.nextCut();
  const tails = world.keysIn('tails');
  world.cluster.crash(world.leader);
  await world.run(30_000);
  assert.deepEqual(world.keysIn('tails'), tails);
  await (await world.restored()).checkLog(topic, world.written.get(topic));
  world.checker.check(world.metadata);
}

async function offlinePartition(): Promise<void> {
  const world = await new TieredCluster().start();
  const [topic, single] = [await world.topic({}), await world.topic({}, { replicationFactor: 1 })];
  await world.fill(single, 2);
  await world.nextCut();
  world.cluster.kill(world.machine(unsealedSegment(world.metadata, single, 0)!.leader.nodeId - 1));
  await world.fill(topic, 3);
  await world.nextCut();
  assert.match(world.findings, /last records of 1 offline partition/);
  assert.equal((await world.backUp()).incompletePartitions, 1);
  assert.deepEqual((await reportOf(world)).incomplete, [{ topic: single, partition: 0 }]);
  const copy = await world.restored();
  for (const each of [topic, single]) await copy.checkLog(each, world.written.get(each));
}

async function laggingUploads(): Promise<void> {
  const world = await new TieredCluster({ tiering: LASTING }).start();
  const topic = await world.topic({});
  await world.fill(topic, 2);
  await world.nextCut();
  world.store.rejects = ({ method, key }) =>
    method === 'put' && key.includes('/tails/') ? 'Failed' : null;
  await world.fill(topic, 2);
  await world.until(() => world.findings.includes('newest restorable point is'), 70_000);
  const { incomplete, newer } = await reportOf(world);
  assert.deepEqual(incomplete, []);
  assert.notDeepEqual((await reportOf(world, { name: newer?.name })).incomplete, []);
  world.store.rejects = () => null;
  await world.nextCut();
  assert.equal(world.findings, '');
  await (await world.restored()).checkLog(topic, world.written.get(topic));
}

async function flakyStore(): Promise<void> {
  const world = await new TieredCluster({ tiering: LASTING }).start();
  const topic = await world.topic({ 'segment.entries': '7' });
  world.store.faults = { ...CALM_STORE, delayMsMax: 300, lost: 0.2, corrupt: 0.1 };
  for (let round = 0; round < 20; round += 1) await world.fill(topic, 2).then(() => world.run(700));
  await world.nextCut();
  world.checker.check(world.metadata);
  await (await world.restored()).checkLog(topic, world.written.get(topic));
}

/** The metadata leader looks for a node's first tail only. */
async function lateTail(): Promise<void> {
  const tiering = { ...LASTING, tailBytes: 1 };
  const world = await new TieredCluster({ nodeCount: 1, tiering }).start();
  const topics = [await world.topic({}), await world.topic({})];
  await world.nextCut();
  world.store.faults = { ...CALM_STORE, delayMsMax: 1 };
  let putCount = 0;
  world.store.rejects = ({ method, key }) =>
    method === 'put' && key.includes('/tails/') && (putCount += 1) === 2 ? 'Failed' : null;
  for (const topic of topics) await world.fill(topic, 1);
  await world.nextCut();
  assert.ok(putCount >= 2);
  world.checker.check(world.metadata);
}

async function abandonedTail(): Promise<void> {
  const world = await new TieredCluster({ tiering: LASTING }).start();
  const topics = [await world.topic({}), await world.topic({}), await world.topic({})];
  await world.nextCut();
  const failed = new Set<string>();
  let isFailing = true;
  world.store.rejects = ({ method, key }) => {
    if (isFailing && method === 'put' && key.includes('/tails/')) failed.add(key);
    return method === 'put' && failed.has(key) ? 'Failed' : null;
  };
  for (const topic of topics) await world.fill(topic, 1);
  await world.until(() => failed.size > 1);
  isFailing = false;
  world.cluster.crash(world.leader);
  const isInUse = (folder: string): boolean => [...failed].some((key) => key.includes(folder));
  await world.until(() => world.metadata.tiering.backups.at(-1)?.folders.some(isInUse) === false);
  await world.run(200);
  const late: string[] = [];
  world.store.rejects = ({ key }) => (failed.has(key) && late.push(key) > 0 ? 'Failed' : null);
  await world.run(5000);
  assert.deepEqual(late, []);
}

async function lostTail(): Promise<void> {
  const world = await new TieredCluster({ nodeCount: 1 }).start();
  const topic = await world.topic({});
  for (let round = 0; round < 3; round += 1) await world.fill(topic, 1).then(() => world.nextCut());
  world.store.objects.delete(world.keysIn('tails')[1]!);
  const failed = world.restoring({ nodeCount: 1 });
  failed.cluster.start(failed.machine(0));
  await failed.until(() => failed.machine(0).failure !== null);
  const [, name] = /is missing; .* restoreBackup to (\S+)/.exec(
    failed.machine(0).failure!.message,
  )!;
  const copy = await world.restored({ nodeCount: 1, restore: sourceOf(world, { name }) });
  await copy.checkLog(topic, world.written.get(topic)!.slice(0, 1));
  assert.equal(copy.metadata.tiering.ancestors[0]?.incompleteCount, 1);
  await world.run(3000);
  await (await world.restored({ nodeCount: 1 })).checkLog(topic, world.written.get(topic));
}

async function withThreeTails(): Promise<{ world: TieredCluster; topic: string }> {
  const world = await new TieredCluster({ nodeCount: 1, tiering: LASTING }).start();
  const topic = await world.topic({});
  for (let round = 0; round < 3; round += 1) await world.fill(topic, 1).then(() => world.nextCut());
  return { world, topic };
}

async function honestReport(): Promise<void> {
  const { world, topic } = await withThreeTails();
  const store = world.store.open('sim', world.cluster.scheduler, world.leader.clock!);
  const { name } = (await world.wait(listPoints(store, ''))).at(-1)!;
  const kept = async (choice: Partial<RestoreSource>): Promise<number | undefined> =>
    (await reportOf(world, choice)).partitions.find((each) => each.topic === topic)?.keptRecords;
  assert.equal(await kept({ name }), 3);
  world.store.objects.delete(world.keysIn('tails')[1]!);
  const [, time] = /is missing; set restoreTime to (\S+),/.exec(
    await kept({}).then(String, String),
  )!;
  assert.deepEqual([await kept({ name }), await kept({ untilMs: Date.parse(time!) })], [1, 1]);
}

async function corruptTail(): Promise<void> {
  const { world, topic } = await withThreeTails();
  const verify = async (from: TailPosition | null = null): Promise<string | null> => {
    const { next, damage } = await world.ask(VERIFY_TAILS, { from });
    return next === null ? damage : await verify(next);
  };
  assert.equal(await verify(), null);
  world.store.objects.get(world.keysIn('tails')[0]!)!.fill(7, 30, 40);
  assert.match(String(await verify()), /is corrupt/);
  await world.nextCut();
  assert.equal(await verify(), null);
  await (await world.restored({ nodeCount: 1 })).checkLog(topic, world.written.get(topic));
}

async function withoutCuts(): Promise<void> {
  const world = await new TieredCluster({ nodeCount: 1, tiering: { cutIntervalMs: 0 } }).start();
  const topic = await world.topic({});
  await world.fill(topic, 2);
  await world.nextCut();
  assert.deepEqual([...world.keysIn('cuts'), ...world.keysIn('tails')], []);
  assert.equal((await reportOf(world)).isCut, false);
  assert.equal((await reportOf(world, { name: (await world.backUp()).name })).isCut, true);
}

async function thinning(): Promise<void> {
  const world = await new TieredCluster({
    nodeCount: 1,
    tiering: { backupIntervalMs: HOUR_MS, backupRetentionMs: 365 * 24 * HOUR_MS },
  }).start();
  const passHours = async (hours: number): Promise<void> => {
    world.machine(0).wall.offsetMs += hours * HOUR_MS;
    await world.run(8000);
  };
  const topic = await world.topic(EVICTED);
  await world.fill(topic, 10);
  await world.nextCut();
  const before = world.wallMs;
  await passHours(3);
  await world.alter(topic, { retentionMs: 1000 });
  for (let round = 0; round < 6; round += 1) await passHours(2);
  await passHours(2 * 24);
  await passHours(300 * 24);
  assert.equal(world.metadata.tiering.backups.length, 4);
  world.checker.check(world.metadata);
  const restore = sourceOf(world, { untilMs: before, holdsRetention: true });
  await (await world.restored({ nodeCount: 1, restore })).checkLog(topic, world.written.get(topic));
  await passHours(100 * 24);
  await world.checkTidy();
  assert.deepEqual([...world.keysIn('tails'), ...world.keysIn('deferred')], []);
}

async function expiredRecords(): Promise<void> {
  const world = await new TieredCluster({ nodeCount: 1 }).start();
  const topic = await world.topic({ 'segment.entries': '4', 'retention.ms': '60000' });
  await world.fill(topic, 8);
  await world.backUp();
  for (const [laterMs, count] of [
    [0, 0],
    [HOUR_MS, 8],
  ] as const) {
    const { partitions } = await reportOf(world, {}, world.wallMs + laterMs);
    assert.equal(partitions.find((each) => each.topic === topic)?.expiredRecords, count);
  }
  world.machine(0).wall.offsetMs += HOUR_MS;
  const copy = await world.restored({
    nodeCount: 1,
    restore: sourceOf(world, { holdsRetention: true }),
  });
  await copy.run(10_000);
  assert.equal((await copy.read(topic)).length, 8);
  assert.match(copy.findings, /Retention is held/);
  await copy.ask(DECIDE_ON_BACKUPS, { type: 'ReleaseRetention', topic: null });
  await copy.until(() => copy.partition(topic).logStartOffset >= 8 && copy.findings === '');
}

async function fullStore(): Promise<void> {
  const world = await new TieredCluster().start();
  const [big, small] = [await world.topic(EVICTED), await world.topic(EVICTED)];
  await world.fill(big, 22);
  await world.nextCut();
  await world.fill(small, 10);
  await world.run(3000);
  const folder = `topics/${world.metadata.topics.get(big)!.topicId}`;
  world.store.rejects = ({ method }) => (method === 'put' ? 'Full' : null);
  await world.run(20_000);
  await world.deleteTopic(big);
  await world.run(6000);
  world.checker.check(world.metadata);
  await (await world.restored()).checkLog(big, world.written.get(big));
  await world.until(() => world.keysIn(folder).length === 0);
  // The deleted topic's tails are gone, so the report advises a restore by name.
  const [, name] = /restoreBackup to (\S+)/.exec(await reportOf(world).then(() => '', String))!;
  const restore = sourceOf(world, { name });
  await (await world.restored({ restore })).checkLog(small, world.written.get(small));
  world.store.rejects = () => null;
  await world.nextCut();
  await (await world.restored()).checkLog(small, world.written.get(small));
}

async function filledByUpload(): Promise<void> {
  const world = await new TieredCluster().start();
  const topic = await world.topic(EVICTED);
  await world.fill(topic, 3);
  await world.nextCut();
  const backedUp = world.written.get(topic);
  world.store.rejects = ({ method, key }) =>
    method === 'put' && !key.includes('/topics/') ? 'Full' : null;
  await world.fill(topic, 2);
  await world.until(() => world.localStart(topic) > 0);
  world.store.rejects = ({ method }) => (method === 'put' ? 'Full' : null);
  await world.run(30_000);
  await assert.doesNotReject(reportOf(world));
  await (await world.restored()).checkLog(topic, backedUp);
  await world.alter(topic, { 'retention.ms': '1000' });
  await world.until(() => world.partition(topic).logStartOffset > 0);
  await world.run(6000);
  await (await world.restored()).checkLog(topic, backedUp);
  await world.until(() => world.keysIn('tails').length === 0);
}

export const CUT_TRIALS: Readonly<Record<string, () => Promise<void>>> = {
  'any time can be restored, with the open segments': anyTime,
  'an open transaction holds up no backup, and is aborted': openTransaction,
  'a commit without its marker is restored': owedMarker,
  'a cut takes one object per node and a manifest, and none when idle': fewRequests,
  'tails outlast their backup and their metadata leader': failover,
  'an offline partition is named, and stops no other': offlinePartition,
  'cuts that lag are reported, and restored only by name': laggingUploads,
  'a cut waits for all its tails': lateTail,
  'a tail is not sent again once its backup is replaced': abandonedTail,
  'late and lost requests break no cut': flakyStore,
  'a lost tail is an error, and is uploaded again': lostTail,
  'the list has the newest cut, and the report only what the tails have': honestReport,
  'verify finds a corrupt tail, which is uploaded again': corruptTail,
  'cuts can be turned off': withoutCuts,
  'old backups are thinned, and those that stay are whole': thinning,
  'expired records are reported, and retention can be held': expiredRecords,
  'a full store loses only what has expired': fullStore,
  'an upload that fills the store costs the last backup no tail': filledByUpload,
};
