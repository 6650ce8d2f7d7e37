import { expect, test } from '@jest/globals';
import type { ServerContext } from '../../server/serverContext.ts';
import { maxWaitingJobsAt } from '../../state/limits.ts';
import { MutableMetadata } from '../../state/mutableMetadata.ts';
import { WaitingBudget, type WaitingCounts } from './waitingBudget.ts';

const state = new MutableMetadata();
const context = { metadata: { state } } as unknown as ServerContext<'metadata'>;

test('stopped queues spend their own budgets, and leave others theirs', () => {
  const counts: WaitingCounts = new Map();
  const budgetOf = (group: string, mode: 'ordered' | 'scheduled') =>
    new WaitingBudget(context, counts, { group, topic: 't', partition: 0 }, mode);
  const stopped = ['a', 'b'].map((group) => budgetOf(group, 'ordered'));
  const small = budgetOf('c', 'ordered');
  const other = budgetOf('d', 'scheduled');
  for (const each of stopped) each.use(0.63 * maxWaitingJobsAt(state));
  small.use(100);
  other.use(0.5 * maxWaitingJobsAt(state));
  const all = [...stopped, small, other];
  expect(all.map(({ isSpent }) => isSpent)).toEqual([true, true, false, false]);
  for (const each of all) each.use(0);
  expect(counts.size).toBe(0);
});
