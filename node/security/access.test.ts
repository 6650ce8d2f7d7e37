/** Who may do what, through the real server: every request of every protocol. */
import { beforeAll, describe, expect, test } from '@jest/globals';
import { encodeUtf8 } from '../../base/binary/bytes.ts';
import { nodeId, offset, segmentId } from '../../base/units.ts';
import { APIS } from '../../protocol/client/apis.ts';
import type { ApiName } from '../../protocol/client/apis.ts';
import type { AnyRequest } from '../../protocol/client/frames.ts';
import type { AnyKafkaApi } from '../../protocol/kafka/api.ts';
import { KAFKA_ERROR } from '../../protocol/kafka/errors.ts';
import type { KafkaApiName } from '../../protocol/kafka/messages/index.ts';
import { startScram } from '../../protocol/scram.ts';
import { TEXT_COMMANDS, parseTextCommand } from '../../protocol/text.ts';
import type { SimBinaryClient } from '../sim/simBinaryClient.ts';
import { SERVED } from '../frontends/kafka/handlers.ts';
import { KAFKA_SAMPLES } from '../testing/kafkaSamples/index.ts';
import type { KafkaSample } from '../testing/kafkaSamples/sample.ts';
import { KAFKA_VARIANTS } from '../testing/kafkaSamples/variants.ts';
import { ANN, MECHANISM, SecuredNode } from '../testing/securedNode.ts';
import { needsOf } from '../testing/requiredAcls.ts';
import { FAILURE_COUNT_MAX, FAILURE_PAUSE_MS } from './authenticator.ts';

