import { expect, test } from '@jest/globals';
import { allFound, runTrials } from '../../base/testing/plantedTrials.ts';
import type { TrialBugs } from '../../base/testing/plantedTrials.ts';
import { TIERING_TRIALS } from '../testing/tiering/tieringTrials.ts';

const TIERING = 'node/tiering';
const BACKUP = 'node/backup';

const BUGS: TrialBugs = {
  DeleteOnUnknownOutcome: {
    file: `${TIERING}/runStep.ts`,
    find: 'proposeOrThrow(services.metadata, await prepare(services, at, step))',
    replace: `prepare(services, at, step).then((command) => proposeOrThrow(services.metadata, command)
      .catch(() => services.stores.delete(0, [services.stores.keyOf(at, command.extent, 0)])))`,
    trial: 'proposals with',
  },
  LateAttemptAccepted: {
    file: 'node/state/tiering/uploads.ts',
    find: 'attemptCount !== remote.attemptCount',
    replace: 'false',
    trial: 'proposals with',
  },
  DropBeforeFinish: {
    file: `${TIERING}/objectWriter.ts`,
    find: 'Promise.all(this.#puts)',
    replace: 'null',
    trial: 'an outage',
  },
  AbortsFromOtherTier: {
    file: `${TIERING}/remoteReader.ts`,
    find: '!aborted.has(baseOffset)',
    replace: 'true',
    trial: 'aborted records',
  },
  UnlistedObjectDeleted: {
    file: `${BACKUP}/garbageCollection.ts`,
    find: '[backupKeys(clusterId, backup).snapshot]',
    replace: `(await stores.list(0, clusterId + '/backups/')).filter((key) =>
      !others.some((each) => backupKeys(clusterId, each).snapshot === key))`,
    trial: 'retention deletes',
  },
  DeletedUnderBackup: {
    file: `${BACKUP}/garbageCollection.ts`,
    find: 'settleTombstones(options, { backup, successor }, nowMs)',
    replace: 'settleTombstones(options, { backup: backups.at(-2), successor }, nowMs)',
    trial: 'retention deletes',
  },
  AttemptsShareKey: {
    file: `${TIERING}/objectWriter.ts`,
    find: 'randomHex(random, 8)',
    replace: "String(from).padStart(15, '0') + Math.sign(sizeBytes)",
    trial: 'compaction waits',
  },
  CorruptObjectServed: {
    file: `${TIERING}/downloads.ts`,
    find: 'crc32c(bytes) === crc',
    replace: 'true',
    trial: 'missing and corrupt',
  },
  CompactedBeforeUpload: {
    file: 'node/compaction/passPlan.ts',
    find: 'awaitsUpload(metadata, record, segment)',
    replace: 'false',
    trial: 'compaction waits',
  },
  RestoreReusesOffsets: {
    file: 'node/rescue/rewrite.ts',
    find: 'skipOffsets(unknownFrom, used, this.#input)',
    replace: 'unknownFrom',
    trial: 'a restore has',
  },
  RestoreDeletesOriginal: {
    file: `${BACKUP}/adoption.ts`,
    find: 'policy.adoptsObjects',
    replace: 'true',
    trial: 'a restore has',
  },
};

test('tiered storage keeps its guarantees, and each planted bug breaks one', async () => {
  const modules = { TIERING_TRIALS: 'node/testing/tiering/tieringTrials.ts' };
  expect(await runTrials(modules, BUGS)).toEqual(allFound(TIERING_TRIALS, BUGS));
});
