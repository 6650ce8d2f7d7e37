/** A forwarded fetch follows its partition to other nodes. Any error makes kafkajs rejoin. */
import { expect, test } from '@jest/globals';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import { MESSAGE_KIND } from '../../../protocol/peer/envelope.ts';
import { splitBatches } from '../../../protocol/recordBatch.ts';
import { keyedBatch } from '../../compaction/testing/keyedBatches.ts';
import { unsealedSegment } from '../../state/queries.ts';
import { ConfiguredCluster } from '../../testing/configuredCluster.ts';

const { Fetch } = KAFKA_APIS;
const ALL_BUT_RAFT = Object.values(MESSAGE_KIND).filter((kind) => kind !== MESSAGE_KIND.RAFT);
const NODE_COUNT = 4;
const LAG_MS = 200;
const STEP_COUNT_MAX = 200;

/** A partition with one replica and one record. Its node does not lead the metadata. */
async function start() {
  const world = new ConfiguredCluster(NODE_COUNT);
  await world.start();
  await world.run(2000);
  const { machines } = world.cluster;
  const controller = machines.find(({ parts }) => parts?.metadata.isLeader === true)!;
  const { name } = await world.create({}, { numPartitions: NODE_COUNT, replicationFactor: 1 });
  const holderOf = (partition: number) =>
    machines[
      unsealedSegment(controller.parts!.metadata.state, name, partition)!.leader.nodeId - 1
    ]!;
  const partition = [0, 1, 2, 3].find((each) => holderOf(each) !== controller)!;
  const former = holderOf(partition);
  const others = machines.filter((each) => each !== former);

  async function produce() {
    const records = keyedBatch([{ key: 'k', value: 'v' }]);
    const topicData = [{ name, partitionData: [{ index: partition, records }] }];
    const request = { acks: -1, timeoutMs: 5000, topicData };
    await world.via(controller.nodeId - 1)(KAFKA_APIS.Produce, 9, request);
  }

  /** Fetches the second record as kafkajs does: without a session, until a response has any. */
  async function consume(nodeId: number) {
    const client = world.connect(nodeId - 1);
    const partitions = [{ partition, fetchOffset: 1, partitionMaxBytes: 1000 }];
    const request = { maxWaitMs: 5000, minBytes: 1, topics: [{ topic: name, partitions }] };
    for (;;) {
      const { responses } = await client.call(Fetch, 11, { ...request, sessionEpoch: -1 });
      const { errorCode, records } = responses[0]!.partitions[0]!;
      const batchCount = splitBatches(records ?? new Uint8Array(0)).length;
      if (errorCode !== 0 || batchCount > 0) return { errorCode, batchCount };
    }
  }

  await produce();
  return { world, controller, former, others, produce, consume, holder: () => holderOf(partition) };
}

test.each([null, 0, 1])(
  'a long poll survives a rollover to other nodes (lagging bystander: %s)',
  async (laggingAt) => {
    const { world, controller, former, others, produce, consume, holder } = await start();
    const polls = Promise.all(others.map(({ nodeId }) => consume(nodeId)));
    await world.run(500);
    const { network } = world.cluster;
    const lagging = others.filter((each) => each !== controller)[laggingAt ?? Infinity];
    const leave = { type: 'SetLeaving', nodeId: former.nodeId, isLeaving: true, nowMs: 1 } as const;
    if (lagging !== undefined) network.cut(controller.address, lagging.address, ALL_BUT_RAFT);
    await world.wait(controller.parts!.metadata.asLeader()(leave));
    for (let step = 0; step < STEP_COUNT_MAX && holder() === former; step += 1) await world.run(10);
    expect(holder()).not.toBe(former);
    await world.run(LAG_MS);
    network.heal();
    await produce();
    expect(await world.wait(polls)).toEqual(others.map(() => ({ errorCode: 0, batchCount: 1 })));
  },
);
