/** A shared cursor never reports the end of a closed segment as the end of its topic. */
import { expect, test } from '@jest/globals';
import { APIS } from '../../../protocol/client/apis.ts';
import { KafkaCluster, TOPIC } from '../../testing/kafkaCluster.ts';
import { SimBinaryClient } from '../../sim/simBinaryClient.ts';
import { clientAddressOf } from '../../sim/simClients.ts';
import type { Machine } from '../../sim/simCluster.ts';

async function get(stage: KafkaCluster, node: Machine): Promise<number | 'EMPTY'> {
  const client = new SimBinaryClient(stage.clients.streams, clientAddressOf(node));
  const { record } = await client.call(APIS.GetNext, { topic: TOPIC });
  return record?.offset ?? 'EMPTY';
}

test('every node delivers an acknowledged record across rollovers', async () => {
  const stage = await new KafkaCluster().start(0);
  for (let at = 0; at < 20; at += 1) {
    await stage.produce(1000);
    expect(await stage.cluster.settled(get(stage, stage.node(1 + (at % 5))))).toBe(at);
  }
});

test('a leader that has not applied its own seal does not report an empty topic', async () => {
  const stage = await new KafkaCluster().start(1);
  const { cluster } = stage;
  const controller = stage.machines.find(({ parts }) => parts!.metadata.isLeader)!;
  const leader = () => stage.node(stage.segments().at(-1)!.leader.nodeId);
  let count = 1;
  for (; leader() === controller; count += 4) {
    for (let i = 0; i < 4; i += 1) await stage.produce(1000);
    await cluster.run(200);
  }
  for (let at = 0; at < count; at += 1) await cluster.settled(get(stage, leader()));
  await cluster.run(1000);

  const old = leader();
  const { segmentId } = stage.segments().at(-1)!;
  const stateOn = ({ parts }: Machine) => parts!.metadata.state.segments.get(segmentId)!.state;
  cluster.network.cut(controller.address, old.address);
  old.parts!.segments.closeAll();
  await cluster.runUntil(() => stateOn(controller) === 'SEALED', 1000);
  await stage.produce(1000, controller);
  const next = get(stage, old);
  await cluster.run(50);
  expect([stateOn(old), old.parts!.session.isFresh]).toEqual(['OPEN', true]);
  cluster.network.heal();
  expect(await cluster.settled(next)).toBe(count);
});
