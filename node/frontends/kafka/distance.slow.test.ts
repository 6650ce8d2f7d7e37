/** What Kafka's requests cost between nodes: round trips, bytes and messages, on virtual time. */
import { afterEach, expect, test } from '@jest/globals';
import { APIS } from '../../../protocol/client/apis.ts';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import { keyedBatch } from '../../compaction/testing/keyedBatches.ts';
import { CALM_NETWORK } from '../../sim/simNetwork.ts';
import { unsealedSegment } from '../../state/queries.ts';
import { ConfiguredCluster } from '../../testing/configuredCluster.ts';
import { KafkaTransactor } from '../../testing/kafkaTransactor.ts';

const { FindCoordinator, OffsetCommit, OffsetFetch, Produce } = KAFKA_APIS;
/** Far longer than a sync or a client's own round trip. */
const ROUND_TRIP_MS = 40;

let world: ConfiguredCluster;
let topic: string;

afterEach(() => {
  expect(world.cluster.bugs).toEqual([]);
});

async function start(nodeCount: number, limits = {}): Promise<void> {
  world = await new ConfiguredCluster(nodeCount, { limits }).start();
  topic = (await world.create({ 'segment.entries': '20' })).name;
}

function batch(sizeBytes = 10): Uint8Array {
  return keyedBatch([{ key: 'k', value: 'x'.repeat(sizeBytes) }]);
}

function segment() {
  return unsealedSegment(world.metadata, topic, 0)!;
}

/** The index of the advertised leader. */
function advertised(): number {
  return segment().ensemble[0]!.nodeId - 1;
}

async function produce(sizeBytes?: number): Promise<number> {
  const response = await world.produce(topic, batch(sizeBytes), { node: advertised() });
  expect(response.errorCode).toBe(0);
  return response.baseOffset;
}

/** Writes until the metadata leader knows the protocol, and lists who leads the next segments. */
async function leadersUnder(write: () => Promise<unknown>): Promise<number[]> {
  await write();
  await world.run(2500);
  const leaders = new Set<number>();
  for (let round = 0; round < 3; round += 1) {
    for (const { segmentId } = segment(); segment().segmentId === segmentId;) await write();
    leaders.add(segment().leader.nodeId - 1);
  }
  return [...leaders];
}

async function roundTripsOf(act: () => Promise<unknown>): Promise<number> {
  const { network, scheduler } = world.cluster;
  const oneWayMs = ROUND_TRIP_MS / 2;
  network.faults = { ...CALM_NETWORK, delayMs: { min: oneWayMs, max: oneWayMs } };
  // The best of three: a connection's first batch, or a heartbeat in flight, can add one.
  let bestMs = Infinity;
  for (let i = 0; i < 3; i += 1) {
    await world.run(330);
    const startMs = scheduler.nowMs;
    await act();
    bestMs = Math.min(bestMs, scheduler.nowMs - startMs);
  }
  return Math.floor(bestMs / oneWayMs) / 2;
}

/** Commits rising offsets for a group that a node coordinates. */
async function committerAt(node: number) {
  let groupId = 'g';
  while ((await world.via()(FindCoordinator, 3, { key: groupId })).nodeId !== node + 1)
    groupId += 'g';
  const call = world.via(node);
  let committedOffset = 0;
  const commit = async (): Promise<number> => {
    const topics = [{ name: topic, partitions: [{ committedOffset: (committedOffset += 1) }] }];
    const response = await call(OffsetCommit, 8, { groupId, topics });
    expect(response.topics[0]!.partitions[0]!.errorCode).toBe(0);
    return committedOffset;
  };
  await commit();
  return { groupId, commit };
}

