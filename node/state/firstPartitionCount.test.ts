/** A group's offsets remember how many partitions their topic had at its first commit. */
import { expect, test } from '@jest/globals';
import { offset } from '../../base/units.ts';
import { decodeSnapshot, encodeSnapshot } from './codec/snapshotCodec.ts';
import { TestCluster, createTopic, place, plan } from './testing/fixture.ts';

test('the count survives added partitions and a snapshot, and is not guessed', () => {
  const cluster = new TestCluster(3);
  const boots = [1, 2, 3].map((id) => ({ diskId: place(id).diskId, bootEpoch: 1 }));
  const commit = (group: string, partition: number): void => {
    const offsets = [{ topic: 't', partition, offset: offset(0) }];
    cluster.ok({ type: 'CommitPositions', commits: [{ group, offsets }] });
  };
  cluster.ok({ type: 'RaiseFeatureLevel', level: 10, boots }, createTopic('t', plan(1, 1, 2, 3)));
  commit('before the upgrade', 0);
  cluster.ok({ type: 'RaiseFeatureLevel', level: 11, boots });
  commit('early', 0);
  const topic = { name: 't', topicId: cluster.state.topics.get('t')!.topicId };
  cluster.ok({
    type: 'AddPartitions',
    topic,
    partitionCount: 1,
    plans: [plan(2, 1, 2, 3)],
    nowMs: 0,
  });
  const groups = ['before the upgrade', 'early', 'late'];
  for (const group of groups) commit(group, 1);

  for (const state of [cluster.state, decodeSnapshot(encodeSnapshot(cluster.state))]) {
    const offsets = groups.map((group) => state.groups.get(group)!.get('t')!.get(1)!);
    expect(offsets.map((each) => each.firstPartitionCount)).toEqual([undefined, 1, 2]);
  }
});
