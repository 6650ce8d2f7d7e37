/** Planted bugs in the order of appends (O1-O9). */
import type { PlantedBug } from './types.ts';

const RECEIVER = 'node/log/append/runReceiver.ts';
const SENDER = 'node/log/append/runSender.ts';
const QUEUE = 'node/log/append/partitionQueue.ts';
const HANDOVERS = 'node/log/append/handovers.ts';
const REDIRECTS = 'node/frontends/kafka/redirects/produceRedirects.ts';

export const APPEND_ORDER_BUGS: readonly PlantedBug[] = [
  {
    name: 'ArrivalOrderAppended',
    rule: 'O1',
    what: 'a leader appends forwarded batches in the order in which they arrive',
    changes: [
      {
        file: RECEIVER,
        find: '([index]) => index >= this.#next',
        replace: '([, slot]) => slot.held !== null',
      },
      {
        file: RECEIVER,
        find: 'const slot = this.#slots.get(this.#next);',
        replace: 'const slot = [...this.#slots.values()].find(({ held }) => held !== null);',
      },
      { file: RECEIVER, find: 'index < this.#next) {', replace: 'index < this.#settledBelow) {' },
    ],
    foundBy: ['AppendOrder', 'HandoverUnnoticed'],
    focus: 'plannedHandover',
    seeds: 10,
  },
  {
    name: 'LapsedLeaseRejects',
    rule: 'O2',
    what: 'a leader rejects batches while its lease has lapsed, and accepts the following ones',
    changes: [
      {
        file: 'node/log/append/leaderAppend.ts',
        find: 'if (error !== null) done(verdictOf(error));',
        replace:
          "if (error !== null) done(error.code === 'NOT_LEADER' ? { type: 'Failed', error } : verdictOf(error));",
      },
    ],
    foundBy: ['AppendOrder'],
    focus: 'starvedLeader',
    seeds: 20,
  },
  {
    name: 'UnknownOutcomeResent',
    rule: 'O3',
    what: 'a batch without a producer id goes to the next leader although the last may have stored it',
    knownSeed: 5,
    changes: [
      {
        file: SENDER,
        find: 'if (!sent.batch.isIdempotent) this.#giveUp(sent);',
        replace: 'void sent;',
      },
    ],
    foundBy: ['AppendOrder'],
    focus: 'starvedLeader',
    seeds: 240,
  },
  {
    name: 'WaitingOvertakesCutOff',
    rule: 'O4',
    what: 'batches that waited for the next segment go before those that the seal cut off',
    changes: [
      {
        file: QUEUE,
        find: 'cutOff.concat(this.#waiting)',
        replace: 'this.#waiting.concat(cutOff)',
      },
    ],
    foundBy: ['AppendOrder'],
    focus: 'plannedHandover',
    seeds: 10,
  },
  {
    name: 'MetadataMovesProducer',
    rule: 'O5',
    what: 'Metadata names the leader of the open segment',
    changes: [
      {
        file: 'node/services/topicView.ts',
        find: 'advertisedLeaderOf(segment, context)',
        replace: 'segment.leader.nodeId',
      },
    ],
    foundBy: ['LeaderKept'],
    focus: 'plannedHandover',
    seeds: 20,
  },
  {
    name: 'RolloverReordersEnsemble',
    rule: 'O5',
    what: 'a new segment does not keep the order of the members',
    changes: [
      {
        file: 'node/controller/placement/placement.ts',
        find: 'bestEnsemble(all, replication, previous ?? {})',
        replace: 'bestEnsemble(all, replication)',
      },
    ],
    foundBy: ['LeaderKept'],
    focus: 'plannedHandover',
    seeds: 20,
  },
  {
    name: 'CloseCutsAcknowledged',
    rule: 'O6',
    what: 'a close does not wait for records that the leader alone has acknowledged',
    changes: [
      {
        file: 'node/segments/lead/drainLeader.ts',
        find: 'isAwaited &&',
        replace: 'false &&',
      },
    ],
    foundBy: ['HandoverUnnoticed'],
    focus: 'plannedHandover',
    seeds: 30,
  },
  {
    name: 'HandoverNotFlushed',
    rule: 'O7',
    what: 'a new advertised leader appends at once, while the old one still has batches',
    changes: [{ file: HANDOVERS, find: 'this.#history.formersOf(tenure)', replace: '[]' }],
    foundBy: ['HandoverUnnoticed'],
    focus: 'plannedHandover',
    seeds: 30,
  },
  {
    name: 'FailoverIsOutage',
    rule: 'O8',
    what: 'a partition counts as offline while its segment is recovered without one replica',
    changes: [
      {
        file: 'node/log/outage.ts',
        find: 'evidenceNeeded(segment)',
        replace: 'segment.ensemble.length',
      },
    ],
    foundBy: ['AppendOrder'],
    focus: 'starvedLeader',
    seeds: 60,
    knownSeed: 2,
  },
  {
    name: 'UnsequencedBatchRedirected',
    rule: 'O9',
    what: 'a former leader rejects a batch without a producer id',
    changes: [{ file: REDIRECTS, find: ' || producerIdOf(batch) < 0', replace: '' }],
    foundBy: ['AppendOrder'],
    focus: 'plannedHandover',
    seeds: 30,
  },
  {
    name: 'RedirectLeavesGap',
    rule: 'O9',
    what: 'a former leader rejects one batch, and forwards those in flight behind it',
    changes: [{ file: REDIRECTS, find: 'follows(batch, previous))', replace: 'false)' }],
    foundBy: ['AppendOrder', 'HandoverUnnoticed'],
    focus: 'plannedHandover',
    seeds: 30,
  },
];
