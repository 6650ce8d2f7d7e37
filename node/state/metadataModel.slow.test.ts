/** Thousands of random commands of random proposers, against an oracle of its own. */
import { afterEach, expect, jest, test } from '@jest/globals';
import { effort } from '../../base/testing/effort.ts';
import { testSeeds } from '../../base/testing/seeds.ts';
import { GENERATED_TYPES } from './testing/commandGenerator.ts';
import { runModel } from './testing/modelRun.ts';

/** Seeds are added, up to this many, until the rare commands have occurred too. */
const SEEDS_MAX = 100;

test('random commands keep every invariant, on every instance, from every snapshot', () => {
  const accepted = new Map<string, number>();
  let refused = 0;
  const missing = () => GENERATED_TYPES.filter((type) => (accepted.get(type) ?? 0) < effort(1, 10));
  for (const [index, seed] of testSeeds(SEEDS_MAX).entries()) {
    if (index >= effort(4, 20) && missing().length === 0) break;
    const result = runModel(seed, 1000);
    refused += result.refused;
    for (const [type, count] of result.accepted) {
      accepted.set(type, (accepted.get(type) ?? 0) + count);
    }
  }
  // The runs mean something: every kind of command took place, and many were refused.
  expect(missing()).toEqual([]);
  expect(refused).toBeGreaterThan(effort(400, 1000));
});

// A planted bug must not stay for the next test.
afterEach(() => void jest.dontMock('./queries.ts').dontMock('./codec/snapshotSections.ts'));

const LAST_SNAPSHOT = 'is deleted with the last snapshot';

test.each([
  [
    'a retention that deletes the last snapshot of the producers',
    { newestSnapshotAt: (_: unknown, ids: readonly unknown[]) => ids.length - 1 },
    LAST_SNAPSHOT,
  ],
  [
    'an empty segment that goes together with the one that has the snapshot',
    {
      positionOf: (_: unknown, ids: readonly unknown[], { segmentId }: { segmentId: unknown }) =>
        ids.indexOf(segmentId) + 1,
    },
    LAST_SNAPSHOT,
  ],
  [
    'a segment with records that goes like an empty one',
    { isEmpty: () => true },
    'Records go only below the log start',
  ],
  [
    'a commit of a deposed coordinator that is taken',
    { isCoordinator: () => true },
    'A coordinator that was replaced must not commit',
  ],
])('%s is found', async (_, planted, message) => {
  await jest.isolateModulesAsync(async () => {
    jest.doMock('./queries.ts', () => ({
      ...jest.requireActual<object>('./queries.ts'),
      ...planted,
    }));
    const { runModel: runPlanted } = await import('./testing/modelRun.ts');
    const runs = (): void => {
      for (let seed = 1; seed <= 10; seed += 1) runPlanted(seed, 1000);
    };
    expect(runs).toThrow(message);
  });
});

test('SnapshotSeesLaterChange is found', async () => {
  await jest.isolateModulesAsync(async () => {
    type Sections = typeof import('./codec/snapshotSections.ts');
    const sections = jest.requireActual<Sections>('./codec/snapshotSections.ts');
    // As if the state were only looked at when a slice is read.
    function* sectionSlices(...args: Parameters<Sections['sectionSlices']>): Generator<Uint8Array> {
      yield* sections.sectionSlices(...args);
    }
    jest.doMock('./codec/snapshotSections.ts', () => ({ ...sections, sectionSlices }));
    const { runModel: runPlanted } = await import('./testing/modelRun.ts');
    expect(() => runPlanted(1, 1000)).toThrow('must not show a later change');
  });
});

test('a late command that restores an old password is detected', async () => {
  await jest.isolateModulesAsync(async () => {
    type Handlers = typeof import('./handlers/users.ts');
    const handlers = jest.requireActual<Handlers>('./handlers/users.ts');
    // As if each command were decided when it is applied.
    const putUser: Handlers['putUser'] = (state, command) =>
      handlers.putUser(state, { ...command, unchangedSince: state.lastApplied });
    jest.doMock('./handlers/users.ts', () => ({ ...handlers, putUser }));
    const { runModel: runPlanted } = await import('./testing/modelRun.ts');
    const runs = (): void => {
      for (let seed = 1; seed <= 10; seed += 1) runPlanted(seed, 1000);
    };
    expect(runs).toThrow('What came late must not change');
  });
});
