// The README loops of two Node.js clients. versions/clients.ts says how it is called.
import { createRequire } from 'node:module';
import { setTimeout } from 'node:timers/promises';
import { inputLines } from '../lines.mjs';

const RESTART_MS = 1000;
const [modules, library, servers, groupId, rack, ...topics] = process.argv.slice(2);
const load = createRequire(`${modules}/`);
const brokers = servers.split(',');

async function kafkajs() {
  const logCreator = () => (entry) => console.error(JSON.stringify(entry));
  const kafka = new (load('kafkajs').Kafka)({ brokers, logCreator });
  const producer = kafka.producer();
  await producer.connect();
  const consume = async () => {
    const consumer = kafka.consumer({ groupId, rackId: rack });
    const crashed = Promise.withResolvers();
    consumer.on(consumer.events.CRASH, ({ payload }) => {
      if (!payload.restart) crashed.resolve();
    });
    await consumer.connect();
    await consumer.subscribe({ topics, fromBeginning: true });
    await consumer.run({
      eachMessage: async ({ topic, partition, message: { value, offset } }) =>
        console.log(`read ${topic} ${value} ${partition} ${offset}`),
    });
    await crashed.promise;
  };
  return { consume, send: (topic, messages) => producer.send({ topic, messages }) };
}

async function platformatic() {
  const { Consumer, Producer, stringDeserializers, stringSerializers } =
    load('@platformatic/kafka');
  const common = { clientId: groupId, bootstrapBrokers: brokers };
  const producer = new Producer({ ...common, serializers: stringSerializers });
  const consume = async () => {
    const consumer = new Consumer({ ...common, groupId, deserializers: stringDeserializers });
    try {
      const stream = await consumer.consume({
        topics,
        mode: 'committed',
        fallbackMode: 'earliest',
      });
      for await (const { topic, value, partition, offset } of stream)
        console.log(`read ${topic} ${value} ${partition} ${offset}`);
    } finally {
      consumer.close(true).catch(console.error);
    }
  };
  const send = (topic, messages) =>
    producer.send({ messages: messages.map((each) => ({ topic, ...each })) });
  return { consume, send };
}

async function supervise(consume) {
  for (;;) {
    await consume().catch(console.error);
    console.log('crashed');
    await setTimeout(RESTART_MS);
  }
}

const { consume, send } = await { kafkajs, platformatic }[library]();
void supervise(consume);
for await (const line of inputLines()) {
  const [topic, ...values] = line.split(' ');
  const messages = values.map((value) => ({ key: value, value }));
  const outcome = await send(topic, messages).then(
    () => 'acked',
    (error) => (console.error(error), 'failed'),
  );
  for (const value of values) console.log(`${outcome} ${topic} ${value}`);
}
process.exit(0);
