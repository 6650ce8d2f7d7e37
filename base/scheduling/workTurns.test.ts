import { expect, test } from '@jest/globals';
import { TURN_COST_MAX, WorkTurns } from './workTurns.ts';

/** Starts work in this order, where a capital letter is heavy. @returns what each turn has run. */
async function turnsOf(names: readonly string[], lightCost: number): Promise<string[]> {
  const deferred: (() => void)[] = [];
  const turns = new WorkTurns({ defer: (callback) => void deferred.push(callback) });
  const done: string[] = [];
  const run = async (name: string): Promise<void> => {
    const isHeavy = name < 'a';
    const turn = turns.wait(isHeavy);
    if (turn !== null) await turn;
    turns.charge(isHeavy ? TURN_COST_MAX : lightCost);
    done.push(name);
  };
  for (const name of names) void run(name);
  const byTurn: string[] = [];
  while (deferred.length > 0) {
    byTurn.push(done.splice(0).join(''));
    deferred.shift()?.();
    for (let i = 0; i < 20; i += 1) await Promise.resolve();
  }
  return byTurn;
}

test('heavy work takes turns, and light work passes it', async () => {
  expect(await turnsOf(['A', 'B', 'C', 'x', 'y'], 0)).toEqual(['A', 'xyB', 'C']);
});

test('light work that fills every turn does not starve heavy work', async () => {
  const names = ['A', 'B', 'C', 'x', 'y', 'z'];
  expect(await turnsOf(names, TURN_COST_MAX)).toEqual(['A', 'xB', 'yC', 'z']);
});
