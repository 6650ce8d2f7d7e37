/** Q10: what a seal does to a queue that is ahead of it. */
import { expect, test } from '@jest/globals';
import { offset, segmentId } from '../../../base/units.ts';
import { decodeSnapshot, encodeSnapshot } from '../codec/snapshotCodec.ts';
import type { EarlyChanges, ShareUpdate } from '../shares.ts';
import { TestCluster, close, createTopic, plan } from '../testing/fixture.ts';

const NAME = { group: 'workers', topic: 'jobs', partition: 0 };
const LOCK = {
  from: 5,
  count: 3,
  state: 'Locked',
  deliveryCount: 1,
  label: 'lock',
  retryAtMs: 1,
} as const;
const EARLY = { nextOffset: 8, added: [LOCK], early: { segmentId: segmentId(1), endOffset: 8 } };

/** A queue that starts at offset 5 of the first segment. */
function setUp() {
  const cluster = new TestCluster(3);
  const { state } = cluster;
  state.raiseFeatureLevel(11);
  cluster.ok(createTopic(NAME.topic, plan(1, 1, 2, 3)));
  const topic = state.topics.get(NAME.topic)!;
  const starts = [{ partition: 0, offset: 5 }];
  cluster.ok({ type: 'StartShares', ...NAME, topic, starts, resetsSince: null, defaults: [] });
  const share = () => state.shares.get(NAME)!;
  const update = (changes: Partial<ShareUpdate & EarlyChanges>): void => {
    const { changedAt: expectedAt, nextOffset } = share();
    const none = { removed: [], added: [], kept: [], forgotten: [], forgottenRanges: [] };
    const base = { ...NAME, ...none, expectedAt, nextOffset, writeId: 'write', failedCount: 0 };
    cluster.ok({ type: 'UpdateJobsEarly', updates: [{ ...base, ...changes }] });
  };
  const seal = (end: number): unknown => cluster.ok(close(1, { endOffset: offset(end) }));
  return { state, share, update, seal };
}

test('a seal withdraws the locks beyond it, and the updates in flight', () => {
  const { state, share, update, seal } = setUp();
  update(EARLY);
  const before = share();
  expect(decodeSnapshot(encodeSnapshot(state)).shares.get(NAME)).toEqual(before);
  seal(6);
  update({ expectedAt: before.changedAt, nextOffset: 8, removed: [5] });
  expect(share()).toMatchObject({ nextOffset: 6, pending: [[{ from: 5, count: 1 }]] });
});

test('it also withdraws a job that has failed meanwhile', () => {
  const { share, update, seal } = setUp();
  update(EARLY);
  const kept = [5, 6].map((at) => ({ offset: at, deliveryCount: 1, failedAtMs: 1, reason: '' }));
  update({ removed: [5], failedCount: 2, kept });
  seal(6);
  expect(share()).toMatchObject({ nextOffset: 6, failures: { kept: [{ offset: 5 }] } });
});

test.each([
  [7, 5],
  [8, 8],
])('after a seal at %i, a lock up to 8 leaves the queue at %i', (end, nextOffset) => {
  const { share, update, seal } = setUp();
  seal(end);
  const { changedAt } = share();
  update(EARLY);
  expect(share().nextOffset).toBe(nextOffset);
  expect(share().changedAt).toBeGreaterThan(changedAt);
});

test('a seal does not disturb locks below it', () => {
  const { share, update, seal } = setUp();
  update(EARLY);
  const before = share();
  seal(8);
  expect(share()).toBe(before);
});

test('a queue that was reset beyond the end stays there', () => {
  const { share, seal } = setUp();
  seal(2);
  expect(share().nextOffset).toBe(5);
});
