/** Whole operators and WalrusMirrors. */
import { expect, test } from '@jest/globals';
import type { TopicMirror } from '../../base/cluster/mirrors.ts';
import { topicMirror } from '../../base/testing/topicMirror.ts';
import { STATUS_TOPICS_MAX } from '../api/mirrorReasons.ts';
import { MIRROR_KIND, MIRROR_PLURAL } from '../api/walrusMirror.ts';
import type { WalrusMirror } from '../api/walrusMirror.ts';
import { TOPIC_KIND } from '../api/walrusTopic.ts';
import { KubeError } from '../kube/api.ts';
import type { ModelNodes } from '../plan/testing/nodes.ts';
import { loseObjects } from './restoredObjects.ts';
import { NAMESPACE, RESYNC_S, World } from './world.ts';

const CLUSTER = 'sea';
const SOURCE = { bootstrapServers: ['a:9092', 'b:9092'] };
const WITH_SECRET = { source: { ...SOURCE, secretName: 'kafka' } };

class MirrorWorld extends World {
  get nodes(): ModelNodes {
    return this.kubernetes.nodesOf(NAMESPACE, CLUSTER);
  }

  /** The spec of the workers' StatefulSet, as JSON. */
  get workers(): string {
    return JSON.stringify(
      this.server.find('StatefulSet', NAMESPACE, 'east-mirror')?.['spec'] ?? null,
    );
  }

  async begin(spec: Parameters<World['apply']>[1] = {}): Promise<this> {
    this.startOperator('a');
    this.apply(CLUSTER, spec);
    await this.settle(CLUSTER, 300_000);
    await this.removeFirstUser(CLUSTER);
    return this;
  }

  async pass(): Promise<void> {
    await this.run(2000 * RESYNC_S);
    expect(this.breaches).toEqual([]);
  }

  async put(kind: string, name: string, content: object): Promise<void> {
    this.server.put({ kind, metadata: { namespace: NAMESPACE, name }, ...content });
    await this.pass();
  }

  declare(spec: Partial<WalrusMirror['spec']> = {}): Promise<void> {
    return this.put(MIRROR_KIND, 'east', {
      spec: { cluster: CLUSTER, source: SOURCE, workers: 1, ...spec },
    });
  }

  /** As a worker does. */
  bring(name: string, fields: Partial<TopicMirror> = {}): void {
    this.topics.mirrors.set(this.topics.create(this.nodes, name), topicMirror(fields));
  }

  /** Moves the nodes' clock too. Worker 0 reports meanwhile, unless it is silent. */
  async work(seconds: number, { isSilent = false } = {}): Promise<void> {
    const { topics } = this;
    for (let left = seconds; left > 0; left -= 5) {
      topics.nowMs += 5000;
      for (const [id, mirror] of isSilent ? [] : topics.mirrors)
        topics.mirrors.set(id, { ...mirror, reportedAtMs: topics.nowMs });
      await this.run(5000);
    }
  }

  status(kind = MIRROR_KIND, name = 'east'): WalrusMirror['status'] {
    return this.server.find(kind, NAMESPACE, name)?.['status'] as WalrusMirror['status'];
  }

  reason(kind?: string, name?: string): string | undefined {
    return this.status(kind, name)?.conditions[0]?.reason;
  }
}

test('workers get the Secret and a user of their own, and go with the WalrusMirror', async () => {
  const world = await new MirrorWorld().begin({ security: { accessControl: 'Enforced' } });
  await world.declare({
    ...WITH_SECRET,
    topics: ['shop-*-log'],
    excludeTopics: ['shop-a-log', 'shop-*-b-log'],
    groups: ['$(X)'],
  });
  expect([world.reason(), world.workers]).toEqual(['SecretUnusable', 'null']);
  await world.put('Secret', 'kafka', { data: { 'client.properties': btoa('a') } });
  expect(world.reason()).toBe('NoTopics');
  const first = world.workers;
  expect(first).toContain('"--from=a:9092,b:9092"');
  expect(first).toContain('"--groups=$$(X)"');
  expect(first.match(/(?<="secretName":")[^"]+/g)).toEqual(['sea-user-east-mirror', 'kafka']);
  expect(first).not.toContain('walrus.io/cluster');
  const access = world.users.of(world.nodes);
  expect([
    ...new Set(access.acls.map(({ effect, resource, name }) => `${effect} ${resource} ${name}`)),
  ]).toEqual(['allow cluster *', 'allow topic shop-', 'allow group $(X)', 'deny topic shop-a-log']);
  expect(access.acls.filter(({ resource }) => resource === 'cluster')).toMatchObject([
    { operation: 'Describe' },
  ]);

  const { length } = world.writes;
  await world.pass();
  expect(world.writes.slice(length)).toEqual([]);
  await world.put('Secret', 'kafka', { data: { 'client.properties': btoa('b') } });
  expect(world.workers).not.toBe(first);

  world.bring('shop-c-log');
  world.server.remove(MIRROR_KIND, NAMESPACE, 'east');
  await world.pass();
  expect([world.workers, access.acls]).toEqual(['null', []]);
  expect([...world.topics.mirrors.values()]).toMatchObject([{ state: 'Mirroring' }]);
});

