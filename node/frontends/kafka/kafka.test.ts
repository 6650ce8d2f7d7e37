/** Kafka clients of a simulated cluster, through the real server. */
import { afterEach, beforeAll, describe, expect, test } from '@jest/globals';
import { decodeUtf8, encodeUtf8 } from '../../../base/binary/bytes.ts';
import { MIB } from '../../../base/units.ts';
import { writeInt32 } from '../../../protocol/bigEndian.ts';
import type { AnyKafkaApi } from '../../../protocol/kafka/api.ts';
import { KAFKA_ERROR } from '../../../protocol/kafka/errors.ts';
import { NO_UUID } from '../../../protocol/kafka/fields.ts';
import type { KafkaReader } from '../../../protocol/kafka/wire.ts';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import { partitionLeaderEpochOf, splitBatches } from '../../../protocol/recordBatch.ts';
import { RecordBatchBuilder } from '../../../protocol/recordBatchBuilder.ts';
import type { ProducerInfo } from '../../../protocol/recordBatchBuilder.ts';
import { RecordIterator } from '../../../protocol/recordIterator.ts';
import { SimClients, clientAddressOf } from '../../sim/simClients.ts';
import { SimCluster } from '../../sim/simCluster.ts';
import type { Machine } from '../../sim/simCluster.ts';
import { SimKafkaClient } from '../../sim/simKafkaClient.ts';

const { Produce, Fetch, ListOffsets, Metadata, ApiVersions, InitProducerId } = KAFKA_APIS;
const { CreateTopics, DeleteTopics, CreatePartitions, DeleteRecords } = KAFKA_APIS;
const { DescribeCluster, DescribeConfigs, IncrementalAlterConfigs } = KAFKA_APIS;

let cluster: SimCluster;
let clients: SimClients;
let topicCount = 0;

beforeAll(async () => {
  cluster = new SimCluster({ seed: 1, nodeCount: 3 });
  clients = new SimClients(cluster, { maxNodeInFlightBytes: 32 * MIB });
  await cluster.startAll();
  const knowsAll = (each: Machine): boolean => each.parts?.session.aliveNodeIds.size === 3;
  await cluster.runUntil(() => cluster.machines.every(knowsAll), 10_000);
});
afterEach(() => expect(cluster.bugs).toEqual([]));

async function wait<T>(promise: Promise<T>): Promise<T> {
  return await cluster.settled(promise);
}

function machine(index: number): Machine {
  return cluster.machines[index % cluster.machines.length]!;
}

function kafka(index = 0): SimKafkaClient {
  return new SimKafkaClient(clients.streams, clientAddressOf(machine(index)));
}

/** A client of the node that leads partition 0. */
async function atLeader(topic: string): Promise<SimKafkaClient> {
  const { topics } = await wait(kafka().call(Metadata, 1, { topics: [{ name: topic }] }));
  return kafka((topics[0]?.partitions[0]?.leaderId ?? 1) - 1);
}

/** A new topic, through the Kafka protocol. */
async function newTopic(
  numPartitions = 1,
  configs: { name: string; value: string }[] = [],
): Promise<string> {
  topicCount += 1;
  const name = `topic-${topicCount}`;
  const wanted = { name, numPartitions, replicationFactor: -1, configs };
  const { topics } = await wait(kafka().call(CreateTopics, 4, { topics: [wanted] }));
  expect(topics).toEqual([expect.objectContaining({ name, errorCode: 0 })]);
  return name;
}

function batchOf(values: readonly string[], producer?: ProducerInfo): Uint8Array {
  const builder = new RecordBatchBuilder({ maxBytes: 4_000_000 });
  for (const [i, value] of values.entries()) builder.appendValue(encodeUtf8(value), 1000 + i);
  return builder.finish(producer);
}

function produced(topic: string, records: Uint8Array, acks = -1, partition = 0) {
  const partitionData = [{ index: partition, records }];
  return { acks, timeoutMs: 5000, topicData: [{ name: topic, partitionData }] };
}

