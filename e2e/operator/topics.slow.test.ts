/**
 * WalrusTopics, WalrusUsers and a real node: what the client library says and does is what the plan
 * expects.
 */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { SILENT } from '../../base/system/log.ts';
import { connect } from '../../client/index.ts';
import type { Client } from '../../client/index.ts';
import { RealClock } from '../../node/io/process/realClock.ts';
import {
  API_VERSION,
  KIND,
  OPERATOR_ANNOTATION,
  PLURAL,
} from '../../operator/api/walrusCluster.ts';
import type { WalrusCluster } from '../../operator/api/walrusCluster.ts';
import { TOPIC_KIND, TOPIC_PLURAL } from '../../operator/api/walrusTopic.ts';
import type { WalrusTopic, WalrusTopicStatus } from '../../operator/api/walrusTopic.ts';
import type { WalrusUser } from '../../operator/api/walrusUser.ts';
import { Applier } from '../../operator/apply/applier.ts';
import { EventRecorder } from '../../operator/apply/events.ts';
import { FINALIZER } from '../../operator/controller/finalizers.ts';
import { TopicReconciler } from '../../operator/controller/topicReconciler.ts';
import { UserReconciler } from '../../operator/controller/userReconciler.ts';
import { KubeError } from '../../operator/kube/api.ts';
import type { Json, KubeApi } from '../../operator/kube/api.ts';
import { FakeApiServer } from '../../operator/kube/testing/fakeApiServer.ts';
import { connectTopics } from '../../operator/observe/topicClient.ts';
import { canAuthenticate } from '../../operator/observe/userClient.ts';
import { Cluster } from '../launcher/cluster.ts';
import { waitFor } from '../../scripts/tools/wait.ts';

const TEST_MS_MAX = 120_000;
const WAIT_MS_MAX = 60_000;
const LEASE = 'system/operators';
const METADATA = {
  namespace: 'ocean',
  uid: 'u',
  resourceVersion: '1',
  generation: 1,
  creationTimestamp: '2026-01-01T00:00:00Z',
};
const CLUSTER = {
  apiVersion: API_VERSION,
  kind: KIND,
  spec: { paused: false, storage: {}, security: { accessControl: 'Log' } },
  metadata: {
    ...METADATA,
    name: 'sea',
    annotations: { [OPERATOR_ANNOTATION]: LEASE },
  },
} as unknown as WalrusCluster;

let folder: string;
let nodes: Cluster;
let client: Client;
/** The last status that was written. */
let status: WalrusTopicStatus | undefined;

beforeAll(async () => {
  folder = fs.mkdtempSync(path.join(os.tmpdir(), 'walrus-topics-'));
  const token = path.join(folder, 'token');
  fs.writeFileSync(token, '5be1c07a93d24f68b0a7e3c19d4f2a86');
  nodes = await Cluster.start({
    nodesCount: 1,
    directory: folder,
    settings: ['--access-control', 'log', '--admin-token-file', token],
  });
  client = await connect({ addresses: nodes.addresses });
}, TEST_MS_MAX);

afterAll(async () => {
  await client.close();
  await nodes.end();
  fs.rmSync(folder, { recursive: true, force: true });
}, TEST_MS_MAX);

function reconciler(): TopicReconciler {
  const request = (asked: { method: string; path: string; body?: unknown }): Promise<Json> => {
    if (asked.method === 'GET' && asked.path.includes('/secrets/'))
      return Promise.reject(new KubeError(404, 'NotFound', ''));
    if (asked.path.endsWith('/status')) {
      ({ status } = asked.body as { status: WalrusTopicStatus });
    }
    // All that exists is the cluster, and nothing is being deleted.
    const resources = [PLURAL, TOPIC_PLURAL].map((name) => ({ name, verbs: ['create'] }));
    return Promise.resolve({ resources, metadata: METADATA });
  };
  const api = { request } as unknown as KubeApi;
  const term = { isHeld: true, signal: new AbortController().signal };
  const world = { api, term, logger: SILENT, clock: new RealClock() };
  return new TopicReconciler({
    mirrors: { selecting: () => [] },
    ...world,
    lease: LEASE,
    connect: connectTopics,
    resyncMs: 1000,
    applier: new Applier({ ...world, admin: {} as never }),
    events: new EventRecorder({ ...world, identity: 'a', onIrreversible: () => undefined }),
  });
}

interface Said {
  readonly said: string;
  readonly [field: string]: unknown;
}

const ACCESS = { tls: null, credentials: null };

const UNCHANGED = { key: 'ocean/sea', revision: 0, isOutdated: () => false, isSeen: () => true };

/** One pass. @returns the status, as far as it is not about times. */
async function pass(spec: Partial<WalrusTopic['spec']>): Promise<Said> {
  const topic = {
    apiVersion: API_VERSION,
    kind: TOPIC_KIND,
    metadata: { ...METADATA, name: 'orders' },
    spec: { cluster: 'sea', deletionPolicy: 'Delete', ...spec },
    ...(status === undefined ? {} : { status }),
  } as WalrusTopic;
  const { addresses } = nodes;
  await reconciler().reconcile({
    ...UNCHANGED,
    cluster: CLUSTER,
    addresses,
    access: ACCESS,
    topics: [topic],
  });
  const { partitions, settings, appliedSettings, conditions = [] } = status ?? {};
  const { retention, maxRecordBytes } = settings ?? {};
  const [condition] = conditions;
  const said = `${condition?.reason} ${condition?.message}`.trim();
  return { partitions, retention, maxRecordBytes, appliedSettings, said };
}

