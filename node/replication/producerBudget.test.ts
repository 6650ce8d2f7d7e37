import { expect, test } from '@jest/globals';
import { KIB, offset } from '../../base/units.ts';
import { keepWithin } from './producerBudget.ts';
import { ProducerStates } from './producerStates.ts';

function firstBatchOf(producerId: number) {
  return { producerId, producerEpoch: 0, baseSequence: 0, recordsCount: 1 };
}

function statesOf(count: number): ProducerStates {
  const states = new ProducerStates();
  for (let id = 1; id <= count; id += 1) states.record(firstBatchOf(id), offset(id));
  return states;
}

test('the partitions with most producers forget their oldest, which cannot store a retry twice', () => {
  const all = [20_000, 10, 2000, 30_000].map(statesOf);
  keepWithin(512 * KIB, all);
  expect(all.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0)).toBeLessThan(512 * KIB);
  const verdictsOn = (ids: number[]): string[] =>
    all.map((states, at) => states.check(firstBatchOf(ids[at]!)).type);
  expect(verdictsOn([1, 1, 1, 1])).toEqual(['Refuse', 'Duplicate', 'Duplicate', 'Refuse']);
  expect(new Set(verdictsOn([20_000, 10, 2000, 30_000]))).toEqual(new Set(['Duplicate']));
});
