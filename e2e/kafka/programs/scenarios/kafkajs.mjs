// Scenarios for kafkajs; differential/clientScenarios.ts says how it is called.
import { createRequire } from 'node:module';
import { setTimeout } from 'node:timers/promises';

const [modules, servers, scenario] = process.argv.slice(2);
const { Kafka } = createRequire(`${modules}/`)('kafkajs');
const kafka = new Kafka({
  brokers: servers.split(','),
  logCreator: () => (entry) => console.error(JSON.stringify(entry)),
  // For slow hosts.
  connectionTimeout: 30_000,
  retry: { retries: 10 },
});
const RECORDS = 12;
const topic = `kafkajs-${scenario}`;
const groupId = topic;
const admin = kafka.admin();

function observe(action, result) {
  console.log(`${action}\t${JSON.stringify(result)}`);
}

async function committed() {
  const [{ partitions }] = await admin.fetchOffsets({ groupId, topics: [topic] });
  return partitions;
}

/** Reads in the group up to the last record. */
async function consume(last = RECORDS - 1) {
  const consumer = kafka.consumer({ groupId, maxWaitTimeInMs: 100 });
  const { promise, resolve, reject } = Promise.withResolvers();
  consumer.on(consumer.events.CRASH, ({ payload }) => payload.restart || reject(payload.error));
  await consumer.subscribe({ topic, fromBeginning: true });
  const values = [];
  await consumer.run({
    eachMessage: async ({ message }) => {
      values.push(Number(message.value));
      if (values.at(-1) === last) resolve();
    },
  });
  await promise;
  await consumer.disconnect();
  return values;
}

const SCENARIOS = {
  async 'behind-retention'() {
    await admin.setOffsets({ groupId, topic, partitions: [{ partition: 0, offset: '2' }] });
    await admin.deleteTopicRecords({ topic, partitions: [{ partition: 0, offset: '6' }] });
    observe('consume', await consume());
    observe('committed', await committed());
  },
  async transactions() {
    const writer = kafka.producer({ transactionalId: topic, maxInFlightRequests: 1 });
    await writer.connect();
    for (const [index, outcome] of ['commit', 'abort', 'abort', 'commit'].entries()) {
      const transaction = await writer.transaction();
      await transaction.send({ topic, messages: [{ value: String(RECORDS + index) }] });
      const topics = [{ topic, partitions: [{ partition: 0, offset: String(index + 1) }] }];
      await transaction.sendOffsets({ consumerGroupId: groupId, topics });
      await transaction[outcome]();
    }
    // Kafka publishes the offset only with its marker.
    while ((await committed())[0].offset !== '4') await setTimeout(100);
    await writer.disconnect();
    observe('consume', await consume(RECORDS + 3));
  },
  async 'reset-offsets'() {
    observe('consume', await consume());
    for (const earliest of [false, true]) {
      await admin.resetOffsets({ groupId, topic, earliest });
      observe(`reset to the ${earliest ? 'start' : 'end'}`, await committed());
    }
    observe('consume again', await consume());
  },
};

const producer = kafka.producer();
await producer.connect();
for (let value = 0; value < RECORDS; value += 1) {
  await producer.send({ topic, messages: [{ value: String(value) }] });
}
await producer.disconnect();
await admin.connect();
await SCENARIOS[scenario]();
await admin.disconnect();
process.exit(0);