test(
  'a topic is created, changed, reported and deleted in a real cluster',
  async () => {
    const settings = { retention: '7d', maxRecordBytes: '4KiB' };
    // A new cluster has all features within seconds, and settings are one of them.
    await waitFor('the cluster takes settings', WAIT_MS_MAX, async () => {
      const { said } = await pass({ partitions: 2, settings });
      return !said.startsWith('Refused Not available yet');
    });
    expect(await pass({ partitions: 2, settings })).toEqual({
      partitions: 2,
      ...settings,
      said: 'AsDeclared',
      appliedSettings: ['retention', 'maxRecordBytes'],
    });
    const usual = (await client.admin.describeDefaultConfigs()).maxRecordBytes?.value;
    await client.admin.alterTopic('orders', { configs: { retentionMs: 60_000 } });
    const next = await pass({ partitions: 3, settings: { retention: 'unlimited' } });
    expect(next).toMatchObject({ partitions: 3, retention: 'unlimited', said: 'AsDeclared' });
    const { maxRecordBytes } = await client.admin.describeTopicConfigs('orders');
    expect(maxRecordBytes).toMatchObject({ value: usual, source: 'built-in' });
    expect((await pass({ replicas: 3 })).said).toMatch(/^Refused .*it needs 3 nodes/);
    expect(await pass({ partitions: 1 })).toMatchObject({
      partitions: 3,
      said: expect.stringMatching(/^FewerPartitions .* 3 partitions/),
    });
    const deletion = { deletionTimestamp: METADATA.creationTimestamp, finalizers: [FINALIZER] };
    const metadata = { ...METADATA, ...deletion, name: 'orders' };
    const spec = { cluster: 'sea', deletionPolicy: 'Delete' };
    const topic = { kind: TOPIC_KIND, metadata, spec, status } as unknown as WalrusTopic;
    const { addresses } = nodes;
    await reconciler().reconcile({
      ...UNCHANGED,
      cluster: CLUSTER,
      addresses,
      access: ACCESS,
      topics: [topic],
    });
    expect(await client.admin.listTopics()).toEqual([]);
  },
  TEST_MS_MAX,
);

test('the status reports errors from the cluster', async () => {
  status = undefined;
  expect(await pass({ replicas: 3 })).toMatchObject({
    said: expect.stringMatching(/^Refused .*replication factor 3: the cluster has 1 node\b/),
  });
});

test(
  'a user is created with a password and ACLs, authenticates, and is deleted',
  async () => {
    const server = new FakeApiServer(() => Date.now());
    const request: KubeApi['request'] = (asked) =>
      Promise.resolve().then(() => server.request('a', asked));
    const term = { isHeld: true, signal: new AbortController().signal };
    const api = { request } as KubeApi;
    const world = { api, term, logger: SILENT, clock: new RealClock() };
    const users = new UserReconciler({
      ...world,
      lease: LEASE,
      connect: connectTopics,
      admin: {} as never,
      resyncMs: 1000,
      applier: new Applier({ ...world, admin: {} as never }),
      events: new EventRecorder({ ...world, identity: 'a', onIrreversible: () => undefined }),
    });
    const rules = [{ resource: 'Topic', name: 'order*', operations: ['Write'], effect: 'Allow' }];
    const spec = { cluster: 'sea', deletionPolicy: 'Delete', rules, limits: { connections: 9 } };
    server.put({ kind: 'WalrusUser', metadata: { namespace: 'ocean', name: 'shop' }, spec });
    const declared = (): WalrusUser[] => server.all('WalrusUser') as unknown as WalrusUser[];
    const { addresses } = nodes;
    let cluster = CLUSTER;
    const pass = async (present: WalrusUser[]): Promise<string | undefined> => {
      await users.reconcile({
        ...UNCHANGED,
        cluster,
        addresses,
        access: ACCESS,
        users: present,
        isSeen: () => true,
      });
      return declared()[0]?.status?.conditions[0]?.reason;
    };
    await waitFor('the cluster takes users', WAIT_MS_MAX, async () => {
      return (await pass(declared())) === 'AsDeclared';
    });
    const wrong = { ...ACCESS, credentials: { user: 'shop', password: 'wrong' } };
    expect(await canAuthenticate(connectTopics, addresses, wrong)).toBe(false);
    const { data } = server.find('Secret', 'ocean', 'sea-user-shop') as unknown as {
      data: { password: string };
    };
    const password = Buffer.from(data.password, 'base64').toString();
    const own = await connect({ addresses, user: 'shop', password });
    expect(await own.admin.listUsers()).toEqual(['shop']);
    await own.close();
    expect(await client.admin.listAcls()).toMatchObject([{ name: 'order', pattern: 'prefix' }]);
    expect(await client.admin.listUserQuotas()).toMatchObject([{ quotas: { connections: 9 } }]);
    const { metadata } = server.put({ ...CLUSTER, metadata: { namespace: 'ocean', name: 'sea' } });
    cluster = { ...CLUSTER, metadata: { ...CLUSTER.metadata, uid: metadata.uid } };
    server.delete('WalrusUser', 'ocean', 'shop');
    await pass(declared());
    expect(declared()).toEqual([]);
    expect([await client.admin.listUsers(), await client.admin.listAcls()]).toEqual([[], []]);
  },
  TEST_MS_MAX,
);