test('the advertised leader leads while Kafka clients write most, and a byte travels twice', async () => {
  await start(3);
  expect(await leadersUnder(produce)).toEqual([advertised()]);
  const { counts } = world.cluster.network;
  const before = counts.sentBytes;
  for (let i = 0; i < 60; i += 1) await produce(16_000);
  await world.run(10);
  expect((counts.sentBytes - before) / (60 * batch(16_000).length)).toBeCloseTo(2, 1);

  const client = world.binary();
  const request = { topic, partition: 0, acks: 'quorum', timeoutMs: 5000 } as const;
  const own = (sizeBytes = 10) =>
    world.wait(client.call(APIS.Produce, { ...request, batches: batch(sizeBytes) }));
  for (let i = 0; i < 3; i += 1) await own(500_000);
  expect((await leadersUnder(own)).length).toBeGreaterThan(1);
});

test('alwaysRotateLeaders keeps the rotation for Kafka clients', async () => {
  await start(3, { alwaysRotateLeaders: true });
  expect((await leadersUnder(produce)).length).toBeGreaterThan(1);
});

test('after a restart, one rollover returns a busy partition to its advertised leader', async () => {
  await start(3);
  await leadersUnder(produce);
  const machine = world.cluster.machines[advertised()]!;
  world.cluster.kill(machine);
  await world.run(3000);
  const { segmentId, leader, ensemble } = segment();
  expect(leader).toEqual(ensemble[1]);
  world.cluster.start(machine);
  await world.run(20_000);
  expect(segment().segmentId).toBe(segmentId);
  const nextId = world.metadata.nextSegmentId; // a change of leader epochs has used up an id
  for (let i = 0; i < 18; i += 1) await produce().then(() => world.run(1000));
  expect(segment()).toMatchObject({ segmentId: nextId, leader: { nodeId: machine.nodeId } });
});

test('each request takes a fixed number of sequential round trips between nodes', async () => {
  await start(3);
  await leadersUnder(produce);
  const last = await produce();
  const fetch = async (): Promise<void> => {
    expect(await world.fetch(topic, { fetchOffset: last, node: advertised() })).not.toEqual([]);
  };
  const call = world.via(advertised());
  const topicData = [{ name: topic, partitionData: [{ index: 0, records: batch() }] }];
  const trips: Record<string, number> = {
    produce: await roundTripsOf(() => call(Produce, 9, { acks: -1, timeoutMs: 5000, topicData })),
    fetch: await roundTripsOf(fetch),
    commitAtLeader: await roundTripsOf((await committerAt(0)).commit),
    commit: await roundTripsOf((await committerAt(1)).commit),
  };
  for (const version of [1, 2]) {
    const producer = new KafkaTransactor(world, `id-${version}`, version);
    producer.node = advertised();
    await producer.init();
    trips[`transaction${version}`] = await roundTripsOf(async () => {
      expect([await producer.send(topic, 'a=b'), await producer.end('commit')]).toEqual([0, 0]);
    });
  }
  expect(advertised()).not.toBe(0);
  expect(trips).toEqual({
    produce: 1,
    fetch: 0,
    commitAtLeader: 1,
    commit: 2,
    transaction1: 7,
    transaction2: 5,
  });
});

test('learners cost a commit no messages, and still read it at once', async () => {
  await start(8);
  const { groupId, commit } = await committerAt(7);
  const { counts } = world.cluster.network;
  const before = counts.sent;
  for (let i = 0; i < 200; i += 1) await commit();
  // Proposal, entry and commit index for the proposer, the entry for two voters, and responses.
  expect((counts.sent - before) / 200).toBeLessThan(11);
  expect(await roundTripsOf(commit)).toBe(2);
  const other = world.cluster.machines[6]!.parts!.metadata;
  const committedOffset = await commit();
  await world.wait(other.barrier());
  expect(other.state.lastApplied).toBe(world.metadata.lastApplied);
  const { topics } = await world.via(6)(OffsetFetch, 7, { groupId, topics: null });
  expect(topics).toMatchObject([{ partitions: [{ committedOffset }] }]);
  await commit();
  await world.run(300);
  expect(other.state.lastApplied).toBe(world.metadata.lastApplied);
});
