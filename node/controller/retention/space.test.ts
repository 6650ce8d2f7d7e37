/** Runs the trials of full disks, and shows that they find each planted bug (ADR 0203). */
import { execFile } from 'node:child_process';
import { expect, test } from '@jest/globals';
import type { SourceChange } from '../../../base/testing/plant.ts';
import { SPACE_TRIALS } from '../testing/spaceTrials.ts';

const ROOT = process.cwd();
const PROCESS_MS_MAX = 180_000;

/** Expressions in the code, what is there instead, and how the name of the trial begins. */
const BUGS: Readonly<Record<string, SourceChange & { readonly trial: string }>> = {
  IdleSegmentStays: {
    file: 'node/controller/retention/retentionRounds.ts',
    find: 'isReleaseDue(metadata, record, clock.wallMs())',
    replace: 'false',
    trial: 'DeleteRecords',
  },
  RollsForEver: {
    file: 'node/controller/retention/retention.ts',
    find: '(held.endOffset ?? 0) <= held.baseOffset',
    replace: 'false',
    trial: 'DeleteRecords',
  },
  OneSnapshotIsEnough: {
    file: 'node/controller/retention/segmentSizes.ts',
    find: 'same.length >= needed',
    replace: 'true',
    trial: 'a quorum',
  },
  SnapshotNotRepaired: {
    file: 'node/segments/repair/repair.ts',
    find: 'sizeBytes !== 0',
    replace: 'true',
    trial: 'repair',
  },
  OpenSegmentNotCounted: {
    file: 'node/controller/retention/retention.ts',
    find: 'at.openBytes ?? 0',
    replace: '0',
    trial: 'size',
  },
  SegmentsIgnoreVolume: {
    file: 'node/segments/lead/rollReason.ts',
    find: 'Math.min(shareBytes, settings.retentionBytes ?? Infinity)',
    replace: 'Infinity',
    trial: 'size',
  },
  SmallBlocksNotFree: {
    file: 'node/storage/blockAllocator.ts',
    find: 'length * blockBytes(blockClass)',
    replace: '0',
    trial: 'small',
  },
  SmallBlocksNotUsed: {
    file: 'node/storage/replicaLog.ts',
    find: 'allocator.freeClassFor(sizeBytes)',
    replace: 'null',
    trial: 'small',
  },
};

/** All are planted in one process, which turns them on one by one. */
const PROGRAM = `
  const bugs = ${JSON.stringify(Object.entries(BUGS))};
  const { plant } = await import('${ROOT}/base/testing/plant.ts');
  const check = plant(bugs.map(([name, { file, find, replace }]) => {
    const isOn = 'globalThis.planted === ' + JSON.stringify(name);
    return { file, find, replace: '(' + isOn + ' ? ' + replace + ' : ' + find + ')' };
  }));
  const { SPACE_TRIALS } = await import('${ROOT}/node/controller/testing/spaceTrials.ts');
  check();
  const trials = Object.entries(SPACE_TRIALS);
  const outcome = (run, field) => Promise.try(run).then(() => 'holds', (error) => error[field]);
  for (const [name, run] of trials) console.log(name + ': ' + await outcome(run, 'stack'));
  for (const [name, { trial }] of bugs) {
    globalThis.planted = name;
    const [, run] = trials.find(([each]) => each.startsWith(trial));
    console.log(name + ': ' + await outcome(run, 'code'));
  }`;

test(
  'deleting data frees space, and every planted bug is found',
  async () => {
    const output = await new Promise<string>((resolve) => {
      const args = [
        '--disable-warning=ExperimentalWarning',
        '--input-type=module',
        '--eval',
        PROGRAM,
      ];
      execFile(process.execPath, args, (_error, stdout, stderr) => resolve(stdout + stderr));
    });
    expect(output.trim().split('\n')).toEqual([
      ...Object.keys(SPACE_TRIALS).map((name) => `${name}: holds`),
      ...Object.keys(BUGS).map((name) => `${name}: ERR_ASSERTION`),
    ]);
  },
  PROCESS_MS_MAX,
);
