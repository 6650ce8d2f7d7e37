/** Writing and reading records: plainly, in groups, in transactions and into tables. */
import type { Page } from '../../protocol/http/records.ts';
import {
  countItems,
  createTopic,
  fillTopic,
  inChunks,
  inTurn,
  printing,
  send,
  timed,
  writing,
} from './feature.ts';
import type { Feature, Fixture, Run, Way } from './feature.ts';
import type { InputRecord } from './input.ts';

/** Of an HTTP request, and of the text commands that are sent together. */
const CHUNK_COUNT = 1000;
/** Otherwise, librdkafka pauses for a second at 100,000 records, and waits at a partition's end. */
const NO_WAITS = '-X queued.min.messages=1000000 -X fetch.wait.max.ms=10';
const TRANSACTION_RECORD_COUNT = 10;

/** Produces over HTTP. */
export function posting(toJson: (record: InputRecord) => string): Way {
  return writing(({ rig, name, records, time }) => {
    const bodies = inChunks(records, CHUNK_COUNT).map((some) => `[${some.map(toJson).join()}]`);
    return time(() => inTurn(bodies, (body) => rig.http(`/topics/${name}/records`, body)));
  });
}

/** Produces a file with kcat or the CLI. */
export function sendingFile(
  program: 'kcat' | 'cli',
  flags: string,
  toLine: (record: InputRecord) => string = ({ key, value }) => `${key}\t${value}`,
): Way {
  return writing(({ rig, name, records, time }) => {
    const file = rig.writeInput(records.map(toLine));
    const line =
      program === 'kcat' ? `-P -t ${name} ${flags} -l ${file}` : `produce ${name} ${file} ${flags}`;
    return time(() => rig[program](line));
  });
}

function withJsonValue({ key, value, headers }: InputRecord): string {
  return `{"key":"${key}","value":{"json":${value}},"headers":${JSON.stringify(headers)}}`;
}

/** @returns how many records were scanned. */
async function readPages({ rig, topic }: Run, query = ''): Promise<number> {
  let count = 0;
  for (let from = 'from=earliest'; ;) {
    const page = await rig.http<Page>(`/topics/${topic}/records?limit=5000&${from}${query}`);
    count += page.scanned;
    if (page.remaining === 0) return count;
    from = `cursor=${page.cursor}`;
  }
}

async function fillBoth(fixture: Fixture): Promise<void> {
  await fillTopic(fixture);
  await fixture.rig.store.topic(fixture.topic).writeFrom(fixture.records);
}

const PRODUCE: Feature = {
  name: 'produce',
  unit: 'record',
  count: 10_000,
  ways: {
    library: writing(({ rig, name, records, time }) => time(() => send(rig, name, records))),
    'Kafka, kcat': sendingFile('kcat', '-K \t'),
    HTTP: posting((record) => JSON.stringify(record)),
    'HTTP, `json` values': posting(withJsonValue),
    text: writing(({ rig, name: topic, records, time }) => {
      const put = ({ value }: InputRecord): Promise<unknown> =>
        rig.text.send({ type: 'PUT', topic, payload: value });
      return time(() =>
        inTurn(inChunks(records, CHUNK_COUNT), (some) => Promise.all(some.map(put))),
      );
    }),
    CLI: sendingFile('cli', '--key-separator \\t'),
    'CLI, `--format json`': sendingFile('cli', '--format json', (record) => JSON.stringify(record)),
    'CLI, `json` values': sendingFile('cli', '--format json', withJsonValue),
    embedded: timed(({ rig, name, records }) => rig.store.topic(name).writeFrom(records)),
  },
};

/** A way that reads with an asynchronous handler. */
function handling(concurrency: number): Way {
  return timed(async ({ rig, topic }) => {
    await using consumer = await rig.client.consumer({ topic, until: 'latest' });
    let count = 0;
    await consumer.run(() => Promise.resolve(void (count += 1)), { concurrency });
    return count;
  });
}

const CONSUME: Feature = {
  name: 'consume',
  unit: 'record',
  count: 10_000,
  setUp: fillBoth,
  ways: {
    library: timed(async ({ rig, topic }) => {
      await using consumer = await rig.client.consumer({ topic, until: 'latest' });
      return await countItems(consumer);
    }),
    'library, `run()`': handling(1),
    'library, `run()` of 64 at once': handling(64),
    'Kafka, kcat': printing(({ rig, topic, count }) =>
      rig.kcat(`-C -t ${topic} -c ${count} ${NO_WAITS}`),
    ),
    HTTP: timed(readPages),
    CLI: printing(({ rig, topic }) => rig.cli(`consume ${topic}`)),
    'CLI, `--format json`': printing(({ rig, topic }) => rig.cli(`consume ${topic} --format json`)),
    embedded: timed(({ rig, topic }) => countItems(rig.store.topic(topic).records())),
  },
};

const SEARCH: Feature = {
  name: 'search',
  unit: 'record',
  count: 10_000,
  setUp: fillTopic,
  ways: {
    HTTP: timed((run) => readPages(run, '&search=sku-1234')),
    'HTTP, in any case': timed((run) => readPages(run, '&search=SKU-1234&ignoreCase=true')),
  },
};

