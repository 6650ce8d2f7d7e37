/** Partitions that lack replicas, beside healthy ones, in a simulated cluster (O8). */
import { afterEach, expect, jest, test } from '@jest/globals';
import { KAFKA_ERROR as K } from '../../../protocol/kafka/errors.ts';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import { RecordBatchBuilder } from '../../../protocol/recordBatchBuilder.ts';
import { STALL_MS_MAX } from '../../log/append/stall.ts';
import { SIM_LIMITS, SimClients, clientAddressOf } from '../../sim/simClients.ts';
import { SimCluster } from '../../sim/simCluster.ts';
import type { Machine } from '../../sim/simCluster.ts';
import { SimKafkaClient } from '../../sim/simKafkaClient.ts';
import { metadataLeader, metadataOf } from '../../sim/stage.ts';
import { reachLevel } from '../../sim/versionScenarios.ts';
import { unsealedSegment } from '../../state/queries.ts';

const { ApiVersions, CreateTopics, InitProducerId, Metadata, Produce } = KAFKA_APIS;
/** Until dead nodes are detected and their segments are recovered. */
const FAILOVER_MS = 3000;
const AT_ONCE_MS = 100;

let cluster: SimCluster;
let clients: SimClients;
/** The only voter, so that any other node may die. */
let entry: Machine;
let client: SimKafkaClient;

afterEach(() => expect(cluster.bugs).toEqual([]));

/** Creates `good`, whose partition 0 is on the entry node alone, and `weak`. */
async function start(nodeCount: number, replicas: number, minInSync = 1): Promise<void> {
  cluster = new SimCluster({ seed: 1, nodeCount, config: { metadataVoters: 1 } });
  clients = new SimClients(cluster);
  await cluster.startAll();
  await reachLevel(cluster);
  entry = metadataLeader(cluster)!;
  client = new SimKafkaClient(clients.streams, clientAddressOf(entry));
  const configs = [{ name: 'min.insync.replicas', value: `${minInSync}` }];
  for (const topic of [
    { name: 'good', numPartitions: 1, replicationFactor: 1 },
    { name: 'weak', numPartitions: 1, replicationFactor: replicas, configs },
  ]) {
    await cluster.settled(client.call(CreateTopics, 4, { topics: [topic] }));
  }
  await cluster.run(500);
  expect(leaderOf('good')).toBe(entry);
}

function leaderOf(topic: string): Machine {
  return cluster.machines[unsealedSegment(metadataOf(cluster)!, topic, 0)!.leader.nodeId - 1]!;
}

/** Kills the members of `weak` but the entry node. */
function killMembers(): Machine[] {
  const { ensemble } = unsealedSegment(metadataOf(cluster)!, 'weak', 0)!;
  const dead = ensemble.map(({ nodeId }) => cluster.machines[nodeId - 1]!);
  for (const machine of dead) if (machine !== entry) cluster.kill(machine);
  return dead.filter((machine) => machine !== entry);
}

/** @returns the error code. */
async function send(name: string, { sizeBytes = 10, producerId = -1 } = {}): Promise<number> {
  const builder = new RecordBatchBuilder({ maxBytes: sizeBytes + 1000 });
  builder.appendValue(new Uint8Array(sizeBytes), 0);
  const producer = producerId < 0 ? undefined : { producerId, producerEpoch: 0, baseSequence: 0 };
  const topicData = [{ name, partitionData: [{ index: 0, records: builder.finish(producer) }] }];
  const { responses } = await client.call(Produce, 10, { acks: -1, timeoutMs: 30_000, topicData });
  return responses[0]!.partitionResponses[0]!.errorCode;
}

async function described() {
  const response = client.call(Metadata, 9, { topics: [{ name: 'weak' }] });
  return (await cluster.settled(response)).topics[0]!.partitions[0]!;
}

test.each([1, 3])('an offline partition of %d replicas delays no other', async (replicas) => {
  await start(3, replicas);
  const { producerId } = await cluster.settled(
    client.call(InitProducerId, 1, { transactionalId: null }),
  );
  const dead = killMembers();
  await cluster.run(FAILOVER_MS);
  expect(await described()).toMatchObject({ errorCode: K.LEADER_NOT_AVAILABLE, leaderId: -1 });
  const sent = Promise.all([send('weak'), send('weak', { producerId }), send('good')]);
  const rejected = K.NOT_LEADER_OR_FOLLOWER;
  expect(await cluster.settled(sent, AT_ONCE_MS)).toEqual([rejected, rejected, K.NONE]);
  for (const machine of dead) cluster.start(machine);
  await cluster.run(FAILOVER_MS);
  expect(await described()).toMatchObject({ errorCode: K.NONE, leaderId: dead[0]!.nodeId });
  expect(await cluster.settled(send('weak'))).toBe(K.NONE);
});

