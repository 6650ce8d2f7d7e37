/** Transactions in a simulated cluster, in both versions of KIP-890. */
import { afterEach, beforeAll, describe, expect, test } from '@jest/globals';
import { KAFKA_ERROR as K } from '../../../protocol/kafka/errors.ts';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import { withoutMarkers } from '../../../protocol/marker.ts';
import { endOffsetOf } from '../../../protocol/recordBatch.ts';
import { keyedBatch, recordsIn } from '../../compaction/testing/keyedBatches.ts';
import { checkInvariants } from '../../state/invariants.ts';
import { ConfiguredCluster } from '../../testing/configuredCluster.ts';
import type { Configs } from '../../testing/configuredCluster.ts';
import { KafkaTransactor } from '../../testing/kafkaTransactor.ts';

const { DeleteTopics, DescribeTransactions, Fetch, ListOffsets, ListTransactions, OffsetFetch } =
  KAFKA_APIS;
const NODES = [0, 1, 2, 3];
const world = new ConfiguredCluster(NODES.length);
beforeAll(async () => {
  await world.start();
});
afterEach(async () => {
  await world.run(1000);
  checkInvariants(world.metadata);
  expect([world.cluster.bugs, [...world.metadata.transactions.unfinished]]).toEqual([[], []]);
});

async function create(configs: Configs = {}): Promise<string> {
  return (await world.create(configs)).name;
}

function write(topic: string, key: string): Promise<unknown> {
  return world.produce(topic, keyedBatch([{ key, value: null }]));
}

/** Reads as a Kafka consumer does, until it gets nothing. */
async function read(topic: string, { node = 0, isolationLevel = 1 } = {}): Promise<string> {
  const shown: string[] = [];
  for (let fetchOffset = 0; ;) {
    const topics = [{ topic, partitions: [{ fetchOffset, partitionMaxBytes: 2 ** 20 }] }];
    const { responses } = await world.via(node)(Fetch, 11, {
      maxWaitMs: 200,
      minBytes: 1,
      isolationLevel,
      topics,
    });
    const { records, errorCode } = responses[0]!.partitions[0]!;
    expect(errorCode).toBe(0);
    if (records === null || records.length === 0) return shown.join(' ');
    shown.push(
      ...recordsIn(withoutMarkers(records)).map(({ key, value }) =>
        value === null ? key! : `${key}=${value}`,
      ),
    );
    fetchOffset = endOffsetOf(records);
  }
}

async function expectEverywhere(topic: string, expected: string): Promise<void> {
  for (const node of NODES) expect(await read(topic, { node })).toBe(expected);
}

async function endOf(name: string, isolationLevel: number): Promise<number> {
  const { topics } = await world.via(2)(ListOffsets, 7, {
    isolationLevel,
    topics: [{ name, partitions: [{ timestamp: -1 }] }],
  });
  return topics[0]!.partitions[0]!.offset;
}

function leaderOf(topic: string) {
  const last = world.metadata.topics.get(topic)!.partitions[0]!.segments.at(-1)!;
  return world.cluster.machines[world.metadata.segments.get(last)!.leader.nodeId - 1]!;
}

let idCount = 0;

