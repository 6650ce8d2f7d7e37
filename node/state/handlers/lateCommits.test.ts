/** T7: the commit that names its partitions. */
import { expect, test } from '@jest/globals';
import { logIndex, offset, segmentId } from '../../../base/units.ts';
import { TestCluster, close, createTopic, plan } from '../testing/fixture.ts';
import type { TransactionStep } from '../transactionSteps.ts';

const transactionalId = 'app';

function setUp() {
  const cluster = new TestCluster(3);
  cluster.state.raiseFeatureLevel(11);
  cluster.ok(createTopic('orders', plan(1, 1, 2, 3)));
  const step = (each: TransactionStep): unknown => {
    const result = cluster.apply({ type: 'Transact', steps: [each], nowMs: 1 });
    return result.ok && result.value.type === 'Steps' && result.value.results[0];
  };
  step({ type: 'Init', transactionalId, expectedAt: logIndex(0), producer: null, timeoutMs: 1000 });
  const record = () => cluster.state.transactions.byId.get(transactionalId)!;
  const { producerId, producerEpoch } = record();
  const claim = { transactionalId, producerId, producerEpoch, number: null };
  const commit = (firstOffset: number, topic = 'orders'): unknown =>
    step({ type: 'Commit', ...claim, partitions: [{ topic, partition: 0, firstOffset }] });
  return {
    cluster,
    record,
    commit,
    abort: () => step({ type: 'End', ...claim, isCommitted: false }),
  };
}

test('it owes its partitions a marker, and may be repeated', () => {
  const { record, commit } = setUp();
  const result = commit(0);
  expect(result).toMatchObject({ ok: true, producerEpoch: 1 });
  expect(commit(0)).toEqual(result);
  expect(record().decided).toMatchObject([
    { isCommitted: true, partitions: [{ topic: 'orders' }] },
  ]);
});

test('it comes too late after an abort', () => {
  const { record, commit, abort } = setUp();
  abort();
  expect(commit(0)).toMatchObject({ code: 'INVALID_TRANSACTION_STATE' });
  expect(record()).toMatchObject({ open: null, decided: [] });
});

test('a deleted topic needs no marker', () => {
  const { record, commit } = setUp();
  expect(commit(0, 'deleted')).toMatchObject({ ok: true });
  expect(record().decided).toEqual([]);
});

test.each([
  ['before', 99, false],
  ['in', 100, false],
  ['after', 1000, true],
])('with records %s a hole', (_, firstOffset, ok) => {
  const { cluster, commit } = setUp();
  cluster.ok(
    { type: 'BeginRecovery', segmentId: segmentId(1), epoch: 1 },
    close(1, {
      expected: { state: 'RECOVERING', epoch: 1 },
      lossy: { from: offset(100), to: offset(1000) },
    }),
  );
  expect(commit(firstOffset)).toMatchObject({ ok });
});
