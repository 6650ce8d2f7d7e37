/** A producer without idempotence that gives up on its requests, and sends them again (O10). */
import { expect, test } from '@jest/globals';
import { KAFKA_ERROR } from '../../../protocol/kafka/errors.ts';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import { RecordBatchBuilder } from '../../../protocol/recordBatchBuilder.ts';
import { TOPIC } from '../../controller/testing/scenario.ts';
import { SimClients, clientAddressOf } from '../../sim/simClients.ts';
import { SimCluster } from '../../sim/simCluster.ts';
import type { Machine } from '../../sim/simCluster.ts';
import { SimKafkaClient } from '../../sim/simKafkaClient.ts';
import { metadataLeader, metadataOf } from '../../sim/stage.ts';
import { reachLevel } from '../../sim/versionScenarios.ts';
import { unsealedSegment } from '../../state/queries.ts';

const TIMEOUT_MS = 500;
/** Less than a leader would hold a forwarded batch without a timeout. */
const OUTAGE_MS = 2000;

async function start() {
  const cluster = new SimCluster({ seed: 1, nodeCount: 3 });
  const clients = new SimClients(cluster);
  await cluster.startAll();
  await reachLevel(cluster);
  const { controller } = metadataLeader(cluster)!.parts!;
  await cluster.settled(
    controller.topics.create({ name: TOPIC, partitions: 1, replication: null }),
  );
  await cluster.run(500);
  const segment = unsealedSegment(metadataOf(cluster)!, TOPIC, 0)!;
  const leader = cluster.machines[segment.leader.nodeId - 1]!;
  const follower = cluster.machines.find((machine) => machine !== leader)!;
  const connect = (to: Machine) => new SimKafkaClient(clients.streams, clientAddressOf(to));
  /** Sends one record, by default on a new connection. */
  const send = async (to: Machine, acks: number, timeoutMs: number, client = connect(to)) => {
    const builder = new RecordBatchBuilder({ maxBytes: 1000 });
    builder.appendValue(new Uint8Array(10), 0);
    const topicData = [{ name: TOPIC, partitionData: [{ index: 0, records: builder.finish() }] }];
    const { responses } = await client.call(KAFKA_APIS.Produce, 10, { acks, timeoutMs, topicData });
    return responses[0]!.partitionResponses[0]!;
  };
  /** The leader takes no batch until the result is called, as while it loads its producers. */
  const stall = (): (() => void) => {
    const { segments } = leader.parts!;
    const stageOf = segments.stageOf.bind(segments);
    segments.stageOf = () => 'Opening';
    return () => void (segments.stageOf = stageOf);
  };
  return { cluster, leader, follower, connect, send, stall };
}

test.each([
  [1, 'leader'],
  [1, 'follower'],
  [-1, 'leader'],
  [-1, 'follower'],
] as const)('with acks=%d through the %s, no abandoned attempt is stored', async (acks, role) => {
  const world = await start();
  const { cluster, send } = world;
  const resume = world.stall();
  for (let waitedMs = 0; waitedMs < OUTAGE_MS; waitedMs += TIMEOUT_MS) {
    void send(world[role], acks, TIMEOUT_MS);
    await cluster.run(TIMEOUT_MS);
  }
  await cluster.run(20);
  resume();
  expect(await cluster.settled(send(world[role], acks, TIMEOUT_MS))).toMatchObject({
    errorCode: KAFKA_ERROR.NONE,
    baseOffset: 0,
  });
});

test('an attempt that timed out during a failover is not sent to the next leader', async () => {
  const { cluster, leader, follower, send } = await start();
  leader.process!.pause();
  const failed = await cluster.settled(send(follower, 1, TIMEOUT_MS), 10_000);
  expect(failed.errorCode).not.toBe(KAFKA_ERROR.NONE);
  await cluster.run(OUTAGE_MS);
  expect(await cluster.settled(send(follower, 1, TIMEOUT_MS))).toMatchObject({ baseOffset: 0 });
});

test.each([
  ['no timeout', 0],
  ['the usual timeout', 30_000],
])('a batch with acks=1 and %s waits for its leader', async (_, timeoutMs) => {
  const { cluster, follower, send, stall } = await start();
  const resume = stall();
  const sent = send(follower, 1, timeoutMs);
  await cluster.run(OUTAGE_MS);
  resume();
  expect(await cluster.settled(sent)).toMatchObject({ errorCode: KAFKA_ERROR.NONE, baseOffset: 0 });
});

test('a tiny timeout with acks=1 covers neither a handover nor the wait for the quorum', async () => {
  const { cluster, leader, connect, send } = await start();
  const client = connect(leader);
  expect(await cluster.settled(send(leader, 1, 1, client))).toMatchObject({ baseOffset: 0 });
  const others = cluster.machines.filter((machine) => machine !== leader);
  for (const { process } of others) process!.pause();
  const sent = send(leader, 1, 1, client);
  await cluster.run(TIMEOUT_MS);
  for (const { process } of others) process!.resume();
  expect(await cluster.settled(sent)).toMatchObject({ errorCode: KAFKA_ERROR.NONE, baseOffset: 1 });
});
