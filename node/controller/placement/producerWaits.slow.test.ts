/** An emptied node forwards until no Kafka producer has written through it for a while. */
import { expect, test } from '@jest/globals';
import { SILENT } from '../../../base/system/log.ts';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import { COUNT_COORDINATOR_SEEKERS } from '../../../protocol/peer/nodeFacts.ts';
import { stampProducer } from '../../../protocol/producerStamp.ts';
import { keyedBatch } from '../../compaction/testing/keyedBatches.ts';
import { PRODUCER_QUIET_MS } from '../../log/append/producerActivity.ts';
import { leaveInOrder } from '../../start/orderlyStop.ts';
import { ConfiguredCluster } from '../../testing/configuredCluster.ts';

const { ApiVersions, FindCoordinator, InitProducerId, Metadata, Produce } = KAFKA_APIS;
const LOOKUP = { key: 'payments', keyType: 1 };
const WAIT_MS = 60_000;
/** Enough for a node without producers to leave. */
const LEAVE_MS = 10_000;

/** Decommissions node 4, `quietMs` after a producer has written through it. */
async function start(clientSoftwareName = 'kafkajs', isIdempotent = true, quietMs = 0) {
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
      if (isIdempotent) stampProducer(records, identity, sequence);
      const topicData = [{ name, partitionData: [{ records }] }];
      const { responses } = await world.wait(
        client.call(Produce, 7, { acks: -1, timeoutMs: 5000, topicData }),
      );
      const stored = { errorCode: 0, baseOffset: sequence };
      expect(responses[0]!.partitionResponses[0]).toMatchObject(stored);
      sequence += 1;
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
  await world.run(quietMs);
  await setLeaving(true);
  const listBounds = () => findLeader().parts!.bounds.recent;
  return {
    world,
    name,
    machine,
    client,
    findLeader,
    writeFor,
    setLeaving,
    leavesWithin,
    listBounds,
  };
}

test.each([
  ['kafkajs', true],
  ['kgo', true],
  ['apache-kafka-java', false],
])('a node stays until %s has moved on (idempotent: %s)', async (library, isIdempotent) => {
  const { writeFor, leavesWithin, listBounds } = await start(library, isIdempotent);
  await writeFor(2 * LEAVE_MS);
  expect(await leavesWithin(PRODUCER_QUIET_MS - 3000)).toBe(false);
  expect(await leavesWithin(LEAVE_MS)).toBe(true);
  expect(listBounds()).toEqual([]);
});

test('a producer that is connected, but has been idle, does not delay the node', async () => {
  const { leavesWithin } = await start('kafkajs', true, PRODUCER_QUIET_MS);
  expect(await leavesWithin(LEAVE_MS)).toBe(true);
});

test('lookups and rejected batches do not delay the node', async () => {
  const { world, client, leavesWithin } = await start('', true, PRODUCER_QUIET_MS);
  const records = keyedBatch([{ key: 'k', value: 'v' }]);
  const topicData = [{ name: 'missing', partitionData: [{ records }] }];
  const [lookup, , { responses }] = await world.wait(
    Promise.all([
      client.call(FindCoordinator, 2, LOOKUP),
      client.call(Metadata, 6, { topics: null }),
      client.call(Produce, 7, { acks: -1, timeoutMs: 5000, topicData }),
    ]),
  );
  expect(lookup.errorCode).toBe(0);
  expect(responses[0]!.partitionResponses[0]!.errorCode).not.toBe(0);
  expect(await leavesWithin(LEAVE_MS)).toBe(true);
});

test('writes through other nodes do not delay the node', async () => {
  const { world, name, leavesWithin } = await start('kafkajs', true, PRODUCER_QUIET_MS);
  const topicData = [
    { name, partitionData: [{ records: keyedBatch([{ key: 'k', value: 'v' }]) }] },
  ];
  const { responses } = await world.via()(Produce, 7, { acks: -1, timeoutMs: 5000, topicData });
  expect(responses[0]!.partitionResponses[0]!.errorCode).toBe(0);
  expect(await leavesWithin(LEAVE_MS)).toBe(true);
});

test('a stop does not wait for producers', async () => {
  const { world, machine, writeFor, setLeaving } = await start();
  await setLeaving(false);
  await writeFor(2000);
  const clock = machine.clock!;
  const startMs = clock.monotonicMs();
  const server = world.clients.servers.get(machine)!;
  const node = { clock, logger: SILENT, parts: machine.parts, server };
  await world.wait(leaveInOrder(node, WAIT_MS));
  expect(clock.monotonicMs() - startMs).toBeLessThan(LEAVE_MS);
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

test('a metadata leader of 0.10.0 is told that nobody seeks a coordinator', async () => {
  const { world, machine, findLeader } = await start();
  const asked = findLeader().parts!.rpc.call(
    machine.address,
    COUNT_COORDINATOR_SEEKERS,
    null,
    2000,
  );
  expect(await world.wait(asked)).toEqual({ count: 0 });
});
