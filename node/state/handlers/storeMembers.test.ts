import { expect, test } from '@jest/globals';
import { logIndex, nodeId } from '../../../base/units.ts';
import { MAX_MEMBERS_BYTES } from '../limits.ts';
import { TestCluster, place } from '../testing/fixture.ts';

test('StoreMembers never leaves older members in place of newer ones', () => {
  const named = { type: 'NameCoordinator', group: 'g', nodeId: nodeId(1) } as const;
  const cluster = new TestCluster(1).ok(
    { type: 'RaiseFeatureLevel', level: 3, boots: [{ diskId: place(1).diskId, bootEpoch: 1 }] },
    { ...named, expectedEpoch: logIndex(0) },
  );
  const { state } = cluster;
  const epoch = state.lastApplied;
  const store = (sizeBytes: number) =>
    ({
      type: 'StoreMembers',
      group: 'g',
      epoch,
      unchangedSince: state.lastApplied,
      protocolType: 'consumer',
      generation: 1,
      members: new Uint8Array(sizeBytes),
    }) as const;
  const late = store(1);
  expect(cluster.ok(store(2)).apply(late)).toMatchObject({ code: 'CONFLICT' });
  expect(state.membersBytes).toBe(2);
  cluster.ok(store(MAX_MEMBERS_BYTES + 1));
  expect([state.groupMembers.get('g')?.length, state.membersBytes]).toEqual([0, 0]);
  cluster.ok({ ...named, expectedEpoch: epoch });
  expect(cluster.apply(store(3))).toMatchObject({ code: 'FENCED' });
});
