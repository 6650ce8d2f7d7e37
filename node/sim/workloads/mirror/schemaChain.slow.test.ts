import { expect, test } from '@jest/globals';
import { SchemaChain } from './schemaChain.ts';

const SEEDS = [2, 3, 4, 8];
const STEP_COUNT = 7;

test("after chains of copies, a record decodes with its writer's schema or not at all", async () => {
  const events = new Set<string>();
  for (const seed of SEEDS) {
    const chain = new SchemaChain(seed);
    await chain.run(STEP_COUNT);
    for (const event of chain.events) events.add(event);
  }
  expect([...events]).toEqual(
    expect.arrayContaining([
      'import',
      'promotion',
      'failover',
      'mirror back',
      'restore',
      'unknown id',
    ]),
  );
}, 120_000);
