/** More partitions for topics whose tombstones would then miss their keys, against a real node. */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { type TestCluster, startCluster } from '../../cli/dev/index.ts';
import { connect } from '../../client/index.ts';
import type { Client, JobTime, OutgoingRecord } from '../../client/index.ts';
import { walrus } from './walrus.ts';

const COMPACT = { 'cleanup.policy': 'compact' } as const;
const RECORD = { key: 'alice', value: 'personal' };

let cluster: TestCluster;
let client: Client;
let topicCount = 0;

beforeAll(async () => {
  cluster = await startCluster();
  client = await connect({ addresses: cluster.addresses });
});
afterAll(async () => {
  client.abort();
  await cluster.stop();
});

async function topicWith(
  configs: object,
  records: readonly (OutgoingRecord & JobTime)[],
): Promise<string> {
  const topic = `t${(topicCount += 1)}`;
  await client.admin.createTopic({ name: topic, partitions: 2, configs });
  await using producer = await client.producer({ topic, partition: 1 });
  for (const record of records) await producer.deliver(record);
  return topic;
}

async function partitionCountOf(topic: string): Promise<number> {
  return (await client.admin.describeTopic(topic)).partitions.length;
}

test.each([
  { what: 'a compacted topic', before: COMPACT, harm: 'would come back' },
  { what: 'a topic that the same call compacts', configs: COMPACT, harm: 'would come back' },
  { what: 'a topic with a waiting job', delayMs: 3_600_000, harm: 'cancelled' },
])(
  '$what gets more partitions only by force',
  async ({ before = {}, configs = {}, delayMs, harm }) => {
    const topic = await topicWith(before, [{ ...RECORD, delayMs }, RECORD]);
    await expect(client.admin.alterTopic(topic, { partitions: 4, configs })).rejects.toMatchObject({
      code: 'INVALID_CONFIG',
      message: expect.stringContaining(harm),
      details: { isForceable: true },
    });
    expect(await partitionCountOf(topic)).toBe(2);
    await client.admin.alterTopic(topic, { partitions: 4, configs, force: true });
    expect(await partitionCountOf(topic)).toBe(4);
  },
);

test.each([
  ['an empty compacted topic', COMPACT, [], 4],
  ['a compacted topic that has as many already', COMPACT, [RECORD], 2],
  ['an ordinary topic with keys', {}, [RECORD], 4],
  ['a topic whose job has no key', {}, [{ value: 'v', delayMs: 3_600_000 }], 4],
  ['a topic whose job is past its time', {}, [{ ...RECORD, runAtMs: 10 ** 12 }], 4],
])('%s needs no force', async (_, configs, records, partitions) => {
  const topic = await topicWith(configs, records);
  await client.admin.alterTopic(topic, { partitions });
  expect(await partitionCountOf(topic)).toBe(partitions);
});

test('topic alter takes --force, and only with --partitions', async () => {
  const topic = await topicWith(COMPACT, [RECORD]);
  const alter = (flags: string) =>
    walrus(cluster.bootstrapServers, `topic alter ${topic} ${flags}`);
  expect(await alter('--partitions 4')).toMatchObject({
    code: 2,
    err: expect.stringContaining('force the change'),
  });
  expect((await alter('--retention 1d --force')).err).toContain('--force needs --partitions');
  expect((await alter('--partitions 4 --force')).code).toBe(0);
  expect(await partitionCountOf(topic)).toBe(4);
});
