/** The names of earlier releases do the same as the current ones, on a real node. */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { connect } from '../../client/index.ts';
import type * as Api from '../../client/index.ts';
import { type TestCluster, startCluster } from '../../cli/dev/index.ts';
import { runChecked, walrus } from './walrus.ts';

const START_MS_MAX = 120_000;
let cluster: TestCluster;
let client: Api.Client;
let admin: Api.Admin;

beforeAll(async () => {
  cluster = await startCluster({ settings: { maxSegmentEntries: 77, accessControl: 'log' } });
  client = await connect({ addresses: cluster.addresses });
  ({ admin } = client);
  await run('topic create t --replicas 1');
  for (const value of ['a', 'b']) await run(`put t ${value}`);
}, START_MS_MAX);

afterAll(async () => {
  client.abort();
  await cluster.stop();
}, START_MS_MAX);

async function run(line: string): Promise<string> {
  const { out, err } = await runChecked(cluster.addresses.join(), line);
  return out + err;
}

test('users, ACLs and quotas', async () => {
  await admin.putUser({ name: 'ann', password: 'secret' });
  expect(await admin.listUsers()).toEqual(['ann']);
  const acl: Api.AccessRuleOptions = { principal: 'ann', resource: 'cluster', operation: 'All' };
  await admin.alterRules({ add: [acl] } satisfies Api.AccessRuleChanges);
  const acls: readonly Api.AccessRule[] = await admin.listRules();
  expect([acls, await admin.listAcls()]).toMatchObject([[acl], [acl]]);
  const quotas: Api.UserLimitValues = { connections: 9 };
  await admin.limitUser('ann', quotas satisfies Api.UserLimitUpdates);
  expect(await admin.listUserQuotas()).toEqual([{ user: 'ann', quotas }]);
  expect(await admin.listUserLimits()).toEqual([
    { user: 'ann', limits: quotas } satisfies Api.LimitedUser,
  ]);
});

test('committed offsets', async () => {
  const committed: Api.NewPosition = { partition: 0, offset: 2 };
  const offsets: Api.NewTopicPosition[] = [{ topic: 't', ...committed }];
  const reset: Api.GroupMove = { topic: 't', to: 'latest' };
  const moved: readonly Api.GroupPosition[] = await admin.moveGroup('g', reset);
  const status: Api.GroupStatus = await admin.groupStatus('g');
  expect([
    moved,
    status,
    await admin.describeGroup('g'),
    await admin.describeConsumerGroup('g'),
  ]).toMatchObject([offsets, { positions: offsets }, offsets, { offsets }]);
});

test('topic configs and the replication factor', async () => {
  const configs: Api.TopicSettingValues = { retentionMs: 60_000 };
  await admin.createTopic({ name: 'old', replicas: 1, ackQuorum: 1, settings: configs });
  await admin.createTopic({ name: 'new', replicationFactor: 1, configs });
  const update: Api.TopicSettingUpdates = { segmentMs: 30_000 };
  await admin.alterTopic('old', { settings: update });
  await admin.alterTopic('new', { configs: update });
  const described: Api.DescribedSettings = await admin.describeSettings('old');
  expect(described).toMatchObject({ retentionMs: { value: 60_000 }, segmentMs: { value: 30_000 } });
  expect(await admin.describeTopicConfigs('new')).toEqual(described);
  await admin.alterDefaults(update);
  expect((await admin.describeDefaults()).segmentMs).toEqual({
    value: 30_000,
    source: 'default',
  } satisfies Api.DescribedSetting);
  await expect(admin.createTopic({ name: 'x', replicationFactor: 2 })).rejects.toMatchObject({
    code: 'INVALID_REPLICATION',
  });
  await expect(admin.createTopic({ name: 'x', configs, settings: configs })).rejects.toThrow(
    'set only one',
  );
});

test.each([
  ['user limit bob --connections 5', 'quota set bob --connections 5'],
  ['user limits --json', 'quota list --json'],
  ['group set h t 1', 'group set-offsets h t 1'],
  ['group reset h t --to earliest', 'group reset-offsets h t --to earliest'],
  ['consume t --share --group x --max 1', 'consume t --subscribe --group y --max-messages 1'],
  ['cluster upgrade --finish', 'cluster upgrade --finalize'],
])(
  'walrus %s',
  async (old, current) => {
    expect(await run(old)).toBe(await run(current));
  },
  START_MS_MAX,
);

test('topic describe shows the entry limit of segments by its config name', async () => {
  expect(await run('topic describe t')).toContain('segment.entries: 77 (node setting)');
  await run('topic create own --replication-factor 1 --config segment.entries=5');
  expect(await run('topic describe own')).toContain('segment.entries: 5 (set for the topic)');
});

test('a dry run shows the new offsets and commits nothing', async () => {
  await run('group set-offsets dry t 1');
  expect(await run('group reset-offsets dry --to latest --dry-run')).toMatch(/^t +0 +2$/m);
  expect(await admin.listGroupOffsets('dry')).toMatchObject([{ offset: 1 }]);
});

test.each([
  ['consume t --from-beginning', 'use --from earliest', 'consume t --from earliest'],
  ['consume --topic t', 'pass TOPIC as an argument', 'consume t'],
  ['group reset-offsets k t --to-latest', 'use --to latest', 'group reset-offsets k t --to latest'],
  ['group reset-offsets k t --to 0 --execute', 'omit it', 'group reset-offsets k t --to 0'],
  ['consumer-groups --list', 'did you mean "group"', 'group list'],
])("Kafka's `%s` gets advice that works", async (typed, advice, followed) => {
  expect((await walrus(cluster.addresses.join(','), typed.split(' '))).err).toContain(advice);
  await run(followed);
});