const CLAIM = { transactionalId: 'app', producerId: 1, producerEpoch: 0 };
const TOPIC = { topic: 'orders', partition: 0 };
const DISK = 'ab'.repeat(16);
/** One of each, harmless. */
const SAMPLES: { readonly [Name in ApiName]: Extract<AnyRequest, { name: Name }>['request'] } = {
  Ping: {},
  Handshake: { clientName: 'test', clientVersion: '1' },
  Authenticate: { mechanism: MECHANISM, message: startScram('ann', 'nonce').message },
  Metadata: { topics: ['orders'] },
  CreateTopic: { name: 'orders', partitions: 1, ifNotExists: true },
  DeleteTopic: { name: 'none' },
  InitProducer: {},
  Produce: { ...TOPIC, acks: 'quorum', timeoutMs: 100, batches: new Uint8Array(0) },
  Fetch: {
    maxWaitMs: 0,
    minBytes: 0,
    maxBytes: 1000,
    partitions: [{ ...TOPIC, offset: offset(0) }],
  },
  ListOffsets: { ...TOPIC, at: { type: 'latest' } },
  CommitPositions: { group: 'readers', offsets: [{ ...TOPIC, offset: offset(0) }] },
  JoinGroup: {
    group: 'readers',
    memberId: '',
    clientName: 'test',
    sessionTimeoutMs: 1000,
    topics: [{ topic: 'orders', partitionsCount: 1 }],
    reading: [],
  },
  Heartbeat: {
    group: 'readers',
    memberId: '',
    generation: 0,
    offsets: [{ ...TOPIC, offset: offset(0) }],
  },
  LeaveGroup: { group: 'readers', memberId: '' },
  StableOffset: { topic: 'orders', partition: 0 },
  InitTransactions: { transactionalId: 'app', timeoutMs: 1000, producer: null },
  ProduceInTransaction: {
    claim: CLAIM,
    topic: 'orders',
    partition: 0,
    acks: 'quorum',
    timeoutMs: 1000,
    batches: new Uint8Array(0),
  },
  StageOffsets: {
    claim: CLAIM,
    group: 'readers',
    member: null,
    offsets: [{ topic: 'orders', partition: 0, offset: offset(0) }],
  },
  CommitTransaction: {
    ...CLAIM,
    written: [{ topic: 'orders', partition: 0, firstOffset: offset(0) }],
  },
  ListTransactions: { includesIdle: true },
  DescribeTransaction: { transactionalId: 'app' },
  AbortTransaction: { transactionalId: 'app' },
  FetchPositions: { group: 'readers' },
  DeleteGroup: { group: 'readers' },
  DeleteEmptyGroup: { group: 'idlers' },
  ListGroups: {},
  DescribeTopic: { topic: 'orders' },
  DescribeCluster: {},
  SealUnclean: { segmentId: segmentId(99), confirmedEnd: undefined },
  GetNext: { topic: 'orders' },
  DeleteRecords: { ...TOPIC, beforeOffset: offset(0) },
  ListLostRecords: { topic: null, ignoreBackup: false },
  AcceptLoss: { ranges: [], ignoreBackup: false },
  AcceptLossWithGap: { ranges: [], ignoreBackup: false, offsetGap: 1 },
  MarkDiskLost: { diskId: DISK, confirm: false },
  TransferLeadership: { nodeId: nodeId(9) },
  AlterTopic: { name: 'orders', changes: {} },
  DescribeSettings: { topic: 'orders' },
  DescribeGroup: { group: 'readers' },
  DecommissionNode: { nodeId: nodeId(9), isLeaving: true },
  DescribeLoad: {},
  SetStorageQuota: { prefix: 'shop.', limitBytes: 2 ** 30 },
  ListStorageQuotas: {},
  CallSchemaRegistry: { method: 'GET', url: '/subjects', body: '' },
  DescribeNodes: {},
  DescribeRemoteLogs: { topic: 'orders' },
  VerifyRemoteLog: { topic: 'orders', partition: 0, from: offset(0) },
  VerifySegment: { segmentId: segmentId(99), diskId: DISK, from: offset(0) },
  PutUser: { ...ANN, name: 'carl' },
  DeleteUser: { name: 'carl' },
  ListUsers: {},
  AlterRules: { add: [], remove: [] },
  ListRules: {},
  AlterUserLimits: { principal: 'carl', changes: {} },
  ListClients: { search: '' },
  TopClients: {},
  ListConsumers: { topic: 'orders', skip: 0 },
  ListUserLimits: {},
  CreateMirror: {
    name: 'orders',
    partitions: 1,
    configs: {},
    source: { clusterId: 'c', topicId: 't' },
  },
  AppendMirrored: {
    topic: 'orders',
    topicId: 0,
    partition: 0,
    timeoutMs: 1000,
    batches: new Uint8Array(0),
  },
  AlterMirrors: { changes: [] },
  ListMirroredOffsets: { topic: null, fromGroup: '' },
  ListMirrors: {},
  ExportQueue: { group: 'workers', topic: 'orders', skip: 0 },
  ImportQueue: { group: 'workers', topic: 'orders', topicId: 0, part: new Uint8Array(0) },
  DescribeMirror: { topic: 'orders', topicId: 0, partitions: null },
  Receive: { group: 'workers', topic: 'orders', maxRecords: 1, maxWaitMs: 0, mayCreate: true },
  Acknowledge: { group: 'workers', topic: 'orders', partition: 0, acks: [] },
  ResetQueue: { group: 'workers', topic: 'orders', starts: [] },
  ListQueues: {},
  DescribeQueue: { group: 'workers' },
  AlterGroupConfigs: { group: 'workers', changes: [] },
  ListFailed: { group: 'workers', skip: 0 },
  ResolveFailed: { group: 'workers', action: 'redrive' },
  MarkLetters: { group: 'workers', topic: 'orders', partitions: [] },
  ListJobs: { group: 'workers', state: 'running' },
  FailJob: { group: 'workers', topic: 'orders', partition: 0, offset: 0, reason: '' },
  DeleteQueue: { group: 'workers' },
  ReadReplicas: { topic: 'orders', zone: 'a' },
  AwaitTopic: { topic: 'orders', metadataEpoch: 0, maxWaitMs: 0 },
};
const CALLS = Object.entries(SAMPLES).map(([name, request]) => ({ name, request }) as AnyRequest);
/** Other forms, which need other ACLs. */
const VARIANTS: readonly AnyRequest[] = [
  { name: 'AlterTopic', request: { name: 'orders', changes: {}, partitions: 1 } },
  { name: 'AlterTopic', request: { name: undefined, changes: {} } },
  { name: 'FetchPositions', request: { group: 'readers', partitions: [TOPIC] } },
];
const OPEN = [
  'Handshake',
  'Ping',
  'Authenticate',
  'InitProducer',
  'ListGroups',
  'ListTransactions',
  'ListQueues',
  'ListMirrors',
  'ListMirroredOffsets',
  'CallSchemaRegistry',
];

const KAFKA_REFUSALS: readonly unknown[] = [
  KAFKA_ERROR.TOPIC_AUTHORIZATION_FAILED,
  KAFKA_ERROR.GROUP_AUTHORIZATION_FAILED,
  KAFKA_ERROR.CLUSTER_AUTHORIZATION_FAILED,
  KAFKA_ERROR.TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
];

