/** An emptied node forwards until the Kafka producers that cannot retry safely have left it. */
import { expect, test } from '@jest/globals';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import { stampProducer } from '../../../protocol/producerStamp.ts';
import { keyedBatch } from '../../compaction/testing/keyedBatches.ts';
import { PRODUCER_QUIET_MS } from '../../log/append/fragileProducers.ts';
import { ConfiguredCluster } from '../../testing/configuredCluster.ts';
import { SEEKER_REFRESHES } from './producerWaits.ts';

const { ApiVersions, FindCoordinator, InitProducerId, Metadata, Produce } = KAFKA_APIS;
const LOOKUP = { key: 'payments', keyType: 1 };
const WAIT_MS = 60_000;
/** Enough for a node without producers to leave. */
const LEAVE_MS = 10_000;

/** Decommissions node 4 after a producer has written through it. */
async function start(clientSoftwareName = 'kafkajs', isIdempotent = true) {
  const world = new ConfiguredCluster(4, {
    config: { metadataVoters: 3 },
    moves: { producerWaitMs: WAIT_MS },
  });
  await world.start();
  await world.run(2000);
  const { name } = await world.create({});
  const identity = await world.via()(InitProducerId, 1, { transactionalId: null });
  const { machines } = world.cluster;
  const machine = machines[3]!;
  const client = world.connect(3);
  await world.wait(client.call(ApiVersions, 3, { clientSoftwareName }));
  const findLeader = () => machines.find(({ parts }) => parts?.metadata.isLeader === true)!;
  let sequence = 0;

  async function writeFor(durationMs: number) {
    for (let elapsedMs = 0; elapsedMs < durationMs; elapsedMs += 1000) {
      const records = keyedBatch([{ key: 'k', value: 'v' }]);
      if (isIdempotent) stampProducer(records, identity, sequence++);
      const topicData = [{ name, partitionData: [{ records }] }];
      const { responses } = await world.wait(
        client.call(Produce, 7, { acks: -1, timeoutMs: 5000, topicData }),
      );
      expect(responses[0]!.partitionResponses[0]!.errorCode).toBe(0);
      await world.run(1000);
    }
  }

  /** Asks the leaving node for a transaction's coordinator, as kafkajs does for each request. */
  async function seekFor(durationMs: number) {
    for (let elapsedMs = 0; elapsedMs < durationMs; elapsedMs += 1000) {
      expect(await world.wait(client.call(FindCoordinator, 2, LOOKUP))).toMatchObject({
        errorCode: 0,
      });
      await world.run(1000);
    }
  }

  async function setLeaving(isLeaving: boolean, { nodeId } = machine) {
    const command = { type: 'SetLeaving', nodeId, isLeaving, nowMs: 1 } as const;
    await world.wait(findLeader().parts!.metadata.asLeader()(command));
  }

  async function leavesWithin(durationMs: number) {
    await world.run(durationMs);
    return !world.metadata.nodes.has(machine.nodeId);
  }

  await writeFor(1000);
  await setLeaving(true);
  const listBounds = () => findLeader().parts!.bounds.recent;
  return {
    world,
    machine,
    client,
    findLeader,
    writeFor,
    seekFor,
    setLeaving,
    leavesWithin,
    listBounds,
  };
}

test.each([
  ['kafkajs', true],
  ['apache-kafka-java', false],
])('a node stays until %s has moved on (idempotent: %s)', async (library, isIdempotent) => {
  const { writeFor, leavesWithin, listBounds } = await start(library, isIdempotent);
  await writeFor(2 * LEAVE_MS);
  expect(await leavesWithin(PRODUCER_QUIET_MS - 3000)).toBe(false);
  expect(await leavesWithin(LEAVE_MS)).toBe(true);
  expect(listBounds()).toEqual([]);
});

