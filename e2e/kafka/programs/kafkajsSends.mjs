// kafkajs sends in several ways at once, each to a topic of its own, until the input ends. Then it
// reads the topics, and prints a line of JSON for each way: its name, outcomes and read events.
// Arguments: the folder of the modules, addresses, a prefix for topics, settings of the topics.
import { createRequire } from 'node:module';
import { setTimeout as pause } from 'node:timers/promises';

const [modules, address, prefix, ...settings] = process.argv.slice(2);
const { Kafka, Partitioners, logLevel } = createRequire(`${modules}/`)('kafkajs');
const kafka = new Kafka({ brokers: address.split(','), logLevel: logLevel.NOTHING });

const PARTITIONS = 6;
const PAUSE_MS = 20;
/** Until all brokers know new topics, and the last records. */
const SETTLE_MS = 2000;

const keyed = (value) => ({ key: value, value });
/** `sends` divides records into the sends that are under way together. */
const WAYS = [
  { name: 'one record', count: 1, sends: (values) => [values.map(keyed)] },
  {
    name: 'one send for each partition at once',
    count: PARTITIONS,
    sends: (values) => values.map((value, partition) => [{ partition, value }]),
  },
  { name: '10 records with keys', count: 10, sends: (values) => [values.map(keyed)] },
  { name: '10 records without keys', count: 10, sends: (all) => [all.map((value) => ({ value }))] },
  { name: '10 sends at once', count: 10, sends: (values) => values.map((each) => [keyed(each)]) },
  {
    name: '10 records with keys, not idempotent',
    count: 10,
    sends: (values) => [values.map(keyed)],
    idempotent: false,
  },
].map((way, index) => ({
  idempotent: true,
  ...way,
  topic: `${prefix}-${index}`,
  outcomes: [],
  events: [],
}));

let isSending = true;

async function connectProducer({ idempotent }) {
  const createPartitioner = Partitioners.DefaultPartitioner;
  const retry = { retries: Number.MAX_SAFE_INTEGER, maxRetryTime: 1000 };
  const producer = kafka.producer({ idempotent, createPartitioner, retry });
  await producer.connect();
  return producer;
}

async function send(way, producer) {
  for (let first = 0; isSending; first += way.count) {
    const values = Array.from({ length: way.count }, (_, i) => String(first + i));
    const sends = way.sends(values).map(async (messages) => {
      const outcome = await producer.send({ topic: way.topic, messages }).then(
        () => 'acknowledged',
        () => 'unknown',
      );
      for (const { value } of messages) way.outcomes[Number(value)] = outcome;
    });
    await Promise.all(sends);
    await pause(PAUSE_MS);
  }
  await producer.disconnect();
}

async function withAdmin(use) {
  const admin = kafka.admin();
  await admin.connect();
  const result = await use(admin);
  await admin.disconnect();
  return result;
}

async function readAll() {
  const ends = await withAdmin(async (admin) => {
    const all = [];
    for (const { topic } of WAYS) all.push(...(await admin.fetchTopicOffsets(topic)));
    return all;
  });
  let leftCount = ends.reduce((sum, { high }) => sum + Number(high), 0);
  const seen = new Set();
  const consumer = kafka.consumer({ groupId: prefix, maxWaitTimeInMs: 100, retry: { retries: 9 } });
  await consumer.subscribe({ topics: WAYS.map(({ topic }) => topic), fromBeginning: true });
  await consumer.run({
    autoCommit: false,
    eachBatch: async ({ batch: { topic, partition, messages } }) => {
      const { events } = WAYS.find((way) => way.topic === topic);
      for (const { offset, value } of messages) {
        const place = `${topic}/${partition}/${offset}`;
        if (seen.has(place)) continue;
        seen.add(place);
        const sequence = Number(String(value));
        events.push({ type: 'record', writer: 0, sequence, partition, offset: Number(offset) });
        leftCount -= 1;
      }
    },
  });
  while (leftCount > 0) await pause(PAUSE_MS);
  await consumer.disconnect();
}

const configEntries = settings
  .map((each) => each.split('='))
  .map(([name, value]) => ({ name, value }));
const shape = { numPartitions: PARTITIONS, replicationFactor: 3, configEntries };
const topics = WAYS.map(({ topic }) => ({ topic, ...shape }));
await withAdmin((admin) => admin.createTopics({ topics, waitForLeaders: false, timeout: 30_000 }));
await pause(SETTLE_MS);
const producers = await Promise.all(WAYS.map(connectProducer));
process.stdin.on('end', () => (isSending = false)).resume();
console.log('sending');
await Promise.all(WAYS.map((way, index) => send(way, producers[index])));
await pause(SETTLE_MS);
await readAll();
for (const { name, outcomes, events } of WAYS)
  console.log(JSON.stringify({ name, outcomes, events }));
