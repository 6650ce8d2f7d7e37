/** CommitAsCoordinator: the positions of groups with members. */
import { beforeEach, expect, test } from '@jest/globals';
import { logIndex, nodeId, offset } from '../../../base/units.ts';
import type { ApplyResult } from '../applyResult.ts';
import type { CoordinatorCommit } from '../commands.ts';
import { TestCluster, createTopic, place, plan } from '../testing/fixture.ts';

let cluster: TestCluster;

beforeEach(() => {
  const boots = [1, 2, 3].map((id) => ({ diskId: place(id).diskId, bootEpoch: 1 }));
  cluster = new TestCluster(3).ok(
    { type: 'RaiseFeatureLevel', level: 2, boots },
    createTopic('t', plan(1, 1, 2, 3)),
  );
});

function commitTo(
  to: number | null,
  { text = '', epoch = 0, since = cluster.state.lastApplied } = {},
): CoordinatorCommit {
  const at = to === null ? null : offset(to);
  const offsets = [{ topic: 't', partition: 0, offset: at, text }];
  return { group: 'g', epoch: logIndex(epoch), unchangedSince: since, offsets };
}

function apply(...commits: readonly CoordinatorCommit[]): ApplyResult {
  return cluster.apply({ type: 'CommitAsCoordinator', commits });
}

const refusal = (code: string) => ({ value: { refused: [{ index: 0, position: 0, code }] } });
const saved = () => cluster.state.groups.get('g')?.get('t')?.get(0);

test('stores offset metadata and deletes offsets, but only for the coordinator', () => {
  const commit = (epoch: number, to: number | null, text = ''): ApplyResult =>
    apply(commitTo(to, { text, epoch }));

  expect(commit(0, 5, 'saved')).toMatchObject({ value: { refused: [] } });
  expect(saved()).toMatchObject({ offset: 5, text: 'saved' });
  expect(commit(0, 6, 'x'.repeat(1001))).toMatchObject(refusal('TOO_LARGE'));

  const named = { type: 'NameCoordinator', group: 'g', nodeId: nodeId(1) } as const;
  cluster.ok({ ...named, expectedEpoch: logIndex(0) });
  expect(commit(0, 7)).toMatchObject(refusal('FENCED'));
  expect(saved()?.offset).toBe(5);
  expect(commit(cluster.state.coordinators.get('g')!.epoch, null)).toMatchObject({ ok: true });
  expect(cluster.state.groups.has('g')).toBe(false);
});

test('a late or duplicate commit changes nothing that was committed since', () => {
  const since = cluster.state.lastApplied;
  const late = [commitTo(5, { since }), commitTo(7, { since })]; // in one command, in their order
  expect(apply(...late)).toMatchObject({ value: { refused: [] } });
  const deletion = commitTo(null);
  expect(apply(commitTo(9))).toMatchObject({ value: { refused: [] } });
  const refused = late.map((_, index) => ({ index, position: 0, code: 'CONFLICT' }));
  expect(apply(...late)).toMatchObject({ value: { refused } });
  expect(apply(deletion)).toMatchObject(refusal('CONFLICT'));
  expect(saved()?.offset).toBe(9);
});