test('a producer that retries safely does not delay the node', async () => {
  const { leavesWithin } = await start('apache-kafka-java');
  expect(await leavesWithin(LEAVE_MS)).toBe(true);
});

test('the wait ends when the producer disconnects', async () => {
  const { client, leavesWithin } = await start();
  expect(await leavesWithin(LEAVE_MS)).toBe(false);
  client.stream.destroy();
  expect(await leavesWithin(LEAVE_MS)).toBe(true);
});

test('the wait ends when the node dies', async () => {
  const { world, machine, leavesWithin } = await start();
  expect(await leavesWithin(LEAVE_MS)).toBe(false);
  world.cluster.kill(machine);
  expect(await leavesWithin(LEAVE_MS)).toBe(true);
});

test('a new metadata leader keeps waiting', async () => {
  const { world, findLeader, writeFor, leavesWithin } = await start();
  await writeFor(LEAVE_MS);
  const former = findLeader();
  await world.wait(former.parts!.drain.handOverMetadata());
  expect(await leavesWithin(LEAVE_MS)).toBe(false);
  expect(findLeader()).not.toBe(former);
});

test('the bound counts from the latest decommission, and doctor is told of it', async () => {
  const { writeFor, setLeaving, leavesWithin, listBounds } = await start();
  await writeFor(2 * LEAVE_MS);
  await setLeaving(false);
  await setLeaving(true);
  await writeFor(WAIT_MS - 5000);
  expect(await leavesWithin(LEAVE_MS)).toBe(true);
  expect(listBounds()).toEqual(['FragileProducers']);
});

test('a node stays while kafkajs asks it for a coordinator, for a second refresh at most', async () => {
  const { seekFor, leavesWithin, listBounds } = await start();
  await seekFor(SEEKER_REFRESHES * WAIT_MS - 5000);
  expect(await leavesWithin(0)).toBe(false);
  expect(await leavesWithin(2 * LEAVE_MS)).toBe(true);
  expect(listBounds()).toEqual([]);
});

test('a library that remembers its coordinator does not delay the node', async () => {
  const { seekFor, leavesWithin } = await start('apache-kafka-java');
  await seekFor(1000);
  expect(await leavesWithin(LEAVE_MS)).toBe(true);
});

test('transactional kafkajs forgets a leaving node, but only after the last write', async () => {
  const { world, machine, client, writeFor, seekFor, setLeaving, leavesWithin } = await start();
  const seeker = world.connect(0);
  const other = world.connect(0);
  await world.wait(seeker.call(FindCoordinator, 2, LOOKUP));
  const isListedFor = async (asker: typeof client) => {
    const { brokers } = await world.wait(asker.call(Metadata, 6, { topics: null }));
    return brokers.some(({ nodeId }) => nodeId === machine.nodeId);
  };
  await writeFor(LEAVE_MS);
  expect(await isListedFor(seeker)).toBe(true);

  await seekFor(PRODUCER_QUIET_MS);
  expect(await isListedFor(seeker)).toBe(false);
  expect(await isListedFor(client)).toBe(false);
  expect(await isListedFor(other)).toBe(true);

  await setLeaving(false);
  await world.run(1000);
  expect(await isListedFor(seeker)).toBe(true);

  await setLeaving(true);
  client.stream.destroy();
  expect(await leavesWithin(LEAVE_MS)).toBe(true);
});

test('transactional kafkajs keeps a leaving node while that leads the metadata', async () => {
  const { world, findLeader, setLeaving } = await start();
  await setLeaving(false);
  const leader = findLeader();
  const seeker = world.connect(3);
  await world.wait(seeker.call(FindCoordinator, 2, LOOKUP));
  await setLeaving(true, leader);
  await world.run(50);
  const { brokers } = await world.wait(seeker.call(Metadata, 6, { topics: [] }));
  expect(findLeader()).toBe(leader);
  expect(brokers.map(({ nodeId }) => nodeId)).toContain(leader.nodeId);
});
