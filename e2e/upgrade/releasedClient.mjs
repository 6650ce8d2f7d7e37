// Uses a topic and all groups with the client library of a release, and prints the results as JSON.
import { pathToFileURL } from 'node:url';

const [folder, addresses, topic] = process.argv.slice(2);
const { connect } = await import(pathToFileURL(`${folder}/client/index.ts`).href);
const client = await connect({ addresses: addresses.split(',') });
const { admin } = client;

const producer = await client.producer({ topic });
for (const value of ['a', 'b']) await producer.deliver({ value });
await producer.close();

const values = [];
const consumer = await client.subscribe({ group: 'library', topics: [topic] });
for await (const { value } of consumer) {
  await consumer.commit();
  if (values.push(String(value)) === 2) break;
}

await admin.alterTopic(topic, { configs: { retentionBytes: 2 ** 30 } });
const offsets = {};
const groups = await admin.listGroups();
for (const group of groups) {
  offsets[group] = (await admin.listGroupOffsets(group)).map(({ offset }) => offset);
  await admin.describeConsumerGroup(group);
}
await admin.describeCluster();
await admin.describeNodes();
await admin.describeDefaultConfigs();
const topics = (await admin.listTopics()).map(({ name }) => name).sort();
await admin.describeTopic(topic);
const configs = await admin.describeTopicConfigs(topic);
console.log(
  JSON.stringify({ values, groups, offsets, topics, configs, users: await admin.listUsers() }),
);
await client.close();