test('a restored WalrusMirror adopts its restored children', async () => {
  const world = await new MirrorWorld().begin();
  await world.declare();
  const kinds = ['Secret', 'ServiceAccount', 'WalrusUser', MIRROR_KIND];
  loseObjects(world, kinds)(...kinds);
  await world.pass();
  expect(world.reason()).toBe('NoTopics');
  world.server.remove(MIRROR_KIND, NAMESPACE, 'east');
  await world.run(1000);
  expect(world.server.all('WalrusUser')).toEqual([]);
});

test("a failover needs no worker, waits while paused, and spares another mirror's topic", async () => {
  const world = await new MirrorWorld().begin();
  const states = (): string[] => [...world.topics.mirrors.values()].map(({ state }) => state);
  world.bring('ours', { state: 'Stopped' });
  world.bring('theirs', { mirror: 'west' });
  world.apply(CLUSTER, { paused: true });
  await world.pass();
  await world.declare({ ...WITH_SECRET, cutovers: { ours: 'Failover', theirs: 'Failover' } });
  expect([world.reason(), ...states()]).toEqual(['ClusterPaused', 'Stopped', 'Mirroring']);
  world.apply(CLUSTER, { paused: false });
  await world.pass();
  expect([world.reason(), ...states()]).toEqual(['NotMirrored', 'FailedOver', 'Mirroring']);
  expect(world.workers).toBe('null');
});

test('the status sums all topics and lists the worst, and workers carry out promotions', async () => {
  const world = await new MirrorWorld().begin();
  for (let index = 0; index < 50; index++)
    world.bring(`t${index}`, { lagRecords: 2, lagMs: 1000 * index });
  await world.declare();
  expect(world.reason()).toBe('Mirroring');
  expect(world.status()).toMatchObject({ mirroredTopics: 50, lagRecords: 100, lagSeconds: 49 });
  await world.declare({ cutovers: { t1: 'Promote', t2: 'PromoteWithLosses' } });
  expect(world.reason()).toBe('CuttingOver');
  expect(world.workers).toContain('"--promote=t1,t2","--accept-losses=t2"');
  world.bring('broken', { state: 'Stopped', reason: 'Recreated' });
  await world.pass();
  const { topics = [] } = world.status() ?? {};
  expect([world.reason(), topics.length]).toEqual(['Stopped', STATUS_TOPICS_MAX]);
  expect(topics.slice(0, 2)).toMatchObject([{ message: 'Recreated' }, { name: 't49' }]);
});

test('a WalrusTopic neither preempts nor changes a mirrored topic, until its cutover', async () => {
  const world = await new MirrorWorld().begin();
  const topics = world.topics.of(world.nodes);
  await world.declare({ excludeTopics: ['local'] });
  const spec = { cluster: CLUSTER, partitions: 4, settings: { retention: '1h' } };
  for (const name of ['orders', 'local']) await world.put(TOPIC_KIND, name, { spec });
  expect([world.reason(TOPIC_KIND, 'orders'), ...topics.keys()]).toEqual([
    'AwaitingMirror',
    'local',
  ]);
  world.bring('orders');
  const before = topics.get('orders');
  await world.pass();
  expect([world.reason(TOPIC_KIND, 'orders'), topics.get('orders')]).toEqual(['Mirrored', before]);
  await world.declare({ cutovers: { orders: 'Failover' } });
  expect([world.reason(), world.reason(TOPIC_KIND, 'orders')]).toEqual(['CutOver', 'AsDeclared']);
  expect(topics.get('orders')?.info.partitions).toHaveLength(4);
});

