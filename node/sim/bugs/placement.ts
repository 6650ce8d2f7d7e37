/** Planted bugs of the placement over zones and hosts. */
import type { PlantedBug } from './types.ts';

export const PLACEMENT_BUGS: readonly PlantedBug[] = [
  {
    name: 'OpenOnSameHost',
    focus: 'loseHost',
    rule: 'Z1',
    what: 'while a host is down, new segments put two replicas on another one',
    foundBy: ['HostsApart'],
    seeds: 30,
    knownSeed: 1,
    changes: [
      {
        file: 'node/controller/placement/failureDomains.ts',
        find: 'const UNHEALTHY = STEP ** 4;',
        replace: 'const UNHEALTHY = STEP ** 6;',
      },
    ],
  },
  {
    name: 'RepairOnSameHost',
    focus: 'loseHost',
    rule: 'Z1',
    what: 'a repair goes to a host that has a replica, instead of waiting for a free one',
    foundBy: ['HostsApart'],
    seeds: 30,
    knownSeed: 1,
    changes: [
      {
        file: 'node/controller/placement/replicationPlan.ts',
        find: 'onFreestHosts(pool, siblings)',
        replace: 'pool',
      },
    ],
  },
  {
    name: 'ZonesIgnored',
    focus: 'loseZone',
    rule: 'Z2',
    what: 'the placement rule ignores zones',
    foundBy: ['SpreadKept', 'SpreadRestored'],
    seeds: 30,
    knownSeed: 1,
    changes: [
      {
        file: 'node/controller/placement/failureDomains.ts',
        find: 'const SAME_ZONE = STEP ** 2;',
        replace: 'const SAME_ZONE = 0;',
      },
    ],
  },
  {
    name: 'OpenSegmentsStayCrowded',
    focus: 'loseZone',
    rule: 'Z3',
    what: 'open segments are not rolled when a zone returns',
    foundBy: ['SpreadRestored'],
    seeds: 30,
    knownSeed: 1,
    changes: [
      {
        file: 'node/controller/placement/spreader.ts',
        find: 'this.#options.roller.ask(segment);',
        replace: '',
      },
    ],
  },
  {
    name: 'SealedSegmentsStayCrowded',
    focus: 'loseZone',
    rule: 'Z3',
    what: 'replicas of sealed segments are not moved when a zone returns',
    foundBy: ['SpreadRestored'],
    seeds: 30,
    knownSeed: 1,
    changes: [
      {
        file: 'node/controller/placement/spreader.ts',
        find: 'spreadOut(view, sealed)',
        replace: 'spreadOut(view, [])',
      },
    ],
  },
  {
    name: 'BalanceUndoesSpread',
    focus: 'loseZone',
    rule: 'Z4',
    what: 'balancing moves a replica into a zone that has one',
    foundBy: ['SpreadKept'],
    seeds: 30,
    knownSeed: 1,
    changes: [
      {
        file: 'node/controller/placement/movePlan.ts',
        find: 'crowding(target, replica.siblings) <= before',
        replace: 'true',
      },
    ],
  },
  {
    name: 'LoadUndoesSpread',
    focus: 'shiftingLoad',
    rule: 'Z4',
    what: 'a move by load overrides the placement rule',
    foundBy: ['SpreadKept'],
    seeds: 6,
    knownSeed: 2,
    changes: [
      {
        file: 'node/controller/balance/moveSearch.ts',
        find: 'this.#isWorsePlaced(layout, before)',
        replace: 'false',
      },
      {
        file: 'node/controller/balance/moveSearch.ts',
        find: 'OTHER_ZONE_FACTOR = 0.7',
        replace: 'OTHER_ZONE_FACTOR = 2',
      },
      {
        file: 'node/controller/placement/placement.ts',
        find: '(pool, replicas, penalty)',
        replace: '(pool, replicas, wanted.length > 1 ? () => 0 : penalty)',
      },
    ],
  },
  {
    name: 'MoveNotAdvised',
    focus: 'shiftingLoad',
    rule: 'balancing',
    what: 'the placement ignores where a move is to go',
    foundBy: ['LoadSpread'],
    seeds: 6,
    knownSeed: 2,
    changes: [
      {
        file: 'node/controller/balance/balancer.ts',
        find: 'if (partition === undefined) return { wanted };',
        replace: 'if (partition === undefined || wanted !== undefined) return {};',
      },
    ],
  },
  {
    name: 'SpikeMoves',
    focus: 'shiftingLoad',
    rule: 'balancing',
    what: 'the highest sample counts, instead of the median',
    foundBy: ['BalancingCalm'],
    seeds: 6,
    knownSeed: 2,
    changes: [
      {
        file: 'node/controller/balance/movingMedian.ts',
        find: '[MAJORITY_SAMPLES - 1]',
        replace: '[WINDOW_SAMPLES - 1]',
      },
    ],
  },
  {
    name: 'LightLoadMoves',
    focus: 'shiftingLoad',
    rule: 'balancing',
    what: 'load moves off nodes that are under no pressure',
    foundBy: ['BalancingCalm'],
    seeds: 6,
    knownSeed: 2,
    changes: [
      {
        file: 'node/controller/balance/movePlanner.ts',
        find: 'pressuredIds.includes(from) || newcomerIds.includes(to)',
        replace: 'true',
      },
    ],
  },
  {
    name: 'HotPartitionPassedAround',
    focus: 'shiftingLoad',
    rule: 'balancing',
    what: 'a move need not leave its target below its source',
    foundBy: ['BalancingCalm', 'LoadSpread'],
    seeds: 6,
    knownSeed: 2,
    changes: [
      {
        file: 'node/controller/balance/moveSearch.ts',
        find: 'Math.min(shed, fromLoad - toLoad - taken)',
        replace: 'shed',
      },
      {
        file: 'node/controller/balance/moveSearch.ts',
        find: 'shed * (fromLoad - toLoad - taken)',
        replace: 'shed',
      },
    ],
  },
  {
    name: 'VotersStayCrowded',
    focus: 'loseHost',
    rule: 'Z5',
    what: 'a voter that shares its host or zone is never exchanged',
    foundBy: ['SpreadRestored'],
    seeds: 30,
    knownSeed: 1,
    changes: [
      {
        file: 'node/controller/membership.ts',
        find: 'return betterVoter(status, nodes);',
        replace: 'return null;',
      },
    ],
  },
  {
    name: 'SurvivalOverstated',
    focus: 'loseZone',
    rule: 'Z6',
    what: 'the status takes one surviving replica of an open segment for a quorum',
    foundBy: ['SurvivesAsReported'],
    seeds: 100,
    knownSeed: 3,
    changes: [
      {
        file: 'node/controller/placement/survival.ts',
        find: 'upAt(segment.ensemble), segment.ackQuorum',
        replace: 'upAt(segment.ensemble), 1',
      },
    ],
  },
];
