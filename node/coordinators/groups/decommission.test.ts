/** The groups of a node move before it leaves, so that no member meets a closed port. */
import { expect, test } from '@jest/globals';
import { KAFKA_ERROR as K } from '../../../protocol/kafka/errors.ts';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import { PRODUCER_WAIT_MS_MAX } from '../../controller/placement/producerWaits.ts';
import { NOTICE_MS } from '../../segments/lead/drain.ts';
import { GroupStage } from './testing/groupStage.ts';

const { FindCoordinator, Heartbeat } = KAFKA_APIS;

/** A group with one member, whose coordinator holds no replica and could leave at once. */
async function start() {
  const stage = new GroupStage({ nodeCount: 4, moves: { producerWaitMs: PRODUCER_WAIT_MS_MAX } });
  await stage.start([]);
  for (let count = 0; stage.nodeId !== 4; count += 1) {
    stage.groupId = `g${count}`;
    await stage.findCoordinator();
  }
  const member = await stage.wait(stage.join({}, { sessionTimeoutMs: 45_000 }));
  await stage.sync([member]);
  const { metadata } = stage.cluster.machines.find(({ parts }) => parts!.metadata.isLeader)!.parts!;
  const { nodeId } = stage.machine;
  await stage.wait(metadata.asLeader()({ type: 'SetLeaving', nodeId, isLeaving: true, nowMs: 1 }));
  const heartbeat = async () => (await stage.call(Heartbeat, 4, member)).errorCode;
  return { stage, heartbeat, hasLeft: () => !metadata.state.nodes.has(nodeId) };
}

test('a member hears of its new coordinator from the old one, and keeps its generation', async () => {
  const { stage, heartbeat, hasLeft } = await start();
  await stage.cluster.run(NOTICE_MS - 1000);
  expect(hasLeft()).toBe(false);
  expect(await heartbeat()).toBe(K.NOT_COORDINATOR);
  await stage.findCoordinator();
  expect([stage.nodeId === 4, await heartbeat()]).toEqual([false, K.NONE]);
  await stage.cluster.run(10_000);
  expect([hasLeft(), await heartbeat()]).toEqual([true, K.NONE]);
});

test('no node places a group on one that is leaving', async () => {
  const { stage } = await start();
  await stage.cluster.run(500);
  const named = new Set<number>();
  for (let count = 0; count < 40; count += 1) {
    stage.nodeId = (count % 4) + 1;
    named.add((await stage.call(FindCoordinator, 3, { key: `g${count}` })).nodeId);
  }
  expect([...named].sort()).toEqual([1, 2, 3]);
});
