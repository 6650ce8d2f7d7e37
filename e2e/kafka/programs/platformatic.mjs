// @platformatic/kafka as a producer and as a member of a group. groupClients.ts says how it is
// called.
import { createRequire } from 'node:module';
import { inputLines } from './lines.mjs';

const [modules, role, address, ...rest] = process.argv.slice(2);
const { Consumer, Producer, stringDeserializers, stringSerializers } = createRequire(`${modules}/`)(
  '@platformatic/kafka',
);
const common = {
  clientId: 'e2e',
  bootstrapBrokers: address.split(','),
  retries: 100,
  retryDelay: 200,
};

// A consumer retries a fetch at a dead node while it already reads that partition from another. If
// the node returns before the retries end, it delivers those records twice.
const FEW_RETRIES = { retries: 10 };

async function produce([topic, compression]) {
  const producer = new Producer({ ...common, idempotent: true, serializers: stringSerializers });
  for await (const line of inputLines()) {
    const [key, value] = line.split('\t');
    const messages = [{ topic, key, value, headers: { trace: 'abc' } }];
    await producer.send({ compression, messages });
    console.log(value);
  }
  await producer.close();
}

async function read(consumer, topics) {
  const stream = await consumer.consume({
    topics,
    mode: 'committed',
    fallbackMode: 'earliest',
    autocommit: 500,
    sessionTimeout: 10_000,
    heartbeatInterval: 500,
  });
  for await (const { topic, partition, offset, key, value, headers, timestamp } of stream) {
    const shown = [...headers].map((header) => header.join('='));
    console.log([topic, partition, offset, key ?? '', value, shown, timestamp].join('\t'));
  }
}

// The library gives up when the partitions of a dead node go to several others: "Cannot find broker
// with node id". So a new consumer goes on where the group is.
async function consume([groupId, ...topics]) {
  let consumer;
  let isEnding = false;
  process.once('SIGTERM', () => {
    isEnding = true;
    void consumer.close(true);
  });
  while (!isEnding) {
    consumer = new Consumer({
      ...common,
      ...FEW_RETRIES,
      groupId,
      deserializers: stringDeserializers,
    });
    try {
      await read(consumer, topics);
    } catch (error) {
      console.error(error);
      await consumer.close(true).catch(console.error);
    }
  }
}

await (role === 'produce' ? produce(rest) : consume(rest));
