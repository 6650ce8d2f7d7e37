/** Kafka clients are told of a new leader in a way that their library survives (O9). */
import { describe, expect, test } from '@jest/globals';
import { SILENT } from '../../../../base/system/log.ts';
import { KAFKA_ERROR as K } from '../../../../protocol/kafka/errors.ts';
import { KAFKA_APIS } from '../../../../protocol/kafka/messages/index.ts';
import { stampProducer } from '../../../../protocol/producerStamp.ts';
import { keyedBatch } from '../../../compaction/testing/keyedBatches.ts';
import type { ServerLimits } from '../../../server/serverContext.ts';
import { SimKafkaClient } from '../../../sim/simKafkaClient.ts';
import { announceListeners } from '../../../start/ownListeners.ts';
import { unsealedSegment } from '../../../state/queries.ts';
import { ConfiguredCluster } from '../../../testing/configuredCluster.ts';
import { ZONE_REDIRECT_INTERVAL_MS } from './fetchRedirects.ts';

const { ApiVersions, Fetch, InitProducerId, Metadata, Produce } = KAFKA_APIS;
const JAVA = 'apache-kafka-java';
/** The records that each test begins with. They fill one segment. */
const END = 10;
const MOVED = K.NOT_LEADER_OR_FOLLOWER;

/** A partition whose leader `former` is replaced by `move`. */
async function start(nodeCount = 3, limits: Partial<ServerLimits> = {}) {
  const world = new ConfiguredCluster(nodeCount, {
    limits,
    config: { metadataVoters: 3, maxSegmentEntries: END },
  });
  for (const machine of world.cluster.machines) machine.location = { zone: 'a', host: '' };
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
      return { ...responses[0]!.partitionResponses[0]!, nodeEndpoints };
    };
    const sendAll = async (...sequences: (number | null)[]) => {
      const codes = [];
      for (const sequence of sequences) codes.push((await send(sequence)).errorCode);
      return codes;
    };
    const fetch = async (fetchOffset = END, rackId = '') => {
      const topics = [{ topicId, partitions: [{ fetchOffset, partitionMaxBytes: 1000 }] }];
      const { responses, nodeEndpoints } = await world.wait(
        client.call(Fetch, 16, { topics, rackId }),
      );
      return { ...responses[0]!.partitions[0]!, nodeEndpoints };
    };
    return { send, sendAll, fetch };
  }

  return { world, name, fill, former, move, connect };
}

function endpointsOf({ leaderId }: { leaderId: number }) {
  return [{ nodeId: leaderId, host: `node-${leaderId}`, port: 9091, rack: 'a' }];
}

