import { expect, test } from '@jest/globals';
import { allInOrder } from './inOrder.ts';

function worker() {
  const seen = { running: 0, most: 0 };
  const work = async (turns: number): Promise<number> => {
    seen.most = Math.max(seen.most, (seen.running += 1));
    for (let left = Math.abs(turns); left > 0; left -= 1) await Promise.resolve();
    seen.running -= 1;
    if (turns < 0) throw new Error(`failed after ${-turns}`);
    return turns;
  };
  return { seen, work };
}

test('results keep their order, with bounded concurrency', async () => {
  const { seen, work } = worker();
  expect(await allInOrder([90, 50, 70, 30, 60], 3, work)).toEqual([90, 50, 70, 30, 60]);
  expect(seen).toEqual({ running: 0, most: 3 });
});

test('the first failure is thrown once all running tasks have ended', async () => {
  const { seen, work } = worker();
  await expect(allInOrder([-30, -1, 200, 1], 3, work)).rejects.toThrow('failed after 30');
  expect(seen.running).toBe(0);
});