/** Sends batches to partition 0, and returns the response. */
async function send(client: SimKafkaClient, topic: string, records: Uint8Array, acks = -1) {
  const { responses } = await client.call(Produce, 9, produced(topic, records, acks));
  return responses[0]!.partitionResponses[0]!;
}

function fetched(topic: string, fetchOffset: number, maxWaitMs = 1000) {
  const partitions = [{ partition: 0, fetchOffset, partitionMaxBytes: 1_000_000 }];
  return { maxWaitMs, minBytes: 1, maxBytes: 1_000_000, topics: [{ topic, partitions }] };
}

async function read(client: SimKafkaClient, topic: string, from: number) {
  const { responses } = await client.call(Fetch, 11, fetched(topic, from));
  return responses[0]!.partitions[0]!;
}

/** Everything, as the leader has it. */
async function readAll(topic: string) {
  return await wait(read(await atLeader(topic), topic, 0));
}

function valuesOf(batches: Uint8Array | null): string[] {
  return splitBatches(batches ?? new Uint8Array(0)).flatMap((batch) => {
    const values: string[] = [];
    const records = new RecordIterator(batch, 0);
    while (records.next()) values.push(decodeUtf8(records.value() ?? new Uint8Array(0)));
    return values;
  });
}

test('ApiVersions lists the supported versions, also for a request of a newer version', async () => {
  const client = kafka();
  const { apiKeys } = await wait(client.call(ApiVersions, 3, {}));
  expect(apiKeys).toContainEqual({ apiKey: Produce.key, minVersion: 0, maxVersion: 13 });
  const read = (reader: KafkaReader) => {
    reader.encoding = { version: 0, isFlexible: false };
    return ApiVersions.response.read(reader);
  };
  const newer = { ...ApiVersions, response: { ...ApiVersions.response, read } };
  const answer = await wait(client.call(newer, 9, {}));
  expect(answer.errorCode).toBe(KAFKA_ERROR.UNSUPPORTED_VERSION);
  expect(answer.apiKeys).toEqual([{ apiKey: ApiVersions.key, minVersion: 0, maxVersion: 4 }]);
});

describe('Metadata', () => {
  test.each([0, 1, 9, 12])('in version %d has addresses, leaders and replicas', async (version) => {
    const topic = await newTopic(2);
    const answer = await wait(kafka(1).call(Metadata, version, { topics: [{ name: topic }] }));
    expect(answer.brokers.map(({ nodeId, host, port }) => [nodeId, host, port])).toEqual([
      [1, 'node-1', 9091],
      [2, 'node-2', 9091],
      [3, 'node-3', 9091],
    ]);
    const [found] = answer.topics;
    expect([answer.topics.length, found?.name, found?.errorCode]).toEqual([1, topic, 0]);
    expect(found?.partitions.map(({ partitionIndex }) => partitionIndex)).toEqual([0, 1]);
    for (const { leaderId, replicaNodes, isrNodes } of found?.partitions ?? []) {
      expect([...replicaNodes].sort()).toEqual([1, 2, 3]);
      expect(isrNodes).toEqual(replicaNodes);
      expect(replicaNodes).toContain(leaderId);
    }
  });

  test('finds topics by id, and reports unknown ones', async () => {
    const topic = await newTopic();
    const all = await wait(kafka().call(Metadata, 12, { topics: null }));
    const id = all.topics.find(({ name }) => name === topic)!.topicId;
    const topics = [
      { name: null, topicId: id },
      { name: null, topicId: 'ab'.repeat(16) },
      { name: 'missing' },
      { name: 'not valid' },
    ];
    const answer = await wait(kafka(2).call(Metadata, 12, { topics }));
    expect(answer.topics.map(({ name, errorCode }) => [name, errorCode])).toEqual([
      [topic, 0],
      ['missing', KAFKA_ERROR.UNKNOWN_TOPIC_OR_PARTITION],
      ['not valid', KAFKA_ERROR.INVALID_TOPIC],
      [null, KAFKA_ERROR.UNKNOWN_TOPIC_ID],
    ]);
    expect(id).not.toBe(NO_UUID);
  });
});