test('a WalrusTopic is created once the workers have reported without adding a topic', async () => {
  const world = await new MirrorWorld().begin();
  const after = async (...work: Parameters<MirrorWorld['work']>): Promise<string | undefined> => {
    await world.work(...work);
    return world.reason(TOPIC_KIND, 'local');
  };
  await world.declare();
  await world.put(TOPIC_KIND, 'local', { spec: { cluster: CLUSTER } });
  expect(await after(45)).toBe('AwaitingMirror');
  for (const name of ['a', 'b', 'c']) {
    world.bring(name);
    expect(await after(20)).toBe('AwaitingMirror');
  }
  expect(await after(45, { isSilent: true })).toBe('AwaitingMirror');
  expect(await after(20)).toBe('AwaitingMirror');
  // Without the Secret, the reports come from workers with the earlier spec.
  await world.declare(WITH_SECRET);
  expect(await after(45)).toBe('AwaitingMirror');
  await world.put('Secret', 'kafka', { data: { 'client.properties': btoa('a') } });
  expect(await after(45)).toBe('AsDeclared');
});

test('after a failover, a WalrusTopic is created without any report', async () => {
  const world = await new MirrorWorld().begin();
  world.bring('orders');
  await world.declare({ cutovers: { orders: 'Failover' } });
  await world.put(TOPIC_KIND, 'local', { spec: { cluster: CLUSTER } });
  await world.work(45, { isSilent: true });
  expect(world.reason(TOPIC_KIND, 'local')).toBe('AsDeclared');
});

test('only a worker that outlasts its grace period is deleted by force', async () => {
  const world = await new MirrorWorld().begin();
  await world.declare({ workers: 4 });
  const { uid, labels } = world.server.find('StatefulSet', NAMESPACE, 'east-mirror')!.metadata;
  const ownerReferences = [{ kind: 'StatefulSet', name: 'east-mirror', uid, controller: true }];
  const pods = {
    overdue: { ownerReferences, deletionTimestamp: '1960-01-01T00:00:00Z' },
    stopping: { ownerReferences, deletionTimestamp: '2999-01-01T00:00:00Z' },
    unready: { ownerReferences },
    foreign: { deletionTimestamp: '1960-01-01T00:00:00Z' },
  };
  for (const [name, fields] of Object.entries(pods)) {
    world.kubernetes.lostWorkers.add(name);
    const metadata = { namespace: NAMESPACE, name, labels, ...fields };
    world.server.put({ kind: 'Pod', metadata });
  }
  await world.pass();
  const gone = Object.keys(pods).filter((name) => !world.server.find('Pod', NAMESPACE, name));
  expect(gone).toEqual(['overdue']);
});

test('an object that has the name of a child is left alone', async () => {
  const world = await new MirrorWorld().begin();
  await world.put('ServiceAccount', 'east-mirror', {});
  await world.declare();
  expect([world.reason(), world.workers]).toEqual(['NameTaken', 'null']);
});

test.each([404, 403])(
  'clusters and topics are managed while WalrusMirrors get %d',
  async (code) => {
    const world = new MirrorWorld();
    const watch = world.server.onRequest;
    world.server.onRequest = (asked) => {
      watch(asked);
      if (asked.resource === MIRROR_PLURAL) throw new KubeError(code, '', 'not served');
    };
    await world.begin();
    await world.put(TOPIC_KIND, 'orders', { spec: { cluster: CLUSTER } });
    expect(world.reason(TOPIC_KIND, 'orders')).toBe('AsDeclared');
    world.server.onRequest = watch;
    await world.declare();
    await world.pass();
    expect(world.reason()).toBe('NoTopics');
  },
);

test("a source's schema registry reaches the workers, with the ACL for an import", async () => {
  const world = await new MirrorWorld().begin({ security: { accessControl: 'Enforced' } });
  await world.declare({ source: { ...SOURCE, schemaRegistryUrl: 'https://registry:8081' } });
  expect(world.workers).toContain('"--from-registry=https://registry:8081"');
  const { acls } = world.users.of(world.nodes);
  const onCluster = acls.filter(({ resource }) => resource === 'cluster');
  expect(onCluster.map(({ operation }) => operation).sort()).toEqual(['AlterConfigs', 'Describe']);
});