const GROUP: Feature = {
  name: 'group',
  unit: 'record',
  count: 10_000,
  setUp: fillBoth,
  ways: {
    library: timed(async ({ rig, topic, name, count }) => {
      await using member = await rig.client.subscribe({ group: name, topics: [topic] });
      let seenCount = 0;
      return await countItems(member, () => {
        seenCount += 1;
        if (seenCount === count) member.stop();
        return true;
      });
    }),
    'Kafka, kcat': printing(({ rig, topic, name, count }) =>
      rig.kcat(`-G ${name} -X auto.offset.reset=earliest -c ${count} ${NO_WAITS} ${topic}`),
    ),
    async text({ rig, name: topic, records, time }) {
      await fillTopic({ rig, topic, records, count: records.length }); // a topic has one cursor
      let count = 0;
      const get = async (): Promise<void> => {
        if ((await rig.text.send({ type: 'GET', topic })).type === 'VALUE') count += 1;
      };
      await time(() =>
        inTurn(inChunks(records, CHUNK_COUNT), (some) => Promise.all(some.map(get))),
      );
      return count;
    },
    CLI: printing(({ rig, topic, name, count }) =>
      rig.cli(`consume ${topic} --group ${name} --subscribe -n ${count}`),
    ),
    embedded: timed(async ({ rig, topic, name }) => {
      const cursor = rig.store.topic(topic).cursor(name);
      while (cursor.read().length > 0) await cursor.commit();
      return cursor.committedOffset;
    }),
  },
};

const COMMIT: Feature = {
  name: 'commit',
  unit: 'commit',
  count: 20,
  setUp: async (fixture) => {
    const { rig, topic, records } = fixture;
    await rig.client.admin.createTopic({ name: topic });
    await Promise.all([send(rig, topic, records), rig.store.topic(topic).writeFrom(records)]);
  },
  ways: {
    async library({ rig, topic, name, records, time }) {
      await using consumer = await rig.client.consumer({ topic, group: name, autoCommit: false });
      return await time(() =>
        inTurn(records, (_, offset) => consumer.commit([{ partition: 0, offset }])),
      );
    },
    async 'Kafka, kafkajs'({ rig, topic, name, records, time }) {
      const consumer = rig.kafka.consumer({ groupId: name, maxWaitTimeInMs: 100 });
      await consumer.connect();
      await consumer.subscribe({ topic, fromBeginning: false });
      await consumer.run({ autoCommit: false, eachBatch: () => Promise.resolve() });
      const commit = (_: unknown, at: number): Promise<void> =>
        consumer.commitOffsets([{ topic, partition: 0, offset: String(at) }]);
      return await time(() => inTurn(records, commit)).finally(() => consumer.disconnect());
    },
    'HTTP, reset': timed(({ rig, topic, name, records }) =>
      inTurn(records, (_, at) => rig.http(`/groups/${name}/reset`, { topic, to: String(at) })),
    ),
    embedded: timed(({ rig, topic, name, records }) => {
      const cursor = rig.store.topic(topic).cursor(name);
      return inTurn(records, (_, at) => cursor.commit(at + 1));
    }),
  },
};

/** Runs the transactions, and counts the records that a consumer then sees. */
async function transact(
  { rig, name, records, time }: Run,
  commit: (some: readonly InputRecord[]) => Promise<unknown>,
): Promise<number> {
  await createTopic(rig, name);
  await time(() => inTurn(inChunks(records, TRANSACTION_RECORD_COUNT), commit));
  await using consumer = await rig.client.consumer({ topic: name, until: 'latest' });
  return await countItems(consumer);
}

const TRANSACTION: Feature = {
  name: 'transaction',
  unit: `record, ${TRANSACTION_RECORD_COUNT} in each`,
  count: 100,
  ways: {
    library: (run) =>
      transact(run, (some) =>
        run.rig.client.transaction((tx) =>
          inTurn(some, async (record) => tx.send(run.name, record)),
        ),
      ),
    async 'Kafka, kafkajs'(run) {
      const producer = run.rig.kafka.producer({ transactionalId: run.name });
      await producer.connect();
      return await transact(run, async (some) => {
        const messages = some.map((record) => ({
          ...record,
          headers: Object.fromEntries(record.headers.map(({ key, value }) => [key, value])),
        }));
        const transaction = await producer.transaction();
        await transaction.send({ topic: run.name, messages });
        await transaction.commit();
      }).finally(() => producer.disconnect());
    },
    async embedded({ rig, name, records, time }) {
      const topic = rig.store.topic(name);
      await time(() =>
        inTurn(inChunks(records, TRANSACTION_RECORD_COUNT), (some) => topic.writeAtomic(some)),
      );
      return topic.durableOffset;
    },
  },
};

/** A way that loads the last value of each key. It has handled all records if it has all keys. */
function loading(load: (run: Run) => Promise<{ readonly size: number }>): Way {
  return async (run) => {
    const { size } = await run.time(() => load(run));
    return size === new Set(run.records.map(({ key }) => key)).size ? run.count : size;
  };
}

const TABLE: Feature = {
  name: 'table',
  unit: 'record',
  count: 10_000,
  setUp: fillTopic,
  ways: {
    library: loading(async ({ rig, topic }) => {
      await using table = await rig.client.table(topic);
      return { size: table.size };
    }),
    'library, a consumer and a `Map`': loading(async ({ rig, topic }) => {
      await using consumer = await rig.client.consumer({ topic, until: 'latest' });
      const table = new Map<string, Buffer | null>();
      for await (const { key, value } of consumer) table.set(String(key), value);
      return table;
    }),
  },
};

export const RECORD_FEATURES = [PRODUCE, CONSUME, SEARCH, GROUP, COMMIT, TRANSACTION, TABLE];