describe('Produce and Fetch', () => {
  test.each([0, 1, 2])(
    'through node %d keep the bytes, except for offset and epoch',
    async (node) => {
      const topic = await newTopic();
      const batch = batchOf(['a', 'b']);
      const client = kafka(node);
      expect(await wait(send(client, topic, batch, 1))).toMatchObject({
        errorCode: 0,
        baseOffset: 0,
      });
      expect(await wait(send(client, topic, batch))).toMatchObject({ baseOffset: 2 });
      const { records, highWatermark } = await readAll(topic);
      expect([valuesOf(records), highWatermark]).toEqual([['a', 'b', 'a', 'b'], 4]);
      const [first] = splitBatches(records!);
      expect(first!.subarray(16)).toEqual(batch.subarray(16));
      const { topics } = await wait(client.call(Metadata, 9, { topics: [{ name: topic }] }));
      expect(partitionLeaderEpochOf(first!)).toBe(topics[0]!.partitions[0]!.leaderEpoch);
    },
  );

  test('respond in order, and not at all with acks=0', async () => {
    const topic = await newTopic();
    const client = await atLeader(topic);
    const answers = Array.from({ length: 20 }, (_, i) => send(client, topic, batchOf([`${i}`])));
    client.send(Produce, 9, produced(topic, batchOf(['silent']), 0));
    const versions = client.call(ApiVersions, 0, {});
    const stored = await wait(Promise.all(answers));
    expect(stored.map(({ baseOffset }) => baseOffset)).toEqual(answers.map((_, i) => i));
    await wait(versions);
    expect(valuesOf((await wait(read(client, topic, 20))).records)).toEqual(['silent']);
  });

  test('with acks 0 a failure ends the connection', async () => {
    const client = kafka();
    client.send(Produce, 9, produced('missing', batchOf(['x']), 0));
    await expect(wait(client.call(ApiVersions, 0, {}))).rejects.toThrow('has ended');
  });

  test('a long poll ends with a record, and holds up what follows', async () => {
    const topic = await newTopic();
    const client = kafka(2);
    const order: string[] = [];
    const poll = client.call(Fetch, 11, fetched(topic, 0, 30_000)).then((answer) => {
      order.push('fetch');
      return answer;
    });
    const versions = client.call(ApiVersions, 0, {}).then(() => order.push('versions'));
    const { nowMs } = cluster.scheduler;
    await cluster.runUntil(() => cluster.scheduler.nowMs > nowMs + 500, 5000);
    expect(order).toEqual([]);
    await wait(send(kafka(), topic, batchOf(['now'])));
    const { responses } = await wait(poll);
    await wait(versions);
    expect(valuesOf(responses[0]!.partitions[0]!.records)).toEqual(['now']);
    expect(order).toEqual(['fetch', 'versions']);
    expect(cluster.scheduler.nowMs - nowMs).toBeLessThan(5000);
  });

  test('a request may exceed the batch size limit, but a batch may not', async () => {
    const topic = await newTopic(4);
    const large = batchOf(['x'.repeat(1_048_000)]);
    const partitionData = [0, 1, 2].map((index) => ({ index, records: large }));
    partitionData.push({ index: 3, records: batchOf(['x'.repeat(1_048_600)]) });
    const topicData = [{ name: topic, partitionData }];
    const request = { acks: -1, timeoutMs: 5000, topicData };
    const { responses } = await wait(kafka().call(Produce, 3, request));
    const codes = responses[0]!.partitionResponses.map(({ errorCode }) => errorCode);
    expect(codes).toEqual([0, 0, 0, KAFKA_ERROR.MESSAGE_TOO_LARGE]);
  });

  test('a request may be larger than the memory of its connection', async () => {
    const topic = await newTopic(9);
    const records = batchOf(['x'.repeat(1_000_000)]);
    const partitionData = Array.from({ length: 9 }, (_, index) => ({ index, records }));
    const request = { acks: -1, timeoutMs: 5000, topicData: [{ name: topic, partitionData }] };
    const { responses } = await wait(kafka().call(Produce, 9, request));
    const codes = responses[0]!.partitionResponses.map(({ errorCode }) => errorCode);
    expect(codes).toEqual(partitionData.map(() => 0));
  });

  test('incomplete large requests share a bounded amount of memory', async () => {
    const halves = [kafka(), kafka(), kafka()];
    for (const client of halves) {
      await wait(client.call(ApiVersions, 0, {}));
      const half = new Uint8Array(25 * MIB);
      writeInt32(half, 0, 30 * MIB);
      client.stream.write(half);
    }
    await cluster.run(13_000);
    const memories = [...clients.servers.values()].map(({ shared }) => shared.memory);
    expect(Math.max(...memories.map(({ requests }) => requests.usedBytes))).toBe(30 * MIB);
    // The other two are spilled, so nobody waits.
    expect(memories.some(({ spillFile }) => spillFile.usedBytes > 0)).toBe(true);
    expect(halves.map(({ isClosed }) => isClosed)).toEqual([false, false, false]);
    for (const { stream } of halves) stream.end();
  });

  test('retries of an idempotent producer are stored once, and gaps are rejected', async () => {
    const topic = await newTopic();
    const client = await atLeader(topic);
    const { producerId, producerEpoch } = await wait(
      client.call(InitProducerId, 4, {
        transactionalId: null,
      }),
    );
    const from = (baseSequence: number) =>
      send(client, topic, batchOf(['x'], { producerId, producerEpoch, baseSequence }));
    const answers = await wait(Promise.all([from(0), from(0), from(1), from(5)]));
    expect(answers.map(({ errorCode, baseOffset }) => [errorCode, baseOffset])).toEqual([
      [0, 0],
      [0, 0],
      [0, 1],
      [KAFKA_ERROR.OUT_OF_ORDER_SEQUENCE_NUMBER, -1],
    ]);
  });

  test('a transactional batch needs a transactional id', async () => {
    const client = kafka();
    const info = { producerId: 7, producerEpoch: 0, baseSequence: 0, isTransactional: true };
    const { errorCode } = await wait(send(client, await newTopic(), batchOf(['x'], info)));
    expect(errorCode).toBe(KAFKA_ERROR.INVALID_PRODUCER_ID_MAPPING);
  });

  test('Fetch names topics by id, and says what is wrong with a partition', async () => {
    const topic = await newTopic();
    const client = await atLeader(topic);
    await wait(send(client, topic, batchOf(['a'])));
    const { topics } = await wait(client.call(Metadata, 12, { topics: [{ name: topic }] }));
    const ask = async (topicId: string, fetchOffset: number) => {
      const [partitions] = fetched(topic, fetchOffset).topics.map((each) => each.partitions);
      const wanted = { ...fetched(topic, 0), topics: [{ topicId, partitions: partitions! }] };
      const { responses } = await wait(client.call(Fetch, 17, wanted));
      return responses[0]!.partitions[0]!;
    };
    const id = topics[0]!.topicId;
    expect(valuesOf((await ask(id, 0)).records)).toEqual(['a']);
    const wrong = [await ask(id, 9), await ask('12'.repeat(16), 0)];
    expect(wrong.map(({ errorCode }) => errorCode)).toEqual([
      KAFKA_ERROR.OFFSET_OUT_OF_RANGE,
      KAFKA_ERROR.UNKNOWN_TOPIC_ID,
    ]);
    expect((await wait(read(client, 'missing', 0))).errorCode).toBe(
      KAFKA_ERROR.UNKNOWN_TOPIC_OR_PARTITION,
    );
    const inSession = { ...fetched(topic, 0), sessionId: 5, sessionEpoch: 1 };
    expect((await wait(client.call(Fetch, 11, inSession))).errorCode).toBe(
      KAFKA_ERROR.FETCH_SESSION_ID_NOT_FOUND,
    );
  });
});

