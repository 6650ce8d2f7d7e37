/** A fetch waits for `minBytes` only while too little is available, on whichever nodes. */
import { beforeAll, describe, expect, jest, test } from '@jest/globals';
import { sleep } from '../../../base/system/clock.ts';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import { ROLL_SEGMENT } from '../../../protocol/peer/replicas.ts';
import { splitBatches } from '../../../protocol/recordBatch.ts';
import { clientAddressOf } from '../../sim/simClients.ts';
import { SimKafkaClient } from '../../sim/simKafkaClient.ts';
import { unsealedSegment } from '../../state/queries.ts';
import { KafkaCluster, TOPIC } from '../../testing/kafkaCluster.ts';
import { produceOf } from '../../testing/ordersRequests.ts';

const { CreateTopics, Fetch, Produce } = KAFKA_APIS;
const MAX_WAIT_MS = 400;
const LONG_WAIT_MS = 5000;
/** Five partitions with one replica each, and three batches of a little over 1000 bytes. */
const WIDE = 'wide';
const PARTITIONS = [0, 1, 2, 3, 4];
let stage: KafkaCluster;

function produceTo(index: number) {
  const request = produceOf(1000);
  const partitionData = [{ ...request.topicData[0]!.partitionData[0]!, index }];
  return { ...request, topicData: [{ name: WIDE, partitionData }] };
}

beforeAll(async () => {
  // Segments hold four batches of a little under 200 bytes.
  stage = await new KafkaCluster().start(11);
  const topics = [{ name: WIDE, numPartitions: PARTITIONS.length, replicationFactor: 1 }];
  await stage.call(CreateTopics, { topics });
  for (const index of [...PARTITIONS, ...PARTITIONS, ...PARTITIONS]) {
    await stage.call(Produce, produceTo(index), { version: 12 });
  }
  await stage.cluster.run(200);
});

describe.each([1, 2, 3, 4, 5])('node %d', (id) => {
  async function fetch(
    topic: string,
    { minBytes = 0, fetchOffset = 0, partitionMaxBytes = 100_000, maxBytes = 100_000 },
  ) {
    const partitions = (topic === WIDE ? PARTITIONS : [0]).map((partition) => ({
      partition,
      fetchOffset,
      partitionMaxBytes,
    }));
    const request = { maxWaitMs: MAX_WAIT_MS, minBytes, maxBytes, topics: [{ topic, partitions }] };
    const startMs = stage.cluster.scheduler.nowMs;
    const { responses } = await stage.call(Fetch, request, { to: stage.node(id), version: 12 });
    return {
      hasWaited: stage.cluster.scheduler.nowMs - startMs > MAX_WAIT_MS / 2,
      batchCount: responses[0]!.partitions.flatMap(({ records }) => splitBatches(records!)).length,
    };
  }

  test('does not wait when whole batches fall short of a size limit', async () => {
    for (const limit of [{ partitionMaxBytes: 400 }, { maxBytes: 400 }]) {
      const result = await fetch(TOPIC, { minBytes: 400, fetchOffset: 8, ...limit });
      expect(result).toEqual({ hasWaited: false, batchCount: 2 });
    }
    const result = await fetch(WIDE, { minBytes: 12_500, partitionMaxBytes: 2500 });
    expect(result).toEqual({ hasWaited: false, batchCount: 10 });
  });

  test('does not wait at the end of a sealed segment', async () => {
    const result = await fetch(TOPIC, { minBytes: 1000, fetchOffset: 3 });
    expect(result).toEqual({ hasWaited: false, batchCount: 1 });
  });

  test('adds up the bytes on all nodes', async () => {
    expect(await fetch(WIDE, { minBytes: 15_000 })).toEqual({ hasWaited: false, batchCount: 15 });
  });

  test('waits when the log has too little', async () => {
    const result = await fetch(TOPIC, { minBytes: 1000, fetchOffset: 8 });
    expect(result).toEqual({ hasWaited: true, batchCount: 3 });
    expect(await fetch(WIDE, { minBytes: 20_000 })).toEqual({ hasWaited: true, batchCount: 15 });
  });

  test('keeps waiting when only the metadata changes', async () => {
    const configs = [{ name: 'retention.bytes', value: `${id}000000` }];
    const resources = [{ resourceType: 2, resourceName: WIDE, configs }];
    const client = new SimKafkaClient(stage.clients.streams, clientAddressOf(stage.node(id)));
    stage.node(id).clock!.setTimer(MAX_WAIT_MS / 8, () => {
      void client.call(KAFKA_APIS.IncrementalAlterConfigs, 1, { resources });
    });
    expect(await fetch(WIDE, { minBytes: 20_000 })).toEqual({ hasWaited: true, batchCount: 15 });
  });

  test('does not wait without partitions', async () => {
    const startMs = stage.cluster.scheduler.nowMs;
    await stage.call(Fetch, { maxWaitMs: MAX_WAIT_MS, minBytes: 1 }, { to: stage.node(id) });
    expect(stage.cluster.scheduler.nowMs - startMs).toBeLessThan(MAX_WAIT_MS / 2);
  });
});

describe('a fetch from a local and a remote partition', () => {
  /** Each partition has one batch, and the fetch needs three. */
  async function prepare() {
    const own = await new KafkaCluster().start(0);
    const { cluster } = own;
    await own.call(CreateTopics, {
      topics: [{ name: WIDE, numPartitions: 2, replicationFactor: 1 }],
    });
    await cluster.run(200);
    const segmentOf = (index: number) =>
      unsealedSegment(own.node().parts!.metadata.state, WIDE, index)!;
    const [local, remote] = [0, 1].map((index) => own.node(segmentOf(index).leader.nodeId));
    expect(local).not.toBe(remote);
    const produce = (index: number) =>
      own.call(Produce, produceTo(index), { to: local!, version: 12 });
    for (const index of [0, 1]) await produce(index);
    const timedFetch = async (): Promise<number> => {
      const partitions = [0, 1].map((partition) => ({ partition, partitionMaxBytes: 100_000 }));
      const startMs = cluster.scheduler.nowMs;
      await new SimKafkaClient(own.clients.streams, clientAddressOf(local!)).call(Fetch, 12, {
        maxWaitMs: LONG_WAIT_MS,
        minBytes: 3000,
        maxBytes: 100_000,
        topics: [{ topic: WIDE, partitions }],
      });
      return cluster.scheduler.nowMs - startMs;
    };
    return { cluster, local: local!, remote: remote!, segmentOf, produce, timedFetch };
  }

  test('notices a local record that arrives while it reads the remote one', async () => {
    const { cluster, local, produce, timedFetch } = await prepare();
    const { rpc } = local.parts!;
    const call = rpc.call.bind(rpc);
    jest.spyOn(rpc, 'call').mockImplementation(async (address, api, ...rest) => {
      if (api.name === 'Fetch') await sleep(local.clock!, 300);
      return await call(address, api, ...rest);
    });
    const elapsedMs = timedFetch();
    await cluster.run(100);
    await produce(0);
    expect(await cluster.settled(elapsedMs)).toBeLessThan(LONG_WAIT_MS / 5);
  });

  test('stops waiting when the local one rolls over', async () => {
    const { cluster, local, remote, segmentOf, timedFetch } = await prepare();
    const elapsedMs = timedFetch();
    await cluster.run(100);
    const { segmentId } = segmentOf(0);
    await cluster.settled(remote.parts!.rpc.call(local.address, ROLL_SEGMENT, { segmentId }, 1000));
    expect(await cluster.settled(elapsedMs)).toBeLessThan(LONG_WAIT_MS / 5);
  });
});
