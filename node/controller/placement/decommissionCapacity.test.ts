/** Which decommissions are refused because what the node has would find no place. */
import { expect, test } from '@jest/globals';
import { MIB, nodeId, offset, segmentId } from '../../../base/units.ts';
import type { MetadataService } from '../../metadata/types.ts';
import { TestCluster, close, createTopic, plan } from '../../state/testing/fixture.ts';
import { setLeaving } from './decommission.ts';
import type { DecommissionOptions } from './decommission.ts';

type Space = ReturnType<DecommissionOptions['spaceOf']>;

const GOOD: Space = { usedBytes: 0, freeBytes: 1000 * MIB, space: 'Enough' };
const SMALL: Space = { usedBytes: 0, freeBytes: 100 * MIB, space: 'Enough' };
const NEARLY_FULL: Space = { ...GOOD, space: 'Low' };
const FULL: Space = { ...GOOD, space: 'Full' };

/** Two segments of 64 MiB and an open one on nodes 1, 2 and 3. Node 1 is to leave. */
async function leave(spaces: readonly Space[]): Promise<boolean> {
  const cluster = new TestCluster(spaces.length);
  const boots = [...cluster.state.disks.values()].map(({ diskId }) => ({ diskId, bootEpoch: 1 }));
  cluster.ok({ type: 'RaiseFeatureLevel', level: 2, boots });
  cluster.ok(createTopic('t', plan(1, 1, 2, 3)));
  for (const id of [1, 2]) {
    const sizes = [{ segmentId: segmentId(id), sizeBytes: 64 * MIB }];
    const records = { endOffset: offset(100 * id), next: plan(id + 1, 1, 2, 3) };
    cluster.ok(close(id, records), { type: 'NoteSizes', sizes });
  }
  let isProposed = false;
  const metadata = {
    state: cluster.state,
    asLeader: () => () => Promise.resolve(void (isProposed = true)),
  } as unknown as MetadataService; // a double: setLeaving() asks nothing else of it
  const spaceOf = (id: number): Space => spaces[id - 1];
  await setLeaving({ metadata, spaceOf, nowMs: 1 }, nodeId(1), true);
  return isProposed;
}

test.each([
  ['a node without copies has room', [GOOD, FULL, FULL, GOOD]],
  ['two nodes have room together', [GOOD, FULL, FULL, SMALL, SMALL]],
  ['a node has not said how much room it has', [GOOD, FULL, FULL, undefined]],
  ['too few nodes would stay, which the metadata refuses', [GOOD, FULL, FULL]],
] as const)('a decommission is proposed when %s', async (_, spaces) => {
  expect(await leave(spaces)).toBe(true);
});

test.each([
  ['is full', [GOOD, GOOD, GOOD, FULL], 3],
  ['is nearly full', [GOOD, GOOD, GOOD, NEARLY_FULL], 3],
  ['has room for one segment only', [GOOD, GOOD, GOOD, SMALL], 1],
] as const)('it is rejected when the only node without replicas %s', async (_, spaces, count) => {
  await expect(leave(spaces)).rejects.toMatchObject({
    code: 'DISK_FULL',
    message: expect.stringContaining(`lack free space for ${count} of its 3 segments`),
    details: { reason: 'NoRoom' },
  });
});