/** Whether a response has a rejection by the ACLs anywhere. */
function isRefused(response: unknown): boolean {
  if (typeof response !== 'object' || response === null) return false;
  return Object.entries(response).some(
    ([name, value]) =>
      (/errorCode$/i.test(name) && KAFKA_REFUSALS.includes(value)) || isRefused(value),
  );
}

describe('with access control on', () => {
  let stage: SecuredNode;
  beforeAll(async () => {
    stage = await new SecuredNode('on').start();
  });

  async function expectKafkaAcls(name: KafkaApiName, sample: KafkaSample): Promise<void> {
    const { api, versions } = [...SERVED.values()].find((each) => each.name === name)!;
    const { needs, version = versions[0] } = sample;
    const isRejected = async (user?: string) => {
      const prepared = sample.prepare && (await stage.wait(sample.prepare(stage.kafka('root'))));
      const request = { ...sample.request, ...prepared };
      return isRefused(
        await stage.wait(stage.kafka(user).call(api as AnyKafkaApi, version, request)),
      );
    };
    const isOpen = needs.length === 0;
    stage.allow('bob', needs);
    expect([await isRejected(), await isRejected('ann')]).toEqual([!isOpen, !isOpen]);
    for (const missing of needs) {
      stage.allowWithout('ann', needs, missing);
      expect([missing, await isRejected('ann')]).toEqual([missing, true]);
    }
    stage.allow('ann', needs);
    expect([await isRejected('ann'), await isRejected('root')]).toEqual([false, false]);
  }

  test.each([...SERVED.values()])("Kafka's $name requires each of its ACLs", async ({ name }) => {
    const sample = KAFKA_SAMPLES[name];
    if (sample === undefined) throw new Error(`${name} needs a sample here`);
    await expectKafkaAcls(name, sample);
  });

  test.each(KAFKA_VARIANTS)("Kafka's $name $form requires each of its ACLs", (variant) =>
    expectKafkaAcls(variant.name, variant),
  );

  test.each([...CALLS, ...VARIANTS])('$name requires each of its ACLs', async (call) => {
    const expected = OPEN.includes(call.name) ? 'served' : 'NOT_AUTHORIZED';
    stage.allow('bob', needsOf(call));
    expect(await stage.outcome(stage.binary(), call)).toBe(expected);
    expect(await stage.outcome(stage.binary('ann'), call)).toBe(expected);
    for (const missing of needsOf(call)) {
      stage.allowWithout('ann', needsOf(call), missing);
      expect([missing, await stage.outcome(stage.binary('ann'), call)]).toEqual([
        missing,
        'NOT_AUTHORIZED',
      ]);
    }
    stage.allow('ann', needsOf(call));
    // Neither who has expired nor who cannot prove it is ann.
    const whoIsAnn = stage.binary();
    await expect(stage.authenticate(whoIsAnn, 'ann', 'wrong')).rejects.toThrow(
      'Cannot authenticate',
    );
    expect(await stage.outcome(whoIsAnn, call)).toBe(expected);
    const expired = () => stage.outcome(stage.binary(), call);
    expect(await stage.withExpiredCertificate(expired)).toBe('CONNECTION_FAILED');
    expect(await stage.outcome(stage.binary('ann'), call)).toBe('served');
    stage.allow('nobody', []);
    expect(await stage.outcome(stage.binary('root'), call)).toBe('served');
  });

  test.each(TEXT_COMMANDS)('the text command %s requires each of its ACLs', async (word) => {
    const rest = { METRICS: '', AUTH: ' ann right', PUT: ' orders x' }[word as string] ?? ' orders';
    const command = word + rest;
    const expected = word === 'AUTH' ? /^OK/ : /\(NOT_AUTHORIZED\)$/;
    const needs = needsOf(parseTextCommand(encodeUtf8(command)));
    for (const missing of needs) {
      stage.allowWithout('ann', needs, missing);
      expect(await stage.wait(stage.text('ann').ask(command))).toMatch(expected);
    }
    stage.allow('bob', needs);
    expect(await stage.wait(stage.text(null).ask(command))).toMatch(expected);
    stage.allow('ann', needs);
    const expired = () => stage.wait(stage.text().ask(command));
    expect(await stage.withExpiredCertificate(expired)).toMatch(/it has expired \(TLS_FAILED\)$/);
    const ann = stage.text(null);
    if (word !== 'AUTH') {
      expect(await stage.wait(ann.ask(command))).toMatch(expected);
      expect(await stage.wait(ann.ask('AUTH ann wrong'))).toMatch(/\(AUTHENTICATION_FAILED\)$/);
      expect(await stage.wait(ann.ask(command))).toMatch(expected);
    }
    expect(await stage.wait(ann.ask('AUTH ann right'))).toBe('OK');
    if (word !== 'AUTH') {
      expect(await stage.wait(ann.ask(command))).not.toMatch(/^ERR/);
      stage.allow('ann', []);
      expect(await stage.wait(ann.ask(command))).toMatch(/\(NOT_AUTHORIZED\)$/);
    }
  });

  test("a password grants its user's permissions until the user is deleted", async () => {
    stage.allow('ann', [{ operation: 'Describe', resource: 'topic', name: 'orders' }]);
    const call: AnyRequest = { name: 'DescribeTopic', request: SAMPLES.DescribeTopic };
    const client = stage.binary();
    expect(await stage.outcome(client, call)).toBe('NOT_AUTHORIZED');
    await stage.authenticate(client, 'ann', 'right');
    expect(await stage.outcome(client, call)).toBe('served');
    await expect(stage.authenticate(client, 'ann', 'right')).rejects.toThrow('belongs to ann');

    await stage.deleteUser('ann');
    expect(await stage.outcome(client, call)).toBe('CONNECTION_FAILED');
    await stage.putUser('ann');
  });

  test.each(['ann', 'unknown'])(
    'a wrong password of "%s" fails after a pause, and only a few times',
    async (user) => {
      const client = stage.binary();
      for (let count = 0; count < FAILURE_COUNT_MAX; count += 1) {
        const startMs = stage.nowMs;
        const failure = { code: 'AUTHENTICATION_FAILED', retriable: false };
        await expect(stage.authenticate(client, user, 'wrong')).rejects.toMatchObject(failure);
        expect(stage.nowMs - startMs).toBeGreaterThanOrEqual(FAILURE_PAUSE_MS);
      }
      await expect(stage.authenticate(client, 'ann', 'right')).rejects.toThrow('connect again');
    },
  );

  test('a password in the text protocol needs TLS, and attempts are serialized', async () => {
    expect(await stage.wait(stage.text().ask('AUTH ann right'))).toContain('change it');
    expect(await stage.wait(stage.text(null).ask('AUTH ann wrong'))).toMatch(
      /\(AUTHENTICATION_FAILED\)$/,
    );
    const startMs = stage.nowMs;
    const many = Array.from({ length: 20 }, () => stage.text(null).ask('AUTH ann wrong'));
    for (const reply of await stage.wait(Promise.all(many)))
      expect(reply).toMatch(/\(AUTHENTICATION_FAILED\)$/);
    expect(stage.nowMs - startMs).toBeGreaterThan(FAILURE_PAUSE_MS + 900);
  });

  test('the client library authenticates, and does not try a wrong password again', async () => {
    stage.allow('ann', [{ operation: 'Describe', resource: 'topic', name: 'orders' }]);
    let askedCount = 0;
    const password = () => Promise.resolve(askedCount++ === 0 ? 'wrong' : 'right');
    const client = stage.library({ user: 'ann', password });
    const topics = () => stage.wait(client.admin.listTopics());
    const startMs = stage.nowMs;
    for (let i = 0; i < 3; i += 1) {
      await expect(topics()).rejects.toMatchObject({ code: 'AUTHENTICATION_FAILED' });
    }
    expect([askedCount, stage.nowMs - startMs < 2000]).toEqual([1, true]);
    await stage.run(5000);
    expect((await topics()).map(({ name }) => name)).toEqual(['orders']);
    client.abort();

    const silent = stage.library({ user: 'ann', password: () => '' });
    await expect(stage.wait(silent.admin.listTopics())).rejects.toThrow(
      'must return a non-empty string',
    );
    silent.abort();
    for (const half of [{ user: 'ann' }, { password: 'x' }, { user: 'ann', password: '' }]) {
      expect(() => stage.library(half)).toThrow('connect() needs both user and password');
    }
  });

  test('a denial names all missing permissions', async () => {
    stage.allow('ann', []);
    const client = stage.binary('ann');
    const asked = stage.wait(client.call(APIS.CommitPositions, SAMPLES.CommitPositions));
    await expect(asked).rejects.toThrow(
      'it needs Read on group readers, Read on topic orders; ' +
        'walrus acl allow ann --read --group readers, walrus acl allow ann --read --topic orders',
    );
  });

  test('lists have only what may be described', async () => {
    const root = stage.binary('root');
    await stage.wait(root.call(APIS.CreateTopic, { ...SAMPLES.CreateTopic, name: 'secret' }));
    await stage.wait(root.call(APIS.CommitPositions, SAMPLES.CommitPositions));
    const listed = async (client: SimBinaryClient) => {
      const { topics } = await stage.wait(client.call(APIS.Metadata, {}));
      const { groups } = await stage.wait(client.call(APIS.ListGroups, {}));
      return [...topics.map(({ name }) => name), ...groups];
    };
    stage.allow('ann', [{ operation: 'Read', resource: 'topic', name: 'orders' }]);
    expect(await listed(root)).toEqual(['orders', 'secret', 'readers']);
    expect(await listed(stage.binary('ann'))).toEqual(['orders']);
    expect(await listed(stage.binary())).toEqual([]);
  });

  test('the audit log has logins, denials and changes, one line each', async () => {
    await stage.run(61_000);
    stage.audit.length = 0;
    const bob = stage.binary('b\nob\u2028');
    for (let i = 0; i < 5; i += 1) {
      await stage.outcome(bob, { name: 'CreateTopic', request: SAMPLES.CreateTopic });
    }
    await stage.outcome(stage.binary('root'), {
      name: 'CreateTopic',
      request: SAMPLES.CreateTopic,
    });
    await stage.authenticate(stage.binary(), 'ann', 'right');
    await stage.run(61_000);
    const refusal = {
      category: 'audit',
      event: 'refusal',
      user: 'b?ob?',
      outcome: 'refused',
      what: 'CreateTopic',
      on: 'Create on topic orders',
    };
    const byCertificate = { event: 'sign-in', outcome: 'done', what: 'certificate' };
    expect(stage.audit).toEqual([
      expect.objectContaining({ ...byCertificate, user: 'b?ob?' }),
      { ...refusal, address: expect.any(String) },
      expect.objectContaining({ ...byCertificate, user: 'root' }),
      expect.objectContaining({ event: 'change', user: 'root', on: 'topic orders' }),
      expect.objectContaining({ event: 'sign-in', user: 'ann', outcome: 'done' }),
      { ...refusal, address: expect.any(String), repeats: 4 },
    ]);
  });
});

