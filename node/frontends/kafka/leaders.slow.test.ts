/** The advertised leaders of a simulated cluster, as Kafka clients see them (O5, O7). */
import { afterEach, expect, jest, test } from '@jest/globals';
import { sleep } from '../../../base/system/clock.ts';
import { SILENT } from '../../../base/system/log.ts';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import { ORDERED_APPEND } from '../../../protocol/peer/forwarding.ts';
import { RecordBatchBuilder } from '../../../protocol/recordBatchBuilder.ts';
import { COUNT_DELAY_MS } from '../../controller/balance/movePolicy.ts';
import { SimClients, clientAddressOf } from '../../sim/simClients.ts';
import { SimCluster } from '../../sim/simCluster.ts';
import type { Machine } from '../../sim/simCluster.ts';
import { SimKafkaClient } from '../../sim/simKafkaClient.ts';
import { metadataOf } from '../../sim/stage.ts';
import { leaveInOrder } from '../../start/orderlyStop.ts';
import { unsealedSegment } from '../../state/queries.ts';

const { CreateTopics, DeleteTopics, Metadata, Produce } = KAFKA_APIS;
const REBALANCE_MS = COUNT_DELAY_MS + 5000;

let cluster: SimCluster;
let clients: SimClients;

afterEach(() => {
  jest.restoreAllMocks();
  expect(cluster.bugs).toEqual([]);
});

/** Starts some of five nodes, and creates topics by their numbers of partitions. */
async function start(
  nodeCount: number,
  partitions: Record<string, number>,
  replicationFactor = 3,
): Promise<void> {
  cluster = new SimCluster({ seed: 1, nodeCount: 5, config: { maxSegmentEntries: 4 } });
  clients = new SimClients(cluster);
  for (let id = 1; id <= nodeCount; id += 1) await startNode(id);
  const topics = Object.entries(partitions).map(([name, numPartitions]) => {
    return { name, numPartitions, replicationFactor };
  });
  for (const topic of topics)
    await cluster.settled(connect(1).call(CreateTopics, 4, { topics: [topic] }));
  await cluster.run(500);
}

async function startNode(id: number): Promise<void> {
  cluster.start(node(id));
  await cluster.runUntil(() => node(id).isServing, 10_000);
  await cluster.run(1000);
}

function node(id: number): Machine {
  return cluster.machines[id - 1]!;
}

function connect(id: number): SimKafkaClient {
  return new SimKafkaClient(clients.streams, clientAddressOf(node(id)));
}

/** The leaders of a topic's partitions. All nodes must agree, and name replicas. */
async function leadersOf(name: string): Promise<number[]> {
  const calls = cluster.machines
    .filter(({ isServing }) => isServing)
    .map(({ nodeId }) => connect(nodeId).call(Metadata, 9, { topics: [{ name }] }));
  const responses = await cluster.settled(Promise.all(calls));
  const [first = [], ...others] = responses.map(({ topics }) => topics[0]!.partitions);
  for (const other of others) expect(other).toEqual(first);
  for (const { leaderId, isrNodes } of first) expect(isrNodes).toContain(leaderId);
  return first.map(({ leaderId }) => leaderId);
}

async function countsOf(name: string, ids: readonly number[]): Promise<number[]> {
  const leaders = await leadersOf(name);
  return ids.map((id) => leaders.filter((each) => each === id).length);
}

/** @returns the offset of the record. */
async function send(client: SimKafkaClient, index = 0, name = 't'): Promise<number> {
  const builder = new RecordBatchBuilder({ maxBytes: 1000 });
  builder.appendValue(new Uint8Array(10), 0);
  const topicData = [{ name, partitionData: [{ index, records: builder.finish() }] }];
  const { responses } = await client.call(Produce, 10, { acks: -1, timeoutMs: 30_000, topicData });
  const { errorCode, baseOffset } = responses[0]!.partitionResponses[0]!;
  expect(errorCode).toBe(0);
  return baseOffset;
}

test.each([1, 3])('rollovers change no leader, with %d replicas', async (replicas) => {
  await start(5, { t: 5 }, replicas);
  const before = await leadersOf('t');
  expect(before.toSorted()).toEqual([1, 2, 3, 4, 5]);
  const segmentLeaders = new Set<number>();
  for (let round = 0; round < 6; round += 1) {
    // Whichever node a producer writes through.
    const client = connect(1 + (round % 5));
    for (let i = 0; i < 4; i += 1) await cluster.settled(send(client));
    await cluster.run(300);
    segmentLeaders.add(unsealedSegment(metadataOf(cluster)!, 't', 0)!.leader.nodeId);
    expect(await leadersOf('t')).toEqual(before);
  }
  expect(segmentLeaders.size > 1).toBe(replicas > 1);
  await cluster.run(REBALANCE_MS);
  expect(await leadersOf('t')).toEqual(before);
});

test("only a dead node's partitions move, to all others, and they return with it", async () => {
  await start(3, { t: 12 });
  const before = await leadersOf('t');
  cluster.kill(node(3));
  await cluster.run(REBALANCE_MS);
  const during = await leadersOf('t');
  expect(during.filter((_, at) => before[at] !== 3)).toEqual(before.filter((id) => id !== 3));
  expect(await countsOf('t', [1, 2])).toEqual([6, 6]);
  await startNode(3);
  expect(await leadersOf('t')).toEqual(before);
});

