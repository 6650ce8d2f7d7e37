/** Whole operators and WalrusTopics: they are made, changed, refused and deleted. */
import { expect, test } from '@jest/globals';
import { WalrusError } from '../../base/errors.ts';
import type { LogFields } from '../../base/system/log.ts';
import { TOPIC_KIND, TOPIC_PLURAL } from '../api/walrusTopic.ts';
import type { WalrusTopic } from '../api/walrusTopic.ts';
import { TOPICS_MISSING } from '../controller/topicController.ts';
import { KubeError } from '../kube/api.ts';
import { NAMESPACE, RESYNC_S, World } from './world.ts';
import type { OperatorProcess } from './world.ts';

const CLUSTER = 'sea';
const MINUTE_MS = 60_000;

class TopicWorld extends World {
  first: OperatorProcess | null = null;

  get inCluster(): ReturnType<World['topics']['of']> {
    return this.topics.of(this.kubernetes.nodesOf(NAMESPACE, CLUSTER));
  }

  /** A user's `kubectl apply`. */
  declare(name: string, spec: Partial<WalrusTopic['spec']> = {}): void {
    const whole = { cluster: CLUSTER, deletionPolicy: 'Retain', ...spec };
    this.server.put({ kind: TOPIC_KIND, metadata: { namespace: NAMESPACE, name }, spec: whole });
  }

  undeclare(name: string): void {
    this.server.delete(TOPIC_KIND, NAMESPACE, name);
  }

  /** As `kubectl get wtopic` shows it. */
  ready(name: string): string {
    const found = this.server.find(TOPIC_KIND, NAMESPACE, name) as unknown as WalrusTopic;
    const { conditions = [], partitions } = found.status ?? {};
    const [condition] = conditions;
    return `${partitions} ${condition?.status} ${condition?.reason}`;
  }

  events(name: string): readonly string[] {
    return this.server
      .all('Event')
      .filter((event) => (event['involvedObject'] as { name: string }).name === name)
      .map((event) => String(event['message']));
  }
}

async function worldWithCluster(): Promise<TopicWorld> {
  const world = new TopicWorld();
  world.first = world.startOperator('a');
  world.apply(CLUSTER, {});
  await world.settle(CLUSTER, 5 * MINUTE_MS);
  return world;
}

test('a topic is created once its cluster exists, and follows its object', async () => {
  const world = new TopicWorld();
  world.startOperator('a');
  world.declare('orders', { partitions: 2, settings: { retention: '7d' } });
  await world.run(MINUTE_MS);
  expect(world.ready('orders')).toBe('undefined False ClusterNotFound');
  world.apply(CLUSTER, {});
  await world.settle(CLUSTER, 5 * MINUTE_MS);
  await world.run(10_000);
  expect(world.ready('orders')).toBe('2 True AsDeclared');
  world.declare('orders', { partitions: 4, settings: { segmentBytes: '1MiB' } });
  await world.run(1000);
  expect(world.ready('orders')).toBe('4 True AsDeclared');
  expect(world.inCluster.get('orders')?.configs).toEqual({
    retentionMs: null,
    segmentBytes: 2 ** 20,
  });
  expect(world.events('orders')).toEqual([
    'There is no WalrusCluster ocean/sea, or it is being deleted. If it is in another namespace, create topics and users with spec.clusterNamespace',
    'The topic orders was created',
    'Changed: partitions 4 (was 2), retention default (was 7d), segmentBytes 1MiB (was 1000B)',
    'The topic orders now has 4 partitions, so keys map to other ones',
  ]);
  expect(world.breaches).toEqual([]);
});

test('an annotation forces only the partition count that it names', async () => {
  const world = await worldWithCluster();
  const declare = async (partitions: number, forced: string): Promise<string> => {
    const annotations = { 'walrus.io/force-partitions': forced };
    const metadata = { namespace: NAMESPACE, name: 'users', annotations };
    world.server.put({
      kind: TOPIC_KIND,
      metadata,
      spec: { cluster: CLUSTER, deletionPolicy: 'Retain', partitions },
    });
    await world.run(MINUTE_MS);
    return world.ready('users');
  };
  world.topics.needsForce = true;
  expect(await declare(1, '')).toBe('1 True AsDeclared');
  expect(await declare(4, '')).toBe('1 False Refused');
  expect(world.events('users').join()).toContain('annotation walrus.io/force-partitions: "4"');
  expect(await declare(4, '4')).toBe('4 True AsDeclared');
  expect(await declare(8, '4')).toBe('4 False Refused');
});

