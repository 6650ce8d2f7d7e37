import { afterEach, beforeEach, expect, test } from '@jest/globals';
import { SEED, closeFailure, explore, listOpenFailures } from './explore.ts';
import type { Suite } from './suite.ts';
import { ScratchRun } from './testing/scratchRun.ts';

let run: ScratchRun;

beforeEach(() => {
  run = new ScratchRun();
});

afterEach(() => run.remove());

function search(name: string, command = `true ${SEED}`): Suite {
  return { name, command, minutes: 1 };
}

test('each search gets new seeds in turn, also across short runs', async () => {
  const searches = ['a', 'b', 'c'].map((name) => search(name));
  let seed = 0;
  for (const minutes of [2, 4]) {
    run.minutes = minutes;
    await explore(searches, run, () => (seed += 1));
  }
  expect(run.printed.match(/(?<=^start +)\S.*/gm)).toEqual(
    ['a', 'b', 'c', 'a', 'b', 'c'].map((name, index) => `${name}: true ${index + 1}`),
  );
});

test('a search that cannot run here is neither a run nor a failure', async () => {
  await explore([{ ...search('a'), needs: 'go' }], run, () => 1);
  expect([run.has('.cache/ci/explored.json'), listOpenFailures(run.root)]).toEqual([false, []]);
});

test('a failure stays listed with its replay until it is closed', async () => {
  await explore([search('a', `TEST_SEED=${SEED} false`)], run, () => 1_234_567);
  const open = listOpenFailures(run.root);
  expect(open).toEqual([expect.stringMatching(/on \w{8}: TEST_SEED=1234567 false$/)]);
  run.minutes = 1;
  await explore([search('a')], run, () => 1);
  expect(listOpenFailures(run.root)).toEqual(open);

  const id = /failure (\w+)/.exec(open.join())![1]!;
  closeFailure(run.root, id);
  expect(listOpenFailures(run.root)).toEqual([]);
  expect(() => closeFailure(run.root, id)).toThrow('There is no open failure');
});

test('a search that hangs is a failure', async () => {
  const hanging = { ...search('a', 'exec sleep 600'), minutes: 0.001, setupMinutes: 0 };
  await explore([hanging], run, () => 1);
  expect(listOpenFailures(run.root)).toEqual([expect.stringContaining('sleep 600')]);
});
