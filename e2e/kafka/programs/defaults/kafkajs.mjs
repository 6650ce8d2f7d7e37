// kafkajs with default settings; acceptance/applications.ts says how it is called.
import { createRequire } from 'node:module';
import { inputChunks } from '../lines.mjs';

const [modules, role, servers, ...rest] = process.argv.slice(2);
const { Kafka } = createRequire(`${modules}/`)('kafkajs');
const kafka = new Kafka({
  brokers: servers.split(','),
  // As docs/reference/kafka-clients.md advises: it may ask a node that has left for its
  // coordinator.
  ...(role === 'produce' && rest[1] === 'transactional' && { retry: { retries: 20 } }),
  logCreator: () => (entry) => console.error(JSON.stringify(entry)),
});

/** Given the number of partitions, it sends to one partition at a time. */
async function produce([topic, mode, partitions]) {
  const options = {
    idempotent: { idempotent: true },
    transactional: { idempotent: true, transactionalId: topic },
  };
  const producer = kafka.producer(options[mode]);
  await producer.connect();
  for await (const lines of inputChunks()) {
    const all = lines.map((line) => line.split('\t')).map(([key, value]) => ({ key, value }));
    if (partitions !== undefined) for (const each of all) each.partition = each.value % partitions;
    const sends = Map.groupBy(all, ({ partition }) => partition);
    const transaction = mode === 'transactional' ? await producer.transaction() : null;
    const sender = transaction ?? producer;
    for (const messages of sends.values()) {
      await sender.send({ topic, messages, ...(mode === 'acks0' ? { acks: 0 } : {}) });
    }
    await transaction?.commit();
  }
  await producer.disconnect();
}

async function consume([groupId, ...topics]) {
  const consumer = kafka.consumer({ groupId });
  consumer.on(consumer.events.CRASH, ({ payload }) => {
    if (!payload.restart) process.exit(1);
  });
  await consumer.connect();
  await consumer.subscribe({ topics, fromBeginning: true });
  process.once('SIGTERM', () => void consumer.disconnect().then(() => process.exit(0)));
  await consumer.run({
    eachMessage: async ({ topic, partition, message: { offset, key, value } }) => {
      console.log([topic, partition, offset, key, value].join('\t'));
    },
  });
}

await (role === 'produce' ? produce(rest) : consume(rest));