test('an existing topic is adopted; an impossible change is reported, and the topic stays', async () => {
  const world = await worldWithCluster();
  const nodes = world.kubernetes.nodesOf(NAMESPACE, CLUSTER);
  world.topics.create(nodes, 'Orders_v2', { partitions: 3 });
  world.topics.alter(nodes, 'Orders_v2', { configs: { retentionMs: 'unlimited' } });
  const before = world.inCluster.get('Orders_v2');
  world.declare('orders', { topicName: 'Orders_v2' });
  await world.run(1000);
  expect(world.ready('orders')).toBe('3 True AsDeclared');
  world.declare('orders', { topicName: 'Orders_v2', partitions: 1 });
  world.declare('younger', { topicName: 'Orders_v2' });
  await world.run(1000);
  expect(world.ready('orders')).toBe('3 False FewerPartitions');
  expect(world.ready('younger')).toBe('undefined False DeclaredTwice');
  expect(world.inCluster.get('Orders_v2')).toEqual(before);
  world.topics.refusal = new WalrusError('FEATURE_UNAVAILABLE', 'a node runs 0.9.0');
  world.declare('orders', { topicName: 'Orders_v2', settings: { retention: '1d' } });
  await world.run(1000);
  expect(world.ready('orders')).toBe('3 False Refused');
  expect(world.events('orders')).toContain('a node runs 0.9.0');
  // Set by hand, and never by the operator: it does not go back to the default.
  world.declare('orders', { topicName: 'Orders_v2', settings: {} });
  world.topics.refusal = null;
  await world.run(2 * MINUTE_MS);
  expect(world.inCluster.get('Orders_v2')).toEqual(before);
  expect(world.breaches).toEqual([]);
});

test('manual changes are reverted, or only reported in a paused cluster', async () => {
  const world = await worldWithCluster();
  const nodes = world.kubernetes.nodesOf(NAMESPACE, CLUSTER);
  world.declare('orders', { settings: { retention: '7d' } });
  await world.run(1000);
  world.apply(CLUSTER, { paused: true });
  world.topics.alter(nodes, 'orders', { configs: { retentionMs: 1000 } });
  await world.run(2 * MINUTE_MS);
  expect(world.ready('orders')).toBe('1 False ClusterPaused');
  world.apply(CLUSTER, { paused: false });
  await world.run(1000);
  expect(world.ready('orders')).toBe('1 True AsDeclared');
  expect(world.inCluster.get('orders')?.configs).toEqual({ retentionMs: 7 * 86_400_000 });
  world.topics.alter(nodes, 'orders', { configs: { retentionMs: 1000 } });
  await world.run((RESYNC_S + 1) * 1000);
  expect(world.inCluster.get('orders')?.configs).toEqual({ retentionMs: 7 * 86_400_000 });
  expect(world.breaches).toEqual([]);
});

test('a deleted object leaves the topic, unless its policy is Delete and no other declares it', async () => {
  const world = await worldWithCluster();
  const nodes = world.kubernetes.nodesOf(NAMESPACE, CLUSTER);
  const policy = { deletionPolicy: 'Delete' } as const;
  world.declare('kept');
  for (const name of ['gone', 'shared', 'remade']) world.declare(name, policy);
  world.declare('other', { topicName: 'shared' });
  await world.run(1000);
  // Its object is about the former topic.
  world.topics.create(nodes, 'remade');
  for (const name of ['kept', 'gone', 'shared', 'remade']) world.undeclare(name);
  await world.run(2000);
  expect([...world.inCluster.keys()].sort()).toEqual(['kept', 'remade', 'shared']);
  expect(world.ready('other')).toBe('1 True AsDeclared');
  // At once, before the topic is in the status of its object.
  world.declare('short', policy);
  await world.run(12);
  world.undeclare('short');
  await world.run(2000);
  expect(world.inCluster.has('short')).toBe(false);
  expect(world.breaches).toEqual([]);
});

test('a paused name that no object declares is reported', async () => {
  const world = await worldWithCluster();
  const paused = (): string | undefined =>
    world.clusterOf(CLUSTER).status?.conditions.find(({ type }) => type === 'Paused')?.reason;
  world.declare('orders');
  world.apply(CLUSTER, { pausedTopics: ['orders', 'odrers'] });
  await world.run(MINUTE_MS);
  expect(paused()).toBe('UnmatchedNames');
  expect(world.events(CLUSTER).at(-1)).toMatch(/^spec.pausedTopics names odrers, which no/);
  world.apply(CLUSTER, { pausedTopics: ['orders'] });
  await world.run(MINUTE_MS);
  expect(paused()).toBe('NotPaused');
});

test('without the WalrusTopic CRD, clusters are managed, and that is reported once', async () => {
  const world = new TopicWorld();
  const watch = world.server.onRequest;
  let isInstalled = false;
  world.server.onRequest = (asked) => {
    watch(asked);
    if (asked.resource === TOPIC_PLURAL && !isInstalled)
      throw new KubeError(404, '', `GET ${asked.path}: HTTP status 404`);
  };
  const log: (LogFields | undefined)[] = [];
  world.logger = { log: (_level, _message, fields) => void log.push(fields) };
  world.startOperator('a');
  world.apply(CLUSTER, {});
  await world.settle(CLUSTER, 5 * MINUTE_MS);
  await world.run(5 * MINUTE_MS);
  expect(log.filter((fields) => fields?.['reason'] === TOPICS_MISSING)).toHaveLength(1);
  isInstalled = true;
  world.declare('orders', { deletionPolicy: 'Delete' });
  await world.run(MINUTE_MS);
  expect(world.ready('orders')).toBe('1 True AsDeclared');
  // The API disappears, and not the objects: no topic is deleted.
  isInstalled = false;
  await world.run(10 * MINUTE_MS);
  expect([...world.inCluster.keys()]).toEqual(['orders']);
  expect(world.breaches).toEqual([]);
});
