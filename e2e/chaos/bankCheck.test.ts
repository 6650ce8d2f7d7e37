import { expect, test } from '@jest/globals';
import { checkHistory } from '../history/check.ts';
import { buildBankHistories, checkAtomicity } from './bankCheck.ts';
import type { Books, Outcome } from './bankCheck.ts';

const OUTCOMES: Outcome[][] = [['committed', 'aborted', 'unknown']];
const ONE = ['0/1'];
const BOTH = ['0/1', '0/3'];

test.each<[Partial<Books>, string[]]>([
  [{}, []],
  [{ debits: BOTH, credits: BOTH, latest: ['0/3'] }, []],
  [{ latest: ['0/2', '0/1'] }, ['aborted']],
  [{ debits: [], credits: [], latest: [], audited: [] }, ['lost', 'lost', 'lost']],
  [{ credits: BOTH }, ['torn transaction (1): 0/3']],
  [{ debits: ['0/1', '0/1'] }, ['duplicate']],
  [{ audited: BOTH }, ['diverged']],
  [{ latest: [] }, ['wrong in the compacted topic (1): 0/1']],
])('judges books with %j', (changes, problems) => {
  const books = { debits: ONE, credits: ONE, latest: ONE, audited: ONE, ...changes };
  const anomalies = buildBankHistories(OUTCOMES, books)
    .flatMap(checkHistory)
    .flatMap(({ anomaly, isAllowed }) => (isAllowed ? [] : anomaly));
  expect([...anomalies, ...checkAtomicity(books)]).toEqual(problems);
});