test('ListOffsets finds the log start, the log end, and the first record from a timestamp', async () => {
  const topic = await newTopic();
  const client = kafka(2);
  await wait(send(client, topic, batchOf(['a', 'b', 'c'])));
  const partitions = [-2, -1, 1001, 5000, -9].map((timestamp) => ({
    partitionIndex: 0,
    timestamp,
  }));
  const request = { topics: [{ name: topic, partitions }] };
  const answer = await wait(client.call(ListOffsets, 5, request));
  const found = answer.topics[0]!.partitions.map((each) => [each.offset, each.timestamp]);
  expect(found).toEqual([
    [0, -1],
    [3, -1],
    [1, 1001],
    [-1, -1],
    [-1, -1],
  ]);
  expect(answer.topics[0]!.partitions.at(-1)!.errorCode).toBe(KAFKA_ERROR.UNSUPPORTED_VERSION);
});

test('ListOffsets finds the record with the highest timestamp', async () => {
  const topic = await newTopic();
  const newest = async (version: number) => {
    const partitions = [{ partitionIndex: 0, timestamp: -3 }];
    const request = { topics: [{ name: topic, partitions }] };
    const { topics } = await wait(kafka(2).call(ListOffsets, version, request));
    const { offset: at, timestamp, errorCode } = topics[0]!.partitions[0]!;
    return [at, timestamp, errorCode];
  };
  expect(await newest(7)).toEqual([-1, -1, 0]);
  await wait(send(kafka(), topic, batchOf(['a', 'b', 'latest'])));
  await wait(send(kafka(), topic, batchOf(['earlier'])));
  expect(await newest(7)).toEqual([2, 1002, 0]);
  expect(await newest(6)).toEqual([-1, -1, KAFKA_ERROR.UNSUPPORTED_VERSION]);
});

