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

const JAVA = 'apache-kafka-java';

/** A producer that ends its transactions over one connection, on which it has named its library. */
async function beginAs(clientSoftwareName: string, { kip890 = 2, clientId = 'producer-id' } = {}) {
  const { world } = await begin();
  const { name } = await world.create({});
  const producer = new KafkaTransactor(world, INIT.transactionalId, kip890);
  expect(await producer.init()).toBe(0);
  const client = world.connect(0);
  client.clientId = clientId;
  await world.wait(client.call(KAFKA_APIS.ApiVersions, 3, { clientSoftwareName }));
  const end = (outcome: 'commit' | 'abort'): Promise<number> => producer.end(outcome, client);
  const send = (pair: string): Promise<number> => producer.send(name, pair);
  return { producer, send, end };
}

test.each([1, 2])(
  "Java's commit waits for the records that it may have overtaken, in version %i of KIP-890",
  async (kip890) => {
    const { send, end } = await beginAs(JAVA, { kip890 });
    for (const earlier of [['a=1'], [], ['b=1', 'c=1']]) {
      for (const pair of earlier) expect(await send(pair)).toBe(0);
      expect(await end('commit')).toBe(K.CONCURRENT_TRANSACTIONS);
      expect([await send('last=1'), await end('commit')]).toEqual([0, 0]);
    }
  },
);

test("a commit that Java has given up does not count as the next one's first try", async () => {
  const { producer, send, end } = await beginAs(JAVA, { kip890: 1 });
  for (const giveUp of [() => end('abort'), () => producer.init()]) {
    expect([await send('a=1'), await end('commit')]).toEqual([0, K.CONCURRENT_TRANSACTIONS]);
    expect(await giveUp()).toBe(0);
  }
  expect([await send('a=1'), await end('commit')]).toEqual([0, K.CONCURRENT_TRANSACTIONS]);
});

test("Java's commit that no records follow fails", async () => {
  const { end } = await beginAs(JAVA);
  const codes = [await end('commit'), await end('commit')];
  expect(codes).toEqual([K.CONCURRENT_TRANSACTIONS, K.INVALID_TXN_STATE]);
});

test.each([
  [JAVA, 'producer-id', 'abort'],
  [JAVA, 'app-1f0c-StreamThread-1-producer', 'commit'],
  ['kgo', 'kgo', 'commit'],
] as const)('%s with the id %s can %s at once', async (library, clientId, outcome) => {
  const { send, end } = await beginAs(library, { clientId });
  expect([await send('a=1'), await end(outcome)]).toEqual([0, 0]);
});

interface Committer {
  readonly who: string;
  /** Without it, the connection has no ApiVersions request, or one that is too old for a name. */
  readonly software?: string;
  readonly clientId: string;
  /** Of EndTxn. */
  readonly version: number;
  readonly firstId?: number;
}

/** The responses to two commits, which a record follows if the first one is deferred. */
async function commitAs({
  software,
  clientId,
  version,
  firstId = 1,
}: Committer): Promise<number[]> {
  const { world } = await begin();
  const { name } = await world.create({});
  const producer = new KafkaTransactor(world, INIT.transactionalId, 1);
  expect([await producer.init(), await producer.send(name, 'a=1')]).toEqual([0, 0]);
  const client = world.connect(0);
  client.clientId = clientId;
  client.nextCorrelationId = firstId;
  const named = { clientSoftwareName: software ?? '', clientSoftwareVersion: '3.0.13' };
  await world.wait(client.call(KAFKA_APIS.ApiVersions, software === undefined ? 0 : 3, named));
  const request = { transactionalId: INIT.transactionalId, ...producer.producer, committed: true };
  const commit = async (): Promise<number> =>
    (await world.wait(client.call(KAFKA_APIS.EndTxn, version, request))).errorCode;
  const first = await commit();
  return first === 0 ? [first] : [first, await producer.send(name, 'last=1'), await commit()];
}

test.each<Committer>([
  { who: 'version 3', software: 'kafka-python', clientId: 'billing', version: 3 },
  { who: 'version 2', clientId: 'billing', version: 1 },
  { who: 'version 2 with an api_version', clientId: 'billing', version: 2 },
  { who: 'an old api_version', clientId: 'kafka-python-producer-1', version: 0 },
])("kafka-python's commit waits for the records that it may have overtaken: $who", async (who) => {
  expect(await commitAs(who)).toEqual([K.CONCURRENT_TRANSACTIONS, 0, 0]);
});

test.each<Committer>([
  { who: 'aiokafka', clientId: 'billing', version: 0 },
  { who: 'kafkajs', clientId: 'billing', version: 1, firstId: 0 },
  { who: 'kafka-go', clientId: 'billing', version: 3 },
  { who: 'sarama', software: 'sarama', clientId: 'billing', version: 2 },
  { who: 'a ported program', software: 'librdkafka', clientId: 'kafka-python-1', version: 1 },
])('$who is not taken for kafka-python, and commits at once', async (who) => {
  expect(await commitAs(who)).toEqual([0]);
});
