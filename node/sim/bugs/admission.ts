/** Planted bugs of admission: what a disk that has lost something may still do (ADR 0011, 0121). */
import type { SourceChange } from '../../../base/testing/plant.ts';
import type { PlantedBug } from './types.ts';

const ADMISSION = 'node/start/bootAdmission.ts';

/**
 * The metadata also refuses such a disk if a member has applied the later start. This second check
 * is removed here.
 */
const WITHOUT_METADATA: SourceChange = {
  file: ADMISSION,
  find: 'if (disk === undefined) return undefined;',
  replace: 'if (disk === undefined || disk.bootEpoch > 0) return undefined;',
};

/**
 * A server that has forgotten its promise and makes another one is admitted. This leads to two
 * leaders, or to two commands at one index.
 */
const TWO_WORDS: PlantedBug['foundBy'] = [
  'RuinedDiskRefused',
  'ElectionSafety',
  'StateMachineSafety',
];

export const ADMISSION_BUGS: readonly PlantedBug[] = [
  {
    name: 'PromiseBeforeAdmission',
    focus: 'putBackVoter',
    rule: 'I2',
    what: 'a server votes and acknowledges before its boot is admitted',
    foundBy: TWO_WORDS,
    seeds: 20,
    knownSeed: 3,
    changes: [
      {
        file: 'node/raft/send.ts',
        find: "if (!raft.isAdmitted && message.type !== 'ReadIndexRequest') return;",
        replace: '',
      },
      {
        file: 'node/raft/recv/requestVote.ts',
        find: 'if (!raft.isAdmitted) return; // it may not even record a vote',
        replace: '',
      },
    ],
  },
  {
    name: 'EpochRisesWithEachAttempt',
    focus: 'putBackVoter',
    rule: 'I2',
    what: 'each retry of a rejected boot raises the boot epoch, until it is admitted',
    foundBy: TWO_WORDS,
    seeds: 20,
    knownSeed: 2,
    changes: [
      {
        file: 'node/raft/boot/boot.ts',
        find: 'if (last?.isAdmitted === false) return last;',
        replace: '',
      },
      WITHOUT_METADATA,
    ],
  },
  {
    name: 'CountsByOwnConfiguration',
    focus: 'promotedUnaware',
    rule: 'I2',
    what: 'a server counts admissions by the configuration in its own log, although a response has shown a newer one',
    foundBy: ['Progress'],
    seeds: 20,
    changes: [
      {
        file: 'node/raft/boot/admission.ts',
        find: 'if (isNewerConfiguration(configuration, newest) && !this.#isAlone(configuration))',
        replace:
          'if (own.index === 0 && isNewerConfiguration(configuration, newest) && !this.#isAlone(configuration))',
      },
    ],
  },
  {
    name: 'AmnesiacDiskVotes',
    focus: 'emptyVoter',
    rule: 'I3',
    what: 'a voter with an emptied Raft log takes itself for a new server, and votes',
    foundBy: TWO_WORDS,
    seeds: 20,
    changes: [
      {
        file: 'node/raft/driver/openLog.ts',
        find: 'if (isEmpty && hasHistory) throw emptied(options.directory);',
        replace: '',
      },
      {
        file: 'node/raft/boot/admission.ts',
        find: "if (voters.length === 0) return { type: 'Waiting' };",
        replace: "if (voters.length === 0) return { type: 'Admitted' };",
      },
    ],
  },
];
