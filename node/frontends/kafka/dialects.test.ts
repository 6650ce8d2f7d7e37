/** One log for every protocol: what each of them writes, each of them reads whole. */
import * as zlib from 'node:zlib';
import { beforeAll, describe, expect, test } from '@jest/globals';
import { decodeUtf8, encodeUtf8 } from '../../../base/binary/bytes.ts';
import { SeededRandom } from '../../../base/system/random.ts';
import { Client } from '../../../client/client.ts';
import { installZlib } from '../../../protocol/compression/decompress.ts';
import { KAFKA_APIS } from '../../../protocol/kafka/messages/index.ts';
import {
  BATCH_FIELD,
  maxTimestampOf,
  setMaxTimestamp,
  splitBatches,
} from '../../../protocol/recordBatch.ts';
import { RecordBatchBuilder } from '../../../protocol/recordBatchBuilder.ts';
import type { NewRecord } from '../../../protocol/recordBatchBuilder.ts';
import { RecordIterator } from '../../../protocol/recordIterator.ts';
import { FOREIGN_BATCHES, FOREIGN_RECORDS } from '../../../protocol/testing/foreignBatches.ts';
import { SimClients, clientAddressOf } from '../../sim/simClients.ts';
import { SimCluster } from '../../sim/simCluster.ts';
import { SimKafkaClient } from '../../sim/simKafkaClient.ts';
import { SimClock, SimProcess } from '../../sim/simProcess.ts';

const { Fetch, Produce } = KAFKA_APIS;
/** The time when the clients write. */
const NOW_MS = 1_750_000_000_000;
const BYTES_MAX = 1_000_000;

installZlib(zlib);

let cluster: SimCluster;
let clients: SimClients;
let library: Client;
let topicCount = 0;

beforeAll(async () => {
  cluster = new SimCluster({ seed: 1, nodeCount: 1, config: { metadataVoters: 1 } });
  clients = new SimClients(cluster);
  await cluster.startAll();
  const clock = new SimClock(cluster.scheduler, new SimProcess(), { offsetMs: NOW_MS });
  const network = clients.streams.network(null);
  const world = { clock, random: new SeededRandom(1), network };
  library = new Client(world, { addresses: [clientAddressOf(cluster.machines[0]!)] });
});

async function wait<T>(promise: Promise<T>): Promise<T> {
  return await cluster.settled(promise);
}

const kafka = () => new SimKafkaClient(clients.streams, clientAddressOf(cluster.machines[0]!));
const text = () => clients.text(cluster.machines[0]!);
/** The same for all readers, and plain to compare. */
const shown = ({ key, value, headers, timestampMs }: Required<NewRecord>) => ({
  key: key === null ? null : decodeUtf8(key),
  value: value === null ? null : decodeUtf8(value),
  headers: headers.map((each) => [each.key, each.value && decodeUtf8(each.value)]),
  timestampMs,
});
const RECORDS = FOREIGN_RECORDS.map(shown);

async function produce(topic: string, records: Uint8Array): Promise<void> {
  const topicData = [{ name: topic, partitionData: [{ index: 0, records }] }];
  const request = { acks: -1, timeoutMs: 5000, topicData };
  const { responses } = await wait(kafka().call(Produce, 9, request));
  expect(responses[0]?.partitionResponses[0]).toMatchObject({ errorCode: 0, errorMessage: null });
}

function plainBatch(): Uint8Array {
  const builder = new RecordBatchBuilder({ maxBytes: BYTES_MAX });
  for (const record of FOREIGN_RECORDS) builder.append(record);
  return builder.finish();
}

/** As from a producer that has sent nothing before. */
function firstBatch(foreign: Uint8Array): Uint8Array {
  const batch = foreign.slice();
  batch.fill(0xff, BATCH_FIELD.PRODUCER_ID, BATCH_FIELD.PRODUCER_ID + 8);
  setMaxTimestamp(batch, 0, maxTimestampOf(batch)); // and the CRC
  return batch;
}

type Shown = ReturnType<typeof shown>;

const READERS = {
  async kafka(topic: string): Promise<Shown[]> {
    const partitions = [{ partition: 0, fetchOffset: 0, partitionMaxBytes: BYTES_MAX }];
    const request = { maxWaitMs: 0, maxBytes: BYTES_MAX, topics: [{ topic, partitions }] };
    const { responses } = await wait(kafka().call(Fetch, 11, request));
    return splitBatches(responses[0]!.partitions[0]!.records!).flatMap((batch) => {
      const read: Shown[] = [];
      const records = new RecordIterator(batch, 0);
      while (records.next()) {
        const key = records.key();
        const value = records.value();
        const headers = records.headers();
        read.push(shown({ key, value, headers, timestampMs: records.timestampMs }));
      }
      return read;
    });
  },
  async library(topic: string): Promise<Shown[]> {
    const read: Shown[] = [];
    const reading = async () => {
      const consumer = await library.consumer({ topic, from: 'earliest', until: 'latest' });
      for await (const record of consumer) read.push(shown(record));
    };
    await wait(reading());
    return read;
  },
};

/** GET has values alone. */
async function valuesByText(topic: string, count: number): Promise<string[]> {
  const replies: string[] = [];
  for (let i = 0; i < count; i += 1) replies.push(await wait(text().ask(`GET ${topic}`)));
  return replies;
}

async function newTopic(): Promise<string> {
  topicCount += 1;
  const name = `topic-${topicCount}`;
  await wait(library.admin.createTopic({ name }));
  return name;
}

async function expectAll(topic: string, records: readonly Shown[]): Promise<void> {
  expect(await READERS.kafka(topic)).toEqual(records);
  expect(await READERS.library(topic)).toEqual(records);
  const replies = records.map(({ value }) => `OK ${value ?? ''}`);
  expect(await valuesByText(topic, records.length)).toEqual(replies);
}

describe('every client reads what', () => {
  const batches = FOREIGN_BATCHES.map(([name, batch]) => [name, firstBatch(batch)] as const);

  test.each([['no compression', plainBatch()] as const, ...batches])(
    'a Kafka client writes: %s',
    async (_, batch) => {
      const topic = await newTopic();
      await produce(topic, batch);
      await expectAll(topic, RECORDS);
    },
  );

  test('the client library writes', async () => {
    const topic = await newTopic();
    const writing = async () => {
      const producer = await library.producer({ topic });
      for (const record of FOREIGN_RECORDS) void producer.deliver(record);
      await producer.close();
    };
    await wait(writing());
    await expectAll(topic, RECORDS);
  });

  test('PUT writes: a value, with the time of the node', async () => {
    const topic = await newTopic();
    expect(await wait(text().send(encodeUtf8(`PUT ${topic} größe`)))).toEqual(encodeUtf8('OK'));
    const [record] = await READERS.kafka(topic);
    expect(record).toEqual({
      key: null,
      value: 'größe',
      headers: [],
      timestampMs: expect.any(Number),
    });
    expect(record!.timestampMs).toBeGreaterThan(0);
    await expectAll(topic, [record!]);
  });
});
