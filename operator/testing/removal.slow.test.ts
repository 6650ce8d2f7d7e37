/** Whole operators that remove nodes, and that replace lost disks. */
import { expect, test } from '@jest/globals';
import { effort } from '../../base/testing/effort.ts';
import { hostLost, scaledIn, shrunk } from './removalScenarios.ts';

const SCENARIO_MS_MAX = 300_000;
/** An operator is killed after the first write, and after each so many-th from there. */
const KILLS_EVERY = effort(6, 1);

test(
  'a cluster gets smaller and grows again, each time on new volumes',
  async () => {
    expect(await scaledIn()).toHaveLength(5);
  },
  SCENARIO_MS_MAX,
);

test.each([
  ['five nodes become three', (index: number) => shrunk(index)],
  [
    'five nodes are wanted again while the fifth is emptied',
    (index: number) => shrunk(index, ({ leaving }) => leaving.has(5)),
  ],
  [
    'five nodes are wanted again when the fifth has just left',
    (index: number) => shrunk(index, ({ members }) => !members.includes(5)),
  ],
  ['a node whose host is gone for good comes back on a new disk', hostLost],
])(
  '%s, also when the operator dies after any of its writes',
  async (_, scenario) => {
    const count = await scenario(0);
    expect(count).toBeGreaterThan(3);
    for (let index = 1; index <= count; index += KILLS_EVERY) await scenario(index);
  },
  SCENARIO_MS_MAX,
);
