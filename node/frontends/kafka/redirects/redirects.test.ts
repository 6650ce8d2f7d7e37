/** Kafka clients are told of a new leader in a way that their library survives (O9). */
import { describe, expect, test } from '@jest/globals';
import { KAFKA_ERROR as K } from '../../../../protocol/kafka/errors.ts';
import { KAFKA_APIS } from '../../../../protocol/kafka/messages/index.ts';
import { stampProducer } from '../../../../protocol/producerStamp.ts';
import { keyedBatch } from '../../../compaction/testing/keyedBatches.ts';
import type { ServerLimits } from '../../../server/serverContext.ts';
import { unsealedSegment } from '../../../state/queries.ts';
import { ConfiguredCluster } from '../../../testing/configuredCluster.ts';
import { ZONE_REDIRECT_INTERVAL_MS } from './fetchRedirects.ts';

const { ApiVersions, Fetch, InitProducerId, Metadata, Produce } = KAFKA_APIS;
const JAVA = 'apache-kafka-java';
/** The records that each test begins with. They fill one segment. */
const END = 10;
const MOVED = K.NOT_LEADER_OR_FOLLOWER;
const SERVED = { errorCode: 0, currentLeader: { leaderId: -1 } };

/** A partition whose leader `former` is replaced by `move`. */
async function start(
  nodeCount = 3,
  limits: Partial<ServerLimits> = {},
  getZone: (nodeId: number) => string = () => 'a',
) {
  const world = new ConfiguredCluster(nodeCount, {
    limits,
    config: { metadataVoters: 3, maxSegmentEntries: END },
  });
  for (const machine of world.cluster.machines)
    machine.location = { zone: getZone(machine.nodeId), host: '' };
  await world.start();
  await world.run(2000);
  const { name, topicId } = await world.create({});
  const identity = await world.via()(InitProducerId, 1, { transactionalId: null });
  const { machines } = world.cluster;
  const former = machines[unsealedSegment(world.metadata, name, 0)!.ensemble[0]!.nodeId - 1]!;
  const fill = () =>
    world.produce(name, keyedBatch(Array.from({ length: END }, () => ({ key: 'k', value: 'v' }))));

  async function move() {
    former.parts!.drain.begin();
    await world.run(1500);
    await fill();
    await world.run(1500);
    const { topics } = await world.via()(Metadata, 9, { topics: [{ name }] });
    const { leaderId, leaderEpoch } = topics[0]!.partitions[0]!;
    expect(leaderId).not.toBe(former.nodeId);
    return { leaderId, leaderEpoch };
  }

  async function connect(clientSoftwareName: string, client = world.connect(former.nodeId - 1)) {
    await world.wait(client.call(ApiVersions, 3, { clientSoftwareName }));
    const send = async (sequence: number | null, version = 10) => {
      const records = keyedBatch([{ key: 'k', value: 'v' }]);
      if (sequence !== null) stampProducer(records, identity, sequence);
      const request = {
        acks: -1,
        timeoutMs: 5000,
        topicData: [{ name, partitionData: [{ records }] }],
      };
      const { responses, nodeEndpoints } = await world.wait(client.call(Produce, version, request));
      expect(nodeEndpoints).toEqual([]); // a proxy may not rewrite them
      return responses[0]!.partitionResponses[0]!;
    };
    const sendAll = async (...sequences: (number | null)[]) => {
      const codes = [];
      for (const sequence of sequences) codes.push((await send(sequence)).errorCode);
      return codes;
    };
    const fetch = async (fetchOffset = END, rackId = '', version = 16) => {
      const topics = [
        { topic: name, topicId, partitions: [{ fetchOffset, partitionMaxBytes: 1000 }] },
      ];
      const { responses, nodeEndpoints } = await world.wait(
        client.call(Fetch, version, { topics, rackId }),
      );
      expect(nodeEndpoints).toEqual([]);
      return responses[0]!.partitions[0]!;
    };
    return { send, sendAll, fetch };
  }

  return { world, name, fill, former, move, connect };
}

