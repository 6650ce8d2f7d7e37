/** Clusters that are too old for the operator, and versions that are too old for a cluster. */
import { describe, expect, test } from '@jest/globals';
import { KIND } from '../api/walrusCluster.ts';
import { TOPIC_KIND } from '../api/walrusTopic.ts';
import type { ModelNodes } from '../plan/testing/nodes.ts';
import { NAMESPACE, World } from './world.ts';

const MINUTE_MS = 60_000;
const SETTLE_MS = 600_000;

class VersionWorld extends World {
  get nodes(): ModelNodes {
    return this.kubernetes.nodesOf(NAMESPACE, 'sea');
  }

  /** A cluster as an earlier operator has left it, with a change that would restart its pods. */
  static async inherit(version: string): Promise<VersionWorld> {
    const world = new VersionWorld();
    const first = world.startOperator('earlier');
    world.apply('sea', {});
    await world.settle('sea', SETTLE_MS);
    world.kill(first);
    world.nodes.versionOf = () => version;
    const { status } = world.clusterOf('sea');
    const nodes = status?.nodes.map((node) => ({ ...node, version }));
    const conditions = status?.conditions.filter(({ type }) => type !== 'PortsClosed');
    const metadata = { namespace: NAMESPACE, name: 'sea' };
    world.server.put({ kind: KIND, metadata, status: { ...status, nodes, conditions } });
    world.apply('sea', { image: 'better' });
    return world;
  }

  condition(type: string): string {
    const found = this.clusterOf('sea').status?.conditions.find((each) => each.type === type);
    return `${found?.status} ${found?.reason} ${found?.message}`;
  }

  /** @returns the writes of a while, apart from statuses and events. */
  async listChanges(): Promise<string[]> {
    const before = this.writes.length;
    await this.run(20 * MINUTE_MS);
    return this.writes.slice(before).filter((write) => !/\/status |create events/.test(write));
  }

  /** Its nodes neither respond nor become ready. */
  stopPods(...ordinals: number[]): void {
    const conditions = [{ type: 'Ready', status: 'False' }];
    for (const ordinal of ordinals)
      this.kubernetes.statuses.set(`sea-${ordinal}`, { phase: 'Pending', conditions, podIP: null });
  }
}

describe('a cluster before 0.10.0', () => {
  test('is left untouched and named, until all its nodes have been upgraded', async () => {
    const world = await VersionWorld.inherit('0.9.0');
    const spec = { cluster: 'sea', deletionPolicy: 'Retain' };
    world.server.put({ kind: TOPIC_KIND, metadata: { namespace: NAMESPACE, name: 'a' }, spec });
    world.startOperator('a');
    expect(await world.listChanges()).toEqual([]);
    expect(world.condition('Ready')).toMatch(/^False VersionTooOld Nodes run 0.9.0.* from 0.10.0/);
    expect(world.condition('UpgradeBlocked')).toMatch(/^True VersionTooOld/);
    expect(JSON.stringify(world.server.find(TOPIC_KIND, NAMESPACE, 'a'))).toContain('0.9.0');
    expect(world.server.all('Event').map((event) => event['reason'])).toContain('VersionTooOld');

    world.nodes.versionOf = (ordinal) => (ordinal === 2 ? '0.9.0' : '0.10.0');
    expect(await world.listChanges()).toEqual([]);
    world.nodes.versionOf = () => '0.10.0';
    await world.settle('sea', SETTLE_MS);
    await world.run(MINUTE_MS);
    expect([world.breaches, [...world.topics.of(world.nodes).keys()]]).toEqual([[], ['a']]);
  });

  test.each([
    ['its only old node is down', [2]],
    ['all its nodes are down', [1, 2, 3]],
  ])('is left untouched while %s', async (_, down) => {
    const world = await VersionWorld.inherit('0.9.0');
    world.nodes.versionOf = (ordinal) => (ordinal === 2 ? '0.9.0' : '0.10.0');
    world.stopPods(...down);
    await world.run(2000);
    world.startOperator('a');
    expect(await world.listChanges()).toEqual([]);
    expect(world.condition('Ready')).toMatch(/^False VersionTooOld/);
  });
});

test('an inherited cluster of unknown version waits for the first response', async () => {
  const world = await VersionWorld.inherit('0.10.0');
  const { status } = world.clusterOf('sea');
  const metadata = { namespace: NAMESPACE, name: 'sea' };
  world.server.put({ kind: KIND, metadata, status: { ...status, nodes: [] } });
  world.stopPods(1, 2, 3);
  await world.run(2000);
  world.startOperator('a');
  expect(await world.listChanges()).toEqual([]);
  expect(world.condition('Ready')).toMatch(/^False VersionUnknown .*before 0.10.0/);
  world.kubernetes.statuses.clear();
  for (const { metadata: pod } of world.server.all('Pod'))
    world.server.remove('Pod', NAMESPACE, pod.name);
  await world.settle('sea', SETTLE_MS);
  expect(world.breaches).toEqual([]);
});

describe('a wanted version', () => {
  async function change(from: string, level: number, spec: object): Promise<VersionWorld> {
    const world = new VersionWorld();
    world.startOperator('a');
    world.apply('sea', { image: from });
    await world.settle('sea', SETTLE_MS);
    world.nodes.versionOf = () => '0.11.0';
    world.nodes.featureLevel = level;
    world.apply('sea', spec);
    return world;
  }

  test.each([
    [11, { image: undefined, version: '0.10.0' }, /0.10.0 cannot open the cluster's data/],
    [11, { image: 'hub:5000/walrus:v0.10.0@sha256:1' }, /0.10.0 cannot open the cluster's data/],
    [10, { image: undefined, version: '0.9.0' }, /no version before 0.10.0/],
  ])('at level %d, %j is refused before any pod restarts', async (level, spec, message) => {
    const world = await change('hub:5000/walrus:0.11.0', level, spec);
    expect(await world.listChanges()).toEqual([]);
    expect(world.condition('ConfigurationValid')).toMatch(message);
  });

  test.each([
    ['before the upgrade is final', 'walrus:0.11.0', 10, 'walrus:0.10.0'],
    ["in a company's own numbering", 'platform:0.3.0', 11, 'platform:0.3.1'],
  ])('is rolled out %s', async (_, from, level, image) => {
    const world = await change(from, level, { image });
    await world.settle('sea', SETTLE_MS);
    expect(world.breaches).toEqual([]);
  });
});
