/** Planted bugs of transactions. */
import type { PlantedBug } from './types.ts';

export const TRANSACTION_BUGS: readonly PlantedBug[] = [
  {
    name: 'AcceptedWithoutBarrier',
    focus: 'laggingLeader',
    rule: 'T1',
    what: 'with version 1 of KIP-890, a lagging leader takes the previous transaction for the open one',
    foundBy: ['NoAbortedRead', 'TransactionWhole', 'StableOffset'],
    seeds: 20,
    knownSeed: 1,
    changes: [
      {
        file: 'node/segments/transactions/markerWriter.ts',
        find: '!(isOpen && open.ownsEpoch)',
        replace: '!isOpen',
      },
    ],
  },
  {
    name: 'CheckedBeforeWaiting',
    focus: 'laggingLeader',
    rule: 'T1',
    what: 'only the node that forwards a batch checks its transaction',
    foundBy: ['NoAbortedRead', 'TransactionWhole', 'StableOffset'],
    seeds: 20,
    knownSeed: 1,
    changes: [
      {
        file: 'node/log/append/leaderAppend.ts',
        find: 'return markers.admit(leader, batch, isFresh);',
        replace: "return 'Accept';",
      },
    ],
  },
  {
    name: 'MarkerEndsNextTransaction',
    focus: 'laggingLeader',
    rule: 'T2',
    what: 'a new leader does not know the last marker, and writes it again',
    foundBy: ['NoAbortedRead', 'TransactionWhole', 'StableOffset'],
    seeds: 20,
    knownSeed: 2,
    changes: [
      {
        file: 'node/replication/partitionTransactions.ts',
        find: 'ended: [...this.#ended].map(',
        replace: 'ended: [].map(',
      },
    ],
  },
  {
    name: 'EpochOverflow',
    focus: 'laggingLeader',
    rule: 'T3',
    what: 'after the last epoch, here 5, a producer keeps its id',
    foundBy: ['NoFalseFailure', 'ProducerOrder'],
    seeds: 20,
    knownSeed: 1,
    changes: [
      {
        file: 'node/state/handlers/transactionEnds.ts',
        find: 'producerEpoch < PRODUCER_EPOCH_MAX ? { producerEpoch: producerEpoch + 1 } : newProducer(state);',
        replace: '{ producerEpoch: (producerEpoch + 1) % 6 };',
      },
    ],
  },
  {
    name: 'TimeoutIgnored',
    focus: 'laggingLeader',
    rule: 'T4',
    what: 'an abandoned transaction stays open',
    foundBy: ['NothingHangs'],
    seeds: 20,
    knownSeed: 1,
    changes: [
      {
        file: 'node/controller/transactionTimeouts.ts',
        find: 'nowMs - sinceMs >= timeoutMs',
        replace: 'false',
      },
    ],
  },
  {
    name: 'StagedOffsetsIgnored',
    focus: 'laggingLeader',
    rule: 'T5',
    what: 'OffsetFetch returns an offset that a transaction is about to replace',
    foundBy: ['ExactlyOnce'],
    seeds: 20,
    knownSeed: 1,
    changes: [
      {
        file: 'node/frontends/kafka/groupOffsets.ts',
        find: 'requireStable ? staged.map(',
        replace: 'false ? staged.map(',
      },
    ],
  },
  {
    name: 'StableOffsetInclusive',
    focus: 'laggingLeader',
    rule: 'T6',
    what: 'the last stable offset includes the first record of an open transaction',
    foundBy: ['StableOffset'],
    seeds: 20,
    knownSeed: 1,
    changes: [
      {
        file: 'node/replication/partitionTransactions.ts',
        find: 'Math.min(first, highWatermark)',
        replace: 'Math.min(first + 1, highWatermark)',
      },
    ],
  },
  {
    name: 'SnapshotDropsOpen',
    focus: 'laggingLeader',
    rule: 'T6',
    what: 'the producer snapshot lacks the open transactions',
    foundBy: ['StableOffset'],
    seeds: 20,
    knownSeed: 1,
    changes: [
      {
        file: 'node/replication/partitionTransactions.ts',
        find: 'open: [...this.#open].map(',
        replace: 'open: [].map(',
      },
    ],
  },
  {
    name: 'MarkerSoughtInOneSegment',
    focus: 'laggingLeader',
    rule: 'T6',
    what: 'a transaction without a marker in its own segment counts as aborted',
    foundBy: ['TransactionWhole'],
    seeds: 20,
    knownSeed: 1,
    changes: [
      {
        file: 'node/segments/transactions/outcomes.ts',
        find: 'const endsHere = segment.lossy !== null;',
        replace: 'const endsHere = true;',
      },
    ],
  },
  {
    name: 'OrphanStays',
    focus: 'troubledBank',
    rule: 'T7',
    what: 'a leader leaves the records of an epoch that the metadata never knew to the next marker',
    foundBy: ['NoAbortedRead', 'NothingHangs'],
    seeds: 20,
    knownSeed: 1,
    changes: [
      {
        file: 'node/segments/transactions/lateEnlistments.ts',
        find: 'producer === null || this.#ownerOf(producer) !== null',
        replace: 'true',
      },
    ],
  },
  {
    name: 'CurrentEpochAborted',
    focus: 'troubledBank',
    rule: 'T7',
    what: 'a leader aborts records whose transaction may still commit',
    foundBy: ['NoAbortedRead', 'TransactionWhole', 'StableOffset'],
    seeds: 20,
    knownSeed: 1,
    changes: [
      {
        file: 'node/segments/transactions/lateEnlistments.ts',
        find: ' || this.#ownerOf(producer) !== null) return true',
        replace: ') return true',
      },
    ],
  },
  {
    name: 'SuccessorForgetsLateRecords',
    focus: 'troubledBank',
    rule: 'T7',
    what: 'a new leader forgets the open records that the metadata does not know',
    foundBy: ['NoAbortedRead', 'TransactionWhole', 'StableOffset', 'NothingHangs'],
    seeds: 20,
    knownSeed: 1,
    changes: [
      {
        file: 'node/segments/lead/producerLoader.ts',
        find: ' || mayBeLate(id, firstOffset)',
        replace: '',
      },
    ],
  },
  {
    name: 'OrphanTakesNumber',
    focus: 'troubledBank',
    rule: 'T7',
    what: "an orphan's marker passes for that of the next transaction",
    foundBy: ['NoAbortedRead', 'TransactionWhole', 'StableOffset', 'NothingHangs'],
    seeds: 20,
    knownSeed: 1,
    changes: [
      {
        file: 'node/segments/transactions/lateEnlistments.ts',
        find: 'next - 1 +',
        replace: 'next +',
      },
    ],
  },
  {
    name: 'CommitNamesNothing',
    focus: 'troubledBank',
    rule: 'T7',
    what: 'a commit does not enlist its partitions',
    foundBy: ['NoAbortedRead', 'TransactionWhole', 'StableOffset', 'NoFalseFailure'],
    seeds: 20,
    knownSeed: 1,
    changes: [
      {
        file: 'node/state/handlers/transactionContent.ts',
        find: "type: 'Add', partitions }",
        replace: "type: 'Add', partitions: [] }",
      },
    ],
  },
];
