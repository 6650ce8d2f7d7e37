import { expect, test } from '@jest/globals';
import { bankProblems } from './bankCheck.ts';
import type { Books, Outcome } from './bankCheck.ts';

const OUTCOMES = new Map<string, Outcome>([
  ['0/1', 'committed'],
  ['0/2', 'aborted'],
  ['0/3', 'unknown'],
]);
const ONE = ['0/1'];
const BOTH = ['0/1', '0/3'];

test.each<[Partial<Books>, string[]]>([
  [{}, []],
  [{ debits: BOTH, credits: BOTH, latest: ['0/3'] }, []],
  [{ latest: ['0/2', '0/1'] }, ['aborted read (1): 0/2']],
  [{ debits: [], credits: [], latest: [], audited: [] }, ['lost write (1): 0/1']],
  [{ credits: BOTH }, ['torn transaction (1): 0/3']],
  [{ debits: ['0/1', '0/1'] }, ['duplicate (1): 0/1']],
  [{ audited: BOTH }, ['read differently during the faults (1): 0/3']],
  [{ latest: [] }, ['wrong in the compacted topic (1): 0/1']],
])('bankProblems() of %j', (changes, problems) => {
  const books = { debits: ONE, credits: ONE, latest: ONE, audited: ONE, ...changes };
  expect(bankProblems(OUTCOMES, books)).toEqual(problems);
});
