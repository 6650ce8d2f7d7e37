/** Planted bugs of KIP-848 groups, queues and `doctor`. */
import type { PlantedBug } from './types.ts';

const SHARES = 'node/coordinators/shares';
const ASSIGNED = 'node/coordinators/groups/assigned';

export const WORKLOAD_BUGS: readonly PlantedBug[] = [
  {
    name: 'AssignedBeforeRevoked',
    rule: 'G1',
    what: 'a KIP-848 member gets a partition that another has not given up',
    foundBy: ['OneOwner'],
    focus: 'troubledConsumers',
    seeds: 20,
    changes: [
      {
        file: `${ASSIGNED}/reconciliation.ts`,
        find: 'if (isRevoking()) return true;',
        replace: '',
      },
    ],
  },
  {
    name: 'MemberEpochReused',
    rule: 'G2',
    what: 'a new coordinator begins again at epoch 1',
    foundBy: ['EpochsRise'],
    focus: 'troubledConsumers',
    seeds: 20,
    changes: [
      {
        file: `${ASSIGNED}/assignedGroup.ts`,
        find: 'Math.max(1, stored.generation)',
        replace: '1',
      },
      {
        file: `${ASSIGNED}/reconciliation.ts`,
        find: 'member.epoch <= groupEpoch',
        replace: 'true',
      },
    ],
  },
  {
    name: 'AckBeforeApplied',
    rule: 'Q1',
    what: 'an acknowledgement is confirmed before the metadata has it',
    foundBy: ['StaysAcknowledged'],
    focus: 'troubledQueue',
    seeds: 20,
    changes: [
      {
        file: `${SHARES}/localShares.ts`,
        find: 'await (mayLinger ? partition.storeSoon() : partition.store())',
        replace: 'partition.store()',
      },
    ],
  },
  {
    name: 'FailoverDropsLocks',
    rule: 'Q1',
    what: 'a new leader releases the locks of library workers',
    foundBy: ['OneLock'],
    focus: 'troubledQueue',
    seeds: 20,
    changes: [
      {
        file: `${SHARES}/outcomes.ts`,
        find: '    : { ...range, status };',
        replace:
          ": status.type === 'Locked' ? { ...interrupted({ ...range, status }), dueMs: rules.nowMs } : { ...range, status };",
      },
    ],
  },
  {
    name: 'GapBlocksStart',
    rule: 'Q2',
    what: 'markers and aborted records never settle',
    foundBy: ['Progress'],
    focus: 'troubledQueue',
    seeds: 20,
    changes: [
      {
        file: `${SHARES}/selection.ts`,
        find: 'at === window.nextOffset && gapEnd > at',
        replace: 'false',
      },
    ],
  },
  {
    name: 'SettledBeforeDeadLetter',
    rule: 'Q3',
    what: 'a record settles before its dead letter is stored',
    foundBy: ['JobsFinish'],
    focus: 'troubledQueue',
    seeds: 20,
    changes: [
      {
        file: `${SHARES}/failureHandler.ts`,
        find: 'await deadLetters.append(writer.stored, target, this.#shownTo(deadLetterUser, dead))',
        replace: 'deadLetters.append(writer.stored, target, dead).catch(asWalrusError)',
      },
    ],
  },
  {
    name: 'OldLeaderAcks',
    rule: 'Q4',
    what: 'an update applies to a state that it was not computed from',
    foundBy: ['StaysAcknowledged', 'OneLock'],
    focus: 'troubledQueue',
    seeds: 20,
    changes: [
      {
        file: 'node/state/handlers/shares.ts',
        find: 'present.changedAt !== update.expectedAt',
        replace: 'present.writeId === update.writeId',
      },
    ],
  },
  {
    name: 'DeliveredBeforeCommit',
    rule: 'Q10',
    what: 'a worker gets a job as soon as its lock is stored',
    foundBy: ['JobsExist'],
    focus: 'troubledQueue',
    seeds: 60,
    knownSeed: 6,
    changes: [
      { file: `${SHARES}/localShares.ts`, find: 'delivery.early === null ||', replace: 'true ||' },
    ],
  },
  {
    name: 'SealKeepsLocks',
    rule: 'Q10',
    what: 'a seal leaves the locks on the records that it cuts off',
    foundBy: ['JobsExist'],
    focus: 'troubledQueue',
    seeds: 60,
    knownSeed: 6,
    changes: [
      {
        file: 'node/state/handlers/sealAndOpen.ts',
        find: 'withdrawCutJobs(state, sealed);',
        replace: '',
      },
    ],
  },
  {
    name: 'DrainIgnoresJobs',
    rule: 'Q5',
    what: 'a drain does not wait for the jobs of Kafka workers',
    foundBy: ['JobsRunOnce'],
    focus: 'plannedOperations',
    seeds: 20,
    changes: [
      {
        file: 'node/segments/lead/drain.ts',
        find: 'this.#hasRunningJobs = hasRunningJobs;',
        replace: '',
      },
    ],
  },
  {
    name: 'LeaderMovesUnderJobs',
    rule: 'Q5',
    what: 'a node that returns takes its partitions while their jobs run',
    foundBy: ['JobsRunOnce'],
    focus: 'plannedOperations',
    seeds: 20,
    changes: [
      {
        file: 'node/state/availability.ts',
        find: 'host ?? findDesignatedLeader',
        replace: 'findDesignatedLeader',
      },
    ],
  },
  {
    name: 'LostQuorumUnreported',
    rule: 'doctor',
    what: 'no finding says that the metadata has no leader',
    foundBy: ['Honesty'],
    focus: 'lastingOutage',
    seeds: 20,
    knownSeed: 6,
    changes: [
      {
        file: 'doctor/findings/metadata.ts',
        find: 'if (facts.leaderId !== null || facts.waiting',
        replace: 'if (true || facts.waiting',
      },
    ],
  },
];