describe('CreateTopics and DeleteTopics', () => {
  test('accept configs, and explain why a topic is invalid', async () => {
    const name = await newTopic();
    const base = { numPartitions: -1, replicationFactor: -1 };
    const config = (key: string, value: string) => [{ name: key, value }];
    const topics = [
      { ...base, name: 'kept', configs: config('retention.ms', '86400000') },
      { ...base, name: 'tiered', configs: config('remote.storage.enable', 'true') },
      { ...base, name: 'odd', configs: config('x'.repeat(30_000), '1') },
      { ...base, name: 'even', replicationFactor: 4 },
      { ...base, name: 'many', replicationFactor: 30_000 },
      { ...base, name: 'none', numPartitions: 0 },
      { ...base, name: 'assigned', assignments: [{ partitionIndex: 0, brokerIds: [9] }] },
      { ...base, name },
      { ...base, name: 'not valid' },
      { ...base, name: 'twice' },
      { ...base, name: 'twice' },
    ];
    const answer = await wait(kafka(1).call(CreateTopics, 7, { topics }));
    expect(answer.topics.map(({ errorCode }) => errorCode)).toEqual([
      0,
      KAFKA_ERROR.INVALID_CONFIG,
      KAFKA_ERROR.INVALID_CONFIG,
      KAFKA_ERROR.INVALID_REPLICATION_FACTOR,
      KAFKA_ERROR.INVALID_REPLICATION_FACTOR,
      KAFKA_ERROR.INVALID_PARTITIONS,
      KAFKA_ERROR.INVALID_REPLICA_ASSIGNMENT,
      KAFKA_ERROR.TOPIC_ALREADY_EXISTS,
      KAFKA_ERROR.INVALID_TOPIC,
      KAFKA_ERROR.INVALID_REQUEST,
    ]);
    const [kept] = answer.topics;
    expect([kept?.numPartitions, kept?.replicationFactor]).toEqual([1, 3]);
    expect(kept?.configs).toContainEqual(
      expect.objectContaining({ name: 'retention.ms', value: '86400000', configSource: 1 }),
    );
  });

  test('support validate-only requests', async () => {
    const topics = [{ name: 'checked', numPartitions: 3, replicationFactor: 1 }];
    const only = { topics, validateOnly: true };
    const [checked] = (await wait(kafka().call(CreateTopics, 5, only))).topics;
    expect([checked?.errorCode, checked?.numPartitions]).toEqual([0, 3]);
    const { topics: found } = await wait(
      kafka().call(Metadata, 1, { topics: [{ name: 'checked' }] }),
    );
    expect(found[0]?.errorCode).toBe(KAFKA_ERROR.UNKNOWN_TOPIC_OR_PARTITION);
  });

  test('delete by name and by id', async () => {
    const names = [await newTopic(), await newTopic()];
    const client = kafka(2);
    const all = await wait(client.call(Metadata, 12, { topics: names.map((name) => ({ name })) }));
    const id = all.topics.find(({ name }) => name === names[1])!.topicId;
    const byName = await wait(client.call(DeleteTopics, 5, { topicNames: [names[0]!, 'missing'] }));
    expect(byName.responses.map(({ errorCode }) => errorCode)).toEqual([
      0,
      KAFKA_ERROR.UNKNOWN_TOPIC_OR_PARTITION,
    ]);
    const topics = [{ name: null, topicId: id }];
    const byId = await wait(client.call(DeleteTopics, 6, { topics }));
    expect(byId.responses).toMatchObject([{ name: names[1], topicId: id, errorCode: 0 }]);
    const again = await wait(client.call(DeleteTopics, 6, { topics }));
    expect(again.responses).toMatchObject([
      { name: null, errorCode: KAFKA_ERROR.UNKNOWN_TOPIC_ID },
    ]);
  });
});

