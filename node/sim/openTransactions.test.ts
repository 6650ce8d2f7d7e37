/** Open transactions and owed markers do not keep a node from draining or leaving. */
import { expect, test } from '@jest/globals';
import { TRANSACTION_MAX_TIMEOUT_MS } from '../../base/cluster/limits.ts';
import { setLeaving } from '../controller/placement/decommission.ts';
import { ConfiguredCluster } from '../testing/configuredCluster.ts';
import { KafkaTransactor } from '../testing/kafkaTransactor.ts';
import { unsealedSegment } from '../state/queries.ts';
import { KafkaCaller } from './bank/kafkaCaller.ts';
import type { Machine } from './simCluster.ts';
import { machineOf, metadataLeader, metadataOf } from './stage.ts';

const DRAIN_MS_MAX = 2000;
const LEAVE_MS_MAX = 15_000;

test('a leader drains and another leaves while a transaction is open, which then commits', async () => {
  const world = new ConfiguredCluster(4);
  await world.start();
  const { cluster, clients } = world;
  const { name: topic } = await world.create({});
  const open = new KafkaTransactor(world, 'a', 1);
  const ended = new KafkaTransactor(world, 'b', 2);
  const leaderOf = (): Machine | undefined => {
    const metadata = metadataOf(cluster);
    return metadata && machineOf(cluster, unsealedSegment(metadata, topic, 0)?.leader.nodeId ?? 0);
  };
  for (const producer of [open, ended]) await producer.init(TRANSACTION_MAX_TIMEOUT_MS.default);
  expect([await open.send(topic, 'a=1'), await ended.send(topic, 'b=1')]).toEqual([0, 0]);

  const drained = leaderOf()!;
  expect(await ended.end('commit')).toBe(0);
  expect(world.metadata.transactions.unfinished.has('b')).toBe(true);
  drained.parts!.drain.begin();
  await cluster.runUntil(() => ![drained, undefined].includes(leaderOf()), DRAIN_MS_MAX);
  drained.parts!.drain.end();
  expect([await open.send(topic, 'a=2'), await ended.send(topic, 'b=2')]).toEqual([0, 0]);

  const leaving = leaderOf()!;
  expect(await ended.end('abort')).toBe(0);
  const { metadata, controller } = metadataLeader(cluster)!.parts!;
  const options = { metadata, spaceOf: controller.facts.of.bind(controller.facts), nowMs: 0 };
  await world.wait(setLeaving(options, leaving.nodeId, true));
  await cluster.runUntil(() => metadataOf(cluster)?.leavingNodes.size === 0, LEAVE_MS_MAX);

  const staying = cluster.machines.find((machine) => machine !== leaving)!;
  open.node = staying.nodeId - 1;
  expect(await open.end('commit')).toBe(0);
  await world.run(1000);
  const reader = new KafkaCaller({ cluster, clients, random: cluster.random }, staying);
  const read: string[] = [];
  for (let offset = 0, end = 1; offset < end;) {
    const page = await world.wait(reader.fetch({ topic, partition: 0, log: topic }, offset, 1000));
    read.push(...page.entries.map(({ key, value }) => `${key}=${value}`));
    offset = page.nextOffset;
    end = page.highWatermark;
  }
  expect(read).toEqual(['a=1', 'b=1', 'a=2']);
});
