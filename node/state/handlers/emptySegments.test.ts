import { expect, test } from '@jest/globals';
import { offset, segmentId } from '../../../base/units.ts';
import type { Command } from '../commands.ts';
import { checkInvariants } from '../invariants.ts';
import { MAX_EMPTY_BEFORE_SEGMENT } from '../limits.ts';
import { TestCluster, close, createTopic, place, places, plan } from '../testing/fixture.ts';

/** Of topic `t`, at the level that records sizes: a sealed segment for each number of records. */
function sealed(...records: number[]): TestCluster {
  const cluster = new TestCluster(4);
  const boots = [1, 2, 3, 4].map((node) => ({ diskId: place(node).diskId, bootEpoch: 1 }));
  cluster.ok({ type: 'RaiseFeatureLevel', level: 2, boots });
  cluster.ok(createTopic('t', plan(1, 1, 2, 3)));
  let end = 0;
  for (const [at, count] of records.entries()) {
    end += count;
    cluster.ok(close(at + 1, { endOffset: offset(end), next: plan(at + 2, 1, 2, 3) }));
  }
  return cluster;
}

function sized(...ids: number[]): Command {
  const sizes = ids.map((id) => ({ segmentId: segmentId(id), sizeBytes: 0 }));
  return { type: 'NoteSizes', sizes };
}

/** The segments that are left of the partition, after a look at all invariants. */
function left({ state }: TestCluster): readonly number[] {
  checkInvariants(state);
  return state.topics.get('t')?.partitions[0]?.segments ?? [];
}

test('empty segments are removed as soon as the size of a later one is known', () => {
  const cluster = sealed(100, 0, 0, 0);
  expect(left(cluster)).toEqual([1, 2, 3, 4, 5]);
  expect(left(cluster.ok(sized(1, 2)))).toEqual([1, 2, 3, 4, 5]);
  expect(left(cluster.ok(sized(4)))).toEqual([1, 4, 5]);
  expect(cluster.segment(3)).toMatchObject({ state: 'DELETED', formerPlaces: places(1, 2, 3) });
  const next = plan(6, 1, 2, 3);
  cluster.ok(close(5, { endOffset: offset(150), next }), sized(5));
  expect(left(cluster)).toEqual([1, 5, 6]);
});

test('empty segments are also removed from a partition that never had a record', () => {
  expect(left(sealed(0, 0, 0).ok(sized(1, 2, 3)))).toEqual([3, 4]);
});

test('segments with records stay, and empty ones go only right before a sized segment', () => {
  expect(left(sealed(10, 0, 10, 0, 10).ok(sized(5)))).toEqual([1, 2, 3, 5, 6]);
  expect(left(sealed(10, 0, 10, 0, 10).ok(sized(3, 5)))).toEqual([1, 3, 5, 6]);
});

test('the last records that are below the log start stay, for their snapshot', () => {
  const cluster = sealed(100, 0, 0);
  const advance = { type: 'AdvanceLogStart', topic: 't', topicId: 1, partition: 0 } as const;
  cluster.ok({ ...advance, logStartOffset: offset(100) }, sized(1, 2, 3));
  expect(left(cluster)).toEqual([1, 3, 4]);
});

test('a hole stays marked (S4)', () => {
  const cluster = sealed(100);
  cluster.ok({ type: 'BeginRecovery', segmentId: segmentId(2), epoch: 1 });
  const lossy = { from: offset(100), to: offset(150) };
  const expected = { state: 'RECOVERING', epoch: 1 } as const;
  cluster.ok(close(2, { expected, lossy, next: plan(3, 1, 2, 3) }));
  cluster.ok(close(3, { endOffset: offset(150), next: plan(4, 1, 2, 3) }), sized(3));
  expect(left(cluster)).toEqual([1, 2, 3, 4]);
});

test('a replica that is being moved is deleted with the others', () => {
  const cluster = sealed(100, 0, 0);
  cluster.ok({ type: 'PlanMove', segmentId: segmentId(2), from: place(1), to: place(4) });
  cluster.ok(sized(3));
  expect(cluster.segment(2).formerPlaces).toEqual(places(1, 2, 3, 4));
  expect(cluster.state.moves.size).toBe(0);
  const { lastApplied: seenAt } = cluster.state;
  const offer = { type: 'OfferCopy', segmentId: segmentId(2), place: place(4), seenAt } as const;
  expect(cluster.apply(offer)).toMatchObject({ ok: false, code: 'CONFLICT' });
  expect(left(cluster)).toEqual([1, 3, 4]);
});

test('a long run of empty segments is removed in several steps', () => {
  const count = 2 * MAX_EMPTY_BEFORE_SEGMENT + 1;
  const cluster = sealed(...Array.from({ length: count }, () => 0));
  expect(left(cluster.ok(sized(count)))).toHaveLength(count + 1 - MAX_EMPTY_BEFORE_SEGMENT);
  cluster.ok(close(count + 1, { endOffset: offset(0), next: plan(count + 2, 1, 2, 3) }));
  expect(left(cluster.ok(sized(count + 1)))).toHaveLength(3);
  const ids = Array.from({ length: count }, (_, at) => at + 1);
  expect(left(sealed(...ids.map(() => 0)).ok(sized(...ids)))).toEqual([count, count + 1]);
});