describe('settings', () => {
  const TOPIC = 2;
  const BROKER = 4;
  const alter = async (
    resourceType: number,
    resourceName: string,
    changes: readonly (readonly [string, string | null, number])[],
  ) => {
    const configs = changes.map(([name, value, configOperation]) => ({
      name,
      value,
      configOperation,
    }));
    const resources = [{ resourceType, resourceName, configs }];
    const answer = await wait(kafka(1).call(IncrementalAlterConfigs, 1, { resources }));
    await cluster.run(10); // another node describes the settings once it has applied the change
    return answer.responses[0]!.errorCode;
  };
  const valueOf = async (resourceType: number, resourceName: string, name: string) => {
    const resources = [{ resourceType, resourceName, configurationKeys: [name] }];
    const { results } = await wait(kafka(2).call(DescribeConfigs, 4, { resources }));
    return results[0]!.configs.map(({ value, configSource }) => [value, configSource]);
  };

  test('of a topic are set and reset', async () => {
    const topic = await newTopic();
    expect(await alter(TOPIC, topic, [['retention.ms', '60000', 0]])).toBe(0);
    expect(await valueOf(TOPIC, topic, 'retention.ms')).toEqual([['60000', 1]]);
    expect(await alter(TOPIC, topic, [['retention.ms', null, 1]])).toBe(0);
    expect(await valueOf(TOPIC, topic, 'retention.ms')).toEqual([['-1', 5]]);
  });

  test('of brokers are the defaults of topics', async () => {
    const topic = await newTopic();
    expect(await alter(BROKER, '', [['log.segment.bytes', '70000', 0]])).toBe(0);
    expect(await valueOf(TOPIC, topic, 'segment.bytes')).toEqual([['70000', 3]]);
    expect(await valueOf(BROKER, '1', 'log.segment.bytes')).toEqual([['70000', 3]]);
    expect(await alter(BROKER, '', [['log.segment.bytes', null, 1]])).toBe(0);
  });

  test('that are invalid are rejected', async () => {
    const topic = await newTopic();
    const codes = [
      await alter(TOPIC, topic, [['cleanup.policy', 'shred', 0]]),
      await alter(TOPIC, topic, [['cleanup.policy', 'shred', 2]]),
      await alter(TOPIC, topic, [['retention.ms', 'long', 0]]),
      await alter(BROKER, '1', [['log.segment.bytes', '70000', 0]]),
      await alter(TOPIC, 'missing', []),
      await alter(99, topic, []),
    ];
    expect(codes).toEqual([
      ...Array.from({ length: 4 }, () => KAFKA_ERROR.INVALID_CONFIG),
      KAFKA_ERROR.UNKNOWN_TOPIC_OR_PARTITION,
      KAFKA_ERROR.INVALID_REQUEST,
    ]);
  });
});

