import { expect, test } from '@jest/globals';
import { DEFAULT_DRIVER_SETTINGS } from './options.ts';
import { PendingProposals } from './pendingProposals.ts';

test("a full queue of clients' commands neither rejects nor delays a seal", () => {
  const limits = { ...DEFAULT_DRIVER_SETTINGS, proposalsMax: 5 };
  const waiter = { resolve: () => undefined, reject: () => undefined };
  const proposals = new PendingProposals();
  const offer = (id: number, isUrgent: boolean): void => {
    const command = Uint8Array.of(id);
    if (proposals.checkLimits(command, isUrgent, limits) === null)
      proposals.enqueue({ command, waiter, isUrgent, awaitedBy: undefined });
  };
  for (let id = 1; id <= 9; id += 1) offer(id, id > 7);
  const take = (): number[] => proposals.takeBatch(3).map(({ command }) => command[0]!);
  expect([take(), take(), take()]).toEqual([[8, 9, 1], [2, 3, 4], [5]]);
});
