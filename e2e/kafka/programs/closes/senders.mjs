// Sends records with kafkajs or @platformatic/kafka. closes.ts says how it is called.
import { createRequire } from 'node:module';
import { createInterface } from 'node:readline';

const [modules, client, addresses] = process.argv.slice(2);
const load = createRequire(`${modules}/`);
const brokers = addresses.split(',');
const SASL = { mechanism: 'SCRAM-SHA-256', username: 'ann', password: 'secret' };
const topic = 'orders';

async function kafkajs(login) {
  const { Kafka } = load('kafkajs');
  const producer = new Kafka({ brokers, logLevel: 0, ...login }).producer();
  try {
    await producer.connect();
    await producer.send({ topic, messages: [{ value: 'v' }] });
  } finally {
    await producer.disconnect();
  }
}

async function platformatic(login) {
  const { Producer } = load('@platformatic/kafka');
  const producer = new Producer({ clientId: 'e2e', bootstrapBrokers: brokers, ...login });
  try {
    await producer.send({ messages: [{ topic, value: Buffer.from('v') }] });
  } finally {
    await producer.close();
  }
}

for await (const line of createInterface(process.stdin)) {
  try {
    await { kafkajs, platformatic }[client](line === 'sasl' ? { sasl: SASL } : {});
    console.log('ok');
  } catch (error) {
    console.error(error);
    console.log(JSON.stringify(error.message));
  }
}
