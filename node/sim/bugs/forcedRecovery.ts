/** Planted bugs of the recovery from one surviving disk (ADR 0201). */
import type { PlantedBug } from './types.ts';

export const FORCED_RECOVERY_BUGS: readonly PlantedBug[] = [
  {
    name: 'RecoveryReusesOffsets',
    focus: 'forcedRecovery',
    rule: 'F1',
    what: 'a recovered partition continues where the survivor ends',
    foundBy: ['OffsetNeverReused'],
    seeds: 40,
    knownSeed: 1,
    changes: [
      {
        file: 'node/rescue/rewrite.ts',
        find: 'skipOffsets(unknownFrom, used, this.#input)',
        replace: 'unknownFrom',
      },
    ],
  },
  {
    name: 'RecoveryReusesSegmentIds',
    focus: 'forcedRecovery',
    rule: 'F1',
    what: 'a forced recovery skips no segment ids',
    foundBy: ['IdNeverReused'],
    seeds: 40,
    knownSeed: 9,
    changes: [
      {
        file: 'node/rescue/rewrite.ts',
        find: "skipAhead('segmentId', known, skipped)",
        replace: 'known + 1',
      },
    ],
  },
  {
    name: 'RecoveryReusesTopicIds',
    focus: 'forcedRecovery',
    rule: 'F1',
    what: 'a forced recovery skips no topic ids',
    foundBy: ['IdNeverReused'],
    seeds: 40,
    knownSeed: 4,
    changes: [
      {
        file: 'node/rescue/rewrite.ts',
        find: "skipAhead('topicId', state.nextTopicId, skipped)",
        replace: 'state.nextTopicId',
      },
    ],
  },
  {
    name: 'RecoveryReusesProducerIds',
    focus: 'forcedRecovery',
    rule: 'F1',
    what: 'a forced recovery skips no producer ids',
    foundBy: ['IdNeverReused'],
    seeds: 40,
    knownSeed: 2,
    changes: [
      {
        file: 'node/rescue/rewrite.ts',
        find: "skipAhead('producerId', state.nextProducerId, skipped)",
        replace: 'state.nextProducerId',
      },
    ],
  },
  {
    name: 'RecoveryDropsUnknown',
    focus: 'forcedRecovery',
    rule: 'F2',
    what: 'a forced recovery ignores segments that are newer than its metadata',
    foundBy: ['SurvivorKept'],
    seeds: 100,
    knownSeed: 32,
    changes: [
      {
        file: 'node/rescue/inventory.ts',
        find: 'return segmentId < metadata.nextSegmentId;',
        replace: 'return true;',
      },
    ],
  },
  {
    name: 'RecoveryStopsAtDamage',
    focus: 'forcedRecovery',
    rule: 'F2',
    what: 'a forced recovery drops the intact records behind damage',
    foundBy: ['SurvivorKept'],
    seeds: 40,
    knownSeed: 6,
    changes: [
      {
        file: 'node/rescue/intactRecords.ts',
        find: '?? afterDamage(replica, { from: at, to: end })',
        replace: '?? end',
      },
    ],
  },
  {
    name: 'RecoveryKeepsLostEnd',
    focus: 'forcedRecovery',
    rule: 'F3',
    what: 'a recovered segment keeps an end that no replica reaches',
    foundBy: ['Progress'],
    seeds: 40,
    knownSeed: 3,
    changes: [
      {
        file: 'node/rescue/rewrite.ts',
        find: 'run: held.get(segment.segmentId) ?? noRun(segment)',
        replace:
          'run: held.get(segment.segmentId) ?? { ...noRun(segment), to: segment.endOffset ?? segment.baseOffset }',
      },
    ],
  },
  {
    name: 'NoGeneration',
    focus: 'forcedRecovery',
    rule: 'F4',
    what: 'recovered nodes talk to those of the earlier generation',
    foundBy: ['OneCluster'],
    seeds: 40,
    knownSeed: 2,
    changes: [
      {
        file: 'node/walrusNode.ts',
        find: 'this.clusterId + this.#generation.name',
        replace: 'this.clusterId',
      },
    ],
  },
  {
    name: 'QuorumGivesWay',
    focus: 'forcedRecovery',
    rule: 'F4',
    what: 'nodes with a working quorum join a recovered node',
    foundBy: ['QuorumStays'],
    seeds: 40,
    knownSeed: 3,
    changes: [
      {
        file: 'node/start/generationWatch.ts',
        find: "standing === null && own.phase !== 'Empty'",
        replace: 'false',
      },
      {
        file: 'node/peers/rivalry.ts',
        find: "if (own.hasQuorum) return peer.hasMostNodes ? 'Split' : 'Stay';",
        replace: "if (own.hasQuorum) return 'Join';",
      },
    ],
  },
  {
    name: 'RejectionForgotten',
    focus: 'forcedRecovery',
    rule: 'F4',
    what: 'a disk does not record that a working quorum has rejected it',
    foundBy: ['OneCluster'],
    seeds: 40,
    knownSeed: 3,
    changes: [
      {
        file: 'node/start/diskGeneration.ts',
        find: "mark(this.#world.disk, 'rejected', this.#name);",
        replace: '',
      },
    ],
  },
  {
    name: 'LostDisksElect',
    focus: 'forcedRecovery',
    rule: 'F4',
    what: 'lost disks that return together get the time to elect a leader',
    foundBy: ['OneCluster'],
    seeds: 40,
    knownSeed: 3,
    changes: [
      {
        file: 'node/peers/rivalry.ts',
        find: 'isReplaced || own.hasWaited',
        replace: 'own.hasWaited',
      },
    ],
  },
  {
    name: 'RecoveryWithoutMarker',
    focus: 'forcedRecovery',
    rule: 'F5',
    what: 'a forced recovery does not record that it has begun',
    foundBy: ['OneCluster'],
    seeds: 40,
    knownSeed: 2,
    changes: [
      { file: 'node/rescue/recover.ts', find: "mark(disk, 'recovering', next);", replace: '' },
    ],
  },
  {
    name: 'ReturningDiskOffersNothing',
    focus: 'forcedRecovery',
    rule: 'F6',
    what: 'a surviving disk joins like an empty one',
    foundBy: ['SurvivorKept', 'AcknowledgedNotLost'],
    seeds: 40,
    knownSeed: 1,
    changes: [
      {
        file: 'node/start/replicaRestore.ts',
        find: 'if (offers.length === 0) return;',
        replace: 'if (offers.length >= 0) return;',
      },
    ],
  },
  {
    name: 'ReturningDiskDropsStrays',
    focus: 'forcedRecovery',
    rule: 'F6',
    what: 'a surviving disk deletes the records that fit no hole',
    foundBy: ['SurvivorKept'],
    seeds: 40,
    knownSeed: 6,
    changes: [
      {
        file: 'node/start/replicaRestore.ts',
        find: 'if (this.#isMissing(each)) await',
        replace: 'if (false) await',
      },
    ],
  },
  {
    name: 'ReaderPassesOpenHole',
    focus: 'forcedRecovery',
    rule: 'F7',
    what: 'readers skip a hole while disks are still awaited',
    foundBy: ['NoneSkipped'],
    seeds: 40,
    knownSeed: 1,
    changes: [
      {
        file: 'node/log/read/logReader.ts',
        find: 'metadata.awaitedNodes.size > 0',
        replace: 'false',
      },
    ],
  },
];