test('a topic gets more partitions, never fewer', async () => {
  const name = await newTopic(2);
  const grow = async (count: number, validateOnly = false) => {
    const request = { topics: [{ name, count, assignments: null }], validateOnly };
    return (await wait(kafka(1).call(CreatePartitions, 3, request))).results[0]!.errorCode;
  };
  expect([await grow(3, true), await grow(3)]).toEqual([0, 0]);
  const refused = [await grow(3), await grow(-1), await grow(1_000_000, true)];
  expect(refused).toEqual(refused.map(() => KAFKA_ERROR.INVALID_PARTITIONS));
});

test('DeleteRecords advances the log start offset', async () => {
  const topic = await newTopic();
  await wait(send(kafka(), topic, batchOf(['a', 'b', 'c'])));
  const before = async (offset: number) => {
    const request = { topics: [{ name: topic, partitions: [{ partitionIndex: 0, offset }] }] };
    return (await wait(kafka(2).call(DeleteRecords, 2, request))).topics[0]!.partitions[0]!;
  };
  expect(await before(2)).toMatchObject({ lowWatermark: 2, errorCode: 0 });
  expect(await before(-1)).toMatchObject({ lowWatermark: 3, errorCode: 0 });
  expect((await before(9)).errorCode).toBe(KAFKA_ERROR.OFFSET_OUT_OF_RANGE);
});

test('DescribeCluster has the nodes', async () => {
  const { brokers, clusterId, controllerId } = await wait(kafka(1).call(DescribeCluster, 0, {}));
  expect(brokers.map(({ brokerId, host }) => [brokerId, host])).toEqual([
    [1, 'node-1'],
    [2, 'node-2'],
    [3, 'node-3'],
  ]);
  expect([clusterId.length, controllerId]).toEqual([32, 2]);
});

test.each([
  ['a key that nodes do not serve', { ...ApiVersions, key: 99 }, 0],
  ['a version that nodes do not serve', { ...Produce, flexibleFrom: 99 }, 2],
  ['a request that ends too early', { ...Metadata, request: ApiVersions.request }, 1],
])('%s closes the connection after the responses to earlier requests', async (_, api, version) => {
  const client = kafka();
  const before = client.call(ApiVersions, 0, {});
  const bad = client.call(api, version, {});
  await expect(wait(bad)).rejects.toThrow('has ended');
  expect((await before).errorCode).toBe(0);
});

test('librdkafka asks for all topics, with three bytes too many', async () => {
  const topic = await newTopic();
  const request: AnyKafkaApi['request'] = {
    ...Metadata.request,
    write: (writer) => writer.raw(Uint8Array.of(0, 0, 0, 0, 1, 0, 0)),
  };
  const { topics } = await wait(kafka().call({ ...Metadata, request }, 12, {}));
  expect(topics.map(({ name }) => name)).toContain(topic);
});

test('a client that does not read its responses gets backpressure', async () => {
  const topic = await newTopic();
  const client = await atLeader(topic);
  await wait(send(client, topic, batchOf(['x'.repeat(900_000)])));
  client.stream.pause();
  const answers = Array.from({ length: 30 }, () => read(client, topic, 0));
  const { nowMs } = cluster.scheduler;
  await cluster.runUntil(() => cluster.scheduler.nowMs > nowMs + 1000, 2000);
  const held = cluster.machines.map((each) => clients.servers.get(each)!.inFlightBytes);
  expect(Math.max(...held)).toBeLessThan(10_000_000);
  client.stream.resume();
  const all = await wait(Promise.all(answers));
  expect(all.every(({ records }) => (records?.length ?? 0) > 900_000)).toBe(true);
});
