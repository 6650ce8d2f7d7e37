import { expect, test } from '@jest/globals';
import { allFound, runTrials, type TrialBugs } from '../../../base/testing/plantedTrials.ts';
import { EMBEDDED_TRIALS } from '../testing/embeddedTrials.ts';

const FOLDER = 'node/storage/embedded';

const BUGS: TrialBugs = {
  GapKept: {
    file: `${FOLDER}/topicLog.ts`,
    find: 'gap >= 0',
    replace: 'false',
    trial: 'the store',
  },
  DurableBehindAGap: {
    file: `${FOLDER}/topicLog.ts`,
    find: '(this.entry.segments.find(isBeingWritten) ?? this.last).durableTail',
    replace: 'this.last.durableTail',
    trial: 'the store',
  },
  FastestCursorDecides: {
    file: `${FOLDER}/topicLog.ts`,
    find: 'Math.min(slowest, state.offset)',
    replace: 'state.offset',
    trial: 'the store',
  },
  CommitNotWritten: {
    file: `${FOLDER}/directory.ts`,
    find: 'note.replica.replaceSnapshot(bytes)',
    replace: 'null',
    trial: 'the store',
  },
  DeletionNotNoted: {
    file: `${FOLDER}/directory.ts`,
    find: 'this.update(note, { isDeleted: true })',
    replace: 'null',
    trial: 'a deletion',
  },
};

test('the embedded engine keeps its rules, and every planted bug is found', async () => {
  const modules = { EMBEDDED_TRIALS: 'node/storage/testing/embeddedTrials.ts' };
  expect(await runTrials(modules, BUGS)).toEqual(allFound(EMBEDDED_TRIALS, BUGS));
}, 600_000);
