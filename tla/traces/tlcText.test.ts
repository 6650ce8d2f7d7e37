import { readFileSync } from 'node:fs';
import { expect, test } from '@jest/globals';
import { checkChanges } from '../../base/testing/plant.ts';
import { TRACED_SPECS } from './specs.ts';
import { actionsOf, rejectionsOf, toTla } from './tlcText.ts';
import type { Trace } from './types.ts';

const COMPLETED = 'Model checking completed. No error has been found.\n';
const TRACE: Trace = {
  seed: 7,
  name: 'segment 3',
  constants: {},
  steps: [{ action: 'Crash' }, { action: 'Boot' }],
};

test('values become TLA+', () => {
  expect(toTla({ a: [1, 'two', []], b: false })).toBe('[a |-> <<1, "two", <<>>>>, b |-> FALSE]');
});

test('a trace passes once TLC has consumed all of it', () => {
  expect(rejectionsOf([TRACE], `"accepted 1 2"\n${COMPLETED}`)).toEqual([]);
});

test.each([
  ['was cut off', '"accepted 1 2"\n'],
  ['ended before the trace did', COMPLETED],
  ['consumed only a part', `"accepted 1 1"\n${COMPLETED}`],
  ['consumed another trace', `"accepted 11 2"\n${COMPLETED}`],
  ['violated an invariant', '"accepted 1 2"\nError: Invariant TypeOK is violated.\n'],
])('a search that %s does not pass', (_, output) => {
  expect(rejectionsOf([TRACE], output)).toMatchObject([{ step: undefined }]);
});

test('a rejection has the seed, the furthest step, and what was allowed there', () => {
  const output = `"stuck 1 0"\nearly\n"end"\n"stuck 1 1"\n{"DiskIsLost"}\n"end"\n${COMPLETED}`;
  const [rejection] = rejectionsOf([TRACE], output);
  expect(rejection?.step).toEqual({ action: 'Boot' });
  expect(rejection?.text).toMatch(
    /^seed 7, segment 3: step 2 is not allowed[^]*"Boot"[^]*DiskIsLost/,
  );
});

test('a violation is blamed on its own trace and step', () => {
  const states = [0, 1].map(
    (taken) => `State ${taken + 1}: <TraceNext>\n/\\ trace = 2\n/\\ taken = ${taken}\n`,
  );
  const output = `Error: Invariant TypeOK is violated.\n${states.join('\n')}`;
  const rejections = rejectionsOf([TRACE, { ...TRACE, seed: 8 }], output);
  expect(rejections.map(({ step }) => step?.action)).toEqual([undefined, 'Crash']);
  expect(rejections[1]?.text).toContain('seed 8, segment 3: step 1 violates TypeOK');
});

test('a crash of the JVM is shown', () => {
  expect(rejectionsOf([TRACE], 'No room for the heap\n')[0]?.text).toContain('No room');
});

test('the counts cover every action of Segment that is not for mutants', () => {
  const text = readFileSync('tla/Segment.tla', 'utf8');
  const next = text.slice(text.indexOf('LeaderNext =='), text.indexOf('Spec == Init'));
  const others = /Next$|^(?:Disks|Epochs|LeaderResumes|LeaderThaws)$/;
  const actions = next.match(/\b[A-Z]\w+/g)?.filter((name) => !others.test(name));
  expect(new Set(actionsOf(readFileSync('tla/TraceSegment.tla', 'utf8')))).toEqual(
    new Set(actions),
  );
});

test('TraceMetadata has every action of Metadata', () => {
  const text = readFileSync('tla/Metadata.tla', 'utf8');
  const next = text.slice(text.indexOf('Receive(s, m) =='), text.indexOf('Spec == Init'));
  const groups = ['Acts', 'Receive', 'Handle', 'Proceed', 'Client', 'Fault'];
  const parts = ['AskPreVotes', 'Campaign'];
  const values = ['Running', 'Due', 'MayCampaign', 'Changes', 'Unsynced', 'LeaderCommits', 'Len'];
  const actions = actionsOf(readFileSync('tla/TraceMetadata.tla', 'utf8'));
  expect(new Set([...actions, ...groups, ...parts, ...values])).toEqual(
    new Set(next.match(/\b[A-Z]\w+(?=\()/g)),
  );
});

test.each(TRACED_SPECS.flatMap(({ bugs }) => bugs))(
  '$name applies to the source',
  ({ changes }) => {
    expect(() => checkChanges(changes)).not.toThrow();
  },
);