test('with access control in mode log, everything is served, and denials are logged', async () => {
  const stage = await new SecuredNode('log').start();
  stage.audit.length = 0;
  const client = stage.binary();
  for (const call of CALLS)
    expect([call.name, await stage.outcome(client, call)]).toEqual([call.name, 'served']);
  const text = stage.text();
  expect(await stage.wait(text.ask('PUT orders x'))).toBe('OK');
  const refused = stage.audit.filter(({ event }) => event === 'refusal');
  expect(new Set(refused.map(({ outcome }) => outcome))).toEqual(new Set(['only logged']));
  const names = CALLS.map(({ name }) => name).filter((name) => !OPEN.includes(name));
  // Operations that Kafka's protocol shares have one name in the log.
  const shared: Record<string, string> = {
    InitTransactions: 'InitProducer',
    ProduceInTransaction: 'Produce',
    CommitTransaction: 'EndTxn',
    DescribeTransaction: 'DescribeTransactions',
    DeleteEmptyGroup: 'DeleteGroup',
  };
  expect(refused.map(({ what }) => what)).toEqual([
    // It is logged as AcceptLoss, and so as a repetition.
    ...names.filter((name) => name !== 'AcceptLossWithGap').map((name) => shared[name] ?? name),
    'PUT',
  ]);
});

test('with access control off, everything is served, and a password still authenticates', async () => {
  const stage = await new SecuredNode('off').start();
  const client = stage.binary();
  for (const call of CALLS) expect(await stage.outcome(client, call)).toBe('served');
  await stage.authenticate(stage.binary(), 'ann', 'right');
  await expect(stage.authenticate(stage.binary(), 'ann', 'wrong')).rejects.toThrow(
    'Cannot authenticate',
  );
  const signIns = ['certificate done', `${MECHANISM} done`, `${MECHANISM} failed`];
  expect(stage.audit.map(({ what, outcome }) => `${what} ${outcome}`)).toEqual(signIns);
});