describe('a producer', () => {
  test('of franz-go, which may never retry, is served; its consumer is redirected', async () => {
    const { move, connect } = await start();
    await move();
    const client = await connect('kgo');
    expect((await client.fetch()).errorCode).toBe(MOVED);
    expect(await client.sendAll(0, 1, 2)).toEqual([0, 0, 0]);
  });

  test.each([JAVA, 'librdkafka'])('of %s is rejected until it retries here', async (name) => {
    const { move, connect } = await start();
    await move();
    const client = await connect(name);
    expect(await client.sendAll(0, 1, 2, 0, 1, 2)).toEqual([MOVED, MOVED, MOVED, 0, 0, 0]);
    expect(await client.send(3)).toMatchObject({ errorCode: 0, baseOffset: END + 3 });
  });

  test.each([JAVA, 'kgo', 'librdkafka'])(
    'of %s without idempotence gets no error',
    async (name) => {
      const { move, connect } = await start();
      await move();
      const client = await connect(name);
      for (const version of [7, 10]) expect((await client.send(null, version)).errorCode).toBe(0);
    },
  );

  test('of librdkafka without idempotence is told in an acknowledgement', async () => {
    const { world, move, connect } = await start();
    const currentLeader = await move();
    const client = await connect('confluent-kafka-python');
    expect(await client.send(null)).toMatchObject(SERVED);
    await world.run(1000);
    expect(await client.send(null)).toMatchObject({ errorCode: 0, currentLeader });
    expect(await client.send(null)).toMatchObject(SERVED);
  });

  test('without idempotence is not told while its later batches wait for their turn', async () => {
    const { world, name, former, move, connect } = await start();
    await move();
    const connection = world.connect(former.nodeId - 1);
    const client = await connect('librdkafka', connection);
    await client.send(null);
    await world.run(1000);
    const topicData = [
      { name, partitionData: [{ records: keyedBatch([{ key: 'k', value: 'v' }]) }] },
    ];
    const send = () => connection.call(Produce, 10, { acks: -1, timeoutMs: 5000, topicData });
    const [first, , last] = await world.wait(
      Promise.all([send(), connection.call(Metadata, 9, {}), send()]),
    );
    const isTold = [first, last].map(
      ({ responses }) => responses[0]!.partitionResponses[0]!.currentLeader.leaderId > 0,
    );
    expect(isTold).toEqual([false, true]);
  });

  test('of Java may retry a batch that has overtaken another, but a real gap is reported', async () => {
    const { world, move, connect } = await start();
    const client = await connect(JAVA, world.connect((await move()).leaderId - 1));
    const { NOT_ENOUGH_REPLICAS: RETRY, OUT_OF_ORDER_SEQUENCE_NUMBER: GAP } = K;
    expect(await client.sendAll(0, 2, 3, 1, 2, 3)).toEqual([0, RETRY, RETRY, 0, 0, 0]);
    expect(await client.sendAll(9, 9)).toEqual([RETRY, GAP]);
  });
});

describe('a consumer', () => {
  test('is redirected once, after it has read the history on this node', async () => {
    const { move, connect } = await start();
    await move();
    const client = await connect('any-library');
    expect((await client.fetch(0)).errorCode).toBe(0);
    // @platformatic/kafka 1.x cannot skip the tagged field that would name the leader.
    expect(await client.fetch()).toMatchObject({ ...SERVED, errorCode: MOVED });
    expect(await client.fetch()).toMatchObject(SERVED);
  });

  test('with a Fetch before version 12 is served by the former leader', async () => {
    const { move, connect } = await start();
    await move();
    expect((await (await connect(JAVA)).fetch(END, '', 11)).errorCode).toBe(0);
  });

  test('stays with a replica in its zone until that node drains', async () => {
    const { world, name, connect } = await start();
    const { nodeId } = unsealedSegment(world.metadata, name, 0)!.ensemble[2]!;
    const client = await connect(JAVA, world.connect(nodeId - 1));
    await world.run(2000);
    expect((await client.fetch(0, 'a')).errorCode).toBe(0);
    world.cluster.machines[nodeId - 1]!.parts!.drain.begin();
    await world.run(1000);
    expect((await client.fetch(0, 'a')).errorCode).toBe(MOVED);
  });

  test.each([11, 12])(
    'with Fetch %d is sent to a replica only if it can return',
    async (version) => {
      const { world, name, connect } = await start(3, {}, (nodeId) => `zone-${nodeId}`);
      const { nodeId } = unsealedSegment(world.metadata, name, 0)!.ensemble[1]!;
      const { preferredReadReplica } = await (
        await connect('')
      ).fetch(0, `zone-${nodeId}`, version);
      expect(preferredReadReplica).toBe(version === 11 ? -1 : nodeId);
    },
  );

  test('leaves a node in its zone that has no replica', async () => {
    const { world, name, fill, connect } = await start(4);
    await fill();
    await world.run(2000);
    const { ensemble } = unsealedSegment(world.metadata, name, 0)!;
    const index = [1, 2, 3, 4].findIndex((id) => ensemble.every(({ nodeId }) => nodeId !== id));
    const client = await connect(JAVA, world.connect(index));
    expect((await client.fetch(END, 'a')).errorCode).toBe(MOVED);
    expect((await client.fetch(END, 'a')).errorCode).toBe(0);
    await world.run(ZONE_REDIRECT_INTERVAL_MS);
    expect((await client.fetch(END, 'a')).errorCode).toBe(MOVED);
  });
});

test.each(['', 'sarama', 'platformatic-kafka'])(
  'a producer of "%s" is never told of a move',
  async (name) => {
    const { world, move, connect } = await start();
    await move();
    const client = await connect(name);
    expect(await client.send(0)).toMatchObject(SERVED);
    await world.run(2000);
    expect(await client.send(null)).toMatchObject(SERVED);
  },
);

test('any node serves a partition that has not moved', async () => {
  const { world, fill, connect } = await start();
  await fill();
  await world.run(3000);
  for (const index of [0, 1, 2]) {
    const client = await connect(JAVA, world.connect(index));
    expect([(await client.send(index)).errorCode, (await client.fetch()).errorCode]).toEqual([
      0, 0,
    ]);
  }
});

test.each([JAVA, 'kgo', 'librdkafka'])(
  'with redirectKafkaClients off, the former leader serves %s, and names no other',
  async (name) => {
    const { world, move, connect } = await start(3, { redirectKafkaClients: false });
    await move();
    const client = await connect(name);
    expect(await client.send(0)).toMatchObject(SERVED);
    await world.run(2000);
    expect(await client.send(1)).toMatchObject(SERVED);
    expect(await client.fetch()).toMatchObject(SERVED);
  },
);
