/** What the simulator's forced recoveries leave out: the admin API, waiting nodes, and dumps. */
import { expect, test } from '@jest/globals';
import { assertDefined } from '../../base/assert.ts';
import { ManualClock } from '../../base/testing/manualClock.ts';
import { KIB, offset, segmentId } from '../../base/units.ts';
import { requestRecovery } from '../admin/forcedRecovery.ts';
import { batchSpots, rotBody } from '../sim/copyRot.ts';
import { recordsFrom } from '../sim/serverPort.ts';
import { SimClients } from '../sim/simClients.ts';
import { SimCluster } from '../sim/simCluster.ts';
import type { Machine } from '../sim/simCluster.ts';
import { beginByOperator } from '../sim/simOperator.ts';
import type { ClusterConfig } from '../state/types.ts';
import { openStorage } from '../storage/engine.ts';
import { dumpBatches } from './dump.ts';
import { OverlayDisk } from './overlayDisk.ts';

const clusterId = 'c'.repeat(32);
const withinMs = 60_000;

async function begin(config: Partial<ClusterConfig> = {}) {
  const log: string[] = [];
  const cluster = new SimCluster({
    seed: 1,
    nodeCount: 3,
    clusterId,
    config,
    trace: (line) => log.push(line),
  });
  const clients = new SimClients(cluster);
  await beginByOperator(cluster, { clusterId, random: cluster.random, withinMs });
  await cluster.run(5000);
  const [early, late, survivor] = cluster.machines as [Machine, Machine, Machine];
  const ask = (command: string) => cluster.settled(clients.text(survivor).ask(command));
  for (const command of ['REGISTER t', 'PUT t a', 'PUT t b', 'PUT t c']) await ask(command);
  await cluster.run(3000);
  return { cluster, early, late, survivor, ask, log };
}

test('a requested recovery runs at the next start, once, and nodes with a cluster id join', async () => {
  const { cluster, early, late, survivor, ask, log } = await begin();
  const request = (recovery: number, machine = survivor, diskId?: string): void => {
    const parts = assertDefined(machine.parts, 'It runs');
    requestRecovery(parts, { diskId: diskId ?? parts.self.diskId, recovery });
  };
  expect(() => request(1)).toThrow('recently had a metadata leader');
  for (const machine of [early, late]) {
    cluster.crash(machine);
    machine.disk.wipe();
  }
  cluster.start(early);
  await cluster.run(30_000);
  expect(log.join('\n')).toMatch(/node 3 warn .*walrus cluster recover --data-dir/);
  expect(() => request(1, early)).toThrow('holds no metadata');
  expect(() => request(1, survivor, 'd'.repeat(32))).toThrow('has disk');
  expect(() => request(2)).toThrow('is number 1');

  const ended: number[] = [];
  cluster.onFailed((machine) => {
    ended.push(machine.nodeId);
    cluster.scheduler.schedule(100, () => cluster.start(machine));
  });
  request(1);
  await cluster.runUntil(() => early.isServing, withinMs);
  cluster.start(late);
  await cluster.runUntil(() => late.isServing, withinMs);
  request(1);
  expect([await ask('PUT t d'), await ask('GET t')]).toEqual(['OK', 'OK a']);
  expect(ended).toEqual([survivor.nodeId]);
});

test('a partition opens although the survivor has dropped its producer snapshots', async () => {
  const { cluster, early, late, survivor, ask } = await begin({ maxSegmentEntries: 1 });
  for (const value of ['d', 'e']) await ask(`PUT t ${value}`);
  await cluster.run(3000);
  const parts = assertDefined(survivor.parts, 'It runs');
  const { metadata, storage, self } = parts;
  const start = { topic: 't', topicId: 1, partition: 0, logStartOffset: offset(1) };
  await cluster.settled(metadata.propose({ type: 'AdvanceLogStart', ...start }));
  for (const machine of [early, late]) {
    cluster.crash(machine);
    machine.disk.wipe();
  }
  // As if the newest segments had been on other nodes. A rewrite of the catalog makes it permanent.
  for (const replica of storage.replicas()) replica.dropProducers();
  for (let id = 1000; id < 1030; id += 1) {
    const filler = { token: clusterId, baseOffset: offset(0), segmentId: segmentId(id) };
    storage.createReplica({ ...filler, producerSnapshot: new Uint8Array(90 * KIB) });
    storage.deleteReplica(filler.segmentId);
    await cluster.run(1000);
  }
  cluster.onFailed((machine) => cluster.scheduler.schedule(100, () => cluster.start(machine)));
  requestRecovery(parts, { diskId: self.diskId, recovery: 1 });
  await cluster.run(1000);
  for (const machine of [early, late]) cluster.start(machine);
  await cluster.runUntil(() => cluster.machines.every(({ isServing }) => isServing), withinMs);
  expect([await ask('PUT t f'), await ask('GET t')]).toEqual(['OK', 'OK b']);
});

test.each(['', clusterId])('empty seeds with cluster id %j join a recovered node', async (id) => {
  const seeds = ['node-1:6001', 'node-2:6001', 'node-3:6001'];
  const cluster = new SimCluster({ seed: 1, nodeCount: 3, seeds, ...(id && { clusterId: id }) });
  const clients = new SimClients(cluster);
  await cluster.startAll();
  const [early, late, survivor] = cluster.machines as [Machine, Machine, Machine];
  const ask = (command: string) => cluster.settled(clients.text(early).ask(command));
  for (const command of ['REGISTER t', 'PUT t a']) await ask(command);
  await cluster.run(10_000);
  for (const machine of [early, late]) {
    cluster.crash(machine);
    machine.disk.wipe();
  }
  cluster.start(early);
  await cluster.run(30_000);
  cluster.onFailed((machine) => cluster.scheduler.schedule(100, () => cluster.start(machine)));
  const parts = assertDefined(survivor.parts, 'It runs');
  requestRecovery(parts, { diskId: parts.self.diskId, recovery: 1 });
  await cluster.run(5000);
  cluster.start(late);
  await cluster.runUntil(() => cluster.machines.every(({ isServing }) => isServing), withinMs);
  expect([await ask('PUT t b'), await ask('GET t'), await ask('GET t')]).toEqual([
    'OK',
    'OK a',
    'OK b',
  ]);
});

test('a dump continues behind damage, and without the metadata', async () => {
  const { cluster, survivor } = await begin();
  rotBody(survivor, assertDefined(batchSpots(survivor, segmentId(1))[1], 'There are three'));
  cluster.kill(survivor);
  const dump = (): string[] => {
    const disk = new OverlayDisk(survivor.disk);
    const storage = openStorage({
      disk,
      clock: new ManualClock(),
      random: cluster.random,
      sync: 'none',
    });
    const lines: string[] = [];
    const options = { topics: [], onDamage: () => lines.push('damage') };
    for (const { topic, bytes } of dumpBatches(disk, storage, options)) {
      lines.push(...recordsFrom(bytes, 0).map(({ value }) => `${topic} ${value}`));
    }
    return lines;
  };
  expect(dump()).toEqual(['t a', 't c', 'damage']);
  survivor.disk.rot('raft/log-0000000000000001', 20);
  expect(dump()).toEqual(['damage', 'segment:1 a', 'segment:1 c', 'damage']);
});
