/** Planted bugs that endanger records while hosts are replaced. See bugs.ts. */
import type { SourceChange } from '../../base/testing/plant.ts';

const BUDGET = 'operator/plan/replication/budget.ts';

const NO_DISK_NEEDED: SourceChange = {
  file: 'operator/plan/replication/report.ts',
  find: "return risk.areOthersComplete ? null : 'other nodes lack replicas';",
  replace: 'return null;',
};

export const POOL_BUGS = [
  {
    name: 'BudgetIsAlwaysOne',
    scenario: 'poolKeepsRecords',
    what: 'as up to release 0.5.0, a ready pod on an empty disk lets the next host be replaced',
    foundBy: ['NoRecordLost'],
    changes: [
      {
        file: 'operator/desired/policies.ts',
        find: 'Closed: { maxUnavailable: 0,',
        replace: 'Closed: { maxUnavailable: 1,',
      },
      NO_DISK_NEEDED,
    ],
  },
  {
    name: 'AdmitsBeforeBudgetIsObserved',
    scenario: 'crashLoopDrained',
    what: 'an empty disk is admitted in the pass that closes the budget',
    foundBy: ['ClosesBudgetFirst'],
    changes: [{ file: BUDGET, find: 'return isObserved && metadata', replace: 'return metadata' }],
  },
  {
    name: 'GivesUpDiskDuringRefill',
    scenario: 'forcedOut',
    what: 'a second disk is given up while the first is being refilled',
    foundBy: ['OneCopyMissing'],
    changes: [NO_DISK_NEEDED],
  },
  {
    name: 'EvictsUnreadyLastReplica',
    scenario: 'lastReplicaUnready',
    what: 'any stuck pod may be evicted',
    foundBy: ['NoRecordLost'],
    changes: [
      {
        file: BUDGET,
        find: 'members.every(isSpare)',
        replace: 'true',
      },
    ],
  },
  {
    name: 'CrashLoopBlocksDrains',
    scenario: 'crashLoopDrained',
    what: 'no stuck pod may be evicted',
    foundBy: ['Converges'],
    changes: [{ file: BUDGET, find: "? 'UnreadyOnly' :", replace: "? 'Closed' :" }],
  },
  {
    name: 'RolloutEvictsUnderClosedBudget',
    scenario: 'rolledWhileClosed',
    what: 'a rollout waits for a budget that never opens',
    foundBy: ['Converges'],
    changes: [{ file: BUDGET, find: 'isWithinBudget: false', replace: 'isWithinBudget: true' }],
  },
  {
    name: 'AvailableWithoutRecords',
    scenario: 'lastReplicaUnready',
    what: 'Available is True while records are unreadable',
    foundBy: ['SignalsAreTrue'],
    changes: [
      {
        file: 'operator/plan/conditions.ts',
        find: "if (unreadable !== null) return ['False', ...unreadable];",
        replace: '',
      },
    ],
  },
  {
    name: 'SurvivesOnLastReplica',
    scenario: 'lastReplicaUnready',
    what: 'SurvivesHostLoss is True while one disk has the last replica',
    foundBy: ['SignalsAreTrue'],
    changes: [
      {
        file: 'operator/plan/survival.ts',
        find: 'return hasLastReplica(situation) ?',
        replace: 'return false ?',
      },
    ],
  },
  {
    name: 'FullyReplicatedOnceReady',
    scenario: 'forcedOut',
    what: 'FullyReplicated is True during a refill',
    foundBy: ['SignalsAreTrue'],
    changes: [
      {
        file: 'operator/plan/replication/report.ts',
        find: '(status.replication ?? null)',
        replace: "{ ...status.replication, state: 'Complete' }",
      },
    ],
  },
  {
    name: 'EvictsSoleReplicas',
    scenario: 'allCordoned',
    what: 'as in release 0.6.0, topics with one replica do not close the budget',
    foundBy: ['NoRecordLost'],
    changes: [
      {
        file: 'operator/plan/replication/budget.ts',
        find: ' && !guardsSoleReplicas(situation)',
        replace: '',
      },
    ],
  },
  {
    name: 'ExemptsBeforeEvacuation',
    scenario: 'laggardDrained',
    what: 'a pod may be evicted while its sole replicas are moving',
    foundBy: ['NoRecordLost'],
    changes: [
      {
        file: 'operator/plan/drains/drains.ts',
        find: 'if (awaitsEvacuation(situation, mates)) return false;',
        replace: '',
      },
    ],
  },
  {
    name: 'ExemptsNeededPod',
    scenario: 'drainedBesideLaggard',
    what: 'a healthy pod may be evicted while another node lags',
    foundBy: ['OneCopyMissing'],
    changes: [
      {
        file: 'operator/plan/drains/drains.ts',
        find: '.filter((place) => isSpare(situation, place))',
        replace: '',
      },
      {
        file: 'operator/plan/drains/drains.ts',
        find: 'member?.isCaughtUp !== false',
        replace: 'true',
      },
    ],
  },
  {
    name: 'TurnNeverEnds',
    scenario: 'allCordoned',
    what: 'only the first cordoned host may ever be drained',
    foundBy: ['FinishesUnattended'],
    changes: [
      { file: 'operator/plan/drains/drains.ts', find: 'last + Number(isOver)', replace: 'last' },
    ],
  },
  {
    name: 'SoleReplicasBlockHealing',
    scenario: 'soleReplicasVanish',
    what: 'as in release 0.6.0, a topic with one replica keeps a node from getting a new disk',
    foundBy: ['FinishesUnattended'],
    changes: [
      {
        file: 'operator/plan/replication/report.ts',
        find: 'disk.irreplaceable.segments === disk.unreplicated',
        replace: 'false',
      },
    ],
  },
  {
    name: 'ErasesLastReplicas',
    scenario: 'soleReplicasReturn',
    what: 'a retained volume is erased although no other disk has its records',
    foundBy: ['NoRecordLost'],
    changes: [
      {
        file: 'operator/apply/retainedVolumes.ts',
        find: 'wasErasable && isRedundant === true',
        replace: 'wasErasable',
      },
    ],
  },
] as const;