describe('a producer', () => {
  test('of franz-go, which may never retry, is served; its consumer is redirected', async () => {
    const { move, connect } = await start();
    await move();
    const client = await connect('kgo');
    expect((await client.fetch()).errorCode).toBe(MOVED);
    expect(await client.sendAll(0, 1, 2)).toEqual([0, 0, 0]);
  });

  test('of Java is rejected until it retries on the connection', async () => {
    const { move, connect } = await start();
    await move();
    const client = await connect(JAVA);
    expect(await client.sendAll(0, 1, 2, 0, 1, 2)).toEqual([MOVED, MOVED, MOVED, 0, 0, 0]);
    expect(await client.send(3)).toMatchObject({ errorCode: 0, baseOffset: END + 3 });
  });

  test('is told the new leader only with an epoch that the former one never had', async () => {
    const { world, former, move, connect } = await start();
    const currentLeader = await move();
    expect(await (await connect(JAVA)).send(0)).toMatchObject({
      errorCode: MOVED,
      currentLeader,
      nodeEndpoints: endpointsOf(currentLeader),
    });
    former.parts!.drain.end();
    await world.run(2000);
    const client = await connect(JAVA, world.connect(currentLeader.leaderId - 1));
    expect(await client.send(0)).toMatchObject({
      errorCode: MOVED,
      currentLeader: { leaderId: -1 },
    });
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

  test.each([true, false])(
    'of librdkafka is told in an acknowledgement (idempotent: %s)',
    async (isIdempotent) => {
      const { world, move, connect } = await start();
      const currentLeader = await move();
      const client = await connect('confluent-kafka-python');
      const send = (sequence: number) => client.send(isIdempotent ? sequence : null);
      expect(await send(0)).toMatchObject({ errorCode: 0, nodeEndpoints: [] });
      await world.run(1000);
      const nodeEndpoints = endpointsOf(currentLeader);
      expect(await send(1)).toMatchObject({ errorCode: 0, currentLeader, nodeEndpoints });
      expect(await send(2)).toMatchObject({ errorCode: 0, nodeEndpoints: [] });
    },
  );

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
    expect([first.nodeEndpoints.length, last.nodeEndpoints.length]).toEqual([0, 1]);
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
    const currentLeader = await move();
    const client = await connect(JAVA);
    expect((await client.fetch(0)).errorCode).toBe(0);
    const nodeEndpoints = endpointsOf(currentLeader);
    expect(await client.fetch()).toMatchObject({ errorCode: MOVED, currentLeader, nodeEndpoints });
    expect(await client.fetch()).toMatchObject({ errorCode: 0, nodeEndpoints: [] });
  });

  test('stays with a replica in its zone', async () => {
    const { move, connect } = await start();
    await move();
    expect((await (await connect(JAVA)).fetch(END, 'a')).errorCode).toBe(0);
  });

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

test.each(['', 'sarama'])('the library "%s" is served by the former leader', async (name) => {
  const { move, connect } = await start();
  await move();
  const client = await connect(name);
  expect(await client.sendAll(0, null)).toEqual([0, 0]);
  expect((await client.fetch()).errorCode).toBe(0);
});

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

test("a redirect has the address of the client's listener", async () => {
  const { world, former, move, connect } = await start();
  const { nodeId, clock, parts } = world.cluster.machines[(await move()).leaderId - 1]!;
  const addresses = [{ listener: 'outside', address: 'next.example:9094' }];
  const context = { clock: clock!, logger: SILENT, metadata: parts!.metadata };
  await world.wait(announceListeners({ nodeId, names: ['outside'], addresses }, context));
  await world.run(500);
  const { streams, servers } = world.clients;
  streams.listen('former:9094', former.process!, (each) =>
    servers.get(former)!.accept(each, 'outside'),
  );
  const client = await connect(JAVA, new SimKafkaClient(streams, 'former:9094'));
  for (const { nodeEndpoints } of [await client.send(0), await client.fetch()])
    expect(nodeEndpoints).toMatchObject([{ host: 'next.example', port: 9094 }]);
});

test.each([JAVA, 'kgo', 'librdkafka'])(
  'with redirectKafkaClients off, the former leader serves %s, and names no other',
  async (name) => {
    const { world, move, connect } = await start(3, { redirectKafkaClients: false });
    await move();
    const client = await connect(name);
    const served = { errorCode: 0, currentLeader: { leaderId: -1 }, nodeEndpoints: [] };
    expect(await client.send(0)).toMatchObject(served);
    await world.run(2000);
    expect(await client.send(1)).toMatchObject(served);
    expect(await client.fetch()).toMatchObject(served);
  },
);

test.each([
  ['127.0.0.1', 'former.example', 0],
  ['::1', 'former.example', 0],
  ['::ffff:127.0.0.1', 'former.example', 0],
  ['127.0.0.6', 'former.example', MOVED],
  ['127.0.0.1', '127.0.0.1', MOVED],
  ['::1', 'localhost', MOVED],
])('a client at %s of a node that advertises %s gets code %i', async (from, host, errorCode) => {
  const { world, former, move, connect } = await start();
  const { nodeId, clock, parts } = former;
  const addresses = [{ listener: 'outside', address: `${host}:9094` }];
  const context = { clock: clock!, logger: SILENT, metadata: parts!.metadata };
  await world.wait(announceListeners({ nodeId, names: ['outside'], addresses }, context));
  await move();
  const { streams, servers } = world.clients;
  streams.listen('former:9094', former.process!, (each) =>
    servers.get(former)!.accept(Object.assign(each, { remoteAddress: `${from}:5000` }), 'outside'),
  );
  const client = await connect(JAVA, new SimKafkaClient(streams, 'former:9094'));
  expect([await client.send(0), await client.fetch()]).toMatchObject([
    { errorCode },
    { errorCode },
  ]);
});