describe.each([1, 2])('version %d', (version) => {
  async function begin(timeoutMs?: number, id = `id-${(idCount += 1)}`): Promise<KafkaTransactor> {
    const producer = new KafkaTransactor(world, id, version);
    producer.node = idCount % NODES.length;
    expect(await producer.init(timeoutMs)).toBe(0);
    return producer;
  }

  async function run(
    producer: KafkaTransactor,
    outcome: 'commit' | 'abort',
    topic: string,
    ...pairs: string[]
  ): Promise<void> {
    for (const pair of pairs) expect(await producer.send(topic, pair)).toBe(0);
    expect(await producer.end(outcome)).toBe(0);
  }

  test.each([
    ['one segment', {}],
    ['a segment for each batch', { 'segment.entries': '1' }],
  ])('readers see what was committed, up to the first open transaction: %s', async (_, configs) => {
    const topic = await create(configs);
    const one = await begin();
    const other = await begin();
    await run(one, 'commit', topic, 'a', 'b');
    await run(one, 'abort', topic, 'x', 'y');
    expect(await other.send(topic, 'c')).toBe(0);
    await run(one, 'commit', topic, 'd');
    await write(topic, 'e');
    await expectEverywhere(topic, 'a b');
    expect(await read(topic, { isolationLevel: 0 })).toBe('a b x y c d e');
    expect([await endOf(topic, 1), await endOf(topic, 0)]).toEqual([6, 10]);
    await run(other, 'commit', topic);
    await expectEverywhere(topic, 'a b c d e');
    expect(await endOf(topic, 1)).toBe(11);
  });

  test('a long poll ends when the transaction commits', async () => {
    const topic = await create();
    const producer = await begin();
    await producer.send(topic, 'a');
    const polls = NODES.map((node) => {
      const topics = [{ topic, partitions: [{ partitionMaxBytes: 1000 }] }];
      return world
        .connect(node)
        .call(Fetch, 11, { maxWaitMs: 20_000, minBytes: 1, isolationLevel: 1, topics });
    });
    await world.run(500);
    await producer.end('commit');
    let done = 0;
    for (const poll of polls) void poll.then(() => (done += 1));
    await world.run(500);
    expect(done).toBe(NODES.length);
    for (const poll of polls) {
      const partition = (await poll).responses[0]!.partitions[0]!;
      expect(recordsIn(withoutMarkers(partition.records!))).toMatchObject([{ key: 'a' }]);
      expect(partition.lastStableOffset).toBe(2);
    }
  });

  test('the library and GET read committed records, and no markers', async () => {
    const topic = await create({ 'segment.entries': '3' });
    const producer = await begin();
    await run(producer, 'abort', topic, 'k=x');
    await run(producer, 'commit', topic, 'k=1', 'k=2');
    await run(producer, 'abort', topic, 'k=y');
    await producer.send(topic, 'k=3');
    const text = world.text();
    const get = (): Promise<string> => world.wait(text.ask(`GET ${topic}`));
    expect([await get(), await get(), await get()]).toEqual(['OK 1', 'OK 2', 'EMPTY']);
    await producer.end('commit');
    await world.run(200);
    expect([await get(), await get()]).toEqual(['OK 3', 'EMPTY']);
    const client = world.library({});
    const consume = async (): Promise<number[]> => {
      const offsets = [];
      for await (const record of await client.consumer({ topic, until: 'latest' }))
        offsets.push(record.offset);
      await client.close();
      return offsets;
    };
    expect(await world.wait(consume())).toEqual([2, 3, 7]);
  });

  test('a new producer fences the old one, and aborts its transaction', async () => {
    const topic = await create();
    const old = await begin();
    await old.send(topic, 'x');
    const next = await begin(60_000, old.transactionalId);
    expect(await old.produce(topic, old.batch(topic, 'y'))).toBe(K.INVALID_PRODUCER_EPOCH);
    expect([await old.end('commit'), await old.init()]).toEqual([
      K.PRODUCER_FENCED,
      K.PRODUCER_FENCED,
    ]);
    await run(next, 'commit', topic, 'a');
    await expectEverywhere(topic, 'a');
  });

  test('a transaction is aborted at its timeout, and its producer continues', async () => {
    const topic = await create();
    const producer = await begin(2000);
    await producer.send(topic, 'x');
    await write(topic, 'a');
    await world.run(3500);
    await expectEverywhere(topic, 'a');
    expect(await producer.end('commit')).toBe(
      version === 1 ? K.PRODUCER_FENCED : K.INVALID_TXN_STATE,
    );
    expect(await producer.init()).toBe(0);
    await run(producer, 'commit', topic, 'b');
    await expectEverywhere(topic, 'a b');
    expect(await producer.init(16 * 60_000)).toBe(K.INVALID_TRANSACTION_TIMEOUT);
  });

  test('a late batch does not open a transaction that nobody would end', async () => {
    const topic = await create();
    const producer = await begin();
    await producer.send(topic, 'x');
    const late = producer.batch(topic, 'y');
    await producer.end('abort');
    expect(await producer.produce(topic, late)).toBe(
      version === 1 ? K.TRANSACTION_ABORTABLE : K.INVALID_PRODUCER_EPOCH,
    );
    await write(topic, 'a');
    await expectEverywhere(topic, 'a');
  });

  test('a repeated end has the same result, and the opposite one fails', async () => {
    const topic = await create();
    const producer = await begin();
    await producer.send(topic, 'a');
    const before = producer.producer;
    for (const [outcome, code] of [
      ['commit', 0],
      ['commit', 0],
      ['abort', K.INVALID_TXN_STATE],
    ] as const) {
      producer.producer = before;
      expect(await producer.end(outcome)).toBe(code);
    }
    await expectEverywhere(topic, 'a');
  });

  test('offsets are unstable until the end, and only a commit publishes them', async () => {
    const name = await create();
    const producer = await begin();
    const groupId = producer.transactionalId;
    const fetched = async (requireStable: boolean): Promise<number[]> => {
      const { topics } = await world.via(1)(OffsetFetch, 7, {
        groupId,
        topics: [{ name, partitionIndexes: [0] }],
        requireStable,
      });
      const { errorCode, committedOffset } = topics[0]!.partitions[0]!;
      return [errorCode, committedOffset];
    };
    expect(await producer.sendOffset(groupId, name, 5)).toBe(0);
    expect([await fetched(true), await fetched(false)]).toEqual([
      [K.UNSTABLE_OFFSET_COMMIT, -1],
      [0, -1],
    ]);
    await producer.end('commit');
    expect(await fetched(true)).toEqual([0, 5]);
    await producer.sendOffset(groupId, name, 9);
    await producer.end('abort');
    expect(await fetched(true)).toEqual([0, 5]);
  });

  test('a transaction outlives its leader, and a successor writes the pending marker', async () => {
    const topic = await create();
    const producer = await begin();
    await producer.send(topic, 'a');
    for (const step of [() => producer.send(topic, 'b'), () => producer.end('commit')]) {
      const leader = leaderOf(topic);
      producer.node = (world.cluster.machines.indexOf(leader) + 1) % NODES.length;
      world.cluster.kill(leader);
      while ((await step()) !== 0) await world.run(500);
      world.cluster.start(leader);
      await world.run(10_000);
      expect(await read(topic)).toBe(
        world.metadata.transactions.unfinished.size === 0 ? 'a b' : '',
      );
    }
    await expectEverywhere(topic, 'a b');
  });

  test('a deleted topic leaves its transaction', async () => {
    const gone = await create();
    const topic = await create();
    const producer = await begin();
    await producer.send(gone, 'x');
    await world.via()(DeleteTopics, 5, { topicNames: [gone] });
    await run(producer, 'commit', topic, 'a');
    await expectEverywhere(topic, 'a');
  });

  test('compaction keeps committed records, and waits for an open transaction', async () => {
    const topic = await create({
      'cleanup.policy': 'compact',
      'segment.entries': '1',
      'min.cleanable.dirty.ratio': '0',
    });
    const one = await begin();
    const other = await begin();
    await run(one, 'commit', topic, 'a=1', 'b=1', 'a=2');
    await run(one, 'abort', topic, 'a=x', 'b');
    await other.send(topic, 'b=y');
    await run(one, 'commit', topic, 'a=3');
    await world.run(8000);
    await expectEverywhere(topic, 'b=1 a=2');
    expect(await read(topic, { isolationLevel: 0 })).toBe('b=1 a=2 b=y a=3');
    await other.end('abort');
    await world.run(30_000);
    expect(await read(topic, { isolationLevel: 0 })).toBe('b=1 a=3');
    await run(one, 'commit', topic, 'c=1');
    await expectEverywhere(topic, 'b=1 a=3 c=1');
  });

  test('administrators see the state and the partitions', async () => {
    const topic = await create();
    const producer = await begin();
    const { transactionalId } = producer;
    const described = async () =>
      (await world.via(3)(DescribeTransactions, 0, { transactionalIds: [transactionalId] }))
        .transactionStates[0];
    await producer.send(topic, 'a');
    expect(await described()).toMatchObject({
      transactionState: 'Ongoing',
      topics: [{ topic, partitions: [0] }],
    });
    const listed = [];
    for (const node of NODES)
      listed.push(
        ...(await world.via(node)(ListTransactions, 1, { stateFilters: ['Ongoing'] }))
          .transactionStates,
      );
    expect(listed).toMatchObject([{ transactionalId }]);
    await producer.end('commit');
    await world.run(500);
    expect(await described()).toMatchObject({ transactionState: 'CompleteCommit', topics: [] });
  });

  test('a recovered Flink job commits in version 1, whether or not it has committed before', async () => {
    const topic = await create();
    const producer = await begin();
    const resumed = new KafkaTransactor(world, producer.transactionalId, 1);
    expect(await producer.send(topic, 'a')).toBe(0);
    resumed.producer = producer.producer;
    expect([await resumed.end('commit'), await resumed.end('commit')]).toEqual([0, 0]);
    const next = await begin(undefined, producer.transactionalId);
    expect(await next.send(topic, 'b')).toBe(0);
    expect(await resumed.end('commit')).toBe(K.PRODUCER_FENCED);
    resumed.producer = next.producer;
    expect([await next.end('commit'), await resumed.end('commit')]).toEqual([0, 0]);
    await expectEverywhere(topic, 'a b');
  });

  test('ListTransactions filters by a pattern', async () => {
    for (const id of ['east-1', 'east-22', 'west-1']) await begin(undefined, `${id}.v${version}`);
    const list = (transactionalIdPattern: string) =>
      Promise.all(
        NODES.map((node) => world.via(node)(ListTransactions, 2, { transactionalIdPattern })),
      );
    const listed = (await list(`east-\\d\\.v${version}`)).flatMap((each) => each.transactionStates);
    expect(listed).toMatchObject([{ transactionalId: `east-1.v${version}` }]);
    expect((await list('(east'))[0]?.errorCode).toBe(K.INVALID_REGULAR_EXPRESSION);
  });

  test('an administrator finds a transaction by its first offset, and aborts all of it', async () => {
    const name = await create();
    const other = await create();
    const producer = await begin();
    const topics = [{ name, partitionIndexes: [0] }];
    const starts = async () =>
      (
        await world.via(1)(KAFKA_APIS.DescribeProducers, 0, { topics })
      ).topics[0]!.partitions[0]!.activeProducers.map((each) => {
        expect(each.coordinatorEpoch).toBe(0);
        return each.currentTxnStartOffset;
      });
    const mark = async (changes = {}) => {
      const markers = [{ ...producer.producer, topics, ...changes }];
      const response = await world.via(2)(KAFKA_APIS.WriteTxnMarkers, 1, { markers });
      return response.markers[0]!.topics[0]!.partitions[0]!.errorCode;
    };
    await write(name, 'before');
    for (const topic of [name, name, other]) expect(await producer.send(topic, 'a')).toBe(0);
    expect(await mark({ transactionResult: true })).toBe(K.INVALID_REQUEST);
    expect(await mark({ producerEpoch: 9 })).toBe(K.INVALID_PRODUCER_EPOCH);
    expect(await starts()).toEqual([1]);
    expect([await mark(), await mark()]).toEqual([0, 0]);
    expect(await producer.end('commit')).not.toBe(0);
    await write(other, 'after');
    await world.run(500);
    expect(await starts()).toEqual([-1]);
    expect([await read(name), await read(other)]).toEqual(['before', 'after']);
  });
});