test('leaders are balanced after a scale-out and after a restart, and then stay', async () => {
  const ids = [1, 2, 3, 4, 5];
  const expectBalanced = async (): Promise<void> => {
    const t = await countsOf('t', ids);
    const u = await countsOf('u', ids);
    expect(t.map((count, at) => count + u[at]!)).toEqual([4, 4, 4, 4, 4]);
    expect([...t, ...u]).not.toContain(0);
  };
  await start(3, { t: 10, u: 10 });
  for (const id of [4, 5]) await startNode(id);
  await cluster.run(REBALANCE_MS);
  await expectBalanced();
  node(2).parts!.drain.begin();
  await cluster.run(1000);
  expect(await countsOf('t', [2])).toEqual([0]);
  cluster.kill(node(2));
  await cluster.run(4000);
  await startNode(2);
  await cluster.run(2 * REBALANCE_MS);
  await expectBalanced();
  const { nextSegmentId } = metadataOf(cluster)!;
  await cluster.run(2 * REBALANCE_MS);
  expect(metadataOf(cluster)!.nextSegmentId).toBe(nextSegmentId);
});

test('topics that are created together spread, and deleting some moves only idle ones', async () => {
  await start(3, { t: 3 });
  const before = await leadersOf('t');
  const names = Array.from({ length: 30 }, (_, at) => `other-${at}`);
  const topics = names.map((name) => ({ name, numPartitions: 1, replicationFactor: 3 }));
  const requests = [topics.slice(0, 20), ...topics.slice(20).map((topic) => [topic])];
  await cluster.settled(
    Promise.all(requests.map((some) => connect(2).call(CreateTopics, 4, { topics: some }))),
  );
  const counts = () =>
    [1, 2, 3].map(
      (id) => node(2).parts!.metadata.state.unsealedByPreferred.get(node(id).nodeId)?.size,
    );
  expect(counts()).toEqual([11, 11, 11]);
  const ledBy = (id: number) =>
    names.filter(
      (name) => unsealedSegment(metadataOf(cluster)!, name, 0)?.ensemble[0]?.nodeId === id,
    );
  const busy = ledBy(2).filter((_, at) => at !== 4 && at !== 5);
  const deleteAndWait = async (count: number, waitMs: number) => {
    await cluster.settled(
      connect(1).call(DeleteTopics, 5, { topicNames: ledBy(1).slice(0, count) }),
    );
    for (let leftMs = waitMs; leftMs > 0; leftMs -= 5000) {
      for (const name of busy) await cluster.settled(send(connect(2), 0, name));
      await cluster.run(5000);
    }
    return counts();
  };
  expect(await deleteAndWait(2, REBALANCE_MS)).toEqual([9, 11, 11]);
  expect(await deleteAndWait(4, 20_000)).toEqual([5, 11, 11]);
  expect(await deleteAndWait(0, 15_000)).toEqual([9, 9, 9]);
  expect([ledBy(2), await leadersOf('t')]).toEqual([busy, before]);
});

test('a node that cannot follow the metadata is not advertised', async () => {
  await start(3, { t: 3 });
  for (const { parts } of cluster.machines.slice(0, 3))
    jest.spyOn(parts!.controller.sessions, 'isStuck').mockImplementation((id) => id === 3);
  await cluster.run(2000);
  expect(await countsOf('t', [3])).toEqual([0]);
});

/** Delays what a node forwards. */
function delayAppends({ parts, clock }: Machine, delayMs: number): void {
  const call = parts!.rpc.call.bind(parts!.rpc);
  jest.spyOn(parts!.rpc, 'call').mockImplementation(async (address, api, request, options) => {
    if (api.apiKey === ORDERED_APPEND.apiKey) await sleep(clock!, delayMs);
    return await call(address, api, request, options);
  });
}

/** Drains the leader of the one partition. @returns it and its successor. */
async function handOver(): Promise<[number, number]> {
  await start(3, { t: 1 });
  const [old = 0] = await leadersOf('t');
  node(old).parts!.drain.begin();
  await cluster.run(1000);
  const [successor = 0] = await leadersOf('t');
  expect(successor).not.toBe(old);
  return [old, successor];
}

test('a batch to a new leader does not overtake those that the old one still has', async () => {
  const [old, successor] = await handOver();
  delayAppends(node(old), 200);
  const stale = connect(old);
  const fresh = connect(successor);
  const early = [send(stale), send(stale)];
  // This request keeps the next batch waiting in its connection.
  void stale.call(Metadata, 9, { topics: [] });
  const sent = [...early, send(stale), send(fresh), send(fresh)];
  expect(await cluster.settled(Promise.all(sent))).toEqual([0, 1, 2, 3, 4]);
});

test('a new leader stops waiting when the old one dies', async () => {
  const [old, successor] = await handOver();
  node(old).process!.pause();
  expect(await cluster.settled(send(connect(successor)), 3000)).toBe(0);
});

test.each([0, 30, 60])(
  'a stopped metadata leader is not advertised again (%d)',
  async (afterMs) => {
    await start(3, { t: 6 });
    await cluster.run(afterMs);
    const stopped = cluster.machines.find(({ parts }) => parts?.metadata.isLeader === true)!;
    const { clock, parts } = stopped;
    jest.spyOn(parts!.session, 'followLeader').mockReturnValue();
    const stopping = { clock: clock!, parts, logger: SILENT, server: null };
    await cluster.settled(leaveInOrder(stopping, 10_000));
    cluster.kill(stopped);
    for (let look = 0; look < 20; look += 1) {
      await cluster.run(50);
      for (const each of cluster.machines.filter(({ isServing }) => isServing))
        expect(each.parts!.session.stayingNodeIds).not.toContain(stopped.nodeId);
    }
  },
);