test.each([
  ['confluent-kafka-python', true],
  ['apache-kafka-java', false],
])("whether %s loses a crashed leader's epoch: %s", async (clientSoftwareName, isHidden) => {
  await start(3, 1);
  await cluster.settled(client.call(ApiVersions, 3, { clientSoftwareName }));
  const { leaderId, leaderEpoch } = await described();
  expect(leaderEpoch).toBeGreaterThan(0);
  killMembers();
  expect(await described()).toMatchObject({ leaderId, leaderEpoch: isHidden ? -1 : leaderEpoch });
  await cluster.run(FAILOVER_MS);
  expect((await described()).leaderEpoch).toBeGreaterThan(leaderEpoch);
});

test('batches in flight to a leader that takes its partition down end with the failover', async () => {
  await start(3, 3);
  expect(await cluster.settled(send('weak'))).toBe(K.NONE);
  killMembers();
  const sent = Promise.all([send('weak'), send('good')]);
  const [weak, good] = await cluster.settled(sent, FAILOVER_MS);
  expect([weak === K.NONE, good]).toEqual([false, K.NONE]);
});

test("an offline partition does not use up the node's memory", async () => {
  await start(3, 1);
  killMembers();
  await cluster.run(FAILOVER_MS);
  const sizeBytes = 1_000_000;
  const length = Math.ceil(SIM_LIMITS.maxNodeInFlightBytes / sizeBytes) + 1;
  const flood = Array.from({ length }, () => send('weak', { sizeBytes }));
  expect(await cluster.settled(send('good'), 1000)).toBe(K.NONE);
  expect(new Set(await Promise.all(flood))).toEqual(new Set([K.NOT_LEADER_OR_FOLLOWER]));
});

test('below min.insync.replicas, a partition keeps its leader and rejects at once', async () => {
  await start(3, 3, 3);
  cluster.kill(leaderOf('weak'));
  await cluster.run(FAILOVER_MS);
  expect(await described()).toMatchObject({ errorCode: K.NONE, offlineReplicas: [2] });
  const sent = Promise.all([send('weak'), send('good')]);
  expect(await cluster.settled(sent, AT_ONCE_MS)).toEqual([K.NOT_ENOUGH_REPLICAS, K.NONE]);
});

test('a leader without a quorum rejects new batches after a while', async () => {
  await start(3, 3);
  for (const { parts } of cluster.machines.slice(1)) parts!.drain.begin();
  await cluster.run(1000);
  expect(leaderOf('weak')).toBe(entry);
  killMembers();
  await cluster.run(FAILOVER_MS);
  const sent = Promise.all([send('weak'), send('good')]);
  const codes = await cluster.settled(sent, STALL_MS_MAX + AT_ONCE_MS);
  expect(codes).toEqual([K.NOT_ENOUGH_REPLICAS, K.NONE]);
});

test('an ordinary failover is not treated as an outage', async () => {
  await start(3, 3);
  expect(await cluster.settled(send('weak'))).toBe(K.NONE);
  cluster.kill(leaderOf('weak'));
  const sent: Promise<number>[] = [];
  const other = new SimKafkaClient(clients.streams, clientAddressOf(entry));
  for (let waitedMs = 0; waitedMs < FAILOVER_MS; waitedMs += 20) {
    sent.push(send('weak'));
    const { topics } = await cluster.settled(other.call(Metadata, 9, { topics: null }));
    expect(topics.map(({ partitions }) => partitions[0]!.errorCode)).toEqual([K.NONE, K.NONE]);
    await cluster.run(20);
  }
  expect(new Set(await cluster.settled(Promise.all(sent)))).toEqual(new Set([K.NONE]));
});

test('a single replica acknowledges what it has stored without a lease, once that is back', async () => {
  await start(3, 1);
  expect(await cluster.settled(send('weak'))).toBe(K.NONE);
  const { session, segments } = leaderOf('weak').parts!;
  const leader = segments.leaderOf(unsealedSegment(metadataOf(cluster)!, 'weak', 0)!.segmentId)!;
  const lease = jest.spyOn(session, 'isFresh', 'get').mockImplementation(() => leader.tail < 2);
  const sent = Promise.all([send('weak'), send('good')]);
  await cluster.run(500);
  lease.mockRestore();
  expect(await cluster.settled(sent, 1000)).toEqual([K.NONE, K.NONE]);
});
