import { expect, test } from '@jest/globals';
import { nodeId, offset, segmentId } from '../../base/units.ts';
import {
  TestCluster,
  close,
  createTopic,
  place,
  places,
  plan,
  registration,
} from '../state/testing/fixture.ts';
import { ReplicaSets } from './replicaSets.ts';

/** A sealed segment is on nodes 1 to 3. */
test.each([
  { name: 'all is well', open: [2, 4, 1], down: [], replaced: [], shown: '2,4,1 / 2,4,1' },
  {
    name: 'a node with only old records is down',
    open: [2, 4, 1],
    down: [3],
    replaced: [],
    shown: '2,1,3 / 2,1',
  },
  {
    name: 'the leader has no old records',
    open: [4, 2, 1],
    down: [3],
    replaced: [],
    shown: '4,2,3 / 4,2',
  },
  {
    name: 'the open segment lacks a member',
    open: [1, 2],
    down: [3, 4],
    replaced: [],
    shown: '1,2,3 / 1,2',
  },
  {
    name: 'an unrelated node is down',
    open: [1, 2, 3],
    down: [4],
    replaced: [],
    shown: '1,2,3 / 1,2,3',
  },
  {
    name: 'a disk is being refilled',
    open: [1, 2, 4],
    down: [],
    replaced: [3],
    shown: '1,2,4 / 1,2',
  },
])('ReplicaSets shows replicas and ISR when $name', ({ open, down, replaced, shown }) => {
  const cluster = new TestCluster(4);
  cluster.ok(createTopic('t', plan(1, 1, 2, 3)), close(1, { next: plan(2, ...open) }));
  for (const node of replaced)
    cluster.ok(
      { type: 'MarkDiskLost', diskId: place(node).diskId },
      registration(place(node, 1), 1),
    );
  expect(show(cluster, 2, { down })).toBe(shown);
});

test('the ISR is that of the weakest segment, and empty if that cannot be read', () => {
  const cluster = new TestCluster(5);
  cluster.ok(
    createTopic('t', plan(1, 1, 2, 3)),
    close(1, { next: plan(2, 3, 4, 5) }),
    close(2, { next: plan(3, 1, 2), endOffset: offset(200), replicas: places(3, 4, 5) }),
  );
  expect(show(cluster, 3, { down: [3, 4] })).toBe('1,3,4 / 1');
  expect(show(cluster, 3, { down: [3, 4, 5] })).toBe('1,3,4 / ');
});

test('a damaged replica is not in sync', () => {
  const cluster = new TestCluster(3);
  cluster.ok(createTopic('t', plan(1, 1, 2, 3)), close(1, { next: plan(2, 1, 2, 3) }));
  expect(show(cluster, 2, { damaged: [2] })).toBe('1,2,3 / 1,3');
  expect(show(cluster, 2, { damaged: [1, 2, 3] })).toBe('1,2,3 / ');
});

let nowMs = 0;

/** Returns `replicas / ISR`. The damage is in segment 1. */
function show(
  cluster: TestCluster,
  openId: number,
  { down = [], damaged = [] }: Record<string, readonly number[]>,
): string {
  const { state: metadata } = cluster;
  const sources = {
    clock: { monotonicMs: () => (nowMs += 10_000) },
    metadata,
    isUp: (id: number) => !down.includes(id),
    damage: {
      damagedSegments: new Set(damaged.map(() => segmentId(1))),
      damagedNodes: () => damaged.map(nodeId),
    },
  };
  const open = cluster.segment(openId);
  const sets = new ReplicaSets(sources, metadata.topics.get('t')!);
  const { replicaNodes, inSyncNodes } = sets.of(open, open.leader.nodeId);
  return `${replicaNodes.join()} / ${inSyncNodes.join()}`;
}
