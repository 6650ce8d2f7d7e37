/** Planted bugs of backups. */
import type { PlantedBug } from './types.ts';

const BACKUP = 'node/backup';
const VERDICT = 'node/start/foundingVerdict.ts';

export const BACKUP_BUGS: readonly PlantedBug[] = [
  {
    name: 'EndsNotedEarly',
    rule: 'C7',
    what: 'a cut takes the log ends of the command before it',
    foundBy: ['CutComplete', 'CutWhole', 'CutOffsets'],
    focus: 'restoredBank',
    seeds: 40,
    knownSeed: 5,
    changes: [
      {
        file: `${BACKUP}/backups.ts`,
        find: "if (command.type === 'Cut') this.#tails.note(index);",
        replace: "if (command.type !== 'Cut') this.#tails.note(index + 1);",
      },
    ],
  },
  {
    name: 'ManifestBeforeTail',
    rule: 'C7',
    what: 'a node reports its tails before the store has them',
    foundBy: ['ObjectsKept', 'Restorable'],
    focus: 'restoredBank',
    seeds: 8,
    changes: [
      { file: `${BACKUP}/tailWriter.ts`, find: 'await Promise.all(this.#puts);', replace: '' },
    ],
  },
  {
    name: 'TailDeletedEarly',
    rule: 'C8',
    what: 'tails are deleted with the first backup that needs them, not the last',
    foundBy: ['ObjectsKept', 'Restorable'],
    focus: 'restoredBank',
    seeds: 8,
    changes: [
      { file: `${BACKUP}/garbageCollection.ts`, find: '!needed.has(each)', replace: 'true' },
    ],
  },
  {
    name: 'OwedMarkersOmitted',
    rule: 'C7',
    what: 'a restore does not write the markers that were owed at its cut',
    foundBy: ['CutWhole', 'CutPrefix', 'CutComplete', 'CutOffsets'],
    focus: 'restoredBank',
    seeds: 20,
    changes: [{ file: 'node/restore/restoreTails.ts', find: 'of manifest.owed', replace: 'of []' }],
  },
  {
    name: 'CloneDeletes',
    rule: 'C6',
    what: 'a copy of the disks ignores the backups of its original',
    foundBy: ['CloneHarmless'],
    focus: 'clonedDisks',
    seeds: 8,
    changes: [{ file: `${BACKUP}/ownership.ts`, find: 'traces.length === 0', replace: 'true' }],
  },
  {
    name: 'FoundsBesideBackup',
    rule: 'C10',
    what: 'nodes with empty disks create a cluster beside their own backup',
    foundBy: ['RightCluster'],
    focus: 'disasters',
    seeds: 20,
    knownSeed: 4,
    changes: [{ file: VERDICT, find: 'return mayHaveRunHere;', replace: 'return false;' }],
  },
  {
    name: 'RestoresSuperseded',
    rule: 'C10',
    what: 'the settings of the last restore bring back the backup that it began with',
    foundBy: ['RightCluster'],
    focus: 'disasters',
    seeds: 30,
    changes: [{ file: VERDICT, find: 'ancestor.isAdopted || !ranBeside', replace: 'false' }],
  },
  {
    name: 'VerifiedUnseen',
    rule: 'C11',
    what: 'the quick verification passes although an uploaded segment is missing',
    foundBy: ['PromiseKept'],
    focus: 'disasters',
    seeds: 20,
    changes: [
      {
        file: `${BACKUP}/objectAudit.ts`,
        find: 'this.#lookUp(at, extent, listings)',
        replace: 'true',
      },
    ],
  },
  {
    name: 'LeaderRetentionApplies',
    rule: 'C9',
    what: "backups expire by the metadata leader's own retention",
    foundBy: ['BackupIntact'],
    focus: 'disasters',
    seeds: 10,
    changes: [
      { file: 'node/state/policies.ts', find: 'rank(value) > rank(applied)', replace: 'false' },
    ],
  },
  {
    name: 'SuccessorIgnored',
    rule: 'C5',
    what: 'an original that returns deletes objects that its successor has adopted',
    foundBy: ['BackupIntact'],
    focus: 'disasters',
    seeds: 40,
    changes: [{ file: `${BACKUP}/ownership.ts`, find: 'successors.length === 0', replace: 'true' }],
  },
];
