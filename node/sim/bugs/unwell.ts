/** Planted bugs in the treatment of unwell nodes (U1-U6). */
import type { PlantedBug } from './types.ts';

const HEALTH = 'node/peers/health';

export const UNWELL_BUGS: readonly PlantedBug[] = [
  {
    name: 'SlowAmongSlowDegraded',
    rule: 'U1',
    what: 'a node is degraded although all are as slow',
    foundBy: ['RightNodeDegraded'],
    focus: 'unwellHost',
    seeds: 100,
    knownSeed: 13,
    changes: [{ file: `${HEALTH}/verdict.ts`, find: 'limitOfMost(othersMs())', replace: '0' }],
  },
  {
    name: 'DegradedLeaderAwaited',
    rule: 'U3',
    what: 'a degraded node keeps the segments that it cannot close',
    foundBy: ['ProgressInFault'],
    focus: 'unwellHost',
    seeds: 100,
    knownSeed: 32,
    changes: [{ file: `${HEALTH}/health.ts`, find: '>= HANDOVER_MS_MAX', replace: '< 0' }],
  },
  {
    name: 'CutOffNodeKeepsClients',
    rule: 'U4',
    what: 'a node that is cut off keeps its Kafka clients waiting',
    foundBy: ['ProgressInFault'],
    focus: 'unwellHost',
    seeds: 30,
    changes: [
      { file: 'node/frontends/clientRelease.ts', find: 'health.isCutOff', replace: 'false' },
    ],
  },
  {
    name: 'ReleasedBatchStored',
    rule: 'U4',
    what: 'a node keeps the batches of the clients that it has sent away',
    foundBy: ['AppendOrder'],
    focus: 'unwellHost',
    seeds: 120,
    knownSeed: 11,
    changes: [{ file: 'node/services/backend.ts', find: 'this.#queues.release();', replace: '' }],
  },
  {
    name: 'LateLeaderKeepsWork',
    rule: 'U1',
    what: 'round trips are compared only with a constant',
    foundBy: ['ProgressInFault', 'SignalsTrue'],
    focus: 'unwellHost',
    seeds: 100,
    knownSeed: 26,
    changes: [
      {
        file: `${HEALTH}/roundTrips.ts`,
        find: 'Math.max(0, delayMs - allowedMs) / 2',
        replace: '0',
      },
    ],
  },
  {
    name: 'UnsharedVerdictKept',
    rule: 'U5',
    what: 'a former leader keeps a verdict that the new one lacks',
    foundBy: ['RightNodeDegraded'],
    focus: 'unwellHost',
    seeds: 100,
    knownSeed: 24,
    changes: [{ file: `${HEALTH}/health.ts`, find: 'this.#unconfirmedCount + 1', replace: '0' }],
  },
  {
    name: 'CrowdedNodeDegraded',
    rule: 'U6',
    what: 'a node is degraded although the others lack CPU too',
    foundBy: ['RightNodeDegraded'],
    focus: 'unwellHost',
    seeds: 150,
    knownSeed: 18,
    changes: [{ file: `${HEALTH}/assessor.ts`, find: '!isStarved && ', replace: '' }],
  },
  {
    name: 'FutileDegradationRepeated',
    rule: 'U6',
    what: 'one node after the other is degraded for the same work',
    foundBy: ['RightNodeDegraded'],
    focus: 'unwellHost',
    seeds: 300,
    knownSeed: 38,
    changes: [
      {
        file: `${HEALTH}/assessor.ts`,
        find: 'this.#probation.isCoolingDown(suspectId, this.#nowMs)',
        replace: 'false',
      },
    ],
  },
];
