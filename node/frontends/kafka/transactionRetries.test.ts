/** What a transactional producer is told while nodes lag behind, or its requests cross. */
import { expect, test } from '@jest/globals';
import { KAFKA_ERROR as K } from '../../../protocol/kafka/errors.ts';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import { metadataLeader } from '../../sim/stage.ts';
import { ConfiguredCluster } from '../../testing/configuredCluster.ts';
import { KafkaTransactor } from '../../testing/kafkaTransactor.ts';

const INIT = { transactionalId: 'id', transactionTimeoutMs: 60_000 };

async function begin() {
  const world = new ConfiguredCluster(3);
  await world.start();
  await world.run(1000);
  const leader = metadataLeader(world.cluster)!;
  const follower = world.cluster.machines.find((machine) => machine !== leader)!;
  return { world, leader, follower };
}

test('an InitProducerId that its client has given up does not fence the retry', async () => {
  const { world, leader, follower } = await begin();
  const { name } = await world.create({});
  world.cluster.network.stall(follower.address);
  const abandoned = world.connect(follower.nodeId - 1).call(KAFKA_APIS.InitProducerId, 5, INIT);
  await world.run(50);
  const producer = new KafkaTransactor(world, INIT.transactionalId, 2);
  producer.node = leader.nodeId - 1;
  expect(await producer.init()).toBe(0);
  world.cluster.network.heal();
  expect((await world.wait(abandoned)).errorCode).toBe(K.CONCURRENT_TRANSACTIONS);
  expect([await producer.send(name, 'a=1'), await producer.end('commit')]).toEqual([0, 0]);
});

test('a node that has just restarted does not call transactions unsupported', async () => {
  const { world, follower } = await begin();
  const { cluster } = world;
  cluster.kill(follower);
  cluster.network.isolate(follower.address);
  cluster.start(follower);
  await world.run(100);
  expect(follower.parts?.metadata.state.featureLevel).toBeLessThan(4);
  const response = world.connect(follower.nodeId - 1).call(KAFKA_APIS.InitProducerId, 5, INIT);
  await world.run(100);
  cluster.network.heal();
  expect([0, K.COORDINATOR_NOT_AVAILABLE]).toContain((await world.wait(response)).errorCode);
});

/** A producer whose commits go over one connection, on which it has named its library. */
async function beginAs(clientSoftwareName: string) {
  const { world } = await begin();
  const { name } = await world.create({});
  const producer = new KafkaTransactor(world, INIT.transactionalId, 2);
  expect(await producer.init()).toBe(0);
  const client = world.connect(0);
  await world.wait(client.call(KAFKA_APIS.ApiVersions, 3, { clientSoftwareName }));
  const commit = async (): Promise<number> => {
    const request = {
      transactionalId: INIT.transactionalId,
      ...producer.producer,
      committed: true,
    };
    return (await world.wait(client.call(KAFKA_APIS.EndTxn, 5, request))).errorCode;
  };
  return { name, producer, commit };
}

test("Java's commit that overtakes its records is repeated, in each transaction", async () => {
  const { name, producer, commit } = await beginAs('apache-kafka-java');
  for (const pair of ['a=1', 'b=2']) {
    expect(await commit()).toBe(K.CONCURRENT_TRANSACTIONS);
    expect([await producer.send(name, pair), await producer.end('commit')]).toEqual([0, 0]);
  }
});

test.each([
  ['apache-kafka-java', K.CONCURRENT_TRANSACTIONS],
  ['kgo', K.INVALID_TXN_STATE],
])('a commit of %s that no records follow fails', async (library, firstCode) => {
  const { commit } = await beginAs(library);
  expect([await commit(), await commit()]).toEqual([firstCode, K.INVALID_TXN_STATE]);
});
