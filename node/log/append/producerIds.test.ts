import { expect, jest, test } from '@jest/globals';
import { ManualClock } from '../../../base/testing/manualClock.ts';
import { Scenario } from '../../controller/testing/scenario.ts';
import { ProducerIds } from './producerIds.ts';

test('thousands of producers that start together need two commands', async () => {
  const scenario = await Scenario.start({});
  const { metadata } = scenario.metadataLeader().parts!;
  const propose = jest.spyOn(metadata, 'propose');
  const ids = new ProducerIds(metadata, new ManualClock());
  const all = await scenario.cluster.settled(
    Promise.all(Array.from({ length: 3000 }, () => ids.take())),
  );
  expect(new Set(all.map(({ producerId }) => producerId)).size).toBe(3000);
  expect(propose).toHaveBeenCalledTimes(2);
});
