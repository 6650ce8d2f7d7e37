/** Creating, listing and describing topics, and describing groups. */
import type { Topics } from '../../protocol/http/topics.ts';
import { inTurn, timed } from './feature.ts';
import type { Feature, Fixture, Run, Way } from './feature.ts';

function namesOf(prefix: string, count: number): string[] {
  return Array.from({ length: count }, (_, at) => `${prefix}.${at}`);
}

/** A way that creates topics one after the other. */
function creating(create: (run: Run, names: readonly string[]) => Promise<unknown>): Way {
  return async (run) => {
    await run.time(() => create(run, namesOf(run.name, run.count)));
    const { topics } = await run.rig.http<Topics>('/topics'); // it waits for other nodes' changes
    return topics.filter(({ name }) => name.startsWith(`${run.name}.`)).length;
  };
}

/** A way whose response matches a pattern once for each item. */
function listing(pattern: RegExp, list: (run: Run) => Promise<unknown>): Way {
  return async (run) => {
    const response = await run.time(() => list(run));
    const text = typeof response === 'string' ? response : JSON.stringify(response);
    return new Set(text.match(pattern)).size;
  };
}

const CREATE: Feature = {
  name: 'create-topics',
  unit: 'topic',
  count: 5,
  ways: {
    library: creating(({ rig }, names) =>
      inTurn(names, (name) => rig.client.admin.createTopic({ name })),
    ),
    'Kafka, kafkajs': creating(async ({ rig }, names) => {
      const admin = rig.kafka.admin();
      await admin.connect();
      await inTurn(names, (topic) =>
        admin.createTopics({ topics: [{ topic }], waitForLeaders: false }),
      );
      await admin.disconnect();
    }),
    HTTP: creating(({ rig }, names) => inTurn(names, (name) => rig.http('/topics', { name }))),
    text: creating(({ rig }, names) =>
      inTurn(names, (topic) => rig.text.send({ type: 'REGISTER', topic })),
    ),
    'CLI, `repl`': creating(({ rig }, names) =>
      rig.cli('repl', names.map((name) => `topic create ${name}\n`).join('')),
    ),
    embedded: timed(({ rig, name, count }) =>
      inTurn(namesOf(name, count), (topic) => rig.store.topic(topic).write('')),
    ),
  },
};

const LISTED = /listed\.\d+/g;
const LIST: Feature = {
  name: 'list-topics',
  unit: 'topic',
  count: 50,
  setUp: ({ rig, count }) =>
    Promise.all(namesOf('listed', count).map((name) => rig.client.admin.createTopic({ name }))),
  ways: {
    library: listing(LISTED, ({ rig }) => rig.client.admin.listTopics()),
    'Kafka, kcat': listing(LISTED, ({ rig }) => rig.kcat('-L')),
    HTTP: listing(LISTED, ({ rig }) => rig.http('/topics')),
    'CLI, with sizes': listing(LISTED, ({ rig }) => rig.cli('topic list')),
  },
};

async function createPartitions({ rig, topic, count }: Fixture): Promise<void> {
  await rig.client.admin.createTopic({ name: topic, partitions: count });
  await rig.client.admin.resetGroupOffsets(topic, { topic, to: 'earliest' });
}

const PARTITION = /"partition":\d+/g;
const DESCRIBE: Feature = {
  name: 'describe-topic',
  unit: 'partition',
  count: 50,
  setUp: createPartitions,
  ways: {
    library: listing(PARTITION, ({ rig, topic }) => rig.client.admin.describeTopic(topic)),
    'Kafka, kcat': listing(PARTITION, ({ rig, topic }) => rig.kcat(`-L -J -t ${topic}`)),
    HTTP: listing(PARTITION, ({ rig, topic }) => rig.http(`/topics/${topic}`)),
    CLI: listing(PARTITION, ({ rig, topic }) => rig.cli(`topic describe ${topic} --json`)),
  },
};

const DESCRIBE_GROUP: Feature = {
  name: 'describe-group',
  unit: 'partition',
  count: 50,
  setUp: createPartitions,
  ways: {
    library: listing(PARTITION, ({ rig, topic }) => rig.client.admin.listGroupOffsets(topic)),
    HTTP: listing(PARTITION, ({ rig, topic }) => rig.http(`/groups/${topic}`)),
    CLI: listing(PARTITION, ({ rig, topic }) => rig.cli(`group describe ${topic} --json`)),
  },
};

export const TOPIC_FEATURES = [CREATE, LIST, DESCRIBE, DESCRIBE_GROUP];
