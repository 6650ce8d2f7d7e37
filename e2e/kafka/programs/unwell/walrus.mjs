/** An application with the library. e2e/chaos/unwell/application.ts says how it is called. */
import { setTimeout } from 'node:timers/promises';
import { connect } from '../../../../client/index.ts';
import { inputLines } from '../lines.mjs';

const PARTITIONS = 6;
const VALUE = 'v'.repeat(2000);
const ABORTED = -1;
const [addresses, topic, group, workers, transactionalId] = process.argv.slice(2);
// It begins with the victim, and learns of the other nodes from it.
const client = await connect({ addresses: addresses.split(',').slice(0, 1) });
const numbers = [];

function recordOf(number) {
  return { key: String(number), value: VALUE, partition: Math.abs(number) % PARTITIONS };
}

async function produce() {
  const producer = await client.producer({ topic: `${topic}.records` });
  for await (const line of inputLines()) {
    await producer.send(recordOf(Number(line)));
    numbers.push(Number(line));
  }
}

async function commit(batch) {
  const work = async (transaction) => {
    for (const number of batch) await transaction.send(`${topic}.transactions`, recordOf(number));
  };
  try {
    await client.transaction(work, { transactionalId });
  } catch (error) {
    if (error.details?.outcome !== 'aborted') throw error;
    console.error(error);
    numbers.unshift(...batch);
  }
}

async function abort() {
  const intended = new Error('This transaction aborts');
  const work = async (transaction) => {
    await transaction.send(`${topic}.transactions`, recordOf(ABORTED));
    await setTimeout(50); // longer than a batch lingers
    throw intended;
  };
  await client.transaction(work, { transactionalId }).catch((error) => {
    if (error !== intended) throw error;
  });
}

async function transact() {
  for (;;) {
    const batch = numbers.splice(0);
    await (batch.length === 0 ? setTimeout(10) : commit(batch));
    if (batch[0] % 10 === 0) await abort();
  }
}

async function consume() {
  const topics = [`${topic}.records`, `${topic}.transactions`];
  const consumer = await client.subscribe({ group, topics });
  for await (const batch of consumer.batches()) {
    const [, flow] = batch.topic.split('.');
    const keys = Array.from(batch.toRecords(), ({ key }) => String(key));
    for (const key of keys) console.log(flow, key);
    if (flow === 'records')
      void consumer.commit().then(() => keys.forEach((key) => console.log('commits', key)));
  }
}

async function work() {
  const queue = await client.queue({ topic: `${topic}.records`, group: workers });
  await queue.run(({ key }) => console.log(`jobs ${key}`));
}

await Promise.all([produce(), transact(), consume(), work()]);
