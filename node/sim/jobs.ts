/** Divides the simulator's work among commands (`--share`) and processes (`--jobs`). */
import type { SeedRunner } from './seedWorker.ts';

/** Every `count`-th item, beginning with the `index`-th (from 1). */
export interface Share {
  readonly index: number;
  readonly count: number;
}

export function takeShare<Item>(items: readonly Item[], { index, count }: Share): Item[] {
  return items.filter((_, at) => at % count === index - 1);
}

/** Hands each item to the next free runner, and stops the runners at the end. */
export async function distribute<Item>(
  items: readonly Item[],
  runners: readonly SeedRunner[],
  handle: (item: Item, runner: SeedRunner) => Promise<void>,
): Promise<void> {
  const waiting = items.values();
  const work = async (runner: SeedRunner): Promise<void> => {
    try {
      for (const item of waiting) await handle(item, runner);
    } finally {
      runner.stop();
    }
  };
  await Promise.all(runners.map(work));
}
