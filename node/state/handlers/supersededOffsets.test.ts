import { expect, test } from '@jest/globals';
import { logIndex } from '../../../base/units.ts';
import { decodeSnapshot, encodeSnapshot } from '../codec/snapshotCodec.ts';
import { TestCluster, createTopic, plan } from '../testing/fixture.ts';
import type { StepClaim, TransactionStep } from '../transactionSteps.ts';

const TOPIC = 'jobs';
const GROUP = 'workers';

class Offsets {
  readonly cluster = new TestCluster(3);

  constructor(level = 11) {
    this.cluster.state.raiseFeatureLevel(level);
    this.cluster.ok(createTopic(TOPIC, plan(1, 1, 2, 3), plan(2, 1, 2, 3)));
    this.commit(5);
  }

  commit(offset: number | null, group = GROUP, sinceIndex?: number): void {
    const offsets = [{ topic: TOPIC, partition: 0, offset, leaderEpoch: -1, text: '' }];
    const unchangedSince = logIndex(sinceIndex ?? this.cluster.state.lastApplied);
    const commit = { group, offsets, unchangedSince, epoch: logIndex(0) };
    this.cluster.ok({ type: 'CommitOffsets', commits: [commit] });
  }

  deleteGroup(): void {
    const unchangedSince = this.cluster.state.lastApplied;
    this.cluster.ok({ type: 'DeleteGroup', group: GROUP, unchangedSince });
  }

  /** Stages the offset for both partitions. */
  stage(transactionalId: string, offset: number): void {
    const { state } = this.cluster;
    if (!state.transactions.byId.has(transactionalId)) {
      const expectedAt = logIndex(0);
      this.#step({ type: 'Init', transactionalId, expectedAt, producer: null, timeoutMs: 1000 });
    }
    const common = { topic: TOPIC, topicId: state.topics.get(TOPIC)!.topicId, offset };
    this.#step({
      type: 'Stage',
      ...this.#claimOf(transactionalId),
      group: GROUP,
      offsets: [0, 1].map((partition) => ({ ...common, partition, leaderEpoch: -1, text: '' })),
      unchangedSince: state.lastApplied,
      isByMember: false,
    });
  }

  end(transactionalId: string, isCommitted = true): void {
    this.#step({ type: 'End', ...this.#claimOf(transactionalId), isCommitted });
  }

  /** By partition, after a round trip through a snapshot, which checks the invariants. */
  get committed(): (number | null)[] {
    const offsets = decodeSnapshot(encodeSnapshot(this.cluster.state)).groups.get(GROUP);
    return [0, 1].map((partition) => offsets?.get(TOPIC)?.get(partition)?.offset ?? null);
  }

  #claimOf(transactionalId: string): StepClaim {
    const { producerId, producerEpoch } =
      this.cluster.state.transactions.byId.get(transactionalId)!;
    return { transactionalId, producerId, producerEpoch, number: null };
  }

  #step(step: TransactionStep): void {
    const result = this.cluster.apply({ type: 'Transact', steps: [step], nowMs: 1 });
    expect(result).toMatchObject({ value: { results: [{ ok: true }] } });
  }
}

test.each<[string, (offsets: Offsets) => void, (number | null)[]]>([
  ['a later commit', (offsets) => offsets.commit(20), [20, 10]],
  ['a reset to an earlier offset', (offsets) => offsets.commit(0), [0, 10]],
  ['a commit of the offset that is stored', (offsets) => offsets.commit(5), [5, 10]],
  ['the deletion of an offset', (offsets) => offsets.commit(null), [null, 10]],
  ['the deletion of the group', (offsets) => offsets.deleteGroup(), [null, null]],
])('a staged offset does not undo %s', (_, change, expected) => {
  const offsets = new Offsets();
  offsets.stage('a', 10);
  change(offsets);
  offsets.end('a');
  expect(offsets.committed).toEqual(expected);
});

test.each<[string, (offsets: Offsets) => void]>([
  ['a commit of another group', (offsets) => offsets.commit(20, 'others')],
  ['a late duplicate of an earlier commit', (offsets) => offsets.commit(5, GROUP, 1)],
  [
    'a later transaction that aborts',
    (offsets) => {
      offsets.stage('b', 20);
      offsets.end('b', false);
    },
  ],
  [
    'a later commit, if it is staged again',
    (offsets) => {
      offsets.commit(20);
      offsets.stage('a', 10);
    },
  ],
])('a staged offset is published after %s', (_, change) => {
  const offsets = new Offsets();
  offsets.stage('a', 10);
  change(offsets);
  offsets.end('a');
  expect(offsets.committed).toEqual([10, 10]);
});

test.each([
  ['a', 'b'],
  ['b', 'a'],
])('the offset that was staged last holds if %s commits before %s', (first, second) => {
  const offsets = new Offsets();
  offsets.stage('a', 10);
  offsets.stage('b', 7);
  offsets.end(first);
  offsets.end(second);
  expect(offsets.committed).toEqual([7, 7]);
});

test('commands of level 10 have the outcome that they have on nodes of that level', () => {
  const offsets = new Offsets(10);
  offsets.stage('a', 10);
  offsets.commit(20);
  offsets.end('a');
  expect(offsets.committed).toEqual([10, 10]);
});
