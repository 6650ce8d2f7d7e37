/** Planted bugs in the handling of shared hosts. See bugs.ts. */

export const HOST_BUGS = [
  {
    name: 'BudgetCountsHostOfPods',
    scenario: 'without an operator, drains take one pod',
    what: 'the budget allows as many evictions as a host has pods',
    foundBy: ['OneAtATime', 'OneHostAtATime'],
    changes: [
      {
        file: 'operator/desired/policies.ts',
        find: 'Open: { maxUnavailable: 1,',
        replace: 'Open: { maxUnavailable: 2,',
      },
    ],
  },
  {
    name: 'VacatesUncordonedHost',
    scenario: 'neither a cordon nor an unschedulable pod is a drain',
    what: 'an unschedulable pod takes down the rest of its host',
    foundBy: ['StopsOnlyDrained'],
    changes: [
      {
        file: 'operator/observe/drainingHosts.ts',
        find: 'return unschedulable ||',
        replace: 'return true ||',
      },
    ],
  },
  {
    name: 'VacatesBesideDownNode',
    scenario: 'a drain waits for a node on another host',
    what: 'a drain is completed while a node on another host is down',
    foundBy: ['OneHostAtATime'],
    changes: [
      {
        file: 'operator/plan/hosts/hostDrain.ts',
        find: 'if (away !== undefined)',
        replace: 'if (false)',
      },
      {
        file: 'operator/plan/hosts/hostVerdict.ts',
        find: 'if (away.length > 0)',
        replace: 'if (false)',
      },
      {
        file: 'operator/plan/hosts/hostVerdict.ts',
        find: 'risk.isHostRedundant === true ?',
        replace: 'true ?',
      },
    ],
  },
  {
    name: 'VacatesDuringRefill',
    scenario: 'a drain waits for a refill',
    what: 'a drain is completed while another host is being refilled',
    foundBy: ['OneCopyMissing'],
    changes: [
      {
        file: 'operator/plan/hosts/hostVerdict.ts',
        find: 'risk.isHostRedundant === true ?',
        replace: 'true ?',
      },
    ],
  },
  {
    name: 'VacatesCriticalHost',
    scenario: 'a host with most voters is not drained',
    what: 'a critical host is not recognized behind its zone',
    foundBy: ['KeepsQuorum'],
    changes: [
      {
        file: 'operator/plan/hosts/hostVerdict.ts',
        find: "name.split('/').at(-1) === host",
        replace: 'name === host',
      },
    ],
  },
  {
    name: 'OpensBudgetBeforeSpread',
    scenario: 'a host with most voters is not drained',
    what: 'a drain begins that cannot be completed',
    foundBy: ['SignalsAreTrue', 'SpreadsFirst'],
    changes: [
      {
        file: 'operator/plan/hosts/hostVerdict.ts',
        find: 'if (domains.host.critical.length > 0)',
        replace: 'if (false)',
      },
    ],
  },
  {
    name: 'RestartsCriticalHost',
    scenario: 'a host with most voters restarts pod by pod',
    what: 'nodes restart together because each of them alone may',
    foundBy: ['KeepsQuorum'],
    changes: [
      {
        file: 'operator/plan/hosts/hostVerdict.ts',
        find: "name.split('/').at(-1) === host",
        replace: 'name === host',
      },
      { file: 'operator/plan/hosts/hostRestart.ts', find: 'return isSpread &&', replace: 'return' },
    ],
  },
  {
    name: 'TriesRevisionOnWholeHost',
    scenario: 'a failing revision stops one pod',
    what: 'an unproven revision goes to a whole host',
    foundBy: ['StopsWhereItFails'],
    changes: [
      { file: 'operator/plan/hosts/hostRestart.ts', find: 'isCurrent && isWhole', replace: 'true' },
    ],
  },
  {
    name: 'SlowPodKeepsOldRevision',
    scenario: 'a pod that is slow to stop restarts once',
    what: 'only the first pod of a host is waited for',
    foundBy: ['RestartsOnce'],
    changes: [
      {
        file: 'operator/plan/rollout/replacing.ts',
        find: 'hasMates && pods.some(isStopping)',
        replace: 'false',
      },
    ],
  },
  {
    name: 'GivesUpHostDuringRefill',
    scenario: 'a second lost host waits for the refill',
    what: 'the disks of a second host are given up during a refill',
    foundBy: ['OneCopyMissing'],
    changes: [
      {
        file: 'operator/plan/replication/report.ts',
        find: 'isByHost && risk.isHostRedundant === true',
        replace: 'isByHost',
      },
    ],
  },
  {
    name: 'CrowdsRemainingHosts',
    scenario: 'replicas wait for a late replacement host',
    what: 'all disks of a host are given up before there is a new one',
    foundBy: ['KeepsHostsApart'],
    changes: [
      {
        file: 'operator/plan/hosts/lostHost.ts',
        find: 'return isAnyReturning &&',
        replace: 'return false &&',
      },
    ],
  },
  {
    name: 'VacatesLeader',
    scenario: 'without an operator, drains take one pod',
    what: 'the metadata leader stops with its host without handing over',
    foundBy: ['LeaderMovesFirst'],
    changes: [
      {
        file: 'operator/plan/hosts/hostDrain.ts',
        find: "handOverFrom(situation, host, 'Recover') ??",
        replace: '',
      },
    ],
  },
] as const;
